import { scheduler } from "../../net/scheduler/scheduler.ts";
import { keyAfter } from "../../store/key-range.ts";
import { cut, sizeOf } from "../../store/read-range.ts";
import type { RangeItem } from "../../store/records.ts";
import type { CallContext } from "../call-context.ts";
import type { RangeOperation } from "./requests.ts";

/** The records in a range's first chunk. Their size is still unknown, so chunks start small, as in etcd. */
export const FIRST_CHUNK_ITEMS = 10;
/** Reading and encoding a chunk takes about a millisecond (rule 26, bounded work). */
const CHUNK_ITEMS = 500;
const CHUNK_BYTES = 256 * 1024;
/** The size of a range's chunks while memory is short. Neither gRPC nor the gateway refuses a message this small. */
const TIGHT_CHUNK_BYTES = 8 * 1024;

/** The unread part of a range in key order. It holds no records, so it costs nothing while a client is slow. */
export interface Cursor {
  /** The query names a fixed revision, never 0 (the newest), so that all chunks show the same moment. */
  readonly query: RangeOperation;
  readonly chunkItems: number;
}

/** Turns the records of a chunk into what the caller needs, such as their bytes in a response. */
export type Convert<T> = (items: readonly RangeItem[]) => T;

export interface Chunk<T = Uint8Array> {
  /** The converted records. Empty this list before you wait, because memory accounting does not count it. */
  readonly parts: T[];
  /** The number of records. */
  readonly count: number;
  readonly length: number;
  /** Null after the last chunk. */
  readonly next: Cursor | null;
  /** Whether the range has more records, even beyond the limit. */
  readonly more: boolean;
}

/** Checks the caller's permissions again. Fails if the revision has been compacted since the previous chunk. */
export function readChunk<T extends { readonly length: number }>(
  context: CallContext,
  { query, chunkItems }: Cursor,
  convert: Convert<T>,
): Promise<Chunk<T>> {
  const limit = Math.min(chunkItems, query.limit || Infinity);
  return context.readAndConvert({ ...query, limit, skipsCount: true }, "local", (page) => {
    const items = context.call.account.accounting.tight ? cut(page.items, limit, TIGHT_CHUNK_BYTES) : page.items;
    const more = page.more || items.length < page.items.length;
    if (more) scheduler.markAsHeavy(context.job.taskQueue);
    const next = more && items.length !== query.limit ? cursorAfter(query, items) : null;
    const part = convert(items);
    return { parts: [part], count: items.length, length: part.length, next, more };
  });
}

function cursorAfter(query: RangeOperation, items: readonly RangeItem[]): Cursor {
  const start = keyAfter((items.at(-1) as RangeItem).key);
  const limit = query.limit === 0 ? 0 : query.limit - items.length;
  const fitting = Math.ceil((items.length * CHUNK_BYTES) / sizeOf(items));
  return { query: { ...query, start, limit }, chunkItems: Math.min(2 * items.length, fitting, CHUNK_ITEMS) };
}
