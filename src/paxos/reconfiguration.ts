import { assert } from "../base/codec/assert.ts";
import { bound } from "../base/codec/bound.ts";
import type { Ballot } from "./ballot.ts";
import { changeConfiguration } from "./configuration-change.ts";
import { type Configuration, isQuorum, isVoter } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { Followers } from "./followers.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { ChangeFailure, ChangeRequest } from "./interface.ts";
import type { Learner } from "./learner.ts";
import { type Adopted, PhaseOne } from "./phase-one.ts";

/** The maximum number of requests that wait for a change to complete. */
const MAX_WAITING = bound("waitingChanges", 16);

/** The part of the leader's state that decides whether a change is allowed. */
export interface LeaderView {
  readonly ready: boolean;
  /** Proposals are held back because leadership is being transferred. */
  readonly paused: boolean;
  readonly followers: Followers;
}

/**
 * Changes the membership on behalf of the leader (rule 16, configuration in the log).
 *
 * The configuration in slot i governs all slots above i. The leader goes through three stages:
 *
 * 1. Propose: it proposes the entry in slot i and asks the new voters for their promise. It proposes nothing above i.
 * 2. Enter: every slot up to i is chosen, and a quorum of the new voters has promised. The leader adopts what they
 *    reported above i, then goes on proposing.
 * 3. Done: a quorum of the new voters durably holds every slot up to i and knows it to be chosen, and a slot above i is
 *    chosen (rule 16a, change done). Members that left may now stop.
 */
export class Reconfiguration {
  readonly #context: Context;
  readonly #learner: Learner;
  readonly #ballot: Ballot;
  /**
   * The configuration that is proposed but not yet in use, with the phase 1 among its voters; null if there is none.
   */
  #stage: { readonly slot: Slot; readonly configuration: Configuration; readonly phaseOne: PhaseOne } | null = null;
  /** The slot of the latest configuration that is known to be done. */
  #doneSlot: Slot = 0 as Slot;
  /** Requests to answer when the change in progress is done. */
  #waiting: ChangeRequest[] = [];

  constructor(context: Context, learner: Learner, ballot: Ballot) {
    this.#context = context;
    this.#learner = learner;
    this.#ballot = ballot;
  }

  /** Whether a configuration is proposed but not yet entered. Until it is entered, nothing else may be proposed. */
  get pending(): boolean {
    return this.#stage !== null;
  }

  /** The configuration that is proposed but not yet entered. */
  get next(): Configuration | null {
    return this.#stage?.configuration ?? null;
  }

  /** Whether the latest change is done (rule 16a, change done). A new leader does not know until its members report. */
  get done(): boolean {
    return this.#stage === null && this.#learner.configurationSlot === this.#doneSlot;
  }

  /** The leader proposed `configuration` in `slot`. Sends prepares to its voters in parallel with the accepts. */
  begin(slot: Slot, configuration: Configuration): void {
    assert(this.#stage === null, "a configuration is proposed only after the last one was entered");
    const phaseOne = new PhaseOne(this.#context, this.#learner, {
      ballot: this.#ballot,
      ownRecord: 0,
      fromSlot: (slot + 1) as Slot,
      configuration: () => configuration,
    });
    this.#stage = { slot, configuration, phaseOne };
    this.#context.outbox.emit({ type: "configurationProposed", ballot: this.#ballot, slot, configuration });
    phaseOne.ask();
  }

  /** The phase 1 that collects promises from the voters of the proposed configuration; null if none is proposed. */
  get phaseOne(): PhaseOne | null {
    return this.#stage?.phaseOne ?? null;
  }

