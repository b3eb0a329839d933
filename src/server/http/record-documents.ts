import { leaseToText } from "../../store/leases/lease-text.ts";
import { keyToText } from "../../store/key.ts";
import { type KeyRecord, NO_LEASE, type RangeItem, type RangeQuery, type RangeResult } from "../../store/records.ts";
import {
  type Operation,
  type OperationResult,
  stepAt,
  type Transaction,
  type TransactionResult,
} from "../../store/transactions/transaction.ts";
import { withClusterId } from "./named-cluster.ts";

/** Makes the cursor of a page that ends with `last`. `newest` is the revision that a query without one has read. */
export type Cursors = (query: RangeQuery, newest: number, last: RangeItem | undefined) => string | undefined;

/**
 * Returns a function that makes the cursor of a page: the revision at which the page was read, its last key, and the
 * end of its range. `pageCursor` parses it. A sorted or filtered page gets no cursor, because `GET /v1/kv` would
 * continue it with other keys. The queries in `except` get none either.
 */
export function cursorsIn(cluster: string | null, except?: ReadonlySet<object>): Cursors {
  return (query, newest, last) => {
    const isInKeyOrder = query.order === undefined || (query.order.by === "key" && !query.order.descending);
    if (last === undefined || !isInKeyOrder || query.filter !== undefined || except?.has(query)) return undefined;
    const bounds = [last.key, query.end].map((key) => Buffer.from(key).toString("base64url"));
    return withClusterId(`${query.revision || newest}~${bounds.join("~")}~`, cluster);
  };
}

/** A page of keys as JSON. */
export function rangeDocument(
  query: RangeQuery,
  { revision, items, more, count }: RangeResult,
  cursors: Cursors,
): object {
  const cursor = more ? cursors(query, revision, items.at(-1)) : undefined;
  return { revision, count, items: items.map(itemDocument), more, cursor };
}

/** Keys are text, or `keyBase64` for the rare key that is not valid UTF-8. */
export function keyDocument(key: Uint8Array): { readonly key: string } | { readonly keyBase64: string } {
  const text = keyToText(key);
  return text === null ? { keyBase64: base64(key) } : { key: text };
}

export function itemDocument(item: RangeItem): object {
  return { ...keyDocument(item.key), ...recordDocument(item) };
}

/** A key's value, revisions, time, author and lease as JSON. The value is always base64. */
export function recordDocument(record: KeyRecord): object {
  const { value, createRevision, modRevision, version, lease, timeMs, author } = record;
  const document = { value: base64(value), createRevision, modRevision, version, timeMs, author };
  return lease === NO_LEASE ? document : { ...document, lease: leaseToText(lease) };
}

export function transactionDocument(transaction: Transaction, outcome: TransactionResult, cursors: Cursors): object {
  const { revision, succeeded } = outcome;
  const results = outcome.results.map((result, index) =>
    resultDocument(stepAt(transaction, outcome, index), result, cursors),
  );
  return { revision, succeeded, results };
}

export function resultDocument(step: Operation, result: OperationResult, cursors: Cursors): object {
  const { type, revision } = result;
  switch (type) {
    case "put":
      return { type, revision, ...(result.previous === null ? {} : { previous: recordDocument(result.previous) }) };
    case "delete":
      return { type, revision, deleted: result.deleted, previous: result.previous.map(itemDocument) };
    case "range":
      return { type, ...rangeDocument(step as RangeQuery, result, cursors) };
    case "transaction":
      return { type, ...transactionDocument(step as Transaction, result, cursors) };
  }
}

export function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("base64");
}
