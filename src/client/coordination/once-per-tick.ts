import { SynodError } from "../../base/errors/synod-error.ts";
import { atMost } from "../../base/time/clock.ts";
import type { TickOptions } from "../options.ts";
import type { Scope } from "../scope.ts";
import { EitherSignal, orAborted } from "../../base/time/abort-signals.ts";
import { type Attempt, isLater, LastTick, RECORD_MS, warnSkipped, type TickRecord } from "./last-tick.ts";
import type { Lock } from "./held-lock.ts";
import { hasCause, type HeldScope } from "./locked-task.ts";
import { whileLeading } from "./while-leading.ts";

export type Job<V> = (lock: Lock, scope: HeldScope<V>, tick: Attempt) => unknown;

/**
 * Limits the attempts at one tick, so that a tick that kills each process that runs it does not block all later ticks.
 */
const MAX_ATTEMPTS = 5;
/**
 * Limits the ticks of one job that wait in a process. With `catchUp`, they pile up during an outage, and behind a job
 * that takes longer than its period.
 */
const MAX_WAITING = 100;

/** Waits for the job's lock, and runs the tick unless another process has. Resolves with whether this one ran it. */
export async function oncePerTick<V>(
  scope: Scope<V>,
  name: string,
  job: Job<V>,
  options: TickOptions,
): Promise<boolean> {
  const { everyMs, at = new Date(), catchUp = false, ...lockOptions } = options;
  const fullName = scope.namespace.prefix + name;
  const tick = new Tick(job, { at: at.getTime(), isDueTime: options.at !== undefined, everyMs, catchUp });
  const leave = tick.join(scope.coordination.ticks, fullName);
  const stop = new EitherSignal(scope.ended, options.signal, tick.overtaken);
  let hasStarted = false;
  try {
    // A local queue keeps the ticks of this process in order, because an outage can reorder the lock's queue.
    await scope.limiter.take(`ticks of ${JSON.stringify(fullName)}`, MAX_WAITING, stop.signal, () => {
      hasStarted = true;
      return whileLeading(scope, name, (lock, fenced) => tick.runIfDue(lock, fenced), {
        ...lockOptions,
        mayFinish: true,
      });
    });
  } catch (error) {
    if (!hasStarted && tick.overtaken.aborted) tick.warnStale(scope, fullName);
    else if (!scope.ended.aborted && options.signal?.aborted !== true) throw error;
  } finally {
    if (tick.lateRecord !== null) await atMost(scope.raw.calls.clock, RECORD_MS, tick.lateRecord);
    stop.end();
    leave();
  }
  if (tick.errors.length > 0) throw tick.errors.length === 1 ? tick.errors[0] : new AggregateError(tick.errors);
  return tick.ranAt !== null;
}

interface Schedule {
  readonly at: number;
  /** Whether the caller has passed `at`. Otherwise it is the time of the call. */
  readonly isDueTime: boolean;
  readonly everyMs: number;
  readonly catchUp: boolean;
}

/** One call of `oncePerTick`. */
class Tick<V> {
  /** The time of the last tick whose job has ended in this call. */
  ranAt: number | null = null;
  /** The errors of the job. */
  readonly errors: unknown[] = [];
  readonly #job: Job<V>;
  readonly #schedule: Schedule;
  readonly #calledAt = Date.now();
  readonly #overtaken = new AbortController();
  readonly #left = new AbortController();
  /** Pending while this process records the end of a run without its lock. */
  lateRecord: Promise<void> | null = null;

  constructor(job: Job<V>, schedule: Schedule) {
    this.#job = job;
    this.#schedule = schedule;
  }

  /** Aborted when a later tick of this process makes this one stale. */
  get overtaken(): AbortSignal {
    return this.#overtaken.signal;
  }

