import { type Ballot, ballotsEqual, compareBallots, sortableBytes, ZERO_BALLOT } from "../../../paxos/ballot.ts";
import type { ReplicatedState } from "../../state/replicated-state.ts";
import { AwakeTime } from "./awake-time.ts";

/** A value of log time (the cluster's clock for leases and sessions), and the ballot of the leader that read it. */
export interface Reading {
  readonly timeMs: number;
  readonly ballot: Ballot;
}

/** A `Reading` with its ballot encoded as bytes, as the `advanceTime` command stores it. */
export interface LogTime {
  readonly timeMs: number;
  readonly ballot: Uint8Array;
}

/** The part of the state that determines log time. */
export type LogTimeState = Pick<ReplicatedState, "logTimeMs" | "hasDeadlines" | "nextDeadlineMs" | "compareTimeBallot">;

/**
 * The most that log time advances between two ticks. A longer gap means that the process was paused or the machine
 * asleep, and nobody could renew a lease. A busy machine must not stop log time either, so this much always counts.
 */
export const MAX_STEP_MS = 250;
/**
 * The resolution of log time: commands, deadlines and readers may see a value that is this old. It is not a timeout.
 */
export const RESOLUTION_MS = 250;
/**
 * While leases or other deadlines exist, the leader writes log time to the log at least this often. A restart of all
 * members loses the time since.
 */
export const MAX_UNLOGGED_MS = 30_000;

/**
 * Computes log time for a leader, and decides when the log needs it. Log time continues where the last leader stopped,
 * and then follows this leader's monotonic clock.
 *
 * Wall clocks are not used, because they jump and differ between machines: a window of ten minutes could end at once.
 * Time without a leader does not count. A pause of the leader counts for at most twice `MAX_STEP_MS`: once for the
 * sleep that its `Ticker` had planned, and once for the late tick. So whatever expires by log time lives a little
 * longer than configured, never shorter (rule 25, leases).
 */
export class LogClock {
  readonly #time = new AwakeTime(0, MAX_STEP_MS);
  #ballot = ZERO_BALLOT;
  #ballotBytes: Uint8Array = new Uint8Array();
  /** When this member first read log time as the leader of `#ballot`, on the `AwakeTime` clock. */
  #leadsSinceMs = 0;
  /** The offset that this leader adds to its local `AwakeTime` clock to get log time. */
  #offsetMs = 0;
  /** The latest log time that a quorum has acknowledged to this leader. See `LogTimeAnnouncer`. */
  #confirmedMs = 0;
  #heard: Reading = { timeMs: 0, ballot: ZERO_BALLOT };
  #heardBallotBytes: Uint8Array = new Uint8Array();
  readonly #maxAheadMs: () => number;

  /**
   * While leases or other deadlines exist, log time may run at most `maxAheadMs` ahead of what a quorum has logged or
   * confirmed. Otherwise a leader without a quorum would keep counting, its successor could adopt that time, and leases
   * would expire that nobody was able to renew. The limit must exceed one commit, or log time would run slow.
   */
  constructor(maxAheadMs: () => number) {
    this.#maxAheadMs = maxAheadMs;
  }

  /** Call this on every tick, whether or not this member is the leader. */
  tick(nowMs: number): void {
    this.#time.advance(nowMs);
  }

  // Methods for every member.

  /** The newest log time that a leader has announced in a `time` message, without writing it to the log. */
  get heard(): Reading {
    return this.#heard;
  }

