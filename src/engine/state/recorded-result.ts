import type { ByteReader } from "../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../base/codec/byte-writer.ts";
import type { Digest } from "../../base/codec/digest.ts";
import { readResult, writeResult, type Result } from "../../store/results.ts";
import type { TransactionResult } from "../../store/transactions/transaction.ts";

/** The approximate size of a recorded result, and of each part of it, in bytes. */
export const RESULT_PART_BYTES = 112;

/** The result of an executed request, and the digest of its body (`low` and `high`). */
export interface RecordedResult {
  readonly low: number;
  readonly high: number;
  readonly result: Result;
}

/**
 * The response to a repeated request: the recorded result, or a refusal if the retry token was reused for a different
 * request.
 */
export function answerRepetition(recorded: RecordedResult, body: Digest): Result {
  if (recorded.low === body.low && recorded.high === body.high) return recorded.result;
  return { type: "refused", code: "SYNOD_ERR_IDEMPOTENCY_MISMATCH", revision: 0 };
}

/** The size of a result in parts, for memory accounting: one part, plus one for each step of a transaction. */
export function partsOf({ result }: RecordedResult): number {
  return result.type === "transaction" ? 1 + countResults(result) : 1;
}

function countResults({ results }: TransactionResult): number {
  return results.reduce((sum, each) => sum + 1 + (each.type === "transaction" ? countResults(each) : 0), 0);
}

export function writeRecordedResult(writer: ByteWriter, { low, high, result }: RecordedResult): ByteWriter {
  return writeResult(writer.u32(low >>> 0).u32(high >>> 0), result);
}

export function readRecordedResult(reader: ByteReader): RecordedResult {
  const low = reader.u32() | 0;
  const high = reader.u32() | 0;
  return { low, high, result: readResult(reader) };
}
