import type { PaxosCore } from "../paxos/core.ts";
import type { StateMachine } from "../state/state-machine.ts";
import type { MemberClock } from "./member-parts.ts";

/** How long a thrifty leader holds entries and writes back. A follower that hangs delays one write by this much. */
const RELEASE_MS = 5;
/** Node may fire a timer up to a millisecond early. With less, it would often beat the next write of a busy client. */
const ANNOUNCE_MS = 2;

/** The parts of the member that `LeaderTimers` uses. */
export interface LeaderTimersDeps {
  state(): Pick<StateMachine, "revision" | "hasLeases">;
  /** Passes a tick to the core, and runs a turn. */
  tick(): void;
  /** Tells the core to release what it holds back, and runs a turn. */
  release(): void;
}

/** The two timers of a leader that are shorter than a tick. Without them, the next tick does their work. */
export class LeaderTimers {
  readonly #core: PaxosCore;
  readonly #clock: MemberClock;
  readonly #deps: LeaderTimersDeps;
  #releasing = false;
  #announcing = false;
  #announcedRevision = 0;

  constructor(core: PaxosCore, clock: MemberClock, deps: LeaderTimersDeps) {
    this.#core = core;
    this.#clock = clock;
    this.#deps = deps;
  }

  /** Starts the timers that are needed now. Call it after each turn. */
  update(): void {
    this.#releaseSoon();
    this.#announceSoon();
  }

  /** Call this before each tick. */
  tick(): void {
    if (this.#clock.schedule === undefined && this.#core.holdsBack) this.#deps.release();
  }

  #releaseSoon(): void {
    const { schedule } = this.#clock;
    if (this.#releasing || !this.#core.holdsBack || schedule === undefined) return;
    this.#releasing = true;
    schedule(RELEASE_MS, () => {
      this.#releasing = false;
      this.#deps.release();
    });
  }

  /**
   * Notifies the followers of chosen changes. They apply a change, and tell their watchers, only when they hear that it
   * is chosen. Usually the next accept tells them. If there is none within `ANNOUNCE_MS`, a tick does. While there are
   * leases, somebody is probably waiting for a lock, so an idle leader does not wait for the next accept.
   */
  #announceSoon(): void {
    const { unannounced, unchosenBytes } = this.#core;
    const { revision, hasLeases } = this.#deps.state();
    const { schedule, defer } = this.#clock;
    if (unannounced === null || revision === this.#announcedRevision || this.#announcing || schedule === undefined)
      return;
    this.#announcing = true;
    const announce = (): void => {
      this.#announcing = false;
      if (this.#core.unannounced !== unannounced) return this.#announceSoon();
      this.#announcedRevision = revision;
      this.#deps.tick();
    };
    if (hasLeases && unchosenBytes === 0) defer(announce);
    else schedule(ANNOUNCE_MS, announce);
  }
}
