import { MAX_RANGE_LIMIT } from "../../api/client-protocol.ts";
import { badRequest } from "../../base/input/checks.ts";
import { includesKey, isOneKey, keysWithPrefix, oneKey } from "../../store/key-range.ts";
import { payloadOf } from "../../store/records.ts";
import { checkRange } from "../../store/transactions/check.ts";
import type { Query, QueryResult } from "../../api/service.ts";

/** Checks the bounds of a query. Throws `SYNOD_ERR_KEY_LENGTH`, or `SYNOD_ERR_BAD_REQUEST` for an invalid limit. */
export function checkQuery(query: Query): void {
  if (query.type === "ttls" && query.keys.length > MAX_RANGE_LIMIT)
    throw badRequest(`Ask for at most ${MAX_RANGE_LIMIT} TTLs.`);
  if (query.type === "size") checkRange(keysWithPrefix(query.prefix));
  if (query.type === "history") checkRange(query);
  if (query.type === "deletion") checkRange(oneKey(query.key));
  if (query.type !== "range" && query.type !== "locks") return;
  const range = query.type === "range" ? query : keysWithPrefix(query.prefix);
  checkRange(range);
  if (query.type === "range" && (isOneKey(query) || query.only === "count")) return;
  if (query.type === "locks" && query.from !== undefined && !includesKey(range, query.from.start))
    throw badRequest("The page must start under the prefix.");
  if (query.limit < 1 || query.limit > MAX_RANGE_LIMIT) throw badRequest(`limit must be from 1 to ${MAX_RANGE_LIMIT}.`);
}

/** The overhead of each item in a response, on top of its key and value. */
const ITEM_BYTES = 64;
/** The memory of each item's objects, until the response is encoded. */
export const ITEM_OBJECT_BYTES = 256;

/** The approximate size of the response to a query, in bytes. */
export function answerBytes(result: QueryResult): number {
  if (result.type === "range" || result.type === "locks") {
    const items = result.type === "range" ? result.items : result.contenders;
    return items.reduce((sum, item) => sum + item.key.length + payloadOf(item) + ITEM_BYTES, ITEM_BYTES);
  }
  if (result.type === "lease") return result.keys.reduce((sum, key) => sum + key.length, ITEM_BYTES);
  return (1 + listIn(result).length) * ITEM_BYTES;
}

/** The part of a result that can be long. */
export function listIn(result: QueryResult): readonly unknown[] {
  return Object.values(result).find(Array.isArray) ?? [];
}
