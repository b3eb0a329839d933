import type { ErrorCode } from "../../src/base/errors/table.ts";
import type { Change, LeaseId, RangeQuery, RangeResult } from "../../src/store/records.ts";
import type { Transaction, TransactionResult } from "../../src/store/transactions/transaction.ts";

/** A request that both synod's state machine and etcd understand. Revisions are synod's. */
export type Request =
  | { readonly type: "put"; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: "delete"; readonly key: Uint8Array }
  | ({ readonly type: "range" } & RangeQuery)
  | ({ readonly type: "transaction" } & Transaction)
  | { readonly type: "grantLease"; readonly id: LeaseId; readonly ttlMs: number }
  | { readonly type: "renewLease"; readonly id: LeaseId }
  | { readonly type: "revokeLease"; readonly id: LeaseId }
  | { readonly type: "lease"; readonly id: LeaseId }
  | { readonly type: "leases" }
  | { readonly type: "compact"; readonly revision: number }
  /** Reads the changes of all keys, from a revision that exists to the newest one. */
  | { readonly type: "watch"; readonly from: number };

/** The common part of the answers of both systems. */
export type Answer =
  | { readonly type: "refused"; readonly code: ErrorCode }
  | { readonly type: "written"; readonly revision: number }
  | { readonly type: "deleted"; readonly revision: number; readonly deleted: number }
  | ({ readonly type: "range" } & RangeResult)
  | ({ readonly type: "transaction" } & TransactionResult)
  | { readonly type: "leaseGranted" | "leaseRenewed"; readonly id: LeaseId; readonly ttlMs: number }
  | { readonly type: "leaseRevoked"; readonly revision: number }
  /** `ttlMs` is null if there is no such lease. */
  | { readonly type: "lease"; readonly ttlMs: number | null; readonly keys: readonly Uint8Array[] }
  | { readonly type: "leases"; readonly ids: readonly LeaseId[] }
  | { readonly type: "compacted" }
  | { readonly type: "changes"; readonly changes: readonly Change[] };

export function refused(code: ErrorCode): Answer {
  return { type: "refused", code };
}

export function compareIds(one: LeaseId, other: LeaseId): number {
  return one < other ? -1 : 1;
}

/** Requests and answers as one line of text that people can read. Equal answers have equal texts. */
export function textOf(value: unknown): string {
  if (value instanceof Uint8Array) return JSON.stringify(Buffer.from(value).toString("latin1"));
  if (Array.isArray(value)) return `[${value.map(textOf).join(", ")}]`;
  if (typeof value !== "object" || value === null) return String(value);
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  const texts = fields
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, field]) => `${name}: ${textOf(field)}`);
  return `{ ${texts.join(", ")} }`;
}
