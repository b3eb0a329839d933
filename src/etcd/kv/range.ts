import { hasCode } from "../../base/errors/synod-error.ts";
import { isCutShort } from "../../store/read-range.ts";
import type { RangeResult } from "../../store/records.ts";
import { Code } from "../../net/grpc/call.ts";
import type { CallContext } from "../call-context.ts";
import { EtcdError } from "../errors.ts";
import { LongResponse, MAX_RESPONSE_BYTES } from "../method.ts";
import type { RangeRequest } from "../proto/kv.ts";
import { encode, messageType } from "../proto/schema.ts";
import {
  type Chunk,
  type Cursor,
  FIRST_CHUNK_ITEMS,
  readChunk,
  readWholeRange,
} from "../../server/service/range-chunks.ts";
import { type RangeOperation, toRange } from "./requests.ts";
import { asField, encodeRecords, RANGE_RESPONSE, responseOfAnySize } from "./responses.ts";

const STREAM_RESPONSE = messageType("RangeStreamResponse");
const REVISION_FILTERS = [
  "min_mod_revision",
  "max_mod_revision",
  "min_create_revision",
  "max_create_revision",
] as const;
/**
 * A long response is read twice: to measure it and to send it. Unless memory is short, this many bytes are kept from
 * the first read.
 */
const KEPT_BYTES = 8 * 1024 * 1024;

/** A range in one response. Only a sorted one is held in memory as a whole. */
export async function range(request: RangeRequest, context: CallContext): Promise<object> {
  const query = toRange(request);
  context.job.keepSeat();
  const first = await readFirst(context, query, request);
  const header = context.member.header(first.revision);
  if (!isCutShort(query, first)) return responseOfAnySize(context.job, header, query, first);
  const pinned = { ...query, revision: query.revision || first.revision };
  const response =
    query.order === undefined
      ? longResponse(context, pinned, header, first.count)
      : sortedResponse(context, pinned, header, first);
  return query.revision === 0 ? response.catch(retryIfCompacted) : response;
}

/**
 * Streams a range as several responses, which together equal the single response of `range`. Only the last has the
 * header, `more` and `count`.
 */
export async function* rangeStream(request: RangeRequest, context: CallContext): AsyncIterable<object> {
  const query = toRange(request);
  if (query.order !== undefined && request.sort_order !== 0)
    throw new EtcdError(Code.unimplemented, "RangeStream does not support custom sort orders");
  if (REVISION_FILTERS.some((name) => !request[name].isZero()))
    throw new EtcdError(Code.unimplemented, "RangeStream does not support revision filters");
  if (query.order !== undefined || query.only === "count") return yield await asOneChunk(request, context);
  const { revision, count } = await readFirst(context, { ...query, only: "count" }, request);
  let cursor: Cursor | null = {
    query: { ...query, revision: query.revision || revision },
    chunkItems: FIRST_CHUNK_ITEMS,
  };
  while (cursor !== null) {
    const { parts, next, more }: Chunk = await readChunk(context, cursor, encodeRecords);
    if (next === null) parts.push(encode(RANGE_RESPONSE, { header: context.member.header(revision), more, count }));
    yield takeAsChunk(parts);
    cursor = next;
  }
}

function takeAsChunk(parts: Uint8Array[]): Uint8Array[] {
  return asField(STREAM_RESPONSE, "range_response", parts.splice(0));
}

/**
 * Answers a streamed range with a single chunk. That suits a count, and a sort target without an order, which etcd
 * accepts and which needs all records at once.
 */
async function asOneChunk(request: RangeRequest, context: CallContext): Promise<object> {
  const response = await range(request, context);
  context.job.freeSeat();
  context.release();
  return Array.isArray(response) ? takeAsChunk(response) : { range_response: response };
}

function readFirst(
  context: CallContext,
  query: RangeOperation,
  { serializable }: RangeRequest,
): Promise<RangeResult & { readonly type: "range" }> {
  if (!serializable) return context.read(query);
  return context.member.catchUpFor(serializable).then(() => context.read(query, "local"));
}

async function sortedResponse(
  context: CallContext,
  query: RangeOperation,
  header: object,
  first: RangeResult,
): Promise<object> {
  const whole = await readWholeRange(context, query);
  return responseOfAnySize(context.job, header, query, { ...first, ...whole, type: "range" });
}

/**
 * Sends a large range without holding it in memory. A gRPC message begins with its length, so the range is read twice:
 * to measure it, and as the client takes it.
 */
async function longResponse(
  context: CallContext,
  query: RangeOperation,
  header: object,
  count: number,
): Promise<object> {
  // Limit how many long ranges run at once. Otherwise all would begin to send together, and most find no memory.
  await context.job.takeSeat();
  const head = encode(RANGE_RESPONSE, { header });
  const kept = [head];
  let { length } = head;
  let rest: Cursor | null = null;
  let more = false;
  for (let cursor: Cursor | null = { query, chunkItems: FIRST_CHUNK_ITEMS }; cursor !== null;) {
    const chunk: Chunk = await readChunk(context, cursor, encodeRecords);
    const bytes = (chunk.parts[0] as Uint8Array).length;
    length += bytes;
    if (length > MAX_RESPONSE_BYTES)
      throw new EtcdError(Code.resourceExhausted, "The response exceeds 2 GiB. Use RangeStream, or a limit.");
    if (length > KEPT_BYTES || bytes > context.account.accounting.slack / 2) rest ??= cursor;
    if (rest === null) {
      context.reserve(bytes);
      kept.push(...chunk.parts);
    }
    chunk.parts.length = 0;
    ({ more, next: cursor } = chunk);
  }
  const tail = encode(RANGE_RESPONSE, { more, count });
  if (rest === null) return [...kept, tail];
  context.release();
  return new LongResponse(length + tail.length, partsOf(context, kept, rest, tail), { isSafeToRetry: true });
}

async function* partsOf(
  context: CallContext,
  kept: Uint8Array[],
  rest: Cursor | null,
  tail: Uint8Array,
): AsyncIterable<Uint8Array[]> {
  yield kept.splice(0);
  while (rest !== null) {
    const { parts, next }: Chunk = await readChunk(context, rest, encodeRecords);
    yield parts;
    rest = next;
  }
  yield [tail];
}

/**
 * Turns `SYNOD_ERR_COMPACTED` into `UNAVAILABLE`, which clients retry. A client that asked for the newest revision does
 * not expect a compaction error.
 */
function retryIfCompacted(error: unknown): never {
  if (!hasCode(error, "SYNOD_ERR_COMPACTED")) throw error;
  throw new EtcdError(Code.unavailable, "A compaction overtook this read. Try again.");
}
