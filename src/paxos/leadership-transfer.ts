import { assert } from "../base/codec/assert.ts";
import { type Ballot, ballotsEqual } from "./ballot.ts";
import { isVoter } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { DiskStall } from "./disk-stall.ts";
import type { FollowerRole, FollowerRoleParts } from "./follower-role.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { ChangeFailure, ChangeRequest } from "./interface.ts";
import type { Leader } from "./leader.ts";
import type { Prepare, Resign, TransferLeadership } from "./messages.ts";
import { TransferBackOff } from "./transfer-back-off.ts";

/**
 * How long a leader waits before it asks the same voter to take over again, when it is being removed or its disk lags.
 * The wait doubles with each further attempt. It starts at the shortest timeout of a membership change, so with fast
 * disks and links, one removal asks each voter at most once.
 */
const HANDOVER_BACK_OFF_MS = 10_000;

export interface TransferParts extends FollowerRoleParts {
  readonly followerRole: FollowerRole;
  readonly diskStall: DiskStall;
}

/**
 * Transfers leadership (rule 12, leadership transfer). The leader holds new proposals back, waits until the target has
 * acknowledged everything, and then asks it to campaign. If no higher ballot appears within `transferMs`, the transfer
 * has failed and the leader continues.
 *
 * A leader that stops cannot continue anyway, so it resigns instead. Then all voters sync the next ballot at the same
 * time, and the target needs neither pre-votes nor a round trip.
 */
export class LeadershipTransfer {
  readonly #context: Context;
  readonly #parts: TransferParts;
  /** The voters that this leader has asked to take over on its own initiative, as when its disk lags. */
  readonly #backOff = new TransferBackOff(HANDOVER_BACK_OFF_MS);

