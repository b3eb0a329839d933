import { atMost } from "../../base/time/clock.ts";
import type { SynodError } from "../../base/errors/synod-error.ts";
import { endOfWork, type Scope } from "../scope.ts";
import { EitherSignal, onAbort } from "../../base/time/abort-signals.ts";
import type { AcquireOptions } from "./acquire-lock.ts";
import { type Holder, SLOW_DRAIN_MS } from "./life-cycle-tracker.ts";
import { RELEASED } from "./lease-keep-alive.ts";
import { type HoldState, LifeCycle } from "./life-cycle.ts";
import type { Lock } from "./held-lock.ts";
import { queueName } from "../../store/locks/semaphore-limit.ts";
import { queueReader } from "./coordination-client.ts";
import { readQueue } from "../../api/lock-queue.ts";
import { inHeldLockSpan } from "../tracing.ts";

/** The client state for a function that runs under a lock. Its writes succeed only while that lock is held. */
export type HeldScope<V> = Scope<V> & { readonly task: LockedTask };

export type Work<V, T> = (lock: Lock, scope: HeldScope<V>) => T | Promise<T>;

export interface LockedTaskOptions extends AcquireOptions {
  /**
   * Lets the function finish during a drain, without aborting its signal. An aborted `oncePerTick` job must run again.
   */
  readonly mayFinish?: boolean;
}

/** The time until the first warning of a function that outlives its lock, or of a possible deadlock. */
const WARN_AFTER_MS = 2_000;
/**
 * How long to wait for the read that checks the lock after its function has failed. A healthy cluster answers in time.
 * A stall of this process uses up only one step, so it is not taken for an outage that excuses the function's error.
 */
const PROBE = { steps: 8, stepMs: 250 };
/**
 * A locked function's failure is blamed on a cluster outage only if it follows within this time. The limit is needed
 * because a leader's function can run for months.
 */
const RECENT_MS = 60_000;
const MAX_CAUSES = 10;
const AFTER_LOSS = "Its lock is lost, so another process may do the same work. Return when its signal is aborted.";
const IN_DRAIN =
  "The drain waits until it returns. Inside it, pass its signal to each watch, and write void close() without await.";

/** Whether an error or one of its causes passes the test. */
export function hasCause(error: unknown, test: (each: Partial<SynodError>) => boolean): boolean {
  for (let depth = 0; depth < MAX_CAUSES && error !== undefined && error !== null; depth++) {
    if (test(error)) return true;
    error = (error as Error).cause;
  }
  return false;
}

/** The life cycle of one function under a lock: it waits for the lock, runs once, and releases the lock. */
export class LockedTask<V = unknown> extends LifeCycle implements Holder {
  /** The cause of a failure. It is null for an error of the function itself. */
  interruption: "stop" | "loss" | "trouble" | null = null;
  readonly #scope: Scope<V>;
  readonly #options: AcquireOptions;
  readonly #mayFinish: boolean;
  /** Aborted to end the wait for the lock. If an enclosing lock's function is only asked to stop, the wait goes on. */
  readonly #canceled: EitherSignal;
  #lock: Lock | null = null;
  #startMs = 0;
  #stopReminding = (): void => {};

  constructor(scope: Scope<V>, name: string, { mayFinish = false, ...options }: LockedTaskOptions) {
    super(scope.coordination.lifeCycles, name, [scope.ended, options.signal, options.lease?.closing]);
    const end = endOfWork(scope);
    this.#canceled = end === scope.ended ? this.stop : new EitherSignal(end, options.signal, options.lease?.closing);
    this.#mayFinish = mayFinish;
    this.#scope = scope;
    this.#options = { ...options, signal: this.#canceled.signal };
  }

  override get state(): HoldState {
    this.#lock?.lease.checkTime();
    return super.state;
  }

  get isLeading(): boolean {
    return this.state === "holding" && this.#lock?.held === true;
  }

