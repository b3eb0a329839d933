// The state returns at most 1 MiB of records for a transaction, and none for a retry. To a caller, the others would
// look like missing keys. So the client, the HTTP API and the etcd port all read them from the history.
import { isOneKey, oneKey } from "../key-range.ts";
import { type DataRange, isOwnKey, leavesOut } from "../own-keys.ts";
import { isCutShort } from "../read-range.ts";
import type { RangeQuery } from "../records.ts";
import { overlap, type Span, spansOf } from "./overlaps.ts";
import { type SeenPart, seenParts } from "./seen-parts.ts";
import { type HistoryReader, StepRecords } from "./step-records.ts";
import {
  type Operation,
  type OperationResult,
  stepAt,
  type Transaction,
  type TransactionResult,
} from "./transaction.ts";

/** A transaction's result. If `repeated` is set, it has no records at all. */
export type Outcome = TransactionResult & { readonly repeated: boolean };

interface Step {
  readonly operation: Exclude<Operation, { type: "transaction" }>;
  readonly result: OperationResult;
}

/** The keys that a step has written. `index` is the step's place among all steps that ran. */
interface Write {
  readonly index: number;
  readonly range: DataRange;
  readonly span: Span;
}

export function lacksRecords(transaction: Transaction, outcome: Outcome): boolean {
  return stepsOf(transaction, outcome).some((step) => missingQuery(step, outcome.repeated) !== null);
}

/** For each step that lacks records, maps its result to a reader of all its records. `isBare`: it has none at all. */
export async function findRecords(
  history: HistoryReader,
  transaction: Transaction,
  outcome: Outcome,
  isBare = outcome.repeated,
): Promise<ReadonlyMap<OperationResult, StepRecords>> {
  const steps = stepsOf(transaction, outcome);
  const spans = await history.compute(spansOf(steps.map(rangeOf)));
  const writes = steps.flatMap((step, index): Write[] =>
    hasWritten(step) ? [{ index, range: rangeOf(step), span: spans[index] as Span }] : [],
  );
  const partsOf = async (query: RangeQuery, index: number): Promise<SeenPart[]> => {
    if (query.revision !== 0) return [query];
    const near = writes.filter(
      ({ range, span }) => overlap(span, spans[index] as Span) && !(isOneKey(query) && leavesOut(range, query.start)),
    );
    const [earlier, later] = [
      near.filter((write) => write.index < index),
      near.filter((write) => write.index >= index),
    ];
    if (query.dataOnly !== true && later.some((write) => wasLeftOut(write, earlier)))
      throw new Error("It read the key of a lock between a delete of a range and a write of that key.");
    const changes = { earlier: earlier.map(({ range }) => range), later: later.length > 0 };
    return history.compute(seenParts(query, changes, outcome.revision));
  };
  const records = new Map<OperationResult, StepRecords>();
  for (const [index, step] of steps.entries()) {
    const query = missingQuery(step, isBare);
    if (query !== null) records.set(step.result, new StepRecords(history, query, () => partsOf(query, index)));
  }
  return records;
}

/** Adds the missing records to a result. They must fit into memory. */
export async function addRecords(
  history: HistoryReader,
  transaction: Transaction,
  outcome: Outcome,
): Promise<TransactionResult> {
  const whole = structuredClone(outcome);
  for (const [result, records] of await findRecords(history, transaction, whole)) {
    const items = await records.collect();
    if (result.type === "range") Object.assign(result, { items, more: records.more });
    else Object.assign(result, { previous: result.type === "put" ? (items[0] ?? null) : items });
  }
  return whole;
}

/** The steps that ran after one write and before another. No revision has the state that they saw. */
export function readsBetweenWrites(transaction: Transaction, outcome: TransactionResult): ReadonlySet<Operation> {
  const steps = stepsOf(transaction, outcome);
  const between = steps.slice(steps.findIndex(hasWritten) + 1, Math.max(0, steps.findLastIndex(hasWritten)));
  return new Set(between.map(({ operation }) => operation));
}

/** Whether a write is of one of synod's own keys that an earlier delete has spared. No revision shows that state. */
function wasLeftOut({ range, span }: Write, earlier: readonly Write[]): boolean {
  const isOwn = isOneKey(range) ? isOwnKey(range.start) : range.dataOnly !== true;
  return isOwn && earlier.some((other) => other.range.dataOnly === true && overlap(span, other.span));
}

function rangeOf({ operation }: Step): DataRange {
  return operation.type === "put" ? oneKey(operation.key) : operation;
}

function hasWritten({ result }: Step): boolean {
  return result.type === "put" || (result.type === "delete" && result.deleted > 0);
}

/** The query for all records of a step; null if its result has them. */
function missingQuery(step: Step, isBare: boolean): RangeQuery | null {
  const { operation, result } = step;
  if (operation.type === "range") {
    if (result.type !== "range" || operation.only === "count" || result.count === 0) return null;
    return isBare || isCutShort(operation, result) ? operation : null;
  }
  const isMissing = result.type === "delete" ? result.previous.length < result.deleted : isBare;
  return operation.returnPrevious && isMissing ? { ...rangeOf(step), revision: 0, limit: 0 } : null;
}

/** The steps that ran, in order, with nested transactions flattened. */
function stepsOf(transaction: Transaction, outcome: TransactionResult, steps: Step[] = []): Step[] {
  outcome.results.forEach((result, index) => {
    const operation = stepAt(transaction, outcome, index);
    if (operation.type === "transaction") stepsOf(operation, result as TransactionResult, steps);
    else steps.push({ operation, result });
  });
  return steps;
}
