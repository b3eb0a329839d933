import { LIMITS } from "../base/limits.ts";
import { partialSort } from "./partial-sort.ts";
import { compareKeys, isOneKey, keyAfter } from "./key-range.ts";
import { keptBy } from "./own-keys.ts";
import {
  payloadOf,
  type RangeItem,
  type RangeOrder,
  type RangeQuery,
  type RangeResult,
  type RevisionFilter,
} from "./records.ts";
import { KEYS_PER_STEP, type Steps } from "./steps.ts";
import type { KeyStore, PageQuery } from "./mvcc/key-store.ts";

/**
 * The size limit of one response, in bytes of keys, values and authors. The rest follows on another page. At least one
 * item is returned, whatever its size.
 */
export const MAX_ANSWER_BYTES = LIMITS.answerBytes.value;

/** The overhead that each item adds to the size of a response, so that the number of items is bounded, too. */
const ITEM_BYTES = 32;

/**
 * Reads a range of `store` at `revision`, with the query's filter, order and limit. Returns at most about `maxBytes`
 * and holds not much more than that in memory, however large the range is.
 */
export function* readRange(
  store: KeyStore,
  query: RangeQuery,
  revision: number,
  maxBytes = MAX_ANSWER_BYTES,
): Steps<Omit<RangeResult, "revision">> {
  const { filter, order, only, leasedOnly } = query;
  if (isOneKey(query) && filter === undefined && only === undefined && !leasedOnly && maxBytes > 0)
    return readKey(store, query.start, revision);
  if (only === "count") return { items: [], more: false, count: yield* store.countInSteps(query, revision) };
  const limit = Math.min(query.limit === 0 ? Infinity : query.limit, Math.ceil(maxBytes / ITEM_BYTES));
  // Sorting by value needs the values, even if they are not returned.
  const fields = only === "keys" && order?.by !== "value" ? ({ only } as const) : {};
  // Fetch one item beyond the limit to find out whether there are more.
  const pageSize = Math.min(store.keysPerStep, filter === undefined && order === undefined ? limit + 1 : Infinity);
  const range = { start: query.start, end: query.end, leasedOnly, revision, limit: pageSize, ...fields };
  const first = readPage(store, range);
  const counts = first.next !== null && query.skipsCount !== true;
  const count = counts ? yield* store.countInSteps(query, revision) : keptBy(query, first.items).length;
  if (count === 0 && query.skipsCount !== true) return { items: [], more: false, count };
  let found: RangeItem[] = [];
  let total = 0;
  let bytes = 0;
  for (const page of readPages(store, range, first)) {
    const passing = keptBy(query, filter === undefined ? page : page.filter((item) => passes(item, filter)));
    total += passing.length;
    bytes += sizeOf(passing);
    found.push(...passing);
    // An unsorted read can stop once it has more than it may return. That takes at least two items, because the first
    // is returned whatever its size.
    if (order === undefined && (found.length > limit || (bytes > maxBytes && found.length > 1))) break;
    if (order !== undefined && found.length > 2 * limit + KEYS_PER_STEP.value)
      found = yield* shortlist(found, order, limit);
    yield;
  }
  const sorted = order === undefined ? found : yield* best(found, order, limit);
  const items = cut(sorted, limit, maxBytes);
  return { items: only === "keys" ? items.map(withoutValue) : items, more: items.length < total, count };
}

/** Fast path for the most common read: a single key. */
function readKey(store: KeyStore, key: Uint8Array, revision: number): Omit<RangeResult, "revision"> {
  const record = store.get(key, revision);
  return record === null ? NOTHING : { items: [{ key, ...record }], more: false, count: 1 };
}

/** Some records, and the key at which the next page starts. Even an empty page can have a next one. */
interface Page {
  readonly items: readonly RangeItem[];
  readonly next: Uint8Array | null;
}

export function readPage(store: KeyStore, query: PageQuery): Page {
  const pause = store.pauseAt(query, query.revision);
  const { items, more } = store.page(pause === null ? query : { ...query, end: pause });
  return { items, next: more ? keyAfter((items.at(-1) as RangeItem).key) : pause };
}

/**
 * The records of a range in key order. `first` is the first page, and the later ones double in size. So a read that
 * skips many keys takes few steps, and one that skips few keys reads few others.
 */
function* readPages(store: KeyStore, query: PageQuery, first: Page): Generator<readonly RangeItem[], void, undefined> {
  let { limit } = query;
  for (let page = first; ; page = readPage(store, { ...query, limit, start: page.next })) {
    yield page.items;
    if (page.next === null) return;
    limit = Math.min(store.keysPerStep, 2 * limit);
  }
}

/**
 * Keeps only the first `limit` items in `order`, to bound the memory of a sorted read. The caller can append later keys
 * to the result, and pass it to `best`.
 */
function* shortlist(items: readonly RangeItem[], order: RangeOrder, limit: number): Steps<RangeItem[]> {
  const kept = yield* best(items, order, limit);
  return order.by === "key" && order.descending ? kept.reverse() : kept;
}

/** The first `limit` items in this order. They come in key order, and ties stay in it. */
export function* best(items: readonly RangeItem[], order: RangeOrder, limit: number): Steps<RangeItem[]> {
  const { by, descending } = order;
  // Skip sorting by key, because the items are in key order already. With long keys, a sort could take seconds.
  if (by === "key") return (descending ? items.toReversed() : items).slice(0, limit);
  const costOf = (item: RangeItem): number => 1 + (by === "value" ? item.value.length >> 4 : 0);
  return yield* partialSort(items, limit, (a, b) => (descending ? compareBy(by, b, a) : compareBy(by, a, b)), costOf);
}

/**
 * The longest prefix of `items` within both limits. The first item may exceed `maxBytes`, unless no bytes are left at
 * all.
 */
export function cut(items: readonly RangeItem[], limit: number, maxBytes: number): readonly RangeItem[] {
  let bytes = 0;
  let length = 0;
  for (const item of items) {
    bytes += ITEM_BYTES + item.key.length + payloadOf(item);
    if (length === limit || (bytes > maxBytes && (length > 0 || maxBytes <= 0))) break;
    length += 1;
  }
  return length === items.length ? items : items.slice(0, length);
}

/** Whether the state machine cut a result because of its size, before the query's limit. */
export function isCutShort({ limit }: RangeQuery, { more, items }: RangeResult): boolean {
  return more && (limit === 0 || items.length < limit);
}

/** The size of the items, as `MAX_ANSWER_BYTES` counts it. */
export function sizeOf(items: readonly Pick<RangeItem, "key" | "value" | "author">[]): number {
  return items.reduce((bytes, item) => bytes + ITEM_BYTES + item.key.length + payloadOf(item), 0);
}

function passes({ modRevision, createRevision }: RangeItem, filter: RevisionFilter): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = filter;
  return (
    modRevision >= minModRevision &&
    createRevision >= minCreateRevision &&
    (maxModRevision === 0 || modRevision <= maxModRevision) &&
    (maxCreateRevision === 0 || createRevision <= maxCreateRevision)
  );
}

function compareBy(by: Exclude<RangeOrder["by"], "key">, a: RangeItem, b: RangeItem): number {
  return by === "value" ? compareKeys(a.value, b.value) : a[by] - b[by];
}

const NO_VALUE = new Uint8Array(0);
const NOTHING: Omit<RangeResult, "revision"> = Object.freeze({ items: [], more: false, count: 0 });

export function withoutValue(item: RangeItem): RangeItem {
  return { ...item, value: NO_VALUE };
}
