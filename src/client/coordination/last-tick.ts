import { keyFromText } from "../../store/key.ts";
import { getQuery } from "../../store/queries.ts";
import { NO_LEASE } from "../../store/records.ts";
import { ownKey } from "../../store/own-keys.ts";
import { untilSuccess } from "../until-success.ts";
import { jsonFormat } from "../values/format.ts";
import { processName } from "./with-lock.ts";
import { SLOW_DRAIN_MS } from "./life-cycle-tracker.ts";
import type { Lock } from "./held-lock.ts";
import type { HeldScope } from "./locked-task.ts";
import type { Scope } from "../scope.ts";

/** One run of a job. All times are in milliseconds since 1970. */
export interface Attempt {
  readonly at: number;
  readonly attempt: number;
}

/**
 * The outcomes of a scheduled job's run. All have seven letters, so that replacing "unknown" with the final outcome
 * never grows the stored record beyond a quota.
 */
const OUTCOMES = ["unknown", "success", "failure"] as const;

export interface TickRecord extends Attempt {
  /** How the run ended. It stays "unknown" if the run is interrupted. */
  readonly outcome: (typeof OUTCOMES)[number];
  readonly savedAt: number;
  readonly by: string;
  /** The series of ticks that have begun, the oldest first. A tick between two of them has never run. */
  readonly begun: readonly Series[];
}

/** The times of the first and the last of some ticks that follow each other. Release 0.1.0 stores no period. */
type Series = readonly [first: number, last: number, periodMs?: number];

/**
 * How long a caller waits for `saveLate` to store a finished job's outcome, after the first attempt has failed. It is
 * less than the 30 s that a pod gets to shut down.
 */
export const RECORD_MS = 20_000;
/**
 * How many series a record keeps. Beyond that, the oldest two are joined, and the ticks between them count as begun.
 */
const MAX_SERIES = 16;
/** Calls less than this apart can be explained by skewed clocks alone. It is the smallest step of a crontab. */
const SKEW_MS = 60_000;
/** When daylight saving time ends, a scheduler can report the same local time again after this long. */
const REPEATED_HOUR_MS = 3_600_000;

/**
 * Whether `at` belongs to a later tick than `other`. Half a period is enough tolerance even with skewed clocks, because
 * each scheduler fires when its own clock shows the tick's time. Exactly half a period is later: a change of the clocks
 * can shorten two hours to one.
 */
export function isLater(at: number, other: number, periodMs: number): boolean {
  return at - other >= periodMs / 2;
}

/** The least distance between a call and a tick of the period `recordedMs` that makes them two ticks. */
function toleranceMs(recordedMs: number, ownMs: number, isDueTime: boolean): number {
  const halfMs = Math.max(Math.min(recordedMs, ownMs) / 2, isDueTime ? 0 : Math.min(SKEW_MS, ownMs / 2));
  // When daylight saving time begins, two hours shrink to one, and the earlier call may have been late.
  return halfMs === REPEATED_HOUR_MS ? halfMs - SKEW_MS : halfMs;
}

/** Adds a tick, and joins it with the adjacent series of its period. */
function withTick(begun: readonly Series[], at: number, periodMs: number): Series[] {
  const adjacent = begun.filter(
    ([first, last, period = periodMs]) =>
      period === periodMs && !isLater(first, at + period, period) && !isLater(at, last + period, period),
  );
  const ends = [at, ...adjacent.flatMap(([first, last]) => [first, last])];
  const joined: Series = [Math.min(...ends), Math.max(...ends), periodMs];
  const all = [...begun.filter((each) => !adjacent.includes(each)), joined].sort(([a], [b]) => a - b);
  if (all.length <= MAX_SERIES) return all;
  return [[0, Math.max(...all.slice(0, 2).map(([, last]) => last))], ...all.slice(2)];
}

const RECORD = jsonFormat<TickRecord>({
  "~standard": {
    validate(value) {
      const { at, attempt, savedAt, outcome, begun } = (value ?? {}) as TickRecord;
      const hasSeries = Array.isArray(begun) && begun.every(Array.isArray);
      const fits =
        hasSeries && [at, attempt, savedAt, ...begun.flat()].every(Number.isFinite) && OUTCOMES.includes(outcome);
      return fits ? { value } : { issues: [{ message: "it is no tick" }] };
    },
  },
});

/** The record of a job's last run, for the holder of its lock. `oncePerTick` and `synod lock --once-in` share it. */
export class LastTick {
  readonly #lock: Lock;
  readonly #scope: HeldScope<unknown>;
  readonly key: string;
  readonly #periodMs: number;
  #begun: readonly Series[] = [];
  /** The record that `run` has tried to save last. */
  #latest: TickRecord | null = null;

  constructor(lock: Lock, scope: HeldScope<unknown>, periodMs: number) {
    this.#periodMs = periodMs;
    this.#lock = lock;
    this.#scope = scope;
    // Keep the record of the last run outside `name/`, where etcd's clients would take it for a permanent lock holder.
    this.key = ownKey(`${lock.name}.last-tick`);
  }

