import type { SynodError } from "../../base/errors/synod-error.ts";
import type { Scope } from "../scope.ts";
import { EitherSignal, onAbort } from "../../base/time/abort-signals.ts";
import type { AcquireOptions } from "./acquire.ts";
import { type Caller, callers, runAsCaller } from "./callers.ts";
import { RELEASED } from "./lease-keep-alive.ts";
import { type HoldState, LifeCycle } from "./life-cycle.ts";
import type { Lock } from "./lock.ts";
import { queueName } from "./semaphore-limit.ts";
import { readQueue } from "./queue.ts";

/** The scope of a function under a lock. It is fenced by that lock, and ends when the function must stop. */
export type HeldScope<V> = Scope<V> & { readonly term: Term };

export type Work<V, T> = (lock: Lock, scope: HeldScope<V>) => T | Promise<T>;

export interface TermOptions extends AcquireOptions {
  /** A drain does not abort the function's signal. Ticks need that, because an aborted job must be repeated. */
  readonly mayFinish?: boolean;
}

/** The time until the first warning of a function that outlives its lock, or of a possible deadlock. */
const WARN_AFTER_MS = 2_000;
/** After a function has failed, a healthy cluster answers a read within this time. */
const PROBE_MS = 2_000;
/** Older trouble explains no failure. A leader can run for months. */
const RECENT_MS = 60_000;
const MAX_CAUSES = 10;

/** The life cycle of one function under a lock: it waits for the lock, runs once, and releases the lock. */
export class Term<V = unknown> extends LifeCycle implements Caller {
  readonly mayFinish: boolean;
  isRunning = false;
  waitingCallers: readonly Caller[] = [];
  /** The cause of a failure. It is null for an error of the function itself. */
  interruption: "stop" | "loss" | "trouble" | null = null;
  readonly #scope: Scope<V>;
  readonly #options: AcquireOptions;
  #lock: Lock | null = null;
  #startMs = 0;

  constructor(scope: Scope<V>, name: string, { mayFinish = false, ...options }: TermOptions) {
    super(scope.coordination.holdings, name, [scope.ended, options.signal, options.lease?.closing]);
    this.mayFinish = mayFinish;
    this.#scope = scope;
    this.#options = { ...options, signal: this.stop.signal };
  }

  override get state(): HoldState {
    this.#lock?.checkTime();
    return super.state;
  }

  get isLeading(): boolean {
    return this.state === "holding" && this.#lock?.held === true;
  }

