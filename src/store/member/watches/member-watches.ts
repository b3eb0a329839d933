import type { Watch, WatchReader, WatchRequest } from "../../../api/service.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { ballotsEqual } from "../../../paxos/ballot.ts";
import type { Slot } from "../../../paxos/ids.ts";
import { WatchHub } from "./watch-hub.ts";
import type { Context } from "../../../engine/member/context.ts";

/** The watches of a member, which it serves only while it is up to date and in contact with a leader. */
export class MemberWatches extends WatchHub {
  readonly #context: Context;
  /** When this member was last in contact with a leader, in awake time. */
  #contactMs = 0;
  /**
   * The highest slot known to be chosen when a check first found this member in contact with a leader; null until then.
   */
  #firstChosen: Slot | null = null;

  constructor(context: Context) {
    const { clock, observer, deferWatches } = context.parts;
    super({
      nowMs: () => clock.nowMs(),
      random: () => clock.random(),
      defer: deferWatches ?? ((task) => clock.defer(task)),
      source: () => context.state,
      ended: ({ code }) => observer.watchEnded?.(code),
    });
    this.#context = context;
  }

  /** Begins a watch. Throws a `SynodError` if this member cannot serve it now. */
  override watch(request: WatchRequest, reader: WatchReader): Watch {
    const refusal = this.#refusal();
    if (refusal !== null) throw refusal;
    if (request.from === null && !this.#hasCaughtUp()) throw new SynodError("SYNOD_ERR_STARTING");
    return super.watch(request, reader);
  }

  /**
   * Whether this member has caught up with the cluster since it started. Until then its state can be hours old, and a
   * watch that begins with the next change would report all changes since.
   */
  #hasCaughtUp(): boolean {
    this.noteFirstContact();
    return this.#firstChosen !== null && this.#context.applier.slot >= this.#firstChosen;
  }

  /** Also runs every second. Otherwise the first watch would set the target, and fail on a busy follower. */
  noteFirstContact(): void {
    const { inContact, ballot, leaderBallot, knownChosenThrough } = this.#context.core.status();
    if (inContact && ballotsEqual(ballot, leaderBallot)) this.#firstChosen ??= knownChosenThrough;
  }

  /**
   * Why watches are not served at the moment; null when they are. A member that is cut off must not look like one whose
   * keys are not changing (rule 24, watches without gaps).
   */
  #refusal(): SynodError | null {
    const { refusal, replaying, core, awake, electionMs } = this.#context;
    if (refusal !== null) return refusal;
    if (replaying) return new SynodError("SYNOD_ERR_STARTING");
    if (core.status().inContact) this.#contactMs = awake.awakeMs;
    else if (awake.awakeMs - this.#contactMs > electionMs) return new SynodError("SYNOD_ERR_NO_LEADER");
    return null;
  }

  override tick(): void {
    if (this.size === 0) return;
    const refusal = this.#refusal();
    if (refusal === null) super.tick();
    else this.endAll(refusal);
  }
}
