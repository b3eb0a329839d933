import { keyOf } from "../../api/bytes.ts";
import type { LockGuard } from "../../api/conditional-write.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { CallOptions } from "../options.ts";
import { EitherSignal, onAbort } from "../../base/time/abort-signals.ts";
import { isDenial } from "../open-socket.ts";
import { giveUp, type Place } from "./acquire-lock.ts";
import { KeyMonitor } from "./key-monitor.ts";
import { type KeptLease, type LeaseContext, RELEASED } from "./lease-keep-alive.ts";

/** A holder begins to watch its own key after this time. Most locks are released earlier, and save that work. */
const WATCH_AFTER_MS = 50;

/**
 * A lock that this process holds, or has lost.
 *
 * A running process learns of the loss before anybody else can take the lock. But a process that was paused learns of
 * it too late, and a write can still be in flight. Only the fencing token stops such writes (rule 23, fencing tokens).
 */
export class Lock {
  readonly name: string;
  readonly #context: LeaseContext;
  readonly #place: Place;
  readonly #monitor: KeyMonitor;
  readonly #lost = new EitherSignal();
  readonly #cleanUp: (() => void)[] = [];
  #released: Promise<void> | null = null;
  /** Whether the key is gone, or may be. */
  #mayBeTaken = false;

  constructor(context: LeaseContext, name: string, place: Place) {
    this.name = name;
    this.#context = context;
    this.#place = place;
    const { lost, ttlMs } = place.lease;
    this.#monitor = new KeyMonitor(context, this.key, ttlMs);
    this.#cleanUp.push(context.clock.schedule(WATCH_AFTER_MS, () => void this.#watch()));
    this.#cleanUp.push(onAbort(lost, () => this.#lose(lost.reason)));
  }

  /** The key that represents this lock. Others can watch it. */
  get key(): string {
    return this.#place.contender.key;
  }

  /** The fencing token. Each later holder of this lock has a higher one. */
  get token(): number {
    return this.#place.contender.revision;
  }

  /**
   * The lock's lease, which other locks may borrow. If this lock owns the lease, the borrowers drain when this lock is
   * released, and are lost when it is lost.
   */
  get lease(): KeptLease {
    return this.#place.lease;
  }

  get guard(): LockGuard {
    return { key: keyOf(this.key), token: this.token };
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
    this.lost.throwIfAborted();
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
    return this.#mayBeTaken ? 0 : this.#place.lease.graceMs;
  }

  /** Aborted when the lock is lost, but not by `release`. The reason is a `SYNOD_ERR_LOCK_LOST`. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** Calls `listener` after each acknowledged renewal, until the returned function is called. */
  onRenewed(listener: () => void): () => void {
    return this.#place.lease.listen(() => {
      if (this.held) listener();
    });
  }

  /** Releases the lock. Never rejects: if the cluster does not respond, the release goes on in the background. */
  release(): Promise<void> {
    this.#stopListening();
    this.#released ??= giveUp(this.#context, this.#place);
    return this.#released;
  }

  /** Changes the value that others see. */
  proclaim(value: string, options: CallOptions = {}): Promise<void> {
    return this.#place.contender.setValue(value, options);
  }

  /** Asks the cluster whether the key is still there. Never rejects. */
  async check({ signal = this.lost, ...options }: CallOptions = {}): Promise<void> {
    if ((await this.#place.contender.seenAt(signal, options).catch(() => {})) === null) this.#gone();
  }

  /** Like `check` and then `confirm`, but waits while the cluster denies access, because the key may be gone. */
  async verify(): Promise<void> {
    try {
      if ((await this.#place.contender.seenAt(this.lost)) === null) this.#gone();
    } catch (error) {
      if (isDenial(error) && this.#released === null) await this.#look(this.lost);
    }
    await this.confirm();
  }

  /**
   * Watches the lock's key, because the next waiter gets the lock at once if somebody deletes it or revokes its lease.
   */
  async #watch(): Promise<void> {
    const over = new AbortController();
    const { signal } = over;
    this.#cleanUp.push(() => over.abort(RELEASED));
    for (let at = await this.#look(signal); at !== null; at = await this.#look(signal))
      await this.#monitor.untilInDoubt(at, signal);
  }

  /** The revision at which the key was there. If it is gone, or cannot be read for a TTL, the lock is lost. */
  async #look(stop: AbortSignal): Promise<number | null> {
    try {
      const at = await this.#monitor.read(stop, (signal) => this.#place.contender.seenAt(signal));
      if (at === null) this.#gone();
      return at;
    } catch (error) {
      if (stop.aborted || this.#released !== null) return null;
      const { message } = error as Error;
      this.#mayBeTaken = true;
      // Do not revoke the lease yet. If the key is still there, it keeps rivals out while the holder stops.
      if (this.#place.shared) this.#lose(new SynodError("SYNOD_ERR_LOCK_LOST", message));
      else this.lease.lose(message);
      return null;
    }
  }

  #gone(): void {
    if (this.#released !== null) return;
    this.#mayBeTaken = true;
    this.#lose(new SynodError("SYNOD_ERR_LOCK_LOST", "The key of the lock was deleted, or its lease has ended."));
    if (!this.#place.shared && !this.lease.keys.isEmpty) this.lease.lose(this.lost.reason.message);
    // Delete the key explicitly: if somebody has overwritten it, it outlives the lease and lets fenced writes through.
    if (!this.#place.shared) this.#place.contender.leave().catch(() => {});
    void this.release();
  }

  #stopListening(): void {
    for (const step of this.#cleanUp.splice(0)) step();
  }

  #lose(reason: unknown): void {
    this.#stopListening();
    this.#lost.abort(reason);
  }
}
