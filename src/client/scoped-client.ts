import { type Bytes, type RangeName, valueOf } from "../api/bytes.ts";
import type { Guard } from "../api/conditional-write.ts";
import { deletedCheck, type TransactionRequest } from "../api/transaction-request.ts";
import { DEFAULT_RANGE_LIMIT } from "../base/defaults.ts";
import { aFunction, badRequest, nonEmptyText, refuseSurplus } from "../base/input/checks.ts";
import { isOneKey, rangeAfter } from "../store/key-range.ts";
import { getQuery } from "../store/queries.ts";
import { NO_LEASE } from "../store/records.ts";
import { type LockHandle, lockHandle, type Registration, registrationHandle } from "./coordination/handles.ts";
import { withLock } from "./coordination/with-lock.ts";
import type { Leader } from "./coordination/observe-leader.ts";
import type { Lock } from "./coordination/held-lock.ts";
import { PartitionWorker } from "./coordination/partitions.ts";
import { type LocksHandle, withLocks } from "./coordination/several-locks.ts";
import type { HeldScope, Work } from "./coordination/locked-task.ts";
import { type Job, oncePerTick } from "./coordination/once-per-tick.ts";
import * as check from "./option-checks.ts";
import type {
  CallOptions,
  ElectionOptions,
  LeaseOptions,
  ListOptions,
  LockOptions,
  OwnKeysOption,
  PutOptions,
  RangeOptions,
  ReadOptions,
  SemaphoreOptions,
  SignalOption,
  TickOptions,
  UpdateOptions,
  WatchOptions,
  WriteOptions,
} from "./options.ts";
import { writable } from "./own-keys.ts";
import { endOfWork, type Scope } from "./scope.ts";
import { inSpan, trace, traceCall } from "./error-context.ts";
import { type Entry, entryOf, type Page, pageOf } from "./values/entry.ts";
import { ANY_JSON, BYTES, type Format, jsonFormat, type Schema, TEXT } from "./values/format.ts";
import { keyBytes } from "./values/key-text.ts";
import { pagesOf } from "./values/pages.ts";
import { transact, type TransactionResult } from "./values/transaction.ts";
import { update } from "./values/update.ts";
import { type Mirror, startMirror } from "./watches/mirror.ts";
import { Watch } from "./watches/watch.ts";
import { whileLeading } from "./coordination/while-leading.ts";

/** The argument for the function of `withLock`, `withSemaphore` or `whileLeading`. */
export interface HeldLock<Value = string> extends LockHandle {
  /**
   * The cluster executes this client's writes only while the lock is held, and otherwise refuses them with
   * `SYNOD_ERR_LOCK_LOST`. It keeps working during a drain, until the function returns or the lock is lost. So pass
   * `signal` to a watch or a wait that must end earlier. Its campaigns end with `signal`.
   */
  readonly client: Client<Value>;
}

/** The argument for the function of `withLocks`. */
export interface HeldLocks<Value = string, Name extends string = string> extends LocksHandle<Name> {
  /** The cluster executes this client's writes only while all the locks are held. */
  readonly client: Client<Value>;
}

/** The argument for the function of `sharePartitions`. Its signal is also aborted when the partition must move. */
export interface HeldPartition<Value = string> extends HeldLock<Value> {
  /** The partition's name, from the list given to `sharePartitions`. */
  readonly partition: string;
}

/** The argument for the function of `oncePerTick`. */
export interface Tick<Value = string> extends HeldLock<Value> {
  /** The time of the tick. It is the same in every attempt, so a job can recognize its earlier work. */
  readonly at: Date;
  /** The number of this attempt at the tick: 1, or up to 5 if earlier attempts were interrupted. */
  readonly attempt: number;
}

const deletedRange = deletedCheck(keyBytes);

/**
 * Keys, watches and locks, with values of one type. You get a `Client` from a `SynodClient`, whose connection it
 * shares. It costs next to nothing, and needs no closing.
 *
 * Every method refuses unknown fields, wrong types and surplus arguments with `SYNOD_ERR_BAD_REQUEST`, before it sends
 * anything. A value that does not fit the client's format is a `SYNOD_ERR_BAD_VALUE`.
 *
 * A call that is retried until its timeout rejects with a `retryable` error if it did nothing, and with an
 * `outcomeUnknown` error if a write may have happened. Besides the errors that each method lists, a secure cluster can
 * answer `SYNOD_ERR_UNAUTHENTICATED`, `SYNOD_ERR_FORBIDDEN` or `SYNOD_ERR_QUOTA`, and a closed client
 * `SYNOD_ERR_CLOSED`.
 */
