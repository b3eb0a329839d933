import { SynodError } from "../../base/errors/synod-error.ts";
import { keyOf, valueOf } from "../../api/bytes.ts";
import { oneKey } from "../../store/key-range.ts";
import type { Change } from "../../store/records.ts";
import type { Compare, Transaction } from "../../store/transactions/transaction.ts";
import { leaseToText } from "../../api/lease-text.ts";
import type { CoordinationClient } from "./coordination-client.ts";
import { keyText } from "../values/key-text.ts";
import type { Consistency, RangeItem } from "../../api/types.ts";
import type { KeptLease } from "./lease-keep-alive.ts";
import type { CallOptions } from "../options.ts";
import { ownKey } from "../own-keys.ts";
import { noOtherSemaphore, otherLimit, queueName } from "./semaphore-limit.ts";
import { contendersIn, queueRange, readQueue } from "./queue.ts";

/** Reads a few keys of a lock's queue in the transaction that creates our key, which usually saves a request. */
const SHORT_QUEUE = { type: "range", revision: 0, limit: 8, only: "keys", leasedOnly: true } as const;

export interface ContenderOptions {
  /** The name of the lock or election. */
  readonly name: string;
  /** How many contenders may hold the lock at once. */
  readonly limit: number;
  /** The value of the key, which others can read. */
  readonly value: string;
  readonly lease: KeptLease;
  /** Whether the lease exists already, and may have other keys. Otherwise the write that creates the key grants it. */
  readonly shared: boolean;
  /** Join the queue only if a place is free, so that nobody waits behind an attempt that gives up immediately. */
  readonly onlyIfFree: boolean;
}

/** The contenders directly ahead of another in the queue. */
interface Ahead {
  /** The contenders ahead, oldest first. If there are fewer than the lock's limit of holders, the list is complete. */
  readonly others: readonly RangeItem[];
  /** The store revision at which this was read. */
  readonly revision: number;
}

/**
 * One contender for a lock or an election: a key under `name/` with a lease. The key with the lowest create revision
 * holds the lock. etcd's clients use the same prefix, so their locks and ours exclude each other. In the queue of a
 * semaphore, the first `limit` keys all count as first in line.
 *
 * All calls are safe to repeat. None of them mistakes the recorded result of an earlier attempt for the current state.
 */
export class Contender {
  readonly key: string;
  readonly #client: CoordinationClient;
  readonly #options: ContenderOptions;
  readonly #queue: string;
  #revision = 0;
  #mayHaveJoined = Promise.resolve(false);
  /**
   * The contenders that were ahead when the key was created. Used only once, because after an error their revision may
   * be too old to watch from.
   */
  #found: Ahead | null = null;

  constructor(client: CoordinationClient, options: ContenderOptions) {
    this.#client = client;
    this.#options = options;
    this.#queue = queueName(options.name, options.limit);
    const name = `${this.#queue}/${leaseToText(options.lease.id)}`;
    this.key = options.shared ? options.lease.keys.take(name) : ownKey(name);
  }

  /** The create revision of the key, which is the fencing token (rule 23, fencing tokens). 0 if there is no key yet. */
  get revision(): number {
    return this.#revision;
  }

  /** False if no attempt to create the key was executed, or ever will be. It waits for the attempt in progress. */
  get mayHaveJoined(): Promise<boolean> {
    return this.#mayHaveJoined;
  }

