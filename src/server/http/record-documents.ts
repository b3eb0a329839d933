import { leaseToText } from "../../api/lease-text.ts";
import { keyToText } from "../../store/key.ts";
import { type KeyRecord, NO_LEASE, type RangeItem, type RangeResult } from "../../store/records.ts";
import type { OperationResult, TransactionResult } from "../../store/transactions/transaction.ts";
import { withClusterId } from "./named-cluster.ts";

/** A page of keys as JSON. The `cursor` for the next page has the last key in base64url, which is safe in a URL. */
export function rangeDocument({ revision, items, more, count }: RangeResult, cluster: string | null): object {
  const last = items.at(-1);
  const document = { revision, count, items: items.map(itemDocument), more };
  return more && last !== undefined
    ? { ...document, cursor: withClusterId(Buffer.from(last.key).toString("base64url"), cluster) }
    : document;
}

/** Keys are text, or `keyBase64` for the rare key that is not valid UTF-8. */
export function keyDocument(key: Uint8Array): { readonly key: string } | { readonly keyBase64: string } {
  const text = keyToText(key);
  return text === null ? { keyBase64: base64(key) } : { key: text };
}

export function itemDocument(item: RangeItem): object {
  return { ...keyDocument(item.key), ...recordDocument(item) };
}

/** A key's value, revisions and lease as JSON. The value is always base64. */
export function recordDocument({ value, createRevision, modRevision, version, lease }: KeyRecord): object {
  const document = { value: base64(value), createRevision, modRevision, version };
  return lease === NO_LEASE ? document : { ...document, lease: leaseToText(lease) };
}

export function transactionDocument(
  { revision, succeeded, results }: TransactionResult,
  cluster: string | null,
): object {
  return { revision, succeeded, results: results.map((result) => resultDocument(result, cluster)) };
}

function resultDocument(result: OperationResult, cluster: string | null): object {
  const { type, revision } = result;
  switch (type) {
    case "put":
      return { type, revision, ...(result.previous === null ? {} : { previous: recordDocument(result.previous) }) };
    case "delete":
      return { type, revision, deleted: result.deleted, previous: result.previous.map(itemDocument) };
    case "range":
      return { type, ...rangeDocument(result, cluster) };
    case "transaction":
      return { type, ...transactionDocument(result, cluster) };
  }
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("base64");
}
