import type { Watch, WatchReader, WatchRequest } from "../../watch-types.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import type { MemberClock } from "../../../engine/member/member-parts.ts";
import type { Member } from "../../../engine/member/member.ts";
import { ballotsEqual } from "../../../paxos/ballot.ts";
import type { Slot } from "../../../paxos/ids.ts";
import type { StoreState } from "../../store-state.ts";
import { LockHub } from "../locks/lock-hub.ts";

const LAGS = "This member lags behind the cluster, so it serves no watches. Ask another member.";

export interface WatchOptions {
  /**
   * Schedules the work of watches for later, so that it alternates with client requests. Default: the clock's `defer`.
   */
  readonly deferWatches?: (task: () => void) => void;
  /** The member ended a watch with this error code. */
  readonly watchEnded?: (code: string) => void;
}

/** The watches of a member, which it serves only while it is up to date and in contact with a leader. */
export class MemberWatches extends LockHub {
  readonly #member: Member<StoreState>;
  /** When this member was last in contact with a leader, on a clock that leaves out pauses of the process. */
  #contactMs = 0;
  /** The highest slot known to be chosen when this member first had contact with a leader; null until then. */
  #firstChosen: Slot | null = null;

  constructor(member: Member<StoreState>, clock: MemberClock, { deferWatches, watchEnded }: WatchOptions) {
    super({
      nowMs: () => clock.nowMs(),
      random: () => clock.random(),
      defer: deferWatches ?? ((task) => clock.defer(task)),
      source: () => member.state,
      ended: ({ code }) => watchEnded?.(code),
    });
    this.#member = member;
  }

  /** Begins a watch. Throws a `SynodError` if this member cannot serve it now. */
  override watch(request: WatchRequest, reader: WatchReader): Watch {
    const refusal = this.#refusal();
    if (refusal !== null) throw refusal;
    if (request.from === null && request.waiter === undefined && !this.#hasCaughtUp())
      throw new SynodError("SYNOD_ERR_STARTING");
    return super.watch(request, reader);
  }

  /**
   * Whether this member has caught up with the cluster since it started. Until then its state can be hours old, and a
   * watch that begins with the next change would report all changes since.
   */
  #hasCaughtUp(): boolean {
    return this.#firstChosen !== null && this.#member.appliedSlot >= this.#firstChosen;
  }

  /** Sets the slot that this member must reach before it serves watches. Call this after each turn. */
  noteFirstContact(): void {
    if (this.#firstChosen !== null) return;
    const { inContact, ballot, leaderBallot, knownChosenThrough } = this.#member.core.status();
    if (inContact && ballotsEqual(ballot, leaderBallot)) this.#firstChosen = knownChosenThrough;
  }

  /**
   * Why watches are not served at the moment; null when they are. A member that is cut off or lags must not look like
   * one whose keys are not changing (rule 24, watches without gaps).
   */
  #refusal(): SynodError | null {
    const { awakeMs, electionMs } = this.#member;
    const { refusal } = this.#member.status;
    if (refusal !== null) return refusal;
    if (this.#member.core.status().inContact) this.#contactMs = awakeMs;
    else if (awakeMs - this.#contactMs > electionMs) return new SynodError("SYNOD_ERR_NO_LEADER");
    return this.#member.lags ? new SynodError("SYNOD_ERR_STARTING", LAGS) : null;
  }

  override tick(): void {
    if (this.size === 0) return;
    const refusal = this.#refusal();
    if (refusal === null) super.tick();
    else this.endAll(refusal);
  }
}
