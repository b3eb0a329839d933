import { keyOf, valueOf } from "../../api/bytes.ts";
import {
  createdAt,
  foundRoom,
  hasTurn,
  isTaken,
  joinTransaction,
  type LockName,
  refuseBesideLock,
} from "../../api/lock-queue.ts";
import { hasCode, SynodError } from "../../base/errors/synod-error.ts";
import { oneKey } from "../../store/key-range.ts";
import { leaseToText } from "../../store/leases/lease-text.ts";
import { otherLimit, queueName } from "../../store/locks/semaphore-limit.ts";
import { ownKey } from "../../store/own-keys.ts";
import type { CallOptions } from "../options.ts";
import { type CoordinationClient, queueReader } from "./coordination-client.ts";
import type { KeptLease } from "./lease-keep-alive.ts";

export interface ContenderOptions extends LockName {
  /** The value of the key, which others can read. */
  readonly value: string;
  readonly lease: KeptLease;
  /** Whether the lease exists already, and may have other keys. Otherwise the write that creates the key grants it. */
  readonly shared: boolean;
  /** Join the queue only if a place is free, so that nobody waits behind an attempt that gives up immediately. */
  readonly onlyIfFree: boolean;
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
  #revision = 0;
  #mayHaveJoined = Promise.resolve(false);

  constructor(client: CoordinationClient, options: ContenderOptions) {
    this.#client = client;
    this.#options = options;
    const name = `${queueName(options.name, options.limit)}/${leaseToText(options.lease.id)}`;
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
    const { onlyIfFree, lease, shared } = this.#options;
    const reader = queueReader(this.#client, { signal });
    await this.#findEarlierAttempt({ signal });
    let isFirst = false;
    if (this.#revision === 0) {
      if (onlyIfFree && (await isTaken(reader, this.#options))) return false;
      await refuseBesideLock(reader, this.#options);
      isFirst = await this.#create(signal);
    }
    if (!shared) lease.granted();
    await refuseBesideLock(reader, this.#options);
    return isFirst || (onlyIfFree && (await hasTurn(reader, this.#options, this.#revision)));
  }

  /** Resolves once it is this contender's turn. Rejects with `SYNOD_ERR_LOCK_LOST` if its own key is gone. */
  async untilFirst(signal: AbortSignal): Promise<void> {
    const answer = await this.#client.untilTurn(this.key, this.#revision, signal).catch(async (error: unknown) => {
      // The lock may be free, because a join also counts the keys of locks under its name.
      const reader = queueReader(this.#client, { signal });
      if (!hasCode(error, "SYNOD_ERR_QUOTA") || !(await hasTurn(reader, this.#options, this.#revision))) throw error;
    });
    if (answer === "gone")
      throw new SynodError("SYNOD_ERR_LOCK_LOST", "This process was waiting for the lock, but its key was deleted.");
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
   * Creates the key with one write in the client's session, so that a delayed duplicate creates nothing (rule 22,
   * exactly once). Returns true if the response shows that it is first in line.
   */
  async #create(signal: AbortSignal): Promise<boolean> {
    const { name, limit, value, lease, shared } = this.#options;
    signal.throwIfAborted();
    if (!shared) lease.requesting();
    const put = {
      key: keyOf(this.key),
      value: valueOf(value),
      lease: lease.id,
      ttlMs: shared ? undefined : lease.ttlMs,
    };
    const writing = this.#client.execute(joinTransaction(this.#options, put), { signal, goesAhead: true });
    const earlier = this.#mayHaveJoined;
    this.#mayHaveJoined = writing.then(
      ({ succeeded }) => succeeded || earlier,
      (error: unknown) => (error instanceof SynodError && error.outcomeUnknown) || earlier,
    );
    const result = await writing;
    // The transaction fails if others use the name with another limit of holders, or if an earlier contender on this
    // shared lease left the key behind. In the second case, take that key over.
    this.#revision = result.succeeded ? result.revision : shared ? await this.#readRevision() : 0;
    if (this.#revision === 0) throw otherLimit(name, limit);
    return !result.repeated && foundRoom(result, limit);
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
}
