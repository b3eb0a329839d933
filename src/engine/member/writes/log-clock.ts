import { type Ballot, ballotsEqual, sortableBytes } from "../../../paxos/ballot.ts";

/** A leader's reading of log time. */
export interface LogTime {
  readonly timeMs: number;
  /** The leader's ballot, encoded as in the `advanceTime` command. */
  readonly ballot: Uint8Array;
}

/** The part of the state that determines log time. */
export interface LogTimeState {
  readonly logTimeMs: number;
  readonly hasDeadlines: boolean;
}

/**
 * The most that log time advances between two ticks. A longer gap means that the process was paused or the machine
 * asleep, and nobody could renew a lease. A busy machine must not stop log time either, so this much always counts.
 */
export const MAX_STEP_MS = 250;

/**
 * Computes log time for a leader. Log time starts at the value in the state when the leader takes over, and then
 * follows the leader's monotonic clock.
 *
 * Wall clocks are not used, because they jump and differ between machines: a window of ten minutes could end at once.
 * Time without a leader does not count, nor does time during which the leader was paused. So whatever expires by log
 * time lives a little longer than configured, never shorter (rule 25, leases).
 */
export class LogClock {
  /** How long this process has been awake, and when that value was last updated. */
  #awakeMs = 0;
  #tickedAtMs = 0;
  #ballot: Ballot | null = null;
  #ballotBytes: Uint8Array = new Uint8Array();
  /** Log time minus awake time, for the leader of `#ballot`. */
  #offsetMs = 0;
  readonly #maxAheadMs: () => number;

  /**
   * `maxAheadMs` limits how far log time can be ahead of the state while it has deadlines. A leader that has lost its
   * quorum applies nothing, and its successor may adopt what it proposed. Without this limit, those proposals would end
   * the leases of clients that could not renew them. With a limit below one commit, log time would run slow.
   */
  constructor(maxAheadMs: () => number) {
    this.#maxAheadMs = maxAheadMs;
  }

  /** Call this on every tick, whether or not this member is the leader. */
  tick(nowMs: number): void {
    // A late tick must not turn the clock back, or the time after it would count twice.
    if (nowMs <= this.#tickedAtMs) return;
    this.#awakeMs += Math.min(nowMs - this.#tickedAtMs, MAX_STEP_MS);
    this.#tickedAtMs = nowMs;
  }

  /** The current log time for the leader of `ballot`. `applied` is the state that it has applied. */
  read(ballot: Ballot, applied: LogTimeState, nowMs: number): LogTime {
    this.tick(nowMs);
    if (this.#ballot === null || !ballotsEqual(ballot, this.#ballot)) {
      this.#ballot = ballot;
      this.#ballotBytes = sortableBytes(ballot);
      this.#offsetMs = applied.logTimeMs - this.#awakeMs;
    }
    const aheadMs = this.#offsetMs + this.#awakeMs - applied.logTimeMs;
    // A leader that has just restarted applies the log of earlier leaders only after it has won. Until then, its state
    // has an old log time.
    if (aheadMs < 0) this.#offsetMs -= aheadMs;
    if (applied.hasDeadlines) this.#offsetMs -= Math.max(0, aheadMs - this.#maxAheadMs());
    const timeMs = Math.floor(this.#offsetMs + this.#awakeMs);
    return { timeMs, ballot: this.#ballotBytes };
  }
}
