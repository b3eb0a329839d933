import { type Bytes, keyOf, type RangeName, rangeOf, valueOf } from "../api/bytes.ts";
import {
  commandOf,
  guardTransaction,
  type KeyWrite,
  type LockGuard,
  resultOfGuarded,
  resultOfWrite,
  transactionOf,
} from "../api/conditional-write.ts";
import { randomLeaseId, randomNonce } from "../api/random-ids.ts";
import { buildTransaction, type RawRequest } from "../api/transaction-request.ts";
import type { KeyRecord, LeaseId, LeaseStatus, Query, QueryResult, RangeResult, Write } from "../api/types.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { EitherSignal, orAborted } from "../base/time/abort-signals.ts";
import type { Cancel } from "../base/time/clock.ts";
import { answerOf, type TurnAnswer, turnRequest } from "../store/locks/turn.ts";
import { getQuery } from "../store/queries.ts";
import type { Result } from "../store/results.ts";
import { EMPTY_TRANSACTION, type Transaction } from "../store/transactions/transaction.ts";
import type { ChangeBatch } from "../store/watch-types.ts";
import { Calls, type StepOptions } from "./send-and-retry.ts";
import type { CoordinationClient, RawRangeOptions } from "./coordination/coordination-client.ts";
import type { CallOptions, ClientOptions, ReadOptions, WriteOptions } from "./options.ts";
import { LiveChanges } from "./watches/live-changes.ts";
import { Subscription } from "./watches/subscription.ts";

interface RawWriteOptions extends WriteOptions, StepOptions {
  /** The write happens only while all these locks are held. */
  readonly guards?: readonly LockGuard[];
  /** Executing the write twice would do no harm, so it needs no retry token. */
  readonly isIdempotent?: boolean;
}

type Of<Union, Type> = Union & { readonly type: Type };

/**
 * The calls of a client in the terms of the state machine: whole keys, bytes and numeric lease ids. Bytes in its
 * results are views into a received message. `Client` adds checks, namespaces and formats.
 */
export class RawClient implements CoordinationClient {
  readonly calls: Calls;
  /** When the cluster last refused a write because of a lost lock, on the monotonic clock. */
  fencedOutMs = Number.NEGATIVE_INFINITY;

  constructor(options: ClientOptions) {
    this.calls = new Calls(options);
  }

  get clusterLeft(): AbortSignal {
    return this.calls.clusterLeft;
  }

  explainDelay(): string {
    return this.calls.explainDelay();
  }

  read<T extends Query["type"]>(query: Of<Query, T>, options: ReadOptions): Promise<Of<QueryResult, T>> {
    const { consistency = "linearizable" } = options;
    return this.calls.run({ op: "read", query, consistency }, options) as Promise<Of<QueryResult, T>>;
  }

  async write<T extends Result["type"]>(write: Write, expected: T, options: RawWriteOptions): Promise<Of<Result, T>> {
    const result = await this.#run(write, options);
    if (result.type === expected) return result as Of<Result, T>;
    throw new SynodError(
      "SYNOD_ERR_INTERNAL",
      `The member answered a ${write.type} with the wrong kind of result: ${result.type}.`,
    );
  }

  #run(write: Write, options: RawWriteOptions): Promise<Result> {
    const { idempotencyKey, isIdempotent = false } = options;
    return this.calls.run({ op: "write", write, idempotencyKey, isIdempotent }, options) as Promise<Result>;
  }

  async writeKey(write: KeyWrite, options: RawWriteOptions): Promise<ReturnType<typeof resultOfWrite>> {
    const { prevRevision = null, guards = [] } = options;
    const conditions = { prevRevision, guard: null };
    const result = await (guards.length === 0
      ? this.#run(commandOf(write, conditions), options)
      : this.execute(transactionOf(write, prevRevision), options));
    return resultOfWrite(write, result, conditions);
  }

  async execute(unguarded: Transaction, options: RawWriteOptions): Promise<Of<Result, "transaction">> {
    const { guards = [] } = options;
    const transaction = guards.reduce(guardTransaction, unguarded);
    const result = await this.write({ type: "transaction", transaction }, "transaction", options);
    try {
      return guards.reduce(resultOfGuarded, result);
    } catch (error) {
      this.fencedOutMs = this.calls.clock.nowMs();
      throw error;
    }
  }

  transaction(request: RawRequest, options: RawWriteOptions = {}): Promise<Of<Result, "transaction">> {
    return this.execute(buildTransaction(request), options);
  }

  put(key: Bytes, value: Bytes, options: RawWriteOptions & { readonly lease: LeaseId }): Promise<unknown> {
    return this.writeKey({ type: "put", key: keyOf(key), value: valueOf(value), lease: options.lease }, options);
  }

  async get(key: Bytes): Promise<KeyRecord | null> {
    return (await this.read(getQuery(keyOf(key)), {})).items[0] ?? null;
  }

  range(range: RangeName, options: RawRangeOptions): Promise<RangeResult> {
    return this.read({ type: "range", revision: 0, ...options, ...rangeOf(range) }, options);
  }

  async untilChanged(range: RangeName, after: number, signal: AbortSignal, maxGapMs?: number): Promise<void> {
    using over = new EitherSignal(signal);
    let endGap: Cancel | undefined;
    using cleanUp = new DisposableStack();
    cleanUp.defer(() => endGap?.());
    const continuity = {
      waitsForRoom: false,
      begun: () => (endGap = void endGap?.()),
      interrupted: () => {
        if (maxGapMs !== undefined) endGap ??= this.calls.clock.schedule(maxGapMs, () => over.abort());
      },
    };
    const from = { revision: after + 1, skip: 0 };
    const request = { ...rangeOf(range), from, previous: false, only: "leased", continuity } as const;
    for await (const parts of new LiveChanges(this.calls.watchHost, request, () => true, over.signal).parts())
      if (parts.some(({ changes }) => changes.length > 0)) return;
    signal.throwIfAborted();
  }

  async untilTurn(key: string, token: number, signal: AbortSignal): Promise<TurnAnswer> {
    const request = { ...turnRequest(keyOf(key), token), previous: false };
    let subscription: Subscription | undefined;
    const answer = new Promise<TurnAnswer>((resolve, failed) => {
      const changes = (batch: ChangeBatch): void => resolve(answerOf(batch));
      const events = { waitsForRoom: false, begun: () => {}, interrupted: () => {}, changes, failed };
      subscription = new Subscription(this.calls.watchHost, request, events);
    });
    return await orAborted(answer, signal).finally(() => subscription?.close());
  }

  async grantLease(
    { ttlMs, id = randomLeaseId() }: { readonly ttlMs: number; readonly id?: LeaseId },
    options: CallOptions = {},
  ): Promise<LeaseStatus> {
    const grant = { type: "grantLease", id, ttlMs, nonce: randomNonce() } as const;
    const { remainingMs } = await this.write(grant, "leaseGranted", { ...options, goesAhead: true });
    return { id, ttlMs, remainingMs };
  }

  renewLease(id: LeaseId, options: CallOptions = {}): Promise<Of<Result, "leaseRenewed">> {
    return this.write({ type: "renewLease", id }, "leaseRenewed", { ...options, isIdempotent: true });
  }

  revokeLease(id: LeaseId, options: RawWriteOptions = {}): Promise<Of<Result, "leaseRevoked">> {
    return this.write({ type: "revokeLease", id }, "leaseRevoked", { ...options, goesAhead: true });
  }

  async settleWrites(options: CallOptions): Promise<void> {
    await this.calls.sentWritesEnded();
    await this.execute(EMPTY_TRANSACTION, { ...options, goesAhead: true });
  }
}
