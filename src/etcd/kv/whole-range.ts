import { rangeAfter } from "../../store/key-range.ts";
import { best, isCutShort, withoutValue } from "../../store/read-range.ts";
import type { RangeItem, RangeQuery, RangeResult } from "../../store/records.ts";
import { reserveItems } from "../../server/service/range-chunks.ts";
import type { CallContext } from "../call-context.ts";

/**
 * Reads all items that `query` asks for, page by page. Its revision must not be 0. `known` are the first items, if the
 * caller has them already.
 */
export async function readWholeRange(
  context: CallContext,
  query: RangeQuery,
  known: readonly RangeItem[] = [],
): Promise<Pick<RangeResult, "items" | "more">> {
  const { order, only, ...unsorted } = query;
  if (order === undefined || only === "count") return readPages(context, query, known);
  const fields = only === "keys" && order.by !== "value" ? { only } : {};
  const all = await readPages(context, { ...unsorted, ...fields, limit: 0 }, []);
  const items = await context.job.compute(best(all.items, order, query.limit === 0 ? Infinity : query.limit));
  return { items: only === "keys" ? items.map(withoutValue) : items, more: items.length < all.items.length };
}

async function readPages(
  context: CallContext,
  query: RangeQuery,
  known: readonly RangeItem[],
): Promise<Pick<RangeResult, "items" | "more">> {
  const items = [...known];
  for (;;) {
    const limit = query.limit === 0 ? 0 : query.limit - items.length;
    const next = { ...query, ...rangeAfter(query, items.at(-1)?.key), limit, skipsCount: true, type: "range" } as const;
    const page = await context.read(next, "local");
    reserveItems(context, page.items);
    for (const item of page.items) items.push(item);
    if (!isCutShort(next, page)) return { items, more: page.more };
  }
}
