import { randomUUID } from "node:crypto";
import { SynodError } from "../base/errors/synod-error.ts";
import { badRequest, integer, nonEmptyText, refuseSurplus, text } from "../base/input/checks.ts";
import { isOneKey, rangeAfter } from "../state/key-range.ts";
import { getQuery } from "../state/queries.ts";
import { NO_LEASE } from "../state/records.ts";
import type { Result } from "../state/results.ts";
import type { TransactionResult } from "../state/transactions/transaction.ts";
import { type Bytes, keyOf, rangeOf, type RangeName, valueOf } from "../api/bytes.ts";
import { type CallOptions, Calls, type ClientOptions } from "./calls.ts";
import {
  commandOf,
  guardTransaction,
  type KeyWrite,
  resultOfGuarded,
  resultOfWrite,
} from "../api/conditional-write.ts";
import type { LockOptions } from "./coordination/acquire.ts";
import { Coordination, type ElectionOptions } from "./coordination/coordination.ts";
import type { KeptLease, LeaseOptions } from "./coordination/kept-lease.ts";
import type { Leader, Leadership } from "./coordination/leadership.ts";
import type { Lock } from "./coordination/lock.ts";
import type { Registration, RegistrationOptions } from "./coordination/registration.ts";
import { copyItem, copyRecord } from "../api/copies.ts";
import { grantKey } from "../api/lease-text.ts";
import { leaseId } from "../api/numbers.ts";
import * as check from "./option-checks.ts";
import type { PageOptions, PutOptions, RangeOptions, ReadOptions, WatchOptions, WriteOptions } from "./options.ts";
import { DEFAULT_RANGE_LIMIT, MAX_RANGE_LIMIT, MAX_WATCHES } from "../api/protocol.ts";
import { randomLeaseId, randomNonce } from "../api/random-ids.ts";
import { type TransactionRequest, transactionRequest } from "../api/transaction-request.ts";
import type { KeyRecord, LeaseId, LeaseStatus, Query, QueryResult, RangeResult, Status, Write } from "../api/types.ts";

import { Watch } from "./watch.ts";

export type { Bytes, RangeName } from "../api/bytes.ts";
export type { CallOptions, ClientOptions } from "./calls.ts";
export type { Guard } from "../api/conditional-write.ts";
export type { PageOptions, PutOptions, RangeOptions, ReadOptions, WatchOptions, WriteOptions } from "./options.ts";

export interface TransactionAnswer extends TransactionResult {
  readonly repeated: boolean;
}

/**
 * A client of a synod cluster. It keeps a connection to one member, and fails over to the next one if that connection
 * breaks or the member is not serving requests. All errors are `SynodError`s.
 *
 * Requests that were definitely not executed are retried until the call times out. A write that may have been executed
 * is retried only if that is safe: in a session, or with an idempotency key. Otherwise the call fails with
 * `SYNOD_ERR_OUTCOME_UNKNOWN`.
 *
 * Every method refuses unknown fields, wrong types and surplus arguments with `SYNOD_ERR_BAD_REQUEST`, before it sends
 * anything.
 */
export class SynodClient implements AsyncDisposable {
  readonly #calls: Calls;
  readonly #watches = new Set<Watch>();
  readonly #coordination = new Coordination(this);

  constructor(options: ClientOptions = {}) {
    refuseSurplus(arguments, 1);
    this.#calls = new Calls(check.client(options, "options"));
  }

  /** Writes a key and resolves with its new revision. */
  async put(key: Bytes, value: Bytes, options: PutOptions = {}): Promise<{ readonly revision: number }> {
    refuseSurplus(arguments, 3);
    const checked = check.put(options, "options");
    const write = { type: "put", key: keyOf(key), value: valueOf(value), lease: checked.lease ?? NO_LEASE } as const;
    const { revision } = await this.#writeKey(write, checked);
    return { revision };
  }

  /** Deletes a key. Resolves with the store's revision and whether the key existed. */
  async delete(
    key: Bytes,
    options: WriteOptions = {},
  ): Promise<{ readonly revision: number; readonly deleted: boolean }> {
    refuseSurplus(arguments, 2);
    const checked = check.write(options, "options");
    const { revision, deleted } = await this.#writeKey({ type: "delete", key: keyOf(key) }, checked);
    return { revision, deleted: deleted === 1 };
  }

