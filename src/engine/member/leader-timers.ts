import type { Context } from "./context.ts";

type Needs = Pick<Context, "clock" | "core" | "stepNow" | "tickAt" | "state">;

/**
 * How long a thrifty leader, which first sends entries to only enough voters for a quorum, holds back the other copies
 * and new writes. A follower that hangs delays one write by this much.
 */
const RELEASE_MS = 5;
/**
 * How long the leader waits for the next accept to announce a chosen entry. Node may fire a timer up to 1 ms early, so
 * a shorter wait would often end before a busy client's next write.
 */
const ANNOUNCE_MS = 2;

/** The two timers of a leader that are shorter than a tick. */
export class LeaderTimers {
  readonly #context: Needs;
  #releasing = false;
  #announcing = false;
  #announcedRevision = 0;

  constructor(context: Needs) {
    this.#context = context;
  }

  /**
   * Starts the timers that send delayed entries and announce chosen ones, if needed. Call it after each `Member.#turn`.
   */
  update(): void {
    this.#releaseSoon();
    this.#announceSoon();
  }

  #releaseSoon(): void {
    if (this.#releasing || !this.#context.core.holdsBack) return;
    this.#releasing = true;
    this.#context.clock.schedule(RELEASE_MS, () => {
      this.#releasing = false;
      this.#context.stepNow({ type: "release" });
    });
  }

  /**
   * Makes sure that the followers soon hear that a write is chosen, because only then do they apply it and notify their
   * watchers. Usually the next accept tells them; after `ANNOUNCE_MS` without one, an extra tick does. An idle leader
   * skips that delay while leases or other deadlines exist, because a client is then probably waiting for a change.
   */
  #announceSoon(): void {
    const { unannounced, unchosenBytes } = this.#context.core;
    const { revision, hasDeadlines } = this.#context.state;
    if (unannounced === null || revision === this.#announcedRevision || this.#announcing) return;
    this.#announcing = true;
    const announce = (): void => {
      this.#announcing = false;
      if (this.#context.core.unannounced !== unannounced) return this.#announceSoon();
      this.#announcedRevision = revision;
      this.#context.stepNow(this.#context.tickAt(this.#context.clock.nowMs()));
    };
    if (hasDeadlines && unchosenBytes === 0) this.#context.clock.defer(announce);
    else this.#context.clock.schedule(ANNOUNCE_MS, announce);
  }
}
