import type { ByteReader } from "../../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../../base/codec/byte-writer.ts";
import type { Digest } from "../../../base/codec/digest.ts";
import type { Result, ResultRules } from "../../state-machine.ts";

/**
 * The approximate memory of a result that is kept for retries, in bytes. A large result counts as several such parts.
 */
export const RESULT_PART_BYTES = 112;

/** The result of an executed request, and the digest of its body (`low` and `high`). */
export interface RecordedResult<R extends Result> {
  readonly low: number;
  readonly high: number;
  readonly result: R;
}

/**
 * The response to a repeated request: the recorded result, or a refusal if the retry token was reused for a different
 * request.
 */
export function answerRepetition<R extends Result>(
  rules: ResultRules<R>,
  recorded: RecordedResult<R>,
  body: Digest,
): R {
  if (recorded.low === body.low && recorded.high === body.high) return recorded.result;
  return rules.refusal("SYNOD_ERR_IDEMPOTENCY_MISMATCH");
}

/** The size of a result in parts, for memory accounting. */
export function partsOf(rules: ResultRules, { result }: RecordedResult<Result>): number {
  return rules.parts?.(result) ?? 1;
}

export function writeRecordedResult(
  rules: ResultRules,
  writer: ByteWriter,
  { low, high, result }: RecordedResult<Result>,
): ByteWriter {
  return rules.write(writer.u32(low >>> 0).u32(high >>> 0), result);
}

export function readRecordedResult<R extends Result>(rules: ResultRules<R>, reader: ByteReader): RecordedResult<R> {
  const low = reader.u32() | 0;
  const high = reader.u32() | 0;
  return { low, high, result: rules.read(reader, reader.u8()) };
}