export class Client<Value = string> {
  readonly #scope: Scope<Value>;

  /** @internal */
  constructor(scope: Scope<Value>) {
    this.#scope = scope;
  }

  /** A client whose values are JSON. A synchronous Standard Schema gives their type, and checks reads and writes. */
  json<T = unknown>(schema?: Schema<T>): Client<T> {
    refuseSurplus(arguments, 1);
    const format = arguments.length === 0 ? ANY_JSON : jsonFormat(check.schema(schema, "schema"));
    return new Client({ ...this.#scope, format: format as Format<T> });
  }

  /** A client whose values are byte arrays. It returns them as `Buffer`s. */
  bytes(): Client<Uint8Array> {
    refuseSurplus(arguments, 0);
    return new Client({ ...this.#scope, format: BYTES });
  }

  /** A client whose values are strings. */
  text(): Client<string> {
    refuseSurplus(arguments, 0);
    return new Client({ ...this.#scope, format: TEXT });
  }

  /**
   * A client that puts `prefix`, such as `"shop/"`, before all keys and lock names. Its results leave it out. It adds a
   * missing slash at the end, so `"tenant1"` and `"tenant10"` share nothing.
   */
  namespace(prefix: string): Client<Value> {
    refuseSurplus(arguments, 1);
    const namespace = this.#scope.namespace.child(nonEmptyText(prefix, "prefix"));
    return new Client({ ...this.#scope, namespace });
  }

  /**
   * A client that writes only while a lock is held, which may be that of another process. The cluster checks the lock
   * atomically with each write, and refuses the write with `SYNOD_ERR_LOCK_LOST`. Reads are not fenced.
   */
  fenced(guard: Guard): Client<Value> {
    refuseSurplus(arguments, 1);
    return new Client({ ...this.#scope, guards: [...this.#scope.guards, check.guard(guard, "guard")] });
  }

  /**
   * Reads a key. Resolves with null if it does not exist. By default the read is linearizable: it sees every write that
   * completed before the call, in any process.
   *
   * @example
   *   const entry = await client.get("config/color");
   *   console.log(entry?.value ?? "not set");
   *
   * @throws `SYNOD_ERR_TIMEOUT` if the cluster does not answer in time.
   * @throws `SYNOD_ERR_BAD_VALUE` if a stored value does not fit the client's format.
   * @throws `SYNOD_ERR_COMPACTED` if `revision` is no longer in the history.
   */
  get(key: Bytes, options: ReadOptions = {}): Promise<Entry<Value> | null> {
    return traceCall(this.#scope, "get", arguments, 2, async (scope) => {
      const checked = check.read(options, "options");
      const [item] = (await scope.raw.read(getQuery(scope.namespace.key(key), checked.revision), checked)).items;
      return item === undefined ? null : entryOf(scope, item.key, item);
    });
  }

  /**
   * Writes a key of up to 8 KiB with a value of up to 1.5 MiB. Resolves with its new revision, once a quorum has the
   * write on disk. The client retries until the timeout, and the cluster executes the write at most once. With `ttlMs`,
   * the key and its TTL are one atomic write.
   *
   * **A put that rejects may still have happened.** `error.outcomeUnknown` tells you so. To repeat such a put safely,
   * give it an `idempotencyKey` from the start.
   *
   * @example
   *   await client.put("sessions/anna", "active", { ttlMs: 60_000 });
   *
   *   try {
   *     await client.put("seats/12", "anna", { prevRevision: 0 });
   *   } catch (error) {
   *     if (!(error instanceof SynodError)) throw error;
   *     if (error.code === "SYNOD_ERR_PRECONDITION") console.log("The seat is taken.");
   *     else if (error.outcomeUnknown) console.log("Anna may have the seat.");
   *     else throw error;
   *   }
   *
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the write got no response. It may take effect, even later.
   * @throws `SYNOD_ERR_UNREACHABLE` or another `retryable` error, if the call timed out and nothing was changed.
   * @throws `SYNOD_ERR_PRECONDITION` if the key's revision is not `prevRevision`.
   * @throws `SYNOD_ERR_LOCK_LOST` if the client is fenced by a lock that is no longer held.
   * @throws `SYNOD_ERR_NO_SUCH_LEASE` if `lease` has ended.
   * @throws `SYNOD_ERR_NO_SPACE` if the cluster's memory or disks stay full until the timeout.
   */
  put(key: Bytes, value: Value, options: PutOptions = {}): Promise<{ readonly revision: number }> {
    return traceCall(this.#scope, "put", arguments, 3, (scope) => {
      const { raw, namespace, format, guards } = scope;
      const checked = namespace.writeOptions(check.put(options, "options"));
      const { ttlMs, lease = NO_LEASE } = checked;
      const put = {
        type: "put",
        key: writable(namespace.key(key), checked),
        value: valueOf(format.encode(value, "value")),
        lease,
        ttlMs,
      } as const;
      return raw.writeKey(put, { ...checked, guards });
    });
  }

  /**
   * Replaces a value with the result of `change`, by compare-and-swap, so no concurrent write is lost. `change` gets
   * undefined if the key does not exist. It runs again if another write comes in between, so it should have no other
   * effects. If it throws, nothing is written, and the call rejects with that error. Resolves with the value as `get`
   * will return it.
   *
   * @example
   *   const { value } = await client.json<number>().update("visits", (count = 0) => count + 1);
   *
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the write got no response. Another `update` could apply it twice.
   * @throws `SYNOD_ERR_TIMEOUT` or another `retryable` error, after lasting conflicts or an outage. Nothing was
   *   changed.
   * @throws `SYNOD_ERR_BAD_VALUE` if the stored value does not fit the format, or the new one the schema. Also if
   *   writing JSON would lose a field or a digit, or if the schema changes the result, apart from defaults and
   *   trimming.
   * @throws `SYNOD_ERR_LOCK_LOST` if the client is fenced by a lock that is no longer held.
   * @throws `SYNOD_ERR_NO_SPACE` if the cluster's memory or disks stay full until the timeout.
   */
  update(
    key: Bytes,
    change: (value: Value | undefined) => Value | Promise<Value>,
    options: UpdateOptions = {},
  ): Promise<{ readonly value: Value; readonly revision: number }> {
    return traceCall(this.#scope, "update", arguments, 3, (scope) =>
      update(scope, writable(scope.namespace.key(key)), aFunction(change, "change"), check.update(options, "options")),
    );
  }

  /**
   * Deletes a key, or a range such as `{ prefix: "jobs/" }`, atomically and at most once. Resolves with the number of
   * deleted keys, which is 0 for a missing key. An empty prefix is refused: `{ allKeys: true }` deletes all data in the
   * client's namespace. Locks and the records of scheduled jobs stay.
   *
   * @example
   *   const { deleted } = await client.delete({ prefix: "jobs/" });
   *
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the write got no response. It may take effect, even later.
   * @throws `SYNOD_ERR_UNREACHABLE` or another `retryable` error, if the call timed out and nothing was changed.
   * @throws `SYNOD_ERR_PRECONDITION` if the key's revision is not `prevRevision`.
   * @throws `SYNOD_ERR_LOCK_LOST` if the client is fenced by a lock that is no longer held.
   */
  delete(
    keys: Bytes | RangeName | { readonly allKeys: true },
    options: WriteOptions = {},
  ): Promise<{ readonly revision: number; readonly deleted: number }> {
    return traceCall(this.#scope, "delete", arguments, 2, async (scope) => {
      const { raw, namespace, guards } = scope;
      const [range, checked] = [deletedRange(keys, "keys"), namespace.writeOptions(check.write(options, "options"))];
      if (!isOneKey(range) && checked.prevRevision !== undefined)
        throw badRequest("prevRevision goes only with one key.");
      const result = isOneKey(range)
        ? await raw.writeKey({ type: "delete", key: namespace.key(range.start) }, { ...checked, guards })
        : (await transact(scope, { then: [{ delete: keys }] }, checked)).results[0];
      const { revision, deleted } = result as { revision: number; deleted: number };
      return { revision, deleted };
    });
  }

  /**
   * Yields all keys of a prefix or a range in byte order, as they were at one revision. It holds one page in memory.
   *
   * @example
   *   for await (const { key, value } of client.list("users/")) console.log(key, value);
   *
   * @throws `SYNOD_ERR_TIMEOUT` if the cluster does not answer in time.
   * @throws `SYNOD_ERR_BAD_VALUE` if a stored value does not fit the client's format.
   * @throws `SYNOD_ERR_COMPACTED` if that revision is compacted before the loop has read its last page.
   */
  async *list(prefix: Bytes | RangeName, options: ListOptions = {}): AsyncGenerator<Entry<Value>, void> {
    const { raw, namespace } = this.#scope;
    try {
      refuseSurplus(arguments, 2);
      const checked = check.list(options, "options");
      const range = { revision: 0, ...checked, ...namespace.range(prefix, checked) };
      const pages = pagesOf(raw, range, (query) => inSpan(this.#scope, "list", prefix, () => raw.read(query, checked)));
      for await (const page of pages) {
        for (const entry of pageOf(this.#scope, page, checked.only).items) {
          checked.signal?.throwIfAborted();
          yield entry;
        }
      }
    } catch (error) {
      throw trace(error, prefix);
    }
  }

  /**
   * Reads one page of a prefix or a range, at one revision and by default linearizably. Use it to count, sort or filter
   * keys, and `list` to get all of them.
   *
   * @throws `SYNOD_ERR_TIMEOUT` if the cluster does not answer in time.
   * @throws `SYNOD_ERR_BAD_VALUE` if a stored value does not fit the client's format.
   * @throws `SYNOD_ERR_COMPACTED` if `revision` is no longer in the history.
   */
  range(prefix: Bytes | RangeName, options: RangeOptions = {}): Promise<Page<Value>> {
    return traceCall(this.#scope, "range", arguments, 2, async (scope) => {
      const { raw, namespace } = scope;
      const { after, ...checked } = check.range(options, "options");
      const keys = namespace.range(prefix, checked);
      if (after !== undefined && isOneKey(keys))
        throw badRequest("after goes with a prefix or a start, not with a key.");
      const range = rangeAfter(keys, after?.length ? namespace.key(after) : undefined);
      const query = { type: "range", revision: 0, limit: DEFAULT_RANGE_LIMIT, ...checked, ...keys, ...range } as const;
      return pageOf(scope, await raw.read(query, checked), checked.only);
    });
  }

  /**
   * Changes and reads several keys atomically, and at most once: the steps in `then` if all conditions in `if` hold,
   * those in `else` otherwise. A false condition is no error: `succeeded` says which branch ran. All changes share one
   * revision. A JSON client cannot have conditions on values. The results have all that the steps read, so give a large
   * `range` a `limit`.
   *
   * @example
   *   const { succeeded } = await client.transaction({
   *     if: [{ key: "seats/13", exists: false }],
   *     then: [{ put: "seats/13", value: "ben" }, { delete: "waiting/ben" }],
   *   });
   *
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the write got no response. It may take effect, even later.
   * @throws `SYNOD_ERR_UNREACHABLE` or another `retryable` error, if the call timed out and nothing was changed.
   * @throws `SYNOD_ERR_RESULT_LOST` if the transaction was executed, but what it read cannot be returned. Do not repeat
   *   it: `details` has its `revision` and `succeeded`.
   * @throws `SYNOD_ERR_LOCK_LOST` if the client is fenced by a lock that is no longer held.
   * @throws `SYNOD_ERR_NO_SUCH_LEASE` if the `lease` of a put has ended. No step is executed.
   * @throws `SYNOD_ERR_NO_SPACE` if the cluster's memory or disks stay full until the timeout.
   */
  transaction(
    request: TransactionRequest<Value>,
    options: Omit<WriteOptions, "prevRevision"> = {},
  ): Promise<TransactionResult<Value>> {
    return traceCall(this.#scope, "transaction", arguments, 2, (scope) =>
      transact(scope, request, scope.namespace.writeOptions(check.transaction(options, "options"))),
    );
  }

  /**
   * Watches a prefix or a range, from now on. It waits out any outage, without a missed, repeated or reordered change.
   * A connection can have 10,000 watches. Each mirror, lock and registration uses one.
   *
   * @example
   *   for await (const change of client.watch("config/", { current: true })) {
   *     if (change.type === "put") console.log(change.key, change.value);
   *   }
   *
   * @throws `SYNOD_ERR_COMPACTED` in the loop, if changes that it needs were compacted. Not with
   * `current`.
   * @throws `SYNOD_ERR_OTHER_CLUSTER` in the loop, if the cluster was replaced, as by a restore. Not with `current`.
   * @throws `SYNOD_ERR_BAD_VALUE` in the loop, if a new value does not fit the client's format.
   */
  watch(prefix: Bytes | RangeName, options: WatchOptions = {}): Watch<Value> {
    refuseSurplus(arguments, 2);
    return new Watch({ ...this.#scope, ended: endOfWork(this.#scope) }, prefix, check.watch(options, "options"));
  }

  /**
   * Copies a prefix or a range into a local map, and keeps that up to date. Resolves once the map has all keys. The map
   * can lag, but never shows half of a transaction. The timeout is for the first answer.
   *
   * @example
   *   const config = await client.mirror("config/");
   *   console.log(config.get("config/color"));
   *
   * @throws `SYNOD_ERR_TIMEOUT` if the cluster does not answer in time.
   * @throws `SYNOD_ERR_BAD_VALUE` if an existing value does not fit the format. A later one sets `mirror.error`.
   */
  mirror(prefix: Bytes | RangeName, options: CallOptions & OwnKeysOption = {}): Promise<Mirror<Value>> {
    return traceCall(this.#scope, "mirror", arguments, 2, (scope) =>
      startMirror({ ...scope, ended: scope.over }, prefix, check.mirror(options, "options")),
    );
  }

  /**
   * Writes a key that exists while this process lives, and writes it again whenever it is lost. Resolves once the key
   * is stored. Waits out any outage.
   *
   * @example
   *   const registration = await client.register("replicas/a", "10.0.0.1:8080");
   *
   * @throws `SYNOD_ERR_CLOSED` if the client closes before the key is stored.
   * @throws `SYNOD_ERR_LOCK_LOST` if the client is fenced by a lock that is no longer held.
   */
  register(key: Bytes, value: Value, options: LeaseOptions = {}): Promise<Registration<Value>> {
    return traceCall(this.#scope, "register", arguments, 3, async ({ coordination, namespace, format, guards }) => {
      const ended = endOfWork(this.#scope);
      const [stored, checked] = [writable(namespace.key(key)), check.kept(options, "options")];
      const kept = await coordination.register(stored, format.encode(value, "value"), { ...checked, guards, ended });
      return registrationHandle(kept, namespace.name(stored), this.#scope);
    });
  }

  /**
   * Waits for a lock, runs `work` once, and releases the lock. Settles as `work` does. Waiters get the lock in order.
   * It is not reentrant.
   *
   * The lock has one holder at a time, but `work` can outlive it, for example after a long pause of the process. So
   * write with the `client` that `work` gets, give other systems its fencing `token`, and stop when its `signal` is
   * aborted.
   *
   * @example
   *   await client.withLock("migration", (lock) => lock.client.put("schema", "7"), { waitMs: 30_000 });
   *
   * @throws `SYNOD_ERR_LOCK_HELD` if `waitMs` ends behind other holders. `work` has not run.
   * @throws `SYNOD_ERR_TIMEOUT` or the outage's last error, if `waitMs` ends during an outage. `work` has not run.
   * @throws `SYNOD_ERR_LOCK_LOST` after `work` has ended, if its lock was lost meanwhile. Its earlier writes stay.
   * @throws `SYNOD_ERR_CLOSED` if the client closes before `work` starts.
   * @throws `SYNOD_ERR_OTHER_LIMIT` while others use the name as a semaphore.
   */
  withLock<T>(name: string, work: (lock: HeldLock<Value>) => T | Promise<T>, options: LockOptions = {}): Promise<T> {
    return traceCall(this.#scope, "withLock", arguments, 3, (scope) =>
      withLock(scope, nonEmptyText(name, "name"), workOf(work), check.lock(options, "options")),
    );
  }

  /**
   * Like `withLock`, for 1 to 64 locks on one lease. `work` starts once all are held. Such calls never deadlock,
   * whatever the order of the names. `waitMs` is for all locks together.
   *
   * @example
   *   await client.withLocks(["accounts/anna", "accounts/ben"], (locks) => locks.client.put("transfers/1", "done"));
   *
   * @throws `SYNOD_ERR_LOCK_HELD` if `waitMs` ends behind other holders. `work` has not run.
   * @throws `SYNOD_ERR_TIMEOUT` or the outage's last error, if `waitMs` ends during an outage. `work` has not run.
   * @throws `SYNOD_ERR_LOCK_LOST` after `work` has ended, if its lock was lost meanwhile. Its earlier writes stay.
   * @throws `SYNOD_ERR_CLOSED` if the client closes before `work` starts.
   * @throws `SYNOD_ERR_OTHER_LIMIT` while others use the name as a semaphore.
   */
  withLocks<T, Name extends string = string>(
    names: readonly Name[],
    work: (locks: HeldLocks<Value, Name>) => T | Promise<T>,
    options: LockOptions = {},
  ): Promise<T> {
    return traceCall(this.#scope, "withLocks", arguments, 3, (scope) => {
      aFunction(work, "work");
      const run = (locks: LocksHandle, fenced: Scope<Value>): T | Promise<T> =>
        work(Object.assign(locks, { client: new Client(fenced) }));
      return withLocks(scope, check.lockNames(names, "names"), run, check.lock(options, "options"));
    });
  }

  /**
   * Like `withLock`, but up to `limit` callers hold the name at once, in order of arrival.
   *
   * The token tells the order of arrival. A holder with a lower token may still be valid.
   *
   * @example
   *   await client.withSemaphore("exports", ({ signal }) => fetch("http://reports/export", { signal }), { limit: 3 });
   *
   * @throws `SYNOD_ERR_LOCK_HELD` if `waitMs` ends behind other holders. `work` has not run.
   * @throws `SYNOD_ERR_TIMEOUT` or the outage's last error, if `waitMs` ends during an outage. `work` has not run.
   * @throws `SYNOD_ERR_LOCK_LOST` after `work` has ended, if its lock was lost meanwhile. Its earlier writes stay.
   * @throws `SYNOD_ERR_CLOSED` if the client closes before `work` starts.
   * @throws `SYNOD_ERR_OTHER_LIMIT` while others use the name with another limit, or as a plain lock.
   */
  withSemaphore<T>(
    name: string,
    work: (lock: HeldLock<Value>) => T | Promise<T>,
    options: SemaphoreOptions,
  ): Promise<T> {
    return traceCall(this.#scope, "withSemaphore", arguments, 3, (scope) =>
      withLock(scope, nonEmptyText(name, "name"), workOf(work), check.semaphore(options ?? {}, "options")),
    );
  }

  /**
   * Shares 1 to 1,024 partitions evenly among all who call this with the same name. A partition's name has up to 200
   * bytes. It runs `work` for each partition that this worker owns. The next owner starts when `work` has returned. A
   * worker takes partitions from live owners only once it has been in the group for one TTL.
   *
   * `work` should run until its signal is aborted. If it ends earlier, the client warns with
   * `SYNOD_ERR_PARTITION_STOPPED`, and runs it again after a pause that grows to 30 s.
   *
   * The call waits out any outage. After the signal or `close`, it resolves once all its functions have returned. An
   * error of `work` never rejects the call.
   *
   * @example
   *   await client.sharePartitions("mail", ["eu", "us"], async ({ partition, client, signal }) => {
   *     for await (const { key } of client.watch(`mail/${partition}/`, { signal })) console.log(key);
   *   });
   */
  sharePartitions(
    name: string,
    partitions: readonly string[],
    work: (partition: HeldPartition<Value>) => unknown,
    options: ElectionOptions = {},
  ): Promise<void> {
    return traceCall(this.#scope, "sharePartitions", arguments, 4, (scope) => {
      aFunction(work, "work");
      const workOn = (partition: string): Work<Value, unknown> =>
        workOf((lock) => work(Object.assign(lock, { partition })));
      const worker = new PartitionWorker(scope, nonEmptyText(name, "name"), workOn, check.election(options, "options"));
      return worker.share(check.partitions(partitions, "partitions"));
    });
  }

  /**
   * Runs `work` whenever this process leads. After a loss, it waits for `work` to return, and campaigns again. It does
   * the same if `work` throws any error while the connection or the cluster is in trouble, or up to a minute later.
   *
   * If `work` ends for any other reason, the process resigns, and the call settles as `work` did. The signal and
   * `close` end the campaign without an error.
   *
   * An election is a lock, so it has the guarantees of `withLock`.
   *
   * @example
   *   await client.whileLeading("billing", async ({ client, signal }) => {
   *     for await (const { key } of client.watch("orders/", { signal })) await client.put("billing/last", key);
   *   });
   *
   * @throws `SYNOD_ERR_OTHER_LIMIT` while others use the name as a semaphore.
   */
  whileLeading<T>(
    name: string,
    work: (lock: HeldLock<Value>) => T | Promise<T>,
    options: ElectionOptions = {},
  ): Promise<T | undefined> {
    return traceCall(this.#scope, "whileLeading", arguments, 3, (scope) =>
      whileLeading(scope, nonEmptyText(name, "name"), workOf(work), check.election(options, "options")),
    );
  }

  /**
   * Call this in every replica at each tick of a schedule. One of them runs `work` and resolves with true. The others
   * wait, and resolve with false. A stale tick is skipped with a warning, and resolves with false.
   *
   * A job that returns is done, although another replica may have begun it while the lock was lost. To give up, throw,
   * as with `signal.throwIfAborted()`. The tick is tried again only if the job threw after its signal was aborted, or
   * threw a retryable `SynodError` (also as a `cause`), or its end could not be recorded. After any other error, the
   * call rejects and the tick is over.
   *
   * @example
   *   // Your scheduler calls this every minute, in every replica.
   *   const onTick = () => client.oncePerTick("report", ({ at }) => console.log(at), { everyMs: 60_000 });
   *
   * @throws `SYNOD_ERR_BUSY` if 100 ticks of this job already wait in this process, which `catchUp` can cause.
   * @throws `SYNOD_ERR_OTHER_LIMIT` while others use the name as a semaphore.
   */
  oncePerTick(name: string, work: (tick: Tick<Value>) => unknown, options: TickOptions): Promise<boolean> {
    return traceCall(this.#scope, "oncePerTick", arguments, 3, (scope) => {
      aFunction(work, "work");
      const job: Job<Value> = (lock, fenced, { at, attempt }) =>
        work(Object.assign(held(lock, fenced), { at: new Date(at), attempt }));
      return oncePerTick(
        { ...scope, ended: endOfWork(scope) },
        nonEmptyText(name, "name"),
        job,
        check.tick(options ?? {}, "options"),
      );
    });
  }

  /**
   * Whether this client leads the election or holds the lock right now. It does not ask the cluster. It is false while
   * the function drains, and after a pause of the process until a renewal has confirmed the lock.
   */
  isLeading(name: string): boolean {
    refuseSurplus(arguments, 1);
    const { coordination, namespace } = this.#scope;
    return coordination.lifeCycles.isLeading(namespace.prefix + nonEmptyText(name, "name"));
  }

  /**
   * The leader of an election or the holder of a lock. Null if there is none. The read is linearizable, but the leader
   * can change right afterward. To act as the leader, use `whileLeading`.
   *
   * @throws `SYNOD_ERR_TIMEOUT` if the cluster does not answer in time.
   */
  leader(name: string, options: CallOptions = {}): Promise<Leader | null> {
    return traceCall(this.#scope, "leader", arguments, 2, ({ coordination, namespace }) =>
      coordination.leader(namespace.prefix + nonEmptyText(name, "name"), check.call(options, "options")),
    );
  }

  /**
   * Yields the current leader, and then each change, until the signal is aborted. Waits out any outage. It may skip
   * changes in quick succession, but never the last one. An outage or a compaction never rejects the loop.
   */
  async *watchLeader(name: string, options: SignalOption = {}): AsyncGenerator<Leader | null, void> {
    const { coordination, namespace } = this.#scope;
    try {
      refuseSurplus(arguments, 2);
      const { signal } = check.signalOnly(options, "options");
      yield* coordination.watchLeader(namespace.prefix + nonEmptyText(name, "name"), signal, endOfWork(this.#scope));
    } catch (error) {
      throw trace(error, name);
    }
  }
}

function workOf<V, T>(work: (lock: HeldLock<V>) => T | Promise<T>): Work<V, T> {
  aFunction(work, "work");
  return (lock, fenced) => work(held(lock, fenced));
}

function held<V>(lock: Lock, fenced: HeldScope<V>): HeldLock<V> {
  return Object.assign(lockHandle(lock, fenced), { client: new Client(fenced) });
}