  /** Whether the connection or the cluster was in trouble lately, while this term had its lock. */
  get hadTrouble(): boolean {
    const { clock, troubleMs } = this.#scope.raw.calls;
    return troubleMs > Math.max(this.#startMs, clock.nowMs() - RECENT_MS);
  }

  /** Settles as `work` does. Rejects with `SYNOD_ERR_LOCK_LOST` if the lock did not last until `work` returned. */
  async run<T>(work: Work<V, T>): Promise<T> {
    const { terms } = this.#scope.coordination.holdings;
    terms.add(this);
    try {
      this.#lock = await this.#wait();
      return await this.#hold(this.#lock, work);
    } finally {
      await this.#lock?.release();
      terms.delete(this);
      this.release();
    }
  }

  /**
   * Sets `interruption` after the function has failed. The error cannot tell of a loss or an outage, because programs
   * wrap errors and set their own time limits.
   */
  async examine(thrown: unknown): Promise<void> {
    const lock = this.#lock as Lock;
    if (this.#isStop(thrown)) this.interruption ??= "stop";
    // The refusal of a fenced write can overtake the news of the loss. And only a call finds a silent cluster.
    if (this.interruption === null) await lock.check({ timeoutMs: PROBE_MS });
    await lock.confirm().catch(() => {});
    if (this.hadTrouble) this.interruption ??= "trouble";
  }

  /** Whether the error, or one of its causes, only says that the function was asked to stop. */
  #isStop(error: unknown): boolean {
    const { aborted, reason } = this.stop.signal;
    if (!aborted) return false;
    for (let depth = 0; depth < MAX_CAUSES; depth++) {
      const { name, cause, code } = (error ?? {}) as Partial<SynodError>;
      if (error === reason || name === "AbortError" || (code !== undefined && code === reason?.code)) return true;
      error = cause;
    }
    return false;
  }

  async blocksOthers(): Promise<boolean> {
    if (!this.isRunning) return false;
    const { limit = 1 } = this.#options;
    const found = await readQueue(this.#scope.raw, queueName(this.name, limit), { count: limit + 1 }).catch(() => null);
    return found !== null && found.queue.length > limit;
  }

  warnStillRunning(consequence: string): void {
    this.warn("SYNOD_ERR_STILL_RUNNING", `The function of ${JSON.stringify(this.name)} still runs. ${consequence}.`);
  }

  async #wait(): Promise<Lock> {
    const { coordination } = this.#scope;
    this.waitingCallers = callers();
    // In every deadlock, somebody waits against the order of the names. Those who keep that order need no warning.
    const suspects = this.waitingCallers.filter(({ name }) => name >= this.name);
    const suspect = (): void => suspects.forEach((outer) => void this.#warnOfDeadlock(outer));
    const stopReminding = suspects.length > 0 ? coordination.holdings.remind(WARN_AFTER_MS, suspect) : null;
    try {
      return await coordination.lock(this.name, this.#options);
    } catch (error) {
      if (this.stop.signal.aborted) this.interruption = "stop";
      throw error;
    } finally {
      stopReminding?.();
      this.waitingCallers = [];
    }
  }

  /** The keys do not show what other processes hold while they wait. So this is a suspicion, and fails no call. */
  async #warnOfDeadlock(outer: Caller): Promise<void> {
    if (!(await outer.blocksOthers()) || this.state !== "waiting") return;
    const [held, wanted] = [JSON.stringify(outer.name), JSON.stringify(this.name)];
    const risk =
      held === wanted
        ? "Locks are not reentrant. If the function awaits that call, it waits for itself."
        : `Another caller waits for ${held}. If that one holds ${wanted}, both wait forever. Take both with withLocks.`;
    this.warn("SYNOD_ERR_DEADLOCK", `A function holds the lock ${held}, and waits for ${wanted}. ${risk}`);
  }

  async #hold<T>(lock: Lock, work: Work<V, T>): Promise<T> {
    const scope = this.#scope;
    const { holdings } = scope.coordination;
    const over = new EitherSignal(scope.over);
    const end = (reason: unknown): void => [this.stop, over].forEach((each) => each.abort(reason));
    let loss: SynodError | undefined;
    let stopReminding: (() => void) | undefined;
    this.#startMs = scope.raw.calls.clock.nowMs();
    this.hold();
    const stopListening = onAbort(lock.lost, () => {
      this.interruption = "loss";
      loss = this.lose(lock.lost.reason);
      const risk = "Its lock is lost, so another process may do the same work. Return when its signal is aborted";
      stopReminding = holdings.remind(WARN_AFTER_MS, () => this.warnStillRunning(risk));
      end(lock.lost.reason);
    });
    try {
      this.stop.signal.throwIfAborted();
      const { signal: ended } = this.mayFinish ? over : this.stop;
      const fenced = { ...scope, guards: [...scope.guards, lock.guard], ended, over: over.signal, term: this };
      const result = await this.#call(() => work(lock, fenced));
      // Work that has caught the refusal of a write can return before the news of the loss arrives.
      if (scope.raw.fencedOutMs >= this.#startMs) await lock.check({ timeoutMs: PROBE_MS });
      // Work that blocked the event loop has not heard of a loss yet.
      await lock.confirm();
      return result;
    } catch (error) {
      await this.examine(error);
      // After a loss, the work fails in many ways, such as with an `AbortError`. The caller gets one code for all.
      if (loss === undefined) throw error;
      throw error === lock.lost.reason ? loss : Object.assign(loss, { cause: error });
    } finally {
      stopListening();
      stopReminding?.();
      end(RELEASED);
    }
  }

  async #call<T>(work: () => T | Promise<T>): Promise<T> {
    const { holdings } = this.#scope.coordination;
    this.isRunning = true;
    holdings.started(this);
    try {
      return await runAsCaller(this, work);
    } finally {
      this.isRunning = false;
      holdings.returned(this);
    }
  }
}
