import { ballotsEqual } from "./ballot.ts";
import type { ChosenStall } from "./chosen-stall.ts";
import { isVoter } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { DiskStall } from "./disk-stall.ts";
import type { MemberId } from "./ids.ts";
import type { Leader } from "./leader.ts";
import type { LeadershipTransfer } from "./leadership-transfer.ts";
import type { PreVote, PreVoteReply, Reject } from "./messages.ts";
import type { PhaseOne } from "./phase-one.ts";
import type { Proposer, ProposerParts } from "./proposer.ts";

export interface PacemakerParts extends ProposerParts {
  readonly proposer: Proposer;
  readonly transfer: LeadershipTransfer;
  readonly diskStall: DiskStall;
  readonly chosenStall: ChosenStall;
}

/**
 * Starts and ends campaigns and leaderships, so that one live member leads for a long time (Paxos Made Simple, section
 * 2.4). A wrong decision here costs time, but never safety.
 */
export class Pacemaker {
  readonly #context: Context;
  readonly #parts: PacemakerParts;

  constructor(context: Context, parts: PacemakerParts) {
    this.#context = context;
    this.#parts = parts;
  }

  tick(): void {
    const { proposer, election, diskStall } = this.#parts;
    if (this.#context.fenced) return;
    if (this.#context.nowMs >= this.#probeAtMs) this.#context.outbox.record({ type: "probe" });
    if (proposer.leader !== null) return this.#tickLeader(proposer.leader);
    if (proposer.phaseOne !== null) return this.#tickCandidate(proposer.phaseOne);
    if (diskStall.isSyncing(election.promiseRecord)) election.extendSupport();
    if (election.tick()) this.startPreVote();
  }

  #tickLeader(leader: Leader): void {
    const { proposer, transfer, diskStall } = this.#parts;
    if (!leader.followers.inContactWithQuorum()) return proposer.stepDown("quorumLost", "later");
    if (diskStall.isStalled()) return proposer.stepDown("diskStalled", "later");
    if (this.#context.nowMs >= leader.diskLag.deadlineMs) transfer.handOver(leader);
    leader.replication.tick();
  }

  #tickCandidate(phaseOne: PhaseOne): void {
    const { proposer, election } = this.#parts;
    if (this.#context.nowMs < this.#campaignDeadlineMs(phaseOne)) return;
    election.noteTimedOutCampaign();
    proposer.loseElection("timeout");
  }

  /**
   * When a campaign times out. Until the candidate's ballot is durable, no prepare is sent, so the disk's timeout
   * applies instead of the timeout for promises.
   */
  #campaignDeadlineMs({ progressAtMs, hasOwnPromise }: PhaseOne): number {
    return progressAtMs + (hasOwnPromise ? this.#parts.election.campaignMs : this.#context.timeouts.diskStallMs);
  }

  /**
   * When to write the next probe, an empty WAL record that tests the disk. A follower with a full disk writes none, to
   * save space for promises and deletes. Nor does a member without a leader: peers recognize a restored volume by its
   * low count of WAL records, and probes would raise that count (rule 13, lost disk, new member).
   */
  get #probeAtMs(): number {
    const { proposer, election, diskStall } = this.#parts;
    const probes =
      proposer.leader !== null || (election.inContactWithLeader && !this.#context.diskFull && !this.#context.fenced);
    return probes ? diskStall.probeAtMs : Infinity;
  }

  /** The next time at which `tick` has something to do. */
  get quietUntilMs(): number {
    return Math.min(this.#roleQuietUntilMs(), this.#probeAtMs);
  }

  #roleQuietUntilMs(): number {
    const { proposer, election, diskStall } = this.#parts;
    if (this.#context.fenced) return Infinity;
    if (proposer.phaseOne !== null) return this.#campaignDeadlineMs(proposer.phaseOne);
    if (proposer.leader === null) return election.quietUntilMs;
    const { replication, diskLag, transfer } = proposer.leader;
    const diskMs = Math.min(diskLag.deadlineMs, diskStall.quietUntilMs);
    return Math.min(replication.quietUntilMs, diskMs, transfer?.deadlineMs ?? Infinity);
  }

  startPreVote(): void {
    const { proposer, acceptor, learner, election, diskStall } = this.#parts;
    const { configuration, self } = this.#context;
    // Do not campaign if this member is fenced (it may not vote), or if its disk is stalled. On a stalled disk, the new
    // ballot would not become durable in time, and a much later prepare would only disrupt the cluster.
    if (this.#context.fenced || diskStall.isStalled()) return election.lost("soon");
    if (!isVoter(configuration, self)) {
      learner.catchUp.contactVoters(acceptor.promised);
      return election.lost("later");
    }
    if (this.#context.diverged) return election.lost("later");
    if (election.startPreVote()) proposer.campaign();
  }

  /**
   * With a stalled disk this member does not answer, because it could not send a promise either (rule 9, stalled disk).
   */
  handlePreVote(from: MemberId, { nonce }: PreVote): void {
    const { proposer, acceptor, election, diskStall, chosenStall } = this.#parts;
    if (diskStall.isStalled()) return;
    const chosenStalled = chosenStall.isStalled();
    const isFree = proposer.phaseOne === null && (proposer.leader === null || chosenStalled);
    const granted = isFree && election.grantsPreVote(from);
    this.#context.outbox.send(from, {
      type: "preVoteReply",
      nonce,
      granted,
      promised: acceptor.promised,
      chosenThrough: this.#context.log.chosenThrough,
    });
  }

  handlePreVoteReply(from: MemberId, message: PreVoteReply): void {
    const { proposer, learner, election } = this.#parts;
    learner.catchUp.noteChosen(from, message.chosenThrough);
    if (proposer.leader !== null || proposer.phaseOne !== null || !election.handlePreVoteReply(from, message)) return;
    // Campaign only if this member is still a voter. It may have learned of its removal during the pre-vote.
    if (isVoter(this.#context.configuration, this.#context.self)) proposer.campaign();
  }

  /**
   * Handles a rejection by a peer that has promised a higher ballot. A candidate loses its election. A leader campaigns
   * again above that ballot, or the peer would reject its messages forever. The pre-vote keeps it from disturbing a
   * newer leader, if there is one (rule 7, pre-vote).
   */
  handleReject({ ballot, promised }: Reject): void {
    const { proposer, election } = this.#parts;
    election.noteRound(promised.round);
    if (proposer.phaseOne !== null && ballotsEqual(ballot, proposer.phaseOne.ballot))
      proposer.loseElection("higherBallot");
    if (proposer.leader === null || !ballotsEqual(ballot, proposer.leader.ballot)) return;
    // Keep leading if the higher ballot belongs to the transfer's target. While the target syncs that ballot, this
    // leader's heartbeats keep the other voters from campaigning (rule 12, leadership transfer).
    if (promised.memberId === proposer.leader.transfer?.target) return;
    this.campaignAgain();
  }

  campaignAgain(): void {
    this.#parts.proposer.stepDown("higherBallot", "soon");
    this.startPreVote();
  }
}