  /** Whether the connection or the cluster was in trouble lately, while this task had its lock. */
  get hadTrouble(): boolean {
    const { clock, troubleMs } = this.#scope.raw.calls;
    return troubleMs > Math.max(this.#startMs, clock.nowMs() - RECENT_MS);
  }

  /** Settles as `work` does. Rejects with `SYNOD_ERR_LOCK_LOST` if the lock did not last until `work` returned. */
  async run<T>(work: Work<V, T>): Promise<T> {
    try {
      const lock = (this.#lock = await this.#wait());
      return await inHeldLockSpan(this.#scope.tracer, lock, this, () => this.#hold(lock, work));
    } finally {
      await this.#lock?.release();
      this.#canceled.end();
      this.release();
    }
  }

  /**
   * Finds out whether the function under the lock failed because of a stop, a lost lock or an outage, and sets
   * `interruption`. The thrown error alone cannot tell, because programs wrap errors and set their own time limits.
   */
  async #examine(thrown: unknown): Promise<void> {
    const lock = this.#lock as Lock;
    if (this.#isStop(thrown)) this.interruption ??= "stop";
    // Ask the cluster, because a fenced write can be refused before the client learns that the lock is lost, and
    // because only a call detects a silent cluster.
    if (this.interruption === null) await this.#probe(lock);
    await lock.confirm().catch(() => {});
    if (this.hadTrouble) this.interruption ??= "trouble";
  }

  async #probe(lock: Lock): Promise<void> {
    const { calls } = this.#scope.raw;
    const over = new EitherSignal(lock.lost);
    const check = lock.check({ timeoutMs: RECENT_MS, signal: over.signal }).then(() => over.abort());
    for (let step = 0; step < PROBE.steps && !over.signal.aborted; step++)
      await atMost(calls.clock, PROBE.stepMs, check);
    if (!over.signal.aborted) calls.noteTrouble();
    over.abort();
    over.end();
  }

  /** Whether the error, or one of its causes, only says that the function was asked to stop. */
  #isStop(error: unknown): boolean {
    return (
      this.stop.signal.aborted && hasCause(error, (each) => this.isReasonToStop(each) || each.name === "AbortError")
    );
  }

  isReasonToStop(error: Partial<SynodError>): boolean {
    const { reason } = this.stop.signal;
    return error === reason || (error.code !== undefined && error.code === reason?.code);
  }

  /**
   * Checks the lock after a refused fenced write, because the refusal can arrive before the client learns of the loss.
   */
  async checkAfterRefusal(thrown?: unknown): Promise<void> {
    const wasRefused =
      this.#scope.raw.fencedOutMs >= this.#startMs || hasCause(thrown, ({ code }) => code === "SYNOD_ERR_LOCK_LOST");
    if (wasRefused && this.#lock !== null) await this.#probe(this.#lock);
  }

  async blocksOthers(): Promise<boolean> {
    const { limit = 1 } = this.#options;
    const reader = queueReader(this.#scope.raw, {});
    const found = await readQueue(reader, queueName(this.name, limit), limit + 1).catch(() => null);
    return found !== null && found.queue.length > limit;
  }

  /** Schedules repeated warnings that the locked function still runs, and cancels any earlier schedule. */
  #remind(firstMs: number, advice: string): void {
    this.#stopReminding();
    this.#stopReminding = this.#scope.coordination.lifeCycles.remind(firstMs, () =>
      this.warn("SYNOD_ERR_STILL_RUNNING", `The function of ${JSON.stringify(this.name)} still runs. ${advice}`),
    );
  }

  async #wait(): Promise<Lock> {
    const { coordination, holders } = this.#scope;
    // Warn of a deadlock only if locks are nested out of name order, such as "a" inside "b". Every deadlock includes
    // such a wait.
    const suspects = holders.filter(({ name }) => name >= this.name);
    const suspect = (): void => suspects.forEach((outer) => void this.#warnOfDeadlock(outer));
    const stopReminding = suspects.length > 0 ? coordination.lifeCycles.remind(WARN_AFTER_MS, suspect) : null;
    try {
      return await coordination.lock(this.name, this.#options);
    } catch (error) {
      if (this.stop.signal.aborted) this.interruption = "stop";
      throw error;
    } finally {
      stopReminding?.();
    }
  }

  /** Warns of a possible deadlock. It fails no call, because the keys do not show what other waiting processes hold. */
  async #warnOfDeadlock(outer: Holder): Promise<void> {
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
    const over = new EitherSignal(scope.over);
    const end = (reason: unknown): void => [this.stop, this.#canceled, over].forEach((each) => each.abort(reason));
    let loss: SynodError | undefined;
    this.#startMs = scope.raw.calls.clock.nowMs();
    this.hold(this.#canceled.signal);
    const ignoreDrain = onAbort(this.stop.signal, () => this.#remind(SLOW_DRAIN_MS, IN_DRAIN));
    const stopListening = onAbort(lock.lost, () => {
      this.interruption = "loss";
      loss = this.lose(lock.lost.reason);
      end(lock.lost.reason);
      this.#remind(WARN_AFTER_MS, AFTER_LOSS);
    });
    try {
      this.#canceled.signal.throwIfAborted();
      const { signal: ended } = this.#mayFinish ? over : this.stop;
      const inside = { guards: [...scope.guards, lock.guard], holders: [...scope.holders, this] };
      const fenced = { ...scope, ...inside, ended, over: over.signal, task: this };
      const result = await this.#call(() => work(lock, fenced));
      await this.checkAfterRefusal();
      // Confirm that the lock is still held. If `work` blocked the event loop, a loss may not have been noticed yet.
      await lock.confirm();
      return result;
    } catch (error) {
      await this.#examine(error);
      // If the lock was lost, throw that loss, with the error of `work` (such as an `AbortError`) as its cause.
      if (loss === undefined) throw error;
      throw error === lock.lost.reason ? loss : Object.assign(loss, { cause: error });
    } finally {
      stopListening();
      ignoreDrain();
      this.#stopReminding();
      end(RELEASED);
    }
  }

  async #call<T>(work: () => T | Promise<T>): Promise<T> {
    const { lifeCycles } = this.#scope.coordination;
    lifeCycles.started(this);
    try {
      return await work();
    } finally {
      lifeCycles.returned(this);
    }
  }
}
