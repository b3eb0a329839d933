import type { Bytes, RangeName } from "../../api/bytes.ts";
import type { LockGuard } from "../../api/conditional-write.ts";
import type { QueueReader } from "../../api/lock-queue.ts";
import type { KeyRecord, LeaseId, RangeQuery, RangeResult } from "../../api/types.ts";
import type { TurnAnswer } from "../../store/locks/turn.ts";
import type { Transaction, TransactionResult } from "../../store/transactions/transaction.ts";
import type { CallOptions, ReadOptions, WriteOptions } from "../options.ts";
import type { StepOptions } from "../send-and-retry.ts";

export type RawRangeOptions = Pick<RangeQuery, "limit" | "only" | "filter" | "order" | "leasedOnly"> &
  ReadOptions &
  StepOptions;

/** The methods of `RawClient` that leases, locks and elections are built on. */
export interface CoordinationClient {
  /** Aborted when the client leaves the cluster that it uses now. */
  readonly clusterLeft: AbortSignal;
  /** Text for a timeout's message: the limit or the outage that has held up the client, if any. */
  explainDelay(): string;
  grantLease(lease: { readonly id: LeaseId; readonly ttlMs: number }, options?: CallOptions): Promise<unknown>;
  renewLease(id: LeaseId, options?: CallOptions): Promise<unknown>;
  revokeLease(id: LeaseId, options: StepOptions & { readonly isIdempotent: true }): Promise<unknown>;
  execute(transaction: Transaction, options: StepOptions): Promise<TransactionResult & { readonly repeated: boolean }>;
  /** Once it resolves, each earlier write with an unknown outcome either has been executed or never will be. */
  settleWrites(options: CallOptions): Promise<unknown>;
  get(key: string): Promise<KeyRecord | null>;
  read(query: RangeQuery & { readonly type: "range" }, options: CallOptions): Promise<RangeResult>;
  range(range: RangeName, options: RawRangeOptions): Promise<RangeResult>;
  put(
    key: Bytes,
    value: Bytes,
    options: WriteOptions & { readonly lease: LeaseId; readonly guards: readonly LockGuard[] },
  ): Promise<unknown>;
  /**
   * Resolves when a leased key in `range` has a change after revision `after`, or when the watch has been interrupted
   * for `maxGapMs`. Rejects with the signal's reason.
   */
  untilChanged(range: RangeName, after: number, signal: AbortSignal, maxGapMs?: number): Promise<void>;
  /** Waits on a member until the contender with this key and token holds its lock. Rejects with the signal's reason. */
  untilTurn(key: string, token: number, signal: AbortSignal): Promise<TurnAnswer>;
}

export function queueReader(client: CoordinationClient, options: CallOptions): QueueReader {
  return { clusterLeft: client.clusterLeft, read: (query) => client.read(query, options) };
}
