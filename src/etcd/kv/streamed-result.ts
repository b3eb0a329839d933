import { Code } from "../../net/grpc/call.ts";
import type { Convert, StepRecords } from "../../store/transactions/step-records.ts";
import type { OperationResult } from "../../store/transactions/transaction.ts";
import type { CallContext } from "../call-context.ts";
import { EtcdError } from "../errors.ts";
import { LongResponse, MAX_RESPONSE_BYTES } from "../method.ts";
import { encode, messageType } from "../proto/schema.ts";
import {
  asField,
  DELETE_RESPONSE,
  encodeRecords,
  keyValues,
  NESTED_FIELDS,
  nestedHeader,
  RANGE_RESPONSE,
  RESPONSE_OP,
  TXN_RESPONSE,
} from "./responses.ts";

const PUT_RESPONSE = messageType("PutResponse");
/** Encoding this many steps without records takes about a millisecond (rule 26, bounded work). */
const STEPS_PER_YIELD = 128;

const ENCODERS: Readonly<Record<"range" | "delete" | "put", Convert<Uint8Array>>> = {
  range: encodeRecords,
  delete: (items) => encodeRecords(items, DELETE_RESPONSE, "prev_kvs"),
  put: (items) => encode(PUT_RESPONSE, { prev_kv: keyValues(items)[0] }),
};

/** Some bytes of a response, or records that are read once the client is ready for them. */
type Part = Uint8Array | { readonly length: number; read(): AsyncIterable<Uint8Array[]> };

/**
 * Streams the response to a write, and reads its key-value records from the MVCC history, so that even a huge response
 * takes little memory. The records are read twice: to compute the message's length, and then to send them.
 */
export async function streamedResult(
  { job }: CallContext,
  header: object,
  whole: OperationResult,
  allRecords: ReadonlyMap<OperationResult, StepRecords>,
): Promise<LongResponse> {
  let recordBytes = 0;
  let steps = 0;

  async function measure(records: StepRecords, convert: Convert<Uint8Array>): Promise<Part> {
    const before = recordBytes;
    for await (const chunk of records.chunks(convert)) checkLength((recordBytes += lengthOf(chunk.splice(0))));
    return { length: recordBytes - before, read: () => records.chunks(convert) };
  }

  async function partsOf(header: object, result: OperationResult): Promise<Part[]> {
    if (++steps % STEPS_PER_YIELD === 0) await new Promise<void>((resolve) => job.taskQueue.defer(resolve));
    if (result.type === "transaction") {
      const parts: Part[][] = [[encode(TXN_RESPONSE, { header, succeeded: result.succeeded })]];
      for (const each of result.results) {
        const nested = asField(RESPONSE_OP, NESTED_FIELDS[each.type], await partsOf(nestedHeader(each), each));
        parts.push(asField(TXN_RESPONSE, "responses", nested));
      }
      return parts.flat();
    }
    const records = allRecords.get(result);
    const body = records === undefined ? [] : [await measure(records, ENCODERS[result.type])];
    if (result.type === "put") return [encode(PUT_RESPONSE, { header }), ...body];
    if (result.type === "delete") return [encode(DELETE_RESPONSE, { header, deleted: result.deleted }), ...body];
    return [encode(RANGE_RESPONSE, { header, more: records?.more, count: result.count }), ...body];
  }

  await job.takeSeat();
  const parts = (await partsOf(header, whole)).filter(({ length }) => length > 0);
  checkLength(lengthOf(parts));
  return new LongResponse(lengthOf(parts), chunksOf(parts), { isSafeToRetry: false });
}

async function* chunksOf(parts: readonly Part[]): AsyncIterable<Uint8Array[]> {
  for (const part of parts) yield* part instanceof Uint8Array ? [[part]] : part.read();
}

function lengthOf(parts: readonly Part[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}

function checkLength(length: number): void {
  if (length > MAX_RESPONSE_BYTES) throw new EtcdError(Code.resourceExhausted, "The response exceeds 2 GiB.");
}
