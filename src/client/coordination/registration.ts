import { type Bytes, keyOf, valueOf } from "../../api/bytes.ts";
import type { LockGuard } from "../../api/conditional-write.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { pause } from "../../base/time/clock.ts";
import { type LeaseId, NO_LEASE } from "../../store/records.ts";
import type { LeaseOptions, WriteOptions } from "../options.ts";
import { EitherSignal, onAbort } from "../../base/time/abort-signals.ts";
import { untilSuccess } from "../until-success.ts";
import { keyText } from "../values/key-text.ts";
import { grantLease } from "./acquire-lock.ts";
import { KeyMonitor } from "./key-monitor.ts";
import type { LifeCycleTracker } from "./life-cycle-tracker.ts";
import type { KeptLease, LeaseContext } from "./lease-keep-alive.ts";
import { type HoldState, LifeCycle } from "./life-cycle.ts";

/** The pause before a refused write, or a watch at the quota, is tried again. */
const AGAIN_MS = 1_000;
const GONE = {
  code: "SYNOD_ERR_LOCK_LOST",
  message: "The key was deleted or replaced, or its lease has ended.",
} as const;
const TAKEN = {
  code: "SYNOD_ERR_KEY_TAKEN",
  message: "Another registration has the same key. This one gets it back when that one ends.",
} as const;

export interface RegisterOptions extends LeaseOptions {
  readonly guards?: readonly LockGuard[];
  /** Ends the registration, as `signal` does. */
  readonly ended?: AbortSignal;
}

/**
 * Keeps a key in the store under a lease of its own, and writes it again whenever it is gone.
 *
 * Only the first write takes the key from another lease. So a restarted process gets its key at once, and two live ones
 * do not overwrite each other without end.
 */
export class RegisteredKey extends LifeCycle {
  /** Settles when the key's first write succeeds or fails for good. */
  readonly written: Promise<void>;
  /** Resolves when the last lease has ended. */
  readonly ended: Promise<void>;
  readonly #key: Uint8Array;
  readonly #context: LeaseContext;
  readonly #options: RegisterOptions;
  #value: Uint8Array;
  /** The value that the key is known to have. */
  #stored: Uint8Array | null = null;
  #lease: KeptLease | null = null;
  #writing: Promise<unknown> = Promise.resolve();
  /**
   * The lease under which we last wrote the key. The key may still have it after we have given that lease up as lost.
   */
  #writtenWith: LeaseId | null = null;
  /** The lease of the rival registration that last took over our key, so that we warn only once about each rival. */
  #rival = NO_LEASE;

