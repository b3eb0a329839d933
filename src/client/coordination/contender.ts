import { randomUUID } from "node:crypto";
import { SynodError } from "../../base/errors/synod-error.ts";
import { keyOf } from "../../api/bytes.ts";
import type { TransactionResult } from "../../state/transactions/transaction.ts";
import { leaseToText } from "../../api/lease-text.ts";
import type { CoordinationClient } from "./coordination-client.ts";
import type { Consistency } from "../../api/types.ts";
import type { KeptLease } from "./kept-lease.ts";
import type { CallOptions } from "../options.ts";
import { ownKey } from "../own-keys.ts";
import { contendersIn, queueRange, readQueue } from "./queue.ts";

/** The write that joins a queue also returns up to this many keys of it. That usually saves a read. */
const SHORT_QUEUE = 8;

export interface ContenderOptions {
  /** The name of the lock or election. */
  readonly name: string;
  /** The value of the key, which others can read. */
  readonly value: string;
  readonly lease: KeptLease;
  /** Whether the lease may have other keys, too, perhaps under the same name. */
  readonly shared: boolean;
  /** Join the queue only if it is empty, so that nobody ends up waiting behind an attempt that gives up immediately. */
  readonly onlyIfFree: boolean;
}

/** The contender directly ahead of another in the queue. */
interface Ahead {
  /** Null if there is none. */
  readonly key: Uint8Array | null;
  /** The store revision at which this was read. */
  readonly revision: number;
}

/**
 * One contender for a lock or an election: a key under `name/` with a lease. The key with the lowest create revision
 * holds the lock. etcd's clients use the same prefix, so their locks and ours exclude each other.
 *
 * All calls are safe to repeat. None of them mistakes the recorded result of an earlier attempt for the current state.
 */
export class Contender {
  readonly key: string;
  readonly #client: CoordinationClient;
  readonly #options: ContenderOptions;
  /** Shared by all attempts to create the key, so a delayed duplicate of the request has no effect after `leave`. */
  readonly #idempotencyKey = randomUUID();
  #revision = 0;
  #wasSent = false;
  /**
   * The contender that was ahead when the key was created. Used once: after an error, its revision may be too old to
   * watch from.
   */
  #found: Ahead | null = null;

  constructor(client: CoordinationClient, options: ContenderOptions) {
    this.#client = client;
    this.#options = options;
    const name = `${options.name}/${leaseToText(options.lease.id)}`;
    this.key = options.shared ? options.lease.keys.take(name) : ownKey(name);
  }

  /** The create revision of the key, which is the fencing token (rule 23, fencing tokens). 0 if there is no key yet. */
  get revision(): number {
    return this.#revision;
  }

  /** Creates the key. Resolves with true if it is first in line, in which case there is no need to wait. */
  async enter(signal: AbortSignal): Promise<boolean> {
    const { name, onlyIfFree } = this.#options;
    if (onlyIfFree && !this.#wasSent && (await readQueue(this.#client, name, { signal })).queue.length > 0)
      return false;
    signal.throwIfAborted();
    const { succeeded, repeated, results, revision } = await this.#create();
    const [, range] = results;
    this.#found =
      succeeded && !repeated && range?.type === "range" && !range.more
        ? { key: contendersIn(range.items, name).at(-2)?.key ?? null, revision }
        : await this.#ahead(signal);
    return this.#found.key === null;
  }

  /**
   * Resolves once no earlier key is left. Watches only the key right before its own, so that one waiter wakes at a
   * time. Rejects with `SYNOD_ERR_LOCK_LOST` if its own key is gone.
   */
  async untilFirst(signal: AbortSignal): Promise<void> {
    let ahead = this.#found;
    this.#found = null;
    for (; ; ahead = null) {
      const { key, revision } = ahead ?? (await this.#ahead(signal));
      if (key === null) return;
      await this.#client.untilChanged({ key }, revision, signal);
    }
  }

  /** The store's revision if the key is still this contender's, with its create revision and lease. Otherwise null. */
  async seenAt(signal: AbortSignal, options: CallOptions = {}): Promise<number | null> {
    const query = { ...options, limit: 1, only: "keys", signal } as const;
    const { revision, items } = await this.#client.range({ key: this.key }, query);
    return items[0]?.createRevision === this.#revision && items[0].lease === this.#options.lease.id ? revision : null;
  }

  async untilGone(signal: AbortSignal): Promise<void> {
    for (let at = await this.seenAt(signal); at !== null; at = await this.seenAt(signal))
      await this.#client.untilChanged({ key: this.key }, at, signal);
  }

  async setValue(value: string, options: CallOptions): Promise<void> {
    const guards = [{ key: keyOf(this.key), token: this.#revision }];
    await this.#client.put(this.key, value, { ...options, lease: this.#options.lease.id, guards });
  }

  /**
   * Deletes the key. If it is not known whether `enter` has created it, completes the creation first. On a shared
   * lease, the next contender can have the same key, which a delayed duplicate of this request must not delete.
   */
  async leave(): Promise<void> {
    if (this.#revision === 0 && this.#wasSent) await this.#create();
    // This is not a guarded delete, which would be slower. It does not matter here who deleted the key.
    const { key, revision: createRevision } = this;
    if (createRevision !== 0)
      await this.#client.transaction({ if: [{ key, createRevision }], then: [{ delete: key }] });
    if (this.#options.shared) this.#options.lease.keys.free(this.key);
  }

  async #create(): Promise<TransactionResult & { readonly repeated: boolean }> {
    const { name, value, lease } = this.#options;
    this.#wasSent = true;
    const answer = await this.#client.transaction(
      {
        if: [{ key: this.key, exists: false }],
        then: [
          { put: this.key, value, lease: lease.id },
          { range: queueRange(name), limit: SHORT_QUEUE, only: "keys" },
        ],
      },
      { idempotencyKey: this.#idempotencyKey },
    );
    if (answer.succeeded) this.#revision = answer.revision;
    // The cluster has forgotten an earlier attempt that succeeded.
    else this.#revision = (await this.#client.get(this.key))?.createRevision ?? 0;
    return answer;
  }

  /**
   * Finds the contender directly ahead of this one. Any member's state will do, however stale: create revisions only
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
    const { revision, queue } = await readQueue(this.#client, this.#options.name, { consistency, signal, upTo });
    return queue.at(-1)?.createRevision === upTo ? { key: queue.at(-2)?.key ?? null, revision } : null;
  }
}