  /** This leader is not a voter in the current configuration. Another member must take over. */
  get excluded(): boolean {
    const chosen = this.#stage === null || this.#context.log.chosenThrough >= this.#stage.slot;
    return chosen && !isVoter(this.#context.configuration, this.#context.self);
  }

  /**
   * Whether another leader got a configuration chosen after the one that this leader proposed. This leader must then
   * campaign again, because its promises come from the wrong voters.
   */
  get overtaken(): boolean {
    return this.#stage !== null && this.#learner.configurationSlot > this.#stage.slot;
  }

  /**
   * Enters the proposed configuration if all preconditions are met. Returns the values to propose above it, or null if
   * it must wait.
   */
  enter(): Adopted | null {
    const stage = this.#stage;
    if (
      stage === null ||
      this.excluded ||
      this.overtaken ||
      this.#context.log.chosenThrough < stage.slot ||
      !stage.phaseOne.hasQuorum()
    )
      return null;
    this.#stage = null;
    this.#context.outbox.emit({ type: "configurationEntered", ballot: this.#ballot, slot: stage.slot });
    return stage.phaseOne.adopt();
  }

  /**
   * Whether a quorum satisfies `holds` in both the current configuration and the proposed one, which may already be in
   * force elsewhere.
   */
  isQuorum(holds: (voter: MemberId) => boolean): boolean {
    const { configuration } = this.#context;
    return isQuorum(configuration, holds) && (this.#stage === null || isQuorum(this.#stage.configuration, holds));
  }

  /**
   * Returns the configuration to propose for a request. Null if the request was answered, or is waiting for a change in
   * progress.
   */
  evaluate(request: ChangeRequest, view: LeaderView): Configuration | null {
    const { changeId } = request;
    const verdict = this.#verdict(request, view);
    if ("failure" in verdict) {
      this.#context.outbox.answerChange({ changeId, ok: false, failure: verdict.failure });
      return null;
    }
    if ("unchanged" in verdict) {
      this.#await(request, view.ready);
      return null;
    }
    this.#waiting.push(request);
    return verdict.configuration;
  }

  /** Whether `evaluate` would return a configuration. */
  allows(request: ChangeRequest, view: LeaderView): boolean {
    return "configuration" in this.#verdict(request, view);
  }

  #verdict(
    request: ChangeRequest,
    view: LeaderView,
  ): { configuration: Configuration } | { unchanged: true } | { failure: ChangeFailure } {
    const changed = changeConfiguration(this.#stage?.configuration ?? this.#context.configuration, request.change);
    if ("unchanged" in changed) return changed;
    const failure =
      this.#checkLeader(request, view) ??
      ("refusal" in changed ? changed.refusal : this.#checkMembers(changed.configuration, request, view));
    return failure === null && "configuration" in changed ? changed : { failure: failure ?? "notReady" };
  }

  /** Handles a request for a change that was made before: answers it if the change is done, otherwise queues it. */
  #await(request: ChangeRequest, ready: boolean): void {
    const { changeId } = request;
    if (ready && this.#canAnswer) this.#answer(request);
    else if (this.#waiting.length < MAX_WAITING.value) this.#waiting.push(request);
    else this.#context.outbox.answerChange({ changeId, ok: false, failure: "changePending" });
  }

  /**
   * Answers a request once the latest change is done. The configuration includes the requested change, unless a
   * configuration adopted from an earlier leader reversed it.
   */
  #answer({ changeId, change }: ChangeRequest): void {
    const made = "unchanged" in changeConfiguration(this.#context.configuration, change);
    this.#context.outbox.answerChange(
      made
        ? { changeId, ok: true, slot: this.#learner.configurationSlot }
        : { changeId, ok: false, failure: "unknown" },
    );
  }

  get #canAnswer(): boolean {
    return this.done && this.#context.log.chosenThrough > this.#learner.configurationSlot;
  }

  #checkLeader({ plannedFrom }: ChangeRequest, { ready, paused }: LeaderView): ChangeFailure | null {
    if (!ready || paused) return "notReady";
    if (!this.done) return "changePending";
    return plannedFrom !== null && plannedFrom !== this.#learner.configurationSlot ? "stalePlan" : null;
  }

  #checkMembers(
    next: Configuration,
    { change, force }: ChangeRequest,
    { followers }: LeaderView,
  ): ChangeFailure | null {
    if (change.type === "promote" && !followers.isCaughtUp(change.memberId)) return "learnerLags";
    const { sick, configuration } = this.#context;
    // For a change that affects only learners, unhealthy voters still count toward the required quorum. Such a change
    // risks nothing, and adding a learner is the first step in replacing an unhealthy voter.
    const keepsVoters = change.type !== "promote" && next.voters.length === configuration.voters.length;
    const counts = (voter: MemberId): boolean => followers.isAlive(voter) && (keepsVoters || !sick.has(voter));
    return force || isQuorum(next, counts) ? null : "noLiveQuorum";
  }

  /**
   * Checks whether the latest change is done, and answers the requests waiting for it. Returns true if this call marked
   * it as done.
   */
  updateDone(durableThrough: (voter: MemberId) => Slot): boolean {
    const { configurationSlot } = this.#learner;
    const { outbox, log, configuration } = this.#context;
    if (this.#stage !== null || log.chosenThrough <= configurationSlot) return false;
    const became =
      this.#doneSlot !== configurationSlot &&
      isQuorum(configuration, (voter) => durableThrough(voter) >= configurationSlot);
    if (became) {
      this.#doneSlot = configurationSlot;
      outbox.emit({ type: "configurationDone", ballot: this.#ballot, slot: configurationSlot });
    }
    if (this.done) for (const request of this.#waiting.splice(0)) this.#answer(request);
    return became;
  }

  /** The leadership ended. The outcome of waiting changes is unknown. */
  abandon(): void {
    for (const { changeId } of this.#waiting.splice(0))
      this.#context.outbox.answerChange({ changeId, ok: false, failure: "unknown" });
  }
}
