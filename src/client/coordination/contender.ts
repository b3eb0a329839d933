import { randomUUID } from "node:crypto";
import { SynodError } from "../../base/errors/synod-error.ts";
import { NO_LEASE, type RangeItem } from "../../state/records.ts";
import type { TransactionResult } from "../../state/transactions/transaction.ts";
import { leaseToText } from "../../api/lease-text.ts";
import type { CoordinationClient } from "./coordination-client.ts";
import type { Consistency } from "../../api/types.ts";
import type { KeptLease } from "./kept-lease.ts";

const NO_FILTER = { minModRevision: 0, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: 0 };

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
  /** Whether the key has no lease. It then stays until somebody deletes it. */
  readonly lasts: boolean;
  /** The store revision at which this was read. */
  readonly revision: number;
}

/**
 * One contender for a lock or an election: a key under `name/` with a lease. The key with the lowest create revision
 * holds the lock. etcd's clients use the same keys, so their locks and ours exclude each other.
 *
 * All calls are safe to repeat. None of them mistakes the recorded result of an earlier attempt for the current state.
 */
export class Contender {
  readonly key: string;
  readonly #client: CoordinationClient;
  readonly #prefix: string;
  readonly #options: ContenderOptions;
  /** Shared by all attempts to create the key, so a delayed duplicate of the request has no effect after `leave`. */
  readonly #idempotencyKey = randomUUID();
  #revision = 0;
  /**
   * The contender that was ahead when the key was created. Used once: after an error, its revision may be too old to
   * watch from.
   */
  #found: Ahead | null = null;

  constructor(client: CoordinationClient, options: ContenderOptions) {
    this.#client = client;
    this.#options = options;
    this.#prefix = `${options.name}/`;
    const name = `${this.#prefix}${leaseToText(options.lease.id)}`;
    this.key = options.shared ? options.lease.keys.take(name) : name;
  }

  /** The create revision of the key, which is the fencing token (rule 23, fencing tokens). 0 if there is no key yet. */
  get revision(): number {
    return this.#revision;
  }

  /** Creates the key. Resolves with true if it is first in line, in which case there is no need to wait. */
  async enter(): Promise<boolean> {
    const { succeeded, repeated, results, revision } = await this.#create();
    if (this.#revision === 0) return false;
    const [, range] = results;
    this.#found =
      succeeded && !repeated && range?.type === "range" ? aheadOf(range.items[1], revision) : await this.#ahead();
    return this.#found.key === null;
  }

  /**
   * Resolves once no earlier key is left. Watches only the key right before its own, so that one waiter wakes at a
   * time. Rejects with `SYNOD_ERR_LOCK_LOST` if its own key is gone. Calls `onLasting` if it waits for a key that has
   * no lease.
   */
  async untilFirst(signal: AbortSignal, onLasting: (key: Uint8Array) => void): Promise<void> {
    let ahead = this.#found;
    this.#found = null;
    for (;;) {
      const { key, lasts, revision } = (ahead ??= await this.#ahead());
      if (key === null) return;
      if (lasts) onLasting(key);
      for await (const { type } of this.#client.watch({ key }, { from: revision + 1, previous: false, signal })) {
        if (type === "delete") break;
      }
      signal.throwIfAborted();
      ahead = null;
    }
  }

  /** Whether the key still exists. A key that somebody else creates in its place has a different revision. */
  async exists(): Promise<boolean> {
    return (await this.#client.get(this.key))?.createRevision === this.#revision;
  }

  async setValue(value: string): Promise<void> {
    const guard = { key: this.key, token: this.#revision };
    await this.#client.put(this.key, value, { lease: this.#options.lease.id, guard });
  }

  /**
   * Deletes the key. If it is not known whether `enter` has created it, completes the creation first. On a shared
   * lease, the next contender can have the same key, which a delayed duplicate of this request must not delete.
   */
  async leave(): Promise<void> {
    if (this.#revision === 0) await this.#create();
    // This is not a guarded delete, which would be slower. It does not matter here who deleted the key.
    const { key, revision: createRevision } = this;
    if (createRevision !== 0)
      await this.#client.transaction({ if: [{ key, createRevision }], then: [{ delete: key }] });
    if (this.#options.shared) this.#options.lease.keys.free(this.key);
  }

  async #create(): Promise<TransactionResult & { readonly repeated: boolean }> {
    const { value, lease, onlyIfFree } = this.#options;
    const answer = await this.#client.transaction(
      {
        if: [onlyIfFree ? { prefix: this.#prefix, exists: false } : { key: this.key, exists: false }],
        then: [
          { put: this.key, value, lease: lease.id },
          {
            range: { prefix: this.#prefix },
            limit: 2,
            only: "keys",
            order: { by: "createRevision", descending: true },
          },
        ],
      },
      { idempotencyKey: this.#idempotencyKey },
    );
    if (answer.succeeded) this.#revision = answer.revision;
    // Either there are other contenders, or the cluster has forgotten an earlier attempt that succeeded.
    else this.#revision = (await this.#client.get(this.key))?.createRevision ?? 0;
    return answer;
  }

  /**
   * Finds the contender directly ahead of this one. Any member's state will do, however stale: create revisions only
   * grow, so a key that was first stays first. Only the newest state can show that this contender's key is gone.
   */
  async #ahead(): Promise<Ahead> {
    const ahead = (await this.#readAhead("local")) ?? (await this.#readAhead("linearizable"));
    if (ahead === null)
      throw new SynodError("SYNOD_ERR_LOCK_LOST", "This process was waiting for the lock, but its key was deleted.");
    return ahead;
  }

  /** Returns null if this contender's key does not exist. */
  async #readAhead(consistency: Consistency): Promise<Ahead | null> {
    const { revision, items } = await this.#client.range(this.#prefix, {
      consistency,
      limit: 2,
      only: "keys",
      order: { by: "createRevision", descending: true },
      filter: { ...NO_FILTER, maxCreateRevision: this.#revision },
    });
    const [own, ahead] = items;
    return own?.createRevision === this.#revision ? aheadOf(ahead, revision) : null;
  }
}

function aheadOf(item: RangeItem | undefined, revision: number): Ahead {
  return { key: item?.key ?? null, lasts: item?.lease === NO_LEASE, revision };
}