  /**
   * Registers this tick among the job's open `oncePerTick` calls, so that a later tick can mark an earlier one as
   * stale. Returns a function that unregisters it.
   */
  join(jobs: Scope<V>["coordination"]["ticks"], name: string): () => void {
    const { at, everyMs, catchUp } = this.#schedule;
    const open = jobs.getOrInsert(name, new Set());
    for (const tell of open) tell(at);
    const hear = (other: number): void => {
      if (!catchUp && isLater(other, at, everyMs)) this.#overtaken.abort();
    };
    open.add(hear);
    return () => {
      this.#left.abort();
      open.delete(hear);
      if (open.size === 0) jobs.delete(name);
    };
  }

  /** Repeats a tick that its process left unfinished, and then runs this one unless it has begun or is stale. */
  async runIfDue(lock: Lock, scope: HeldScope<V>): Promise<void> {
    const { at, isDueTime, everyMs, catchUp } = this.#schedule;
    const record = new LastTick(lock, scope, everyMs);
    const run = (attempt: Attempt): Promise<void> => this.#run(record, lock, scope, attempt);
    if (this.lateRecord !== null) await orAborted(this.lateRecord, scope.task.stop.signal);
    const last = await record.read();
    if (last !== null && record.isInFuture(last.at))
      warnSkipped(scope, lock.name, last.at, "has run ahead of its time, and will not run again. Check the clocks");
    if (last?.outcome === "unknown" && last.at !== this.ranAt) {
      const problem = `was interrupted ${MAX_ATTEMPTS} times, so nobody runs it again`;
      if (last.attempt < MAX_ATTEMPTS) await run({ at: last.at, attempt: last.attempt + 1 });
      else warnSkipped(scope, lock.name, last.at, problem);
    }
    const hasBegun = record.hasBegun(at, isDueTime);
    if (hasBegun === "maybe")
      warnSkipped(scope, lock.name, at, "is too close to a tick that has begun, so it counts as the same one");
    if (hasBegun !== "no") return;
    // A tick is also stale if an earlier run blocked it for over a period. `overtaken` misses that case if the
    // scheduler awaits each call, because such a scheduler sends no later tick.
    const blockedMs = Math.min(last?.savedAt ?? 0, Date.now()) - this.#calledAt;
    const isStale = this.overtaken.aborted || record.hasBegunAfter(at) || blockedMs > everyMs;
    if (isStale && !catchUp) this.warnStale(scope, lock.name);
    else await run({ at, attempt: 1 });
  }

  warnStale(scope: Scope<V>, name: string): void {
    const problem = "is stale, so this process skips it. To run late ticks too, pass catchUp";
    warnSkipped(scope, name, this.#schedule.at, problem);
  }

  async #run(record: LastTick, lock: Lock, scope: HeldScope<V>, attempt: Attempt): Promise<void> {
    let hasEnded = false;
    const job = async (): Promise<TickRecord["outcome"]> => {
      let outcome: TickRecord["outcome"] = "success";
      try {
        await this.#job(lock, scope, attempt);
      } catch (error) {
        if (await this.#isInterruption(error, scope)) throw error;
        this.errors.push(error);
        outcome = "failure";
      }
      [hasEnded, this.ranAt] = [true, attempt.at];
      return outcome;
    };
    await record.run(attempt, job).catch((error: unknown) => {
      if (!hasEnded) throw error;
      this.lateRecord = record.saveLate(this.#left.signal).catch((cause: unknown) => {
        const message = `The end of the job ${JSON.stringify(lock.name)} could not be recorded, so it may run again.`;
        scope.task.warn("SYNOD_ERR_UNREACHABLE", message, { cause });
      });
      scope.coordination.lifeCycles.delayDrain(this.lateRecord);
    });
  }

  /** Whether the tick must be tried again after this error of its job. */
  async #isInterruption(error: unknown, { ended, task }: HeldScope<V>): Promise<boolean> {
    await task.checkAfterRefusal(error);
    // Count the job as interrupted if it was told to stop, or if the closing client refused it a new lock. The tick is
    // then tried again, so a rolling deployment does not lose it.
    if (ended.aborted || hasCause(error, (each) => task.isReasonToStop(each))) return true;
    const isRetryable = hasCause(error, (each) => each instanceof SynodError && each.retryable);
    if (isRetryable) task.interruption ??= "trouble";
    return isRetryable;
  }
}
