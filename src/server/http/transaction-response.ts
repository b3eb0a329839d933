import type { OutgoingHttpHeaders } from "node:http";
import type { FastifyReply } from "fastify";
import { resultLost } from "../../api/refusal.ts";
import type { RangeItem } from "../../store/records.ts";
import {
  findRecords,
  lacksRecords,
  type Outcome,
  readsBetweenWrites,
} from "../../store/transactions/missing-records.ts";
import { withoutRecords } from "../../store/transactions/result-codec.ts";
import type { StepRecords } from "../../store/transactions/step-records.ts";
import {
  type Operation,
  type OperationResult,
  stepAt,
  type Transaction,
} from "../../store/transactions/transaction.ts";
import { memberHistory } from "../service/range-chunks.ts";
import {
  type Cursors,
  cursorsIn,
  itemDocument,
  recordDocument,
  resultDocument,
  transactionDocument,
} from "./record-documents.ts";
import { contextOf } from "./response-context.ts";
import { written } from "./written.ts";

/**
 * Returns the JSON of a transaction's result. If some records that it read are missing from `outcome`, reads them from
 * the history and streams the whole response instead.
 */
export function respondToTransaction(
  reply: FastifyReply,
  transaction: Transaction,
  outcome: Outcome,
): object | Promise<void> {
  const cursors = cursorsIn(reply.request.client.service.identity().cluster, readsBetweenWrites(transaction, outcome));
  const { repeated } = outcome;
  if (!lacksRecords(transaction, outcome)) return { ...transactionDocument(transaction, outcome, cursors), repeated };
  // Drop the records that did fit, so that a slow client keeps none in memory.
  return stream(reply, transaction, { ...withoutRecords(outcome), repeated }, cursors);
}

/**
 * Streams a transaction's result, and reads each chunk of records only once the client has taken the previous one. An
 * error after the headers were sent closes the connection, so the client sees incomplete JSON.
 */
async function stream(reply: FastifyReply, transaction: Transaction, bare: Outcome, cursors: Cursors): Promise<void> {
  using context = contextOf(reply);
  const headers = { ...reply.getHeaders(), "content-type": "application/json; charset=utf-8" } as OutgoingHttpHeaders;
  const start = (): FastifyReply["raw"] => (reply.sent ? reply.raw : reply.hijack().raw.writeHead(200, headers));
  try {
    const records = await findRecords(memberHistory(context), transaction, bare, true);
    // Hold text back until the next records are read, so that an error in the first read can still set the HTTP status.
    const unsent: string[] = [];
    for await (const piece of jsonOf(transaction, bare, records, cursors)) {
      if (typeof piece === "string") unsent.push(piece);
      else if (!(await written(start(), Buffer.from(unsent.splice(0).concat(piece.splice(0)).join(""))))) return;
    }
    start().end(unsent.join(""));
  } catch (error) {
    if (!reply.sent) throw resultLost(bare, error);
    reply.raw.destroy();
  }
}

/** JSON in pieces. A list holds the text of a chunk of records, and its reader must empty it. */
type Pieces = AsyncGenerator<string | string[], void, undefined>;

async function* jsonOf(
  transaction: Transaction,
  { results, ...fields }: Omit<Outcome, "repeated">,
  all: ReadonlyMap<OperationResult, StepRecords>,
  cursors: Cursors,
): Pieces {
  yield `${JSON.stringify(fields).slice(0, -1)},"results":[`;
  for (const [index, result] of results.entries()) {
    const [step, records] = [stepAt(transaction, fields, index), all.get(result)];
    if (index > 0) yield ",";
    if (result.type === "transaction") yield* jsonOf(step as Transaction, result, all, cursors);
    else if (records === undefined) yield JSON.stringify(resultDocument(step, result, cursors));
    else yield* jsonOfStep(step, result, records, cursors);
  }
  yield "]}";
}

async function* jsonOfStep(step: Operation, result: OperationResult, records: StepRecords, cursors: Cursors): Pieces {
  const fields = { ...resultDocument(step, result, cursors), items: undefined, previous: undefined, more: undefined };
  yield JSON.stringify(fields).slice(0, -1);
  if (result.type === "put") {
    yield* records.chunks(([item]) => `,"previous":${JSON.stringify(item && recordDocument(item))}`);
    return yield "}";
  }
  const limit = (step.type === "range" && step.limit) || Infinity;
  let count = 0;
  let last: RangeItem | undefined;
  yield `,"${step.type === "range" ? "items" : "previous"}":[`;
  yield* records.chunks((items) => {
    const separator = count > 0 ? "," : "";
    if ((count += items.length) === limit) last ??= items.at(-1);
    return separator + JSON.stringify(items.map(itemDocument)).slice(1, -1);
  });
  if (step.type !== "range") return yield "]}";
  const cursor = records.more ? cursors(step, result.revision, last) : undefined;
  yield `],${JSON.stringify({ more: records.more, cursor }).slice(1)}`;
}
