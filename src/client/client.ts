import { SynodError } from "../errors/synod-error.ts";
import { rangeAfter } from "../state/key-range.ts";
import { MAX_IDEMPOTENCY_KEY_BYTES, MAX_VALUE_BYTES } from "../state/limits.ts";
import { getQuery } from "../state/queries.ts";
import { NO_LEASE } from "../state/records.ts";
import type { Result } from "../state/results.ts";
import type { TransactionResult } from "../state/transactions/transaction.ts";
import { type Bytes, bytesOf, keyOf, rangeOf, type RangeName } from "./bytes.ts";
import { type CallOptions, Calls, type ClientOptions } from "./calls.ts";
import {
  commandOf,
  type Guard,
  guardTransaction,
  type KeyWrite,
  lockGuardOf,
  resultOfGuarded,
  resultOfWrite,
  type WriteConditions,
} from "./conditional-write.ts";
import type { LockOptions } from "./coordination/acquire.ts";
import { Coordination, type ElectionOptions } from "./coordination/coordination.ts";
import type { KeptLease, LeaseOptions } from "./coordination/kept-lease.ts";
import type { Leader, Leadership } from "./coordination/leadership.ts";
import type { Lock } from "./coordination/lock.ts";
import type { Registration, RegistrationOptions } from "./coordination/registration.ts";
import { copyItem, copyRecord } from "./copies.ts";
import { grantKey } from "./lease-text.ts";
import { checkInteger, checkLease } from "./numbers.ts";
import type { Write } from "./operation.ts";
import { DEFAULT_RANGE_LIMIT, MAX_RANGE_LIMIT, MAX_WATCHES } from "./protocol.ts";
import { randomLeaseId, randomNonce } from "./random-ids.ts";
import { buildTransaction, type TransactionRequest } from "./transaction-request.ts";
import type {
  Consistency,
  KeyRecord,
  LeaseId,
  LeaseStatus,
  Query,
  QueryResult,
  RangeQuery,
  RangeResult,
  Status,
} from "./types.ts";

import { Watch } from "./watch.ts";

export type { Bytes, RangeName } from "./bytes.ts";
export type { CallOptions, ClientOptions } from "./calls.ts";
export type { Guard } from "./conditional-write.ts";

export interface TransactionAnswer extends TransactionResult {
  readonly repeated: boolean;
}

export interface WriteOptions extends CallOptions {
  /**
   * Write only if the key's `modRevision` equals this value; 0 means that the key must not exist. Otherwise throws
   * `SYNOD_ERR_PRECONDITION`.
   */
  readonly prevRevision?: number;
  /** Write only while this lock is held. Otherwise throws `SYNOD_ERR_LOCK_LOST`. */
  readonly guard?: Guard;
  /**
   * A repeated write with the same idempotency key is not executed again, whichever client sends it. It returns the
   * first result.
   */
  readonly idempotencyKey?: string;
}

export interface PutOptions extends WriteOptions {
  /** Attaches the key to this lease. The key is deleted when the lease ends. */
  readonly lease?: LeaseId;
}

export interface ReadOptions extends CallOptions {
  readonly consistency?: Consistency;
  /** Read the store as it was at this revision. Throws `SYNOD_ERR_COMPACTED` if that is no longer possible. */
  readonly revision?: number;
}

export interface RangeOptions extends ReadOptions, Pick<RangeQuery, "only" | "filter" | "order"> {
  /** From 1 to 10,000. Default: 100. Large values can reduce the number of items; see `more`. */
  readonly limit?: number;
  /** Return only keys after this one. For the next page, pass the last key of the previous page. */
  readonly after?: Bytes;
}

export type PageOptions = Pick<RangeOptions, "limit" | "revision" | "only" | "consistency" | "timeoutMs">;

export interface WatchOptions {
  /**
   * Begin with all keys that exist, as changes of the type `current`, and continue with every change after that. Cannot
   * be combined with `from`.
   */
  readonly current?: boolean;
  /** Begin with the changes of this revision, not with the next change. */
  readonly from?: number;
  /** Whether each change includes the key's previous record. Default: true. */
  readonly previous?: boolean;
  /** Ends the watch. The loop over it then finishes without an error. */
  readonly signal?: AbortSignal;
}

/**
 * A client of a synod cluster. It keeps a connection to one member, and fails over to the next one if that connection
 * breaks or the member is not serving requests. All errors are `SynodError`s.
 *
 * Requests that were definitely not executed are retried until the call times out. A write that may have been executed
 * is retried only if that is safe: in a session, or with an idempotency key. Otherwise the call fails with
 * `SYNOD_ERR_OUTCOME_UNKNOWN`.
 */
export class SynodClient implements AsyncDisposable {
  readonly #calls: Calls;
  readonly #watches = new Set<Watch>();
  readonly #coordination = new Coordination(this);

  constructor(options: ClientOptions = {}) {
    this.#calls = new Calls(options);
  }

