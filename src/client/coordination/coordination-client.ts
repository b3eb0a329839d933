import type { Bytes, RangeName } from "../../api/bytes.ts";
import type { Guard } from "../../api/conditional-write.ts";
import type { TransactionRequest } from "../../api/transaction-request.ts";
import type { Consistency, KeyRecord, LeaseId, RangeQuery, RangeResult } from "../../api/types.ts";
import type { WatchedChange } from "../watch.ts";
import type { TransactionResult } from "../../state/transactions/transaction.ts";

interface TimeLimit {
  readonly timeoutMs?: number;
}

/** The `SynodClient` methods that leases, locks and elections are built on. */
export interface CoordinationClient {
  grantLease(lease: { readonly ttlMs: number }): Promise<{ readonly id: LeaseId; readonly ttlMs: number }>;
  renewLease(id: LeaseId, options?: TimeLimit): Promise<unknown>;
  revokeLease(id: LeaseId, options?: TimeLimit): Promise<unknown>;
  transaction(
    request: TransactionRequest,
    options?: { readonly idempotencyKey: string },
  ): Promise<TransactionResult & { readonly repeated: boolean }>;
  get(key: string): Promise<KeyRecord | null>;
  range(
    range: Bytes | RangeName,
    options: Pick<RangeQuery, "limit" | "only" | "filter" | "order"> & { readonly consistency?: Consistency },
  ): Promise<Pick<RangeResult, "revision" | "items">>;
  put(
    key: string,
    value: string,
    options: { readonly lease: LeaseId; readonly guard?: Guard; readonly idempotencyKey?: string },
  ): Promise<unknown>;
  watch(
    range: Bytes | RangeName,
    options: { readonly from: number; readonly previous: false; readonly signal: AbortSignal },
  ): AsyncIterable<Pick<WatchedChange, "type">>;
}