  /** Null if the job has never run. */
  async read(): Promise<TickRecord | null> {
    const { raw, task } = this.#scope;
    const [item] = (await raw.read(getQuery(keyFromText(this.key)), { signal: task.stop.signal })).items;
    if (item === undefined) return null;
    const last = RECORD.decode(item.value, this.key);
    this.#begun = last.begun;
    return last;
  }

  /**
   * Whether the tick at `at` has begun. "maybe" means that it is close to a tick that has, or between two: a late
   * replica and a shifted schedule look alike. `isDueTime` says that `at` comes from the scheduler, so it is never
   * late.
   */
  hasBegun(at: number, isDueTime: boolean): "yes" | "maybe" | "no" {
    const answers = this.#begun.map(([first, last, period = this.#periodMs]) => {
      const distance = Math.max(first - at, at - last);
      if (distance >= toleranceMs(period, this.#periodMs, isDueTime)) return "no";
      if (isDueTime && (period === this.#periodMs ? distance > REPEATED_HOUR_MS : distance >= SKEW_MS)) return "no";
      // A series that starts at 0 stands for ticks that the record has forgotten.
      if (first === 0 && distance < 0) return "maybe";
      const offset = Math.abs(last - at) % period;
      return Math.min(Math.abs(distance), offset, period - offset) < SKEW_MS ? "yes" : "maybe";
    });
    return answers.includes("yes") ? "yes" : answers.includes("maybe") ? "maybe" : "no";
  }

  /** Whether a later tick has begun. Ticks in the future come from a wrong clock, and must not block the job. */
  hasBegunAfter(at: number): boolean {
    return this.#begun.some(([first]) => first > at && first <= Date.now() + Math.min(SKEW_MS, this.#periodMs / 2));
  }

  isInFuture(at: number): boolean {
    return at > Date.now() + this.#periodMs;
  }

  /** Records the start of a run, runs it, and records its outcome. If `job` throws, that outcome stays unknown. */
  async run({ at, attempt }: Attempt, job: () => Promise<TickRecord["outcome"]>): Promise<void> {
    const { raw, guards, ended, task } = this.#scope;
    const begun = (this.#begun = withTick(this.#begun, at, this.#periodMs));
    const save = (outcome: TickRecord["outcome"]): Promise<unknown> => {
      this.#latest = { at, attempt, outcome, savedAt: Date.now(), by: processName(), begun };
      const value = RECORD.encode(this.#latest, "tick");
      return untilSuccess({ clock: raw.calls.clock, signal: this.#lock.lost, onRetry: raw.calls.events.warn }, () =>
        raw.put(this.key, value, { lease: NO_LEASE, guards }),
      );
    };
    task.stop.signal.throwIfAborted();
    await save("unknown");
    await this.#lock.confirm();
    ended.throwIfAborted();
    await save(await job());
  }

  /**
   * Stores a job's outcome after `run` has failed to, unless the tick has an outcome or another tick has begun. Waits
   * out any outage. Does not retake the job's lock, because another process could get it first and repeat the job.
   */
  async saveLate(signal: AbortSignal): Promise<void> {
    const { raw, task, coordination } = this.#scope;
    const end = this.#latest as TickRecord;
    const subject = `The end of the job ${JSON.stringify(this.#lock.name)}`;
    const stopReminding = coordination.lifeCycles.remind(SLOW_DRAIN_MS, () =>
      task.warn("SYNOD_ERR_UNREACHABLE", `${subject} is not recorded yet. This process waits for that.`),
    );
    await untilSuccess({ clock: raw.calls.clock, signal }, () => this.#replaceStart(end, signal)).finally(
      stopReminding,
    );
  }

  /**
   * Replaces the record of a tick's start with `end`, even if a later attempt wrote that start. Otherwise replicas
   * whose jobs all outlast their TTL would repeat the tick one after another.
   */
  async #replaceStart(end: TickRecord, signal: AbortSignal): Promise<void> {
    const [{ raw }, key] = [this.#scope, this.key];
    const then = [{ put: key, value: RECORD.encode(end, "tick") }];
    while (end.outcome !== "unknown") {
      const [item] = (await raw.read(getQuery(keyFromText(key)), { signal })).items;
      if (item === undefined) return;
      const { at, outcome } = RECORD.decode(item.value, key);
      if (at !== end.at || outcome !== "unknown") return;
      if ((await raw.transaction({ if: [{ key, value: item.value }], then }, { signal })).succeeded) return;
    }
  }
}

/** Warns about a tick that does not run. */
export function warnSkipped({ coordination }: Scope<unknown>, name: string, at: number, problem: string): void {
  const message = `The tick of ${new Date(at).toISOString()} of the job ${JSON.stringify(name)} ${problem}.`;
  coordination.lifeCycles.warn(name, "SYNOD_ERR_TICK_SKIPPED", message);
}