  async #writeKey(write: KeyWrite, options: check.Guarded<WriteOptions>): Promise<ReturnType<typeof resultOfWrite>> {
    const conditions = { prevRevision: options.prevRevision ?? null, guard: options.guard ?? null };
    const result = await this.#run(commandOf(write, conditions), options);
    return resultOfWrite(write, result, conditions);
  }

  /**
   * Changes and reads several keys at once: the steps in `then` if all conditions in `if` hold, those in `else`
   * otherwise. `succeeded` says which branch ran, and `results` has one entry for each step. If `repeated` is true, the
   * transaction ran earlier, and the records that it read are not returned again.
   */
  async transaction(
    request: TransactionRequest,
    options: Omit<WriteOptions, "prevRevision"> = {},
  ): Promise<TransactionAnswer> {
    refuseSurplus(arguments, 2);
    const given = transactionRequest(request, "request");
    const checked = check.transaction(options, "options");
    if (given.guard !== null && checked.guard !== undefined)
      throw badRequest("Give the guard either in the request or in the options.");
    const guard = given.guard ?? checked.guard ?? null;
    const transaction = guardTransaction(given.transaction, guard);
    const result = await this.#write({ type: "transaction", transaction }, "transaction", checked);
    const { revision, succeeded, results, repeated } = resultOfGuarded(result, guard);
    return { revision, succeeded, results, repeated };
  }

  /** Reads a key. Resolves with null if it does not exist. */
  async get(key: Bytes, options: ReadOptions = {}): Promise<KeyRecord | null> {
    refuseSurplus(arguments, 2);
    const checked = check.read(options, "options");
    const [item] = (await this.#read(getQuery(keyOf(key), checked.revision), checked)).items;
    return item === undefined ? null : copyRecord(item);
  }

  /**
   * Lists the keys that start with a prefix, or the keys in a range, in byte order. To read a large range consistently,
   * pass the `revision` of the first page to the following ones.
   */
  async range(range: Bytes | RangeName, options: RangeOptions = {}): Promise<RangeResult> {
    refuseSurplus(arguments, 2);
    const checked = check.range(options, "options");
    const { limit = DEFAULT_RANGE_LIMIT, revision = 0, after, only, filter, order } = checked;
    const keys = rangeOf(range);
    if (after !== undefined && isOneKey(keys)) throw badRequest("after goes with a prefix or a start, not with a key.");
    // In another order, the next page does not begin after the last key. Keys would be skipped or repeated.
    if (after !== undefined && order !== undefined && (order.by !== "key" || order.descending))
      throw badRequest("after goes only with the ascending order of keys. Narrow the range instead.");
    const query = {
      type: "range",
      ...rangeAfter(keys, after),
      revision,
      limit,
      ...(only === undefined ? {} : { only }),
      ...(filter === undefined ? {} : { filter }),
      ...(order === undefined ? {} : { order }),
    } as const;
    const { items, more, count, revision: now } = await this.#read(query, checked);
    return { revision: now, more, count, items: items.map(copyItem) };
  }

  /**
   * Reads all keys of a range as they were at one moment, page by page. Every page has the revision of that moment.
   * Throws `SYNOD_ERR_COMPACTED` if the loop is so slow that this revision is compacted first.
   */
  async *pages(range: Bytes | RangeName, options: PageOptions = {}): AsyncGenerator<RangeResult, void> {
    refuseSurplus(arguments, 2);
    const checked = check.pages(options, "options");
    let { revision = 0 } = checked;
    let after: Uint8Array | undefined;
    for (;;) {
      const page = await this.range(range, { limit: MAX_RANGE_LIMIT, ...checked, revision, ...(after && { after }) });
      if (revision === 0) ({ revision } = page);
      yield { ...page, revision };
      if (!page.more) return;
      after = page.items.at(-1)?.key;
    }
  }

  /**
   * Grants a lease. Keys that are put with its id are deleted when it ends, which is no sooner than `ttlMs` after the
   * last renewal. `ttlMs` must be from 1 second to 30 days.
   */
  async grantLease(
    lease: { readonly ttlMs: number; readonly id?: LeaseId },
    options: CallOptions = {},
  ): Promise<LeaseStatus> {
    refuseSurplus(arguments, 2);
    const { ttlMs, id = randomLeaseId() } = check.grant(lease, "lease");
    const nonce = randomNonce();
    const write = { type: "grantLease", id, ttlMs, nonce } as const;
    const retry = { idempotencyKey: grantKey(id, nonce), ...check.call(options, "options") };
    const { remainingMs } = await this.#write(write, "leaseGranted", retry);
    return { id, ttlMs, remainingMs };
  }

  /** Resets a lease to its full TTL. Throws `SYNOD_ERR_NO_SUCH_LEASE` if it has ended. */
  async renewLease(id: LeaseId, options: CallOptions = {}): Promise<{ readonly id: LeaseId; readonly ttlMs: number }> {
    refuseSurplus(arguments, 2);
    const write = { type: "renewLease", id: leaseId(id, "id") } as const;
    const { ttlMs } = await this.#write(write, "leaseRenewed", check.call(options, "options"));
    return { id, ttlMs };
  }

  /**
   * Ends a lease and deletes its keys. Throws `SYNOD_ERR_NO_SUCH_LEASE` if it has already ended.
   */
  async revokeLease(
    id: LeaseId,
    options: CallOptions = {},
  ): Promise<{ readonly revision: number; readonly deleted: number }> {
    refuseSurplus(arguments, 2);
    const write = { type: "revokeLease", id: leaseId(id, "id") } as const;
    const retry = { ...check.call(options, "options"), idempotencyKey: randomUUID() };
    const { revision, deleted } = await this.#write(write, "leaseRevoked", retry);
    return { revision, deleted };
  }

  /**
   * Returns a lease and its remaining time; `lease` is null if it has ended. With `keys`, also returns up to 10,000 of
   * its keys. `more` says that it has more.
   */
  async lease(
    id: LeaseId,
    options: Omit<ReadOptions, "revision"> & { readonly keys?: boolean } = {},
  ): Promise<{ readonly lease: LeaseStatus | null; readonly keys: readonly Uint8Array[]; readonly more: boolean }> {
    refuseSurplus(arguments, 2);
    const { keys = false, ...checked } = check.lease(options, "options");
    const answer = await this.#read({ type: "lease", id: leaseId(id, "id"), keys }, checked);
    return { lease: answer.lease, keys: answer.keys.map((key) => key.slice()), more: answer.more };
  }

  /** Up to 10,000 leases that have not ended. `more` says that there are more. */
  async leases(
    options: Omit<ReadOptions, "revision"> = {},
  ): Promise<{ readonly leases: readonly LeaseStatus[]; readonly more: boolean }> {
    refuseSurplus(arguments, 1);
    const { leases, more } = await this.#read({ type: "leases" }, check.leases(options, "options"));
    return { leases, more };
  }

  /** Deletes the history before `revision`, to free memory. That revision itself can still be read. */
  async compact(revision: number, options: CallOptions = {}): Promise<void> {
    refuseSurplus(arguments, 2);
    const write = { type: "compact", revision: integer(revision, "revision") } as const;
    await this.#write(write, "compacted", { ...check.call(options, "options"), idempotencyKey: randomUUID() });
  }

  /**
   * Watches all keys in a range or under a prefix. The watch starts at once; see `Watch` for how to read it. It
   * survives member restarts without a missed, duplicated or reordered change. A client can have 10,000 watches.
   */
  watch(range: Bytes | RangeName, options: WatchOptions = {}): Watch {
    refuseSurplus(arguments, 2);
    const { current = false, from, previous = true, signal } = check.watch(options, "options");
    if (current && from !== undefined)
      throw badRequest("A watch begins either with the current keys or at a revision.");
    // The member would refuse any further watches, and each refused watch would keep retrying.
    if (this.#watches.size >= MAX_WATCHES)
      throw new SynodError(
        "SYNOD_ERR_BUSY",
        `This client already has ${MAX_WATCHES} watches. Watch a prefix that their keys have in common.`,
      );
    const position = from === undefined ? null : { revision: from, skip: 0 };
    const request = { ...rangeOf(range), from: position, previous };
    const watch = new Watch(this.#calls.watchHost(), request, current ? this.pages(range) : null, () => {
      this.#watches.delete(watch);
      signal?.removeEventListener("abort", close);
    });
    const close = (): void => watch.close();
    this.#watches.add(watch);
    signal?.addEventListener("abort", close);
    if (signal?.aborted === true || this.#calls.isClosed) watch.close();
    return watch;
  }

  /** Grants a lease and renews it until it is ended. See `KeptLease`. */
  async keepLease(options: LeaseOptions = {}): Promise<KeptLease> {
    refuseSurplus(arguments, 1);
    return this.#coordination.keepLease(check.keepLease(options, "options"));
  }

  /**
   * Waits for a lock and takes it. Only one process at a time holds a lock with a given name, and the others wait in
   * order.
   *
   * The holder has to stop its work when `lock.lost` is aborted. It must not rely on that alone: pass `lock.guard` with
   * each write.
   */
  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    refuseSurplus(arguments, 2);
    return this.#coordination.lock(nonEmptyText(name, "name"), check.lock(options, "options"));
  }

  /**
   * Waits until this process is elected leader among all callers that use the same name. Otherwise works like `lock`.
   */
  async elect(name: string, options: ElectionOptions = {}): Promise<Leadership> {
    refuseSurplus(arguments, 2);
    return this.#coordination.elect(nonEmptyText(name, "name"), check.elect(options, "options"));
  }

  /** Returns the current leader, or null if there is none. */
  async leader(name: string): Promise<Leader | null> {
    refuseSurplus(arguments, 1);
    return this.#coordination.leader(nonEmptyText(name, "name"));
  }

  /**
   * Yields the current leader, and then each change, until the signal is aborted. Waits out any cluster outage. It may
   * skip changes in quick succession, but never the last one.
   */
  watchLeader(name: string, options: { readonly signal?: AbortSignal } = {}): AsyncIterable<Leader | null> {
    refuseSurplus(arguments, 2);
    const { signal = new AbortController().signal } = check.watchLeader(options, "options");
    return this.#coordination.watchLeader(nonEmptyText(name, "name"), signal);
  }

  /**
   * Writes a key that exists as long as this process is alive. If it expires during an outage, it is written again
   * afterward.
   */
  async register(key: string, value: string, options: RegistrationOptions = {}): Promise<Registration> {
    refuseSurplus(arguments, 3);
    return this.#coordination.register(text(key, "key"), text(value, "value"), check.register(options, "options"));
  }

  /** The status of the member that this client is connected to. */
  async status(options: CallOptions = {}): Promise<Status> {
    refuseSurplus(arguments, 1);
    return (await this.#calls.run({ op: "status" }, check.call(options, "options"))) as Status;
  }

  /**
   * Fails the calls in progress, ends all watches, closes the session and all connections. Takes at most about a
   * second. Release locks first: any that are still held become free only after their TTL.
   */
  close(): Promise<void> {
    this.#coordination.close();
    for (const watch of [...this.#watches]) watch.close();
    return this.#calls.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #read<T extends Query["type"]>(
    query: Query & { readonly type: T },
    options: ReadOptions,
  ): Promise<QueryResult & { readonly type: T }> {
    const { consistency = "linearizable" } = options;
    return (await this.#calls.run({ op: "read", query, consistency }, options)) as QueryResult & { readonly type: T };
  }

  async #write<T extends Result["type"]>(
    write: Write,
    expected: T,
    options: CallOptions & { readonly idempotencyKey?: string },
  ): Promise<Result & { readonly type: T }> {
    const result = await this.#run(write, options);
    if (result.type !== expected)
      throw new SynodError(
        "SYNOD_ERR_INTERNAL",
        `The member answered a ${write.type} with the wrong kind of result: ${result.type}.`,
      );
    return result as Result & { readonly type: T };
  }

  async #run(write: Write, options: CallOptions & { readonly idempotencyKey?: string }): Promise<Result> {
    const { idempotencyKey } = options;
    return (await this.#calls.run({ op: "write", write, idempotencyKey }, options)) as Result;
  }
}