  constructor(context: Context, parts: TransferParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** Begins a transfer to `wanted`, or to the most caught-up voter. `stopping`: this member is about to stop. */
  start(leader: Leader, wanted: MemberId | null, stopping = false): void {
    const { configuration, self, nowMs, timeouts, outbox } = this.#context;
    const target = wanted ?? leader.followers.mostCaughtUp();
    if (leader.transfer === null && target !== null && target !== self && isVoter(configuration, target)) {
      leader.transfer = { target, deadlineMs: nowMs + timeouts.transferMs(target), stopping, asked: false };
      outbox.emit({ type: "transferStarted", ballot: leader.ballot, to: target });
    }
    if (stopping && leader.transfer !== null) this.#parts.election.abstain(leader.transfer.deadlineMs);
  }

  /** Starts a transfer, unless one is under way. Returns false if each suitable voter was asked a short while ago. */
  handOver(leader: Leader): boolean {
    if (leader.transfer !== null) return true;
    const successor = leader.followers.mostCaughtUp((voter) => this.#backOff.canAsk(voter, this.#context.nowMs));
    if (successor === null) return false;
    this.#backOff.recordAttempt(successor, this.#context.nowMs);
    this.start(leader, successor);
    return true;
  }

  /** Asks the target to campaign once it has caught up. Returns true if the leader should `resign` instead. */
  pump(leader: Leader): boolean {
    const { transfer, followers } = leader;
    if (transfer === null) return false;
    const { target } = transfer;
    if (this.#context.nowMs >= transfer.deadlineMs) {
      leader.transfer = null;
      leader.paused = false;
      this.#context.outbox.emit({ type: "transferFailed", ballot: leader.ballot, to: target });
      return false;
    }
    // Do not pause proposals while the transfer's target is behind, or writes would wait for its whole catch-up.
    if (transfer.asked || followers.isBehind(target)) return false;
    leader.paused = true;
    if (followers.get(target)?.through !== leader.phaseTwo.nextSlot - 1) return false;
    if (transfer.stopping && leader.reconfiguration.done) return true;
    transfer.asked = true;
    this.#ask(target, leader.ballot);
    return false;
  }

  #ask(target: MemberId, ballot: Ballot): void {
    this.#context.outbox.send(target, { type: "transferLeadership", ballot, nonce: this.#context.nextNonce() });
  }

  /** Ends this leadership: sends `resign` to the other voters, and promises the successor's ballot. */
  resign({ ballot, transfer }: Leader): void {
    assert(transfer?.stopping === true, "only a leader that stops resigns");
    const { configuration, self, log, outbox } = this.#context;
    const message = { type: "resign", ballot, successor: transfer.target, chosenThrough: log.chosenThrough } as const;
    for (const { id } of configuration.voters) if (id !== self) outbox.send(id, message);
    this.#parts.followerRole.handlePrepare(transfer.target, expectedPrepare(message));
  }

  /**
   * If `request` would remove this leader, starts a leadership transfer and returns `notLeader`, so that the next
   * leader makes the change. If no voter can take over, returns `noSuccessor` unless forced, because the others might
   * be unable to elect a leader. Null leaves the request to the usual checks, for example on the only voter.
   */
  beforeChange(leader: Leader, request: ChangeRequest): ChangeFailure | null {
    const { change, force } = request;
    const leaves = change.type === "remove" ? change.memberId : change.type === "promote" ? change.replaces : null;
    const alone = this.#context.configuration.voters.length === 1;
    if (leaves !== this.#context.self || alone || !leader.reconfiguration.allows(request, leader)) return null;
    if (this.handOver(leader)) return "notLeader";
    return force ? null : "noSuccessor";
  }

  /**
   * The entry that removes this leader is chosen. The leader announces it, asks a voter to take over at once, and steps
   * down.
   */
  afterRemoval(leader: Leader): void {
    leader.replication.heartbeat();
    const to = leader.followers.mostCaughtUp();
    if (to !== null) this.#ask(to, leader.ballot);
    this.#parts.proposer.stepDown("removed", "later");
  }

  /**
   * The leader asks this member to take over (rule 12, leadership transfer). The member does not wait for a timeout,
   * but it asks for pre-votes first: a campaign that cannot win would only end the current leadership.
   */
  handleTransfer(from: MemberId, { ballot }: TransferLeadership): void {
    const { proposer, election } = this.#parts;
    if (this.#isLedBy(from, ballot) && this.#mayTakeOver && election.startPreVote(ballot)) proposer.campaign();
  }

  /**
   * Handles the leader's resignation. The named successor campaigns without a pre-vote, because there is no leader to
   * disturb, and the other voters promise its ballot at once (rule 12, leadership transfer).
   */
  handleResign(from: MemberId, message: Resign): void {
    const { proposer, election, followerRole } = this.#parts;
    if (!this.#isLedBy(from, message.ballot)) return;
    followerRole.noteLeader(from, message.ballot, message.chosenThrough);
    election.noteResignation();
    const { successor } = message;
    // If the successor that the leader named is unreachable, start an election as if the leader had crashed.
    if (this.#context.linksDown.has(successor)) election.linkClosed(from);
    else if (successor !== this.#context.self) followerRole.handlePrepare(successor, expectedPrepare(message));
    else if (this.#mayTakeOver) proposer.campaign();
  }

  /**
   * Whether this member still follows `member` at `ballot`. That is false after a campaign or a new promise, so a
   * duplicate `resign` or `transferLeadership` is ignored.
   */
  #isLedBy(member: MemberId, ballot: Ballot): boolean {
    const { acceptor, election } = this.#parts;
    return member === election.leader && ballotsEqual(ballot, acceptor.promised);
  }

  get #mayTakeOver(): boolean {
    const { proposer, diskStall } = this.#parts;
    const { configuration, self, diverged } = this.#context;
    return proposer.phaseOne === null && !diverged && !diskStall.isStalled() && isVoter(configuration, self);
  }
}

/**
 * Predicts the prepare that a resigning leader's successor will send, so that a voter can promise without waiting for
 * it. That is safe even if the successor never campaigns, because an acceptor may always promise.
 */
function expectedPrepare({ ballot, successor, chosenThrough }: Resign): Prepare {
  const next = { round: ballot.round + 1, memberId: successor };
  return { type: "prepare", ballot: next, fromSlot: (chosenThrough + 1) as Slot };
}
