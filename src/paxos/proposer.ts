import { assert } from "../base/codec/assert.ts";
import { type Ballot, ballotsEqual, compareBallots } from "./ballot.ts";
import { isVoter } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { Election } from "./election.ts";
import type { ForwardedReads } from "./forwarded-reads.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { PaxosEvent } from "./interface.ts";
import { Leader, type LeaderParts } from "./leader.ts";
import type { PromiseReply } from "./messages.ts";
import { PhaseOne } from "./phase-one.ts";
import { ReadIndexRounds } from "./read-index.ts";

export interface ProposerParts extends LeaderParts {
  readonly election: Election;
  readonly forwardedReads: ForwardedReads;
}

type StepDownReason = Extract<PaxosEvent, { type: "steppedDown" }>["reason"];

/**
 * The proposer (Paxos Made Simple, section 2.2). It opens a ballot and runs phase 1. With the promises of a quorum it
 * leads and runs phase 2, until it meets a higher ballot.
 *
 * It is safe to campaign or to give up at any time. `Pacemaker` and `LeadershipTransfer` decide when that is useful.
 */
export class Proposer {
  readonly #context: Context;
  readonly #parts: ProposerParts;
  #phaseOne: PhaseOne | null = null;
  #leader: Leader | null = null;
  #readIndexRounds: ReadIndexRounds | null = null;

  constructor(context: Context, parts: ProposerParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** Phase 1 of this member's campaign; null while it does not campaign. */
  get phaseOne(): PhaseOne | null {
    return this.#phaseOne;
  }

  /** This member's state as the leader; null while it does not lead. */
  get leader(): Leader | null {
    return this.#leader;
  }

  get readIndexRounds(): ReadIndexRounds | null {
    return this.#readIndexRounds;
  }

  /** Opens a new ballot, and asks for promises. */
  campaign(): void {
    const { self, log, outbox, fenced } = this.#context;
    const { acceptor, learner, election } = this.#parts;
    assert(this.#leader === null && !fenced, "neither a leader nor a fenced member opens a ballot");
    const { ballot, record } = acceptor.openBallot(election.highestSeenRound);
    outbox.emit({ type: "campaignStarted", ballot });
    election.noteCampaign(self);
    const fromSlot = (log.chosenThrough + 1) as Slot;
    const options = { ballot, ownRecord: record, fromSlot, configuration: () => this.#context.configuration };
    this.#phaseOne = new PhaseOne(this.#context, learner, options);
    this.#phaseOne.ask();
  }

  /**
   * Handles a promise, either for this member's campaign or, on a leader, for the configuration that it is about to
   * use. In the second case, the reported entries can show that a higher ballot has overtaken the leader.
   */
  handlePromise(from: MemberId, message: PromiseReply): void {
    this.#phaseOne?.handlePromise(from, message);
    this.maybeWin();
    const leader = this.#leader;
    if (leader === null || !ballotsEqual(message.ballot, leader.ballot)) return;
    if (message.entries.some(({ slot, chosen, value }) => chosen && leader.conflictsWith(slot, value)))
      return this.stepDown("higherBallot", "later");
    leader.reconfiguration.phaseOne?.handlePromise(from, message);
    leader.noticeChosen();
  }

  /**
   * Called when the WAL is durable up to `record`. This member's own promise or votes in those records count from now
   * on (rule 5, durable first).
   */
  ownDurable(record: number): void {
    this.#leader?.ownDurable(record);
    this.#phaseOne?.ownDurable(record);
    this.maybeWin();
  }

  /** Goes on to phase 2 if a quorum has promised. */
  maybeWin(): void {
    const phaseOne = this.#phaseOne;
    if (phaseOne === null) return;
    const { acceptor, learner, election, forwardedReads } = this.#parts;
    // Apply chosen entries before counting the promises, which may have reported a configuration with other voters.
    learner.applyChosen();
    const { configuration, self, outbox } = this.#context;
    if (!isVoter(configuration, self)) return this.loseElection("removed");
    if (!phaseOne.hasQuorum()) return;
    const { ballot } = phaseOne;
    assert(ballotsEqual(ballot, acceptor.promised), "a candidate's ballot is its highest promise");
    this.#phaseOne = null;
    const adopted = phaseOne.adopt();
    outbox.emit({ type: "electionWon", ballot, fromSlot: adopted.firstSlot, reason: election.reason });
    election.won();
    forwardedReads.abandon();
    this.#leader = new Leader(this.#context, this.#parts, ballot, adopted);
    this.#readIndexRounds = new ReadIndexRounds(this.#context, this.#leader);
    election.announce(self);
  }

  /** Ends this member's leadership or campaign if `ballot` is higher than its own. */
  yieldTo(ballot: Ballot): void {
    this.#parts.election.noteRound(ballot.round);
    if (this.#leader !== null && compareBallots(ballot, this.#leader.ballot) > 0)
      this.stepDown("higherBallot", "later");
    if (this.#phaseOne !== null && compareBallots(ballot, this.#phaseOne.ballot) > 0) this.loseElection("higherBallot");
  }

  loseElection(reason: "higherBallot" | "timeout" | "removed"): void {
    assert(this.#phaseOne !== null, "only a candidate loses an election");
    this.#context.outbox.emit({ type: "electionLost", ballot: this.#phaseOne.ballot, reason });
    this.#phaseOne = null;
    if (reason === "higherBallot") this.#parts.election.outbid();
    else this.#parts.election.lost("soon");
  }

  stepDown(cause: StepDownReason, retry: "soon" | "later"): void {
    const leader = this.#leader;
    assert(leader !== null && this.#readIndexRounds !== null, "only a leader steps down");
    this.#readIndexRounds.abandon();
    this.#readIndexRounds = null;
    this.#leader = null;
    const reason = leader.transfer === null ? cause : "transferred";
    this.#context.outbox.emit({ type: "steppedDown", ballot: leader.ballot, reason });
    leader.abandon();
    this.#parts.election.lost(retry);
    this.#parts.election.announce(null);
  }

  /** Ends a campaign or a leadership, because this member is unfit to lead. */
  withdraw(reason: "diverged" | "fenced"): void {
    this.#phaseOne = null;
    if (this.#leader !== null) this.stepDown(reason, "later");
    else if (reason === "diverged") this.#parts.election.lost("later");
  }
}