  hear({ timeMs, ballot }: Reading): void {
    const order = compareBallots(ballot, this.#heard.ballot);
    if (order > 0) this.#heardBallotBytes = sortableBytes(ballot);
    if ((order || timeMs - this.#heard.timeMs) > 0) this.#heard = { timeMs, ballot };
  }

  /** The newest log time that this member knows. It differs between members, so it must never change the state. */
  knownMs(applied: LogTimeState): number {
    const isNews = this.#heard.timeMs > applied.logTimeMs && applied.compareTimeBallot(this.#heardBallotBytes) >= 0;
    return isNews ? this.#heard.timeMs : applied.logTimeMs;
  }

  // Methods for the leader of `ballot`. `applied` is the state that it has applied.

  /** The current log time. */
  read(ballot: Ballot, applied: LogTimeState, nowMs: number): number {
    const timeMs = applied.logTimeMs + this.#unloggedMs(ballot, applied, nowMs);
    this.#offsetMs = timeMs - this.#time.awakeMs;
    return Math.floor(timeMs);
  }

  confirm({ timeMs, ballot }: Reading): void {
    if (ballotsEqual(ballot, this.#ballot)) this.#confirmedMs = Math.max(this.#confirmedMs, timeMs);
  }

  /**
   * The log times to write before the commands of a proposal. None if the logged time is recent, unless `exact` is set.
   *
   * A new leader first logs the last time that it heard an earlier leader announce, under that leader's ballot. It
   * cannot just count on from there, because a leader in between may have granted leases at a lower time. In that case
   * the state has seen a higher ballot, and ignores the old announcement.
   */
  readingsToLog(ballot: Ballot, applied: LogTimeState, nowMs: number, exact: boolean): LogTime[] {
    const isRecent = this.#unloggedMs(ballot, applied, nowMs) < RESOLUTION_MS;
    const isNew = this.#isNewTo(applied);
    if (isRecent && !isNew && !exact) return [];
    const own = { timeMs: this.read(ballot, applied, nowMs), ballot: this.#ballotBytes };
    if (!isNew || this.knownMs(applied) === applied.logTimeMs) return [own];
    return [{ timeMs: this.#heard.timeMs, ballot: this.#heardBallotBytes }, own];
  }

  /**
   * Whether the leader must propose an entry only to advance log time. That is the case:
   *
   * - halfway to the next deadline
   * - when half of this leader's time is not in the log, so that leases expire even if all members keep restarting
   * - at the limit of `maxAheadMs`, so that leases expire as long as entries get chosen
   */
  isDue(ballot: Ballot, applied: LogTimeState, nowMs: number): boolean {
    const unloggedMs = this.#unloggedMs(ballot, applied, nowMs);
    if (this.#isNewTo(applied) || unloggedMs >= this.#limitMs(applied)) return true;
    if (unloggedMs < RESOLUTION_MS) return false;
    const leftMs = applied.nextDeadlineMs() - applied.logTimeMs;
    return unloggedMs >= Math.min(MAX_UNLOGGED_MS, leftMs / 2, (this.#time.awakeMs - this.#leadsSinceMs) / 2);
  }

  #isNewTo(applied: LogTimeState): boolean {
    return applied.compareTimeBallot(this.#ballotBytes) > 0;
  }

  /**
   * How much log time has passed on this leader since the last value in the applied state, capped at `#limitMs`. Time
   * above the cap is dropped from the clock only when `read` is called.
   */
  #unloggedMs(ballot: Ballot, applied: LogTimeState, nowMs: number): number {
    this.tick(nowMs);
    if (!ballotsEqual(ballot, this.#ballot)) {
      this.#ballot = ballot;
      this.#ballotBytes = sortableBytes(ballot);
      this.#leadsSinceMs = this.#time.awakeMs;
      this.#confirmedMs = 0;
      this.#offsetMs = applied.logTimeMs - this.#time.awakeMs;
    }
    const aheadMs = this.#offsetMs + this.#time.awakeMs - applied.logTimeMs;
    // Jump forward if the state's log time is ahead of this clock. That happens when a new leader applies the entries
    // of earlier leaders only after its election.
    if (aheadMs < 0) this.#offsetMs -= aheadMs;
    return Math.min(Math.max(0, aheadMs), this.#limitMs(applied));
  }

  #limitMs({ hasDeadlines, logTimeMs }: LogTimeState): number {
    return hasDeadlines ? Math.max(0, this.#confirmedMs - logTimeMs) + this.#maxAheadMs() : Infinity;
  }
}
