import type { Consistency } from "../../api/service.ts";
import type { Account } from "../../net/memory-accounting/accounting.ts";
import type { Job } from "../../net/scheduler/job.ts";
import { scheduler } from "../../net/scheduler/scheduler.ts";
import { keyAfter } from "../../store/key-range.ts";
import { cut, sizeOf } from "../../store/read-range.ts";
import type { RangeItem, RangeQuery, RangeResult } from "../../store/records.ts";
import {
  type Convert,
  type HistoryReader,
  type RecordChunk,
  StepRecords,
} from "../../store/transactions/step-records.ts";
import { ITEM_OBJECT_BYTES } from "../http/query-bounds.ts";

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
  readonly query: RangeRead;
  readonly chunkItems: number;
}

export interface Chunk<T = Uint8Array> extends RecordChunk<T> {
  /** Null after the last chunk. */
  readonly next: Cursor | null;
}

/** The request for which a member reads chunks. */
export interface ChunkContext {
  readonly job: Job;
  readonly account: Account;
  /** Reads with the caller's permissions, and runs `convert` in the read's time slice. */
  readAndConvert<T>(query: RangeRead, consistency: Consistency, convert: (page: RangeResult) => T): Promise<T>;
  /** Reserves memory until the response is sent. Throws if there is none left. */
  reserve(bytes: number): void;
}

type RangeRead = RangeQuery & { readonly type: "range" };

export function reserveItems(context: ChunkContext, items: readonly RangeItem[]): void {
  context.reserve(sizeOf(items) + items.length * ITEM_OBJECT_BYTES);
}

/** Reads the history that `Service.holdHistory` keeps. */
export function memberHistory(context: ChunkContext): HistoryReader {
  return {
    reserve: (items) => reserveItems(context, items),
    compute: (steps) => context.job.compute(steps),
    async *chunks<T>(range: RangeQuery, convert: Convert<T>) {
      const query = { ...range, type: "range", readsHeld: true } as const;
      for (let cursor: Cursor | null = { query, chunkItems: FIRST_CHUNK_ITEMS }; cursor !== null;) {
        const chunk: Chunk<T> = await readChunk(context, cursor, convert);
        yield chunk;
        cursor = chunk.next;
      }
    },
  };
}

/** Reads all records that `query` asks for into memory. Its revision must not be 0. */
export async function readWholeRange(
  context: ChunkContext,
  query: RangeQuery,
): Promise<Pick<RangeResult, "items" | "more">> {
  const records = new StepRecords(memberHistory(context), query, async () => [query]);
  return { items: await records.collect(), more: records.more };
}

/** Checks the caller's permissions again. Fails if the revision has been compacted since the previous chunk. */
export function readChunk<T>(
  context: ChunkContext,
  { query, chunkItems }: Cursor,
  convert: Convert<T>,
): Promise<Chunk<T>> {
  const limit = Math.min(chunkItems, query.limit || Infinity);
  return context.readAndConvert({ ...query, limit, skipsCount: true }, "local", (page) => {
    const items = context.account.accounting.tight ? cut(page.items, limit, TIGHT_CHUNK_BYTES) : page.items;
    const more = page.more || items.length < page.items.length;
    if (more) scheduler.markAsHeavy(context.job.taskQueue);
    const next = more && items.length !== query.limit ? cursorAfter(query, items) : null;
    return { parts: [convert(items)], count: items.length, next, more };
  });
}

function cursorAfter(query: RangeRead, items: readonly RangeItem[]): Cursor {
  const start = keyAfter((items.at(-1) as RangeItem).key);
  const limit = query.limit === 0 ? 0 : query.limit - items.length;
  const fitting = Math.ceil((items.length * CHUNK_BYTES) / sizeOf(items));
  return { query: { ...query, start, limit }, chunkItems: Math.min(2 * items.length, fitting, CHUNK_ITEMS) };
}