  constructor(
    context: LeaseContext,
    lifeCycles: LifeCycleTracker,
    { key, value }: Record<"key" | "value", Bytes>,
    options: RegisterOptions,
  ) {
    super(lifeCycles, keyText(keyOf(key)), [context.closed, options.signal, options.ended]);
    this.#key = keyOf(key);
    this.#value = valueOf(value);
    this.#context = context;
    this.#options = options;
    let running!: Promise<void>;
    this.written = new Promise((resolve, reject) => (running = this.#run(resolve).catch(reject)));
    this.ended = running.then(() => this.release());
  }

  override get state(): HoldState {
    this.#lease?.checkTime();
    return super.state;
  }

  get registered(): boolean {
    return this.state === "holding" && this.#lease?.held === true;
  }

  async update(value: Bytes): Promise<void> {
    if (this.stop.signal.aborted) throw new SynodError("SYNOD_ERR_CLOSED", "The registration is closed.");
    const [before, wanted] = [this.#value, valueOf(value)];
    this.#value = wanted;
    if (this.state !== "holding") return;
    await this.#write({}).catch((error: SynodError) => {
      if (error.outcomeUnknown !== true && this.#value === wanted) this.#value = this.#stored ?? before;
      throw error;
    });
  }

  close(): Promise<void> {
    this.stop.abort();
    return this.ended;
  }

  /** Keeps the key registered, with a new lease after each loss. Rejects on close, or if the first write is refused. */
  async #run(onWritten: () => void): Promise<never> {
    const { clock, onRetry } = this.#context;
    const { signal } = this.stop;
    for (;;) {
      try {
        await this.#keep(await grantLease(this.#context, this.#options, { clock, signal, onRetry }), onWritten);
      } catch (error) {
        signal.throwIfAborted();
        if (this.#writtenWith === null) throw error;
        onRetry(error as SynodError);
        await pause(clock, AGAIN_MS, signal);
      }
    }
  }

  /** Keeps the key written under `lease`, restoring it whenever it is deleted. Resolves when the lease is lost. */
  async #keep(lease: KeptLease, onWritten: () => void): Promise<void> {
    const { clock, onRetry } = this.#context;
    const over = new EitherSignal(this.stop.signal, lease.lost);
    const { signal } = over;
    [this.#lease, this.#stored] = [lease, null];
    onAbort(lease.lost, () => this.lose(lease.lost.reason));
    try {
      if (this.#writtenWith === null) await untilSuccess({ clock, signal, onRetry }, () => this.#write({ signal }));
      onWritten();
      const monitor = new KeyMonitor(this.#context, this.#key, lease.ttlMs);
      for (;;) await untilSuccess({ clock, signal, onRetry }, () => this.#restore(lease, monitor, signal));
    } catch (error) {
      if (!signal.aborted) this.lose(error as SynodError);
      if (!lease.lost.aborted) throw error;
    } finally {
      over.end();
      this.#lease = null;
      // Do not revoke a lost lease. If it still exists, it keeps the key registered until our next lease takes over.
      if (!lease.lost.aborted) await lease.end();
    }
  }

  /** Writes the key if it is free. Otherwise waits until it changes. */
  async #restore(lease: KeptLease, monitor: KeyMonitor, signal: AbortSignal): Promise<void> {
    const { items, revision } = await monitor.read(signal, (reading) =>
      this.#context.client.range({ key: this.#key }, { limit: 1, only: "keys", signal: reading, goesAhead: true }),
    );
    const { lease: owner = NO_LEASE, modRevision: prevRevision = 0 } = items[0] ?? {};
    if (owner !== lease.id || this.state !== "holding") {
      this.#stored = null;
      if (owner === NO_LEASE) this.lose(GONE);
      if ([NO_LEASE, lease.id, this.#writtenWith].includes(owner)) return this.#write({ prevRevision, signal });
      this.#yieldTo(owner);
    }
    await monitor.untilInDoubt(revision, signal, AGAIN_MS);
  }

  #yieldTo(rival: LeaseId): void {
    const isNews = this.state === "lost" && rival !== this.#rival;
    const { code, message } = this.lose(TAKEN);
    if (isNews) this.warn(code, message);
    this.#rival = rival;
  }

  /** Writes the registered key. Writes run one at a time, so that an old value never replaces a newer one. */
  #write(options: WriteOptions): Promise<void> {
    const write = this.#writing.then(async () => {
      const [lease, value, { guards = [] }] = [this.#lease, this.#value, this.#options];
      if (lease === null || value === this.#stored) return;
      try {
        await this.#context.client.put(this.#key, value, { ...options, lease: lease.id, guards });
        this.#writtenWith = lease.id;
        if (lease !== this.#lease || lease.lost.aborted) return;
        this.#stored = value;
        // Enter the state "holding" only if `update` has not changed the value meanwhile. Otherwise another write
        // follows.
        if (value === this.#value) this.hold();
      } catch (error) {
        const { code } = error as SynodError;
        if (code === "SYNOD_ERR_NO_SUCH_LEASE") lease.lose("The lease has ended.");
        else if (code !== "SYNOD_ERR_PRECONDITION") throw error;
      }
    });
    this.#writing = write.catch(() => {});
    return write;
  }
}