  /** Writes a key and resolves with its new revision. */
  async put(key: Bytes, value: Bytes, options: PutOptions = {}): Promise<{ readonly revision: number }> {
    const bytes = bytesOf(value);
    if (bytes.length > MAX_VALUE_BYTES) throw new SynodError("SYNOD_ERR_VALUE_TOO_LARGE");
    const lease = checkLease(options.lease ?? NO_LEASE);
    const conditions = conditionsOf(options);
    const { revision } = await this.#writeKey(
      { type: "put", key: keyOf(key), value: bytes, lease },
      conditions,
      options,
    );
    return { revision };
  }

  /** Deletes a key. Resolves with the store's revision and whether the key existed. */
  async delete(
    key: Bytes,
    options: WriteOptions = {},
  ): Promise<{ readonly revision: number; readonly deleted: boolean }> {
    const conditions = conditionsOf(options);
    const { revision, deleted } = await this.#writeKey({ type: "delete", key: keyOf(key) }, conditions, options);
    return { revision, deleted: deleted === 1 };
  }

  async #writeKey(
    write: KeyWrite,
    conditions: WriteConditions,
    options: WriteOptions,
  ): Promise<ReturnType<typeof resultOfWrite>> {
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
    const { guard } = conditionsOf(options);
    const transaction = guardTransaction(buildTransaction(request), guard);
    const result = await this.#write({ type: "transaction", transaction }, "transaction", options);
    const { revision, succeeded, results, repeated } = resultOfGuarded(result, guard);
    return { revision, succeeded, results, repeated };
  }

  /** Reads a key. Resolves with null if it does not exist. */
  async get(key: Bytes, options: ReadOptions = {}): Promise<KeyRecord | null> {
    const [item] = (await this.#read(getQuery(keyOf(key), checkInteger(options.revision ?? 0, "revision")), options))
      .items;
    return item === undefined ? null : copyRecord(item);
  }

  /**
   * Lists the keys that start with a prefix, or the keys in a range, in byte order. To read a large range consistently,
   * pass the `revision` of the first page to the following ones.
   */
  async range(range: Bytes | RangeName, options: RangeOptions = {}): Promise<RangeResult> {
    const { limit = DEFAULT_RANGE_LIMIT, revision = 0, after, only, filter, order } = options;
    if (!(Number.isInteger(limit) && limit >= 1 && limit <= MAX_RANGE_LIMIT)) {
      throw badRequest(`limit must be from 1 to ${MAX_RANGE_LIMIT}.`);
    }
    for (const [name, value] of Object.entries(filter ?? {})) checkInteger(value, name);
    const query = {
      type: "range",
      ...rangeAfter(rangeOf(range), after === undefined ? undefined : bytesOf(after)),
      revision: checkInteger(revision, "revision"),
      limit,
      ...(only === undefined ? {} : { only }),
      ...(filter === undefined ? {} : { filter }),
      ...(order === undefined ? {} : { order }),
    } as const;
    const { items, more, count, revision: now } = await this.#read(query, options);
    return { revision: now, more, count, items: items.map(copyItem) };
  }

  /**
   * Reads all keys of a range as they were at one moment, page by page. Every page has the revision of that moment.
   * Throws `SYNOD_ERR_COMPACTED` if the loop is so slow that this revision is compacted first.
   */
  async *pages(range: Bytes | RangeName, options: PageOptions = {}): AsyncGenerator<RangeResult, void> {
    let { revision = 0 } = options;
    let after: Uint8Array | undefined;
    for (;;) {
      const page = await this.range(range, { limit: MAX_RANGE_LIMIT, ...options, revision, ...(after && { after }) });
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
    { ttlMs, id = randomLeaseId() }: { ttlMs: number; id?: LeaseId },
    options: CallOptions = {},
  ): Promise<LeaseStatus> {
    if (!Number.isSafeInteger(ttlMs) || ttlMs < 0) throw new SynodError("SYNOD_ERR_TTL");
    const nonce = randomNonce();
    const write = { type: "grantLease", id: checkLease(id), ttlMs, nonce } as const;
    const retry = { idempotencyKey: grantKey(id, nonce), ...options };
    const { remainingMs } = await this.#write(write, "leaseGranted", retry);
    return { id, ttlMs, remainingMs };
  }

  /** Resets a lease to its full TTL. Throws `SYNOD_ERR_NO_SUCH_LEASE` if it has ended. */
  async renewLease(id: LeaseId, options: CallOptions = {}): Promise<{ readonly id: LeaseId; readonly ttlMs: number }> {
    const { ttlMs } = await this.#write({ type: "renewLease", id: checkLease(id) }, "leaseRenewed", options);
    return { id, ttlMs };
  }

  /**
   * Ends a lease and deletes its keys. Throws `SYNOD_ERR_NO_SUCH_LEASE` if it has already ended. A retry after a lost
   * response throws it too, although this call ended the lease.
   */
  async revokeLease(
    id: LeaseId,
    options: CallOptions = {},
  ): Promise<{ readonly revision: number; readonly deleted: number }> {
    const { revision, deleted } = await this.#write(
      { type: "revokeLease", id: checkLease(id) },
      "leaseRevoked",
      options,
    );
    return { revision, deleted };
  }

  /** Returns a lease and its remaining time; `lease` is null if it has ended. With `keys`, also returns its keys. */
  async lease(
    id: LeaseId,
    { keys = false, ...options }: Omit<ReadOptions, "revision"> & { readonly keys?: boolean } = {},
  ): Promise<{ readonly lease: LeaseStatus | null; readonly keys: readonly Uint8Array[] }> {
    const answer = await this.#read({ type: "lease", id: checkLease(id), keys }, options);
    return { lease: answer.lease, keys: answer.keys.map((key) => key.slice()) };
  }

  /** All leases that have not ended. */
  async leases(options: Omit<ReadOptions, "revision"> = {}): Promise<readonly LeaseStatus[]> {
    return (await this.#read({ type: "leases" }, options)).leases;
  }

  /** Deletes the history before `revision`, to free memory. That revision itself can still be read. */
  async compact(revision: number, options: CallOptions = {}): Promise<void> {
    await this.#write({ type: "compact", revision: checkInteger(revision, "revision") }, "compacted", options);
  }

  /**
   * Watches all keys in a range or under a prefix. The watch starts at once; see `Watch` for how to read it. It
   * survives member restarts without a missed, duplicated or reordered change. A client can have 10,000 watches.
   */
  watch(range: Bytes | RangeName, { current = false, from, previous = true, signal }: WatchOptions = {}): Watch {
    if (current && from !== undefined)
      throw badRequest("A watch begins either with the current keys or at a revision.");
    if (from !== undefined && (!Number.isSafeInteger(from) || from < 1))
      throw badRequest("from must be an integer, 1 or more.");
    // The member would refuse any further watches, and each refused watch would keep retrying.
    if (this.#watches.size >= MAX_WATCHES)
      throw new SynodError(
        "SYNOD_ERR_BUSY",
        `This client already has ${MAX_WATCHES} watches. Watch a prefix that their keys have in common.`,
      );
    const position = from === undefined ? null : { revision: from, skip: 0 };
    const options = { ...rangeOf(range), from: position, previous };
    const watch = new Watch(this.#calls.watchHost(), options, current ? this.pages(range) : null, () => {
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
  keepLease(options: LeaseOptions = {}): Promise<KeptLease> {
    return this.#coordination.keepLease(options);
  }

  /**
   * Waits for a lock and takes it. Only one process at a time holds a lock with a given name, and the others wait in
   * order.
   *
   * The holder has to stop its work when `lock.lost` is aborted. It must not rely on that alone: pass `lock.guard` with
   * each write.
   */
  lock(name: string, options: LockOptions = {}): Promise<Lock> {
    return this.#coordination.lock(name, options);
  }

  /**
   * Waits until this process is elected leader among all callers that use the same name. Otherwise works like `lock`.
   */
  elect(name: string, options: ElectionOptions = {}): Promise<Leadership> {
    return this.#coordination.elect(name, options);
  }

  /** Returns the current leader, or null if there is none. */
  leader(name: string): Promise<Leader | null> {
    return this.#coordination.leader(name);
  }

  /**
   * Yields the current leader, and then each change, until the signal is aborted. Waits out any cluster outage. It may
   * skip changes in quick succession, but never the last one.
   */
  watchLeader(name: string, { signal }: { readonly signal?: AbortSignal } = {}): AsyncIterable<Leader | null> {
    return this.#coordination.watchLeader(name, signal ?? new AbortController().signal);
  }

  /**
   * Writes a key that exists as long as this process is alive. If it expires during an outage, it is written again
   * afterward.
   */
  register(key: string, value: string, options: RegistrationOptions = {}): Promise<Registration> {
    return this.#coordination.register(key, value, options);
  }

  /** The status of the member that this client is connected to. */
  async status(options: CallOptions = {}): Promise<Status> {
    return (await this.#calls.run({ op: "status" }, options)) as Status;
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
    if (idempotencyKey !== undefined) {
      const { length } = bytesOf(idempotencyKey);
      if (length < 1 || length > MAX_IDEMPOTENCY_KEY_BYTES)
        throw badRequest("An idempotency key must have 1 to 256 bytes.");
    }
    return (await this.#calls.run({ op: "write", write, idempotencyKey }, options)) as Result;
  }
}

function conditionsOf({ prevRevision, guard }: WriteOptions): WriteConditions {
  return {
    prevRevision: prevRevision === undefined ? null : checkInteger(prevRevision, "prevRevision"),
    guard: guard === undefined ? null : lockGuardOf(guard),
  };
}

function badRequest(message: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_REQUEST", message);
}