  /** Creates the key. Resolves with true if it is first in line, in which case there is no need to wait. */
  async enter(signal: AbortSignal): Promise<boolean> {
    const { limit, onlyIfFree, lease, shared } = this.#options;
    await this.#findEarlierAttempt({ signal });
    let ahead: Ahead | null = null;
    if (this.#revision === 0) {
      if (onlyIfFree) {
        const { queue } = await readQueue(this.#client, this.#queue, { signal, count: limit + 1 });
        if (queue.length >= limit) return false;
      }
      if (limit > 1) await this.#refuseBesideLock(signal);
      ahead = await this.#create(signal);
    }
    if (!shared) lease.granted();
    if (limit > 1) await this.#refuseBesideLock(signal);
    this.#found = ahead ?? (await this.#ahead(signal));
    return this.#found.others.length < limit;
  }

  /**
   * Resolves once fewer earlier keys are left than the limit. Rejects with `SYNOD_ERR_LOCK_LOST` if its own key is
   * gone.
   */
  async untilFirst(signal: AbortSignal): Promise<void> {
    let ahead = this.#found;
    this.#found = null;
    for (; ; ahead = null) {
      ahead ??= await this.#ahead(signal);
      if (ahead.others.length < this.#options.limit) return;
      await this.#untilRoom(ahead, signal);
    }
  }

  /** The store's revision if the key is still this contender's, with its create revision and lease. Otherwise null. */
  async seenAt(signal: AbortSignal, options: CallOptions = {}): Promise<number | null> {
    const query = { ...options, limit: 1, only: "keys", signal, goesAhead: true } as const;
    const { revision, items } = await this.#client.range({ key: this.key }, query);
    return items[0]?.createRevision === this.#revision && items[0].lease === this.#options.lease.id ? revision : null;
  }

  async setValue(value: string, options: CallOptions): Promise<void> {
    const guards = [{ key: keyOf(this.key), token: this.#revision }];
    await this.#client.put(this.key, value, { ...options, lease: this.#options.lease.id, guards });
  }

  /**
   * Leaves the lock's queue by deleting our key. The delete requires our create revision, because the next contender on
   * a shared lease can reuse the key, and a delayed duplicate of this request must not delete that one.
   */
  async leave(): Promise<void> {
    await this.#findEarlierAttempt({});
    // Use a plain compare instead of the slower fenced write, because it does not matter if the key is gone already.
    const key = keyOf(this.key);
    const success = [{ type: "delete", ...oneKey(key), returnPrevious: false }] as const;
    if (this.#revision !== 0)
      await this.#client.execute(
        { compares: [createdAt(key, this.#revision)], success, failure: [] },
        { goesAhead: true },
      );
    if (this.#options.shared) this.#options.lease.keys.free(this.key);
  }

  /**
   * Waits until a place may be free, so that a release does not make every waiter read the queue. For a lock, the key
   * right ahead must go. In a semaphore, any key ahead makes room, so the waiter counts them down.
   */
  #untilRoom({ others, revision }: Ahead, signal: AbortSignal): Promise<void> {
    const { limit } = this.#options;
    if (limit === 1) return this.#client.untilChanged({ key: (others.at(-1) as RangeItem).key }, revision, signal);
    const left = new Set(others.map(({ key }) => keyText(key)));
    const matters = ({ key }: Change): boolean => left.delete(keyText(key)) && left.size < limit;
    return this.#client.untilChanged(queueRange(this.#queue), revision, signal, { matters });
  }

  /**
   * Throws if the semaphore's name is in use as a plain lock. That takes a read, because no transaction condition can
   * tell a lock's keys from data. It runs before the semaphore's write, so that a wrong call does not turn the lock's
   * users away. It runs again after the write, which is decisive because no lock can join from then on.
   */
  async #refuseBesideLock(signal: AbortSignal): Promise<void> {
    const { name, limit } = this.#options;
    if ((await readQueue(this.#client, name, { signal })).queue.length > 0) throw otherLimit(name, limit);
  }

  /**
   * Creates the key with one write in the client's session, so that a delayed duplicate creates nothing (rule 22,
   * exactly once). Returns the contenders ahead, if the response shows all of them.
   */
  async #create(signal: AbortSignal): Promise<Ahead | null> {
    const { name, limit, lease, shared } = this.#options;
    signal.throwIfAborted();
    if (!shared) lease.requesting();
    const writing = this.#client.execute(this.#joinTransaction(), { signal, goesAhead: true });
    const earlier = this.#mayHaveJoined;
    this.#mayHaveJoined = writing.then(
      ({ succeeded }) => succeeded || earlier,
      (error: unknown) => (error instanceof SynodError && error.outcomeUnknown) || earlier,
    );
    const { succeeded, repeated, results, revision } = await writing;
    // The transaction fails if others use the name with another limit of holders, or if an earlier contender on this
    // shared lease left the key behind. In the second case, take that key over.
    this.#revision = succeeded ? revision : shared ? await this.#readRevision() : 0;
    if (this.#revision === 0) throw otherLimit(name, limit);
    const [, range] = results;
    if (repeated || range?.type !== "range" || range.more) return null;
    return { others: contendersIn(range.items, this.#queue).slice(0, -1), revision };
  }

  #joinTransaction(): Transaction {
    const { name, limit, value, lease, shared } = this.#options;
    const [key, ttlMs] = [keyOf(this.key), shared ? undefined : lease.ttlMs];
    return {
      compares: [createdAt(key, 0), ...noOtherSemaphore(name, limit)],
      success: [
        { type: "put", key, value: valueOf(value), lease: lease.id, ttlMs, returnPrevious: false },
        { ...SHORT_QUEUE, ...queueRange(this.#queue) },
      ],
      failure: [],
    };
  }

  /** Learns whether a write with an unknown outcome has created the key, and makes sure that it cannot do so later. */
  async #findEarlierAttempt(options: CallOptions): Promise<void> {
    if (this.#revision !== 0 || !(await this.#mayHaveJoined)) return;
    await this.#client.settleWrites(options);
    this.#revision = await this.#readRevision();
  }

  async #readRevision(): Promise<number> {
    return (await this.#client.get(this.key))?.createRevision ?? 0;
  }

  /**
   * Finds the contenders directly ahead of this one. Any member's state will do, however stale: create revisions only
   * grow, so a key that was first stays first. Only the newest state can show that this contender's key is gone.
   */
  async #ahead(signal: AbortSignal): Promise<Ahead> {
    const ahead = (await this.#readAhead("local", signal)) ?? (await this.#readAhead("linearizable", signal));
    if (ahead === null)
      throw new SynodError("SYNOD_ERR_LOCK_LOST", "This process was waiting for the lock, but its key was deleted.");
    return ahead;
  }

  /** Returns null if this contender's key does not exist. */
  async #readAhead(consistency: Consistency, signal: AbortSignal): Promise<Ahead | null> {
    const upTo = this.#revision;
    // Read twice as many keys as there can be holders, so that a waiter usually needs no further read until its turn.
    const count = 2 * this.#options.limit;
    const { revision, queue } = await readQueue(this.#client, this.#queue, { consistency, signal, upTo, count });
    return queue.at(-1)?.createRevision === upTo ? { others: queue.slice(0, -1), revision } : null;
  }
}

/** The condition that a key has this create revision. With 0, the key must not exist. */
function createdAt(key: Uint8Array, revision: number): Compare {
  return { ...oneKey(key), target: "createRevision", relation: "equal", operand: revision };
}
