import { SynodError } from "../../base/errors/synod-error.ts";
import { aFunction, refuseSurplus } from "../../base/input/checks.ts";
import { giveUp, type Place } from "./acquire.ts";
import type { Guard } from "../../api/conditional-write.ts";
import type { LeaseContext } from "./kept-lease.ts";

/**
 * A lock that this process holds, or has lost.
 *
 * A running process learns of the loss before anybody else can take the lock. But a process that was paused learns of
 * it too late, and a write can still be in flight. Only the fencing token stops such writes (rule 23, fencing tokens):
 * pass `guard` with each write to synod, and give `token` to other systems that can refuse a lower one.
 */
export class Lock implements AsyncDisposable {
  readonly name: string;
  readonly #context: LeaseContext;
  readonly #place: Place;
  readonly #lost = new AbortController();
  readonly #stopListening: () => void;
  #released: Promise<void> | null = null;
  #deleted = false;

  constructor(context: LeaseContext, name: string, place: Place) {
    this.name = name;
    this.#context = context;
    this.#place = place;
    const { lost } = place.lease;
    const onLost = (): void => this.#lose(lost.reason);
    const stopChecking = place.lease.listen(() => void this.#check());
    this.#stopListening = () => {
      lost.removeEventListener("abort", onLost);
      stopChecking();
    };
    lost.addEventListener("abort", onLost);
    if (lost.aborted) onLost();
  }

  /** The key that represents this lock. Others can watch it. */
  get key(): string {
    return this.#place.contender.key;
  }

  /** The fencing token. Each later holder of this lock has a higher one. */
  get token(): number {
    return this.#place.contender.revision;
  }

  /** Pass this as the `guard` option of a write, so that the write happens only while this lock is held. */
  get guard(): Guard {
    return { key: this.key, token: this.token };
  }

  /**
   * Whether this process certainly holds the lock. False after a pause of the process or its machine, until a renewal
   * has confirmed the lock.
   */
  get held(): boolean {
    return this.remainingMs > 0;
  }

  /** Resolves once `held` is true. Rejects with `SYNOD_ERR_LOCK_LOST` if the lock is lost or released. */
  async confirm(): Promise<void> {
    await this.#place.lease.confirm();
    if (!this.held) throw this.lost.reason ?? new SynodError("SYNOD_ERR_LOCK_LOST", "The lock was released.");
  }

  /** How long `held` stays true without another renewal, in milliseconds. */
  get remainingMs(): number {
    return this.#released === null && !this.lost.aborted ? this.#place.lease.remainingMs : 0;
  }

  /**
   * The time until somebody else can take the lock, in milliseconds, for cleaning up after `lost`. It is 0 if somebody
   * may already have taken it.
   */
  get graceMs(): number {
    return this.#deleted ? 0 : this.#place.lease.graceMs;
  }

  /** Aborted when the lock is lost, but not by `release`. The reason is a `SYNOD_ERR_LOCK_LOST`. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** Calls `listener` after each acknowledged renewal, until the returned function is called. */
  onRenewed(listener: () => void): () => void {
    refuseSurplus(arguments, 1);
    aFunction(listener, "listener");
    return this.#place.lease.listen(() => {
      if (this.held) listener();
    });
  }

  /** Releases the lock. Never rejects: if the cluster does not respond, the lock expires after its TTL. */
  release(): Promise<void> {
    this.#stopListening();
    this.#released ??= giveUp(this.#context, this.#place);
    return this.#released;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Somebody can delete the key while the lease is still alive. */
  async #check(): Promise<void> {
    if (!this.held || (await this.#place.contender.exists().catch(() => true)) || !this.held) return;
    this.#deleted = true;
    this.#lose(new SynodError("SYNOD_ERR_LOCK_LOST", "The key of the lock was deleted."));
    await this.release();
  }

  #lose(reason: unknown): void {
    this.#stopListening();
    this.#lost.abort(reason);
  }
}
