import { assert } from "../base/codec/assert.ts";
import { type Ballot, ballotsEqual, compareBallots } from "./ballot.ts";
import type { CatchUpServer } from "./catch-up-server.ts";
import { isMember } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { Accept, ChosenEntries, Heartbeat, Prepare } from "./messages.ts";
import type { Proposer, ProposerParts } from "./proposer.ts";
import type { SnapshotHandle } from "./records.ts";

export interface FollowerRoleParts extends ProposerParts {
  readonly proposer: Proposer;
  readonly catchUpServer: CatchUpServer;
}

/**
 * How a member follows the ballots of others. For each message, its own proposer first yields to a higher ballot. Then
 * its acceptor answers, and its learner takes what is chosen.
 */
export class FollowerRole {
  readonly #context: Context;
  readonly #parts: FollowerRoleParts;

  constructor(context: Context, parts: FollowerRoleParts) {
    this.#context = context;
    this.#parts = parts;
  }

  handlePrepare(from: MemberId, message: Prepare): void {
    const { proposer, acceptor, election } = this.#parts;
    const order = compareBallots(message.ballot, acceptor.promised);
    proposer.yieldTo(message.ballot);
    acceptor.answerPrepare(from, message);
    if (order >= 0) election.notePromise(from, { isNew: order > 0 });
  }

  handleAccept(from: MemberId, message: Accept): void {
    const { acceptor, learner, catchUpServer } = this.#parts;
    if (!this.#followsBallot(from, message.ballot)) return acceptor.reject(from, message.ballot);
    const { configuration, self } = this.#context;
    // A removed member accepts nothing above the entry that removed it. It replies with what it knows to be chosen
    // instead, because the proposer may not know of the removal yet (rule 18, leaver still helps).
    const left = !isMember(configuration, self) && message.firstSlot > learner.configurationSlot;
    if (left) return catchUpServer.answer(from, { type: "catchUp", fromSlot: message.firstSlot, gap: false });
    acceptor.answerAccept(from, message);
    this.noteLeader(from, message.ballot, message.chosenThrough);
  }

  handleHeartbeat(from: MemberId, message: Heartbeat): void {
    const { acceptor, learner } = this.#parts;
    if (!this.#followsBallot(from, message.ballot)) return acceptor.reject(from, message.ballot);
    acceptor.promise(message.ballot);
    this.noteLeader(from, message.ballot, message.chosenThrough);
    const { chosenThrough } = this.#context.log;
    const { durableThrough } = learner;
    this.#context.outbox.send(from, {
      type: "heartbeatReply",
      ballot: message.ballot,
      nonce: message.nonce,
      chosenThrough,
      durableThrough,
    });
  }

  /** Yields to a leader's ballot. Returns false if a higher ballot is promised. */
  #followsBallot(from: MemberId, ballot: Ballot): boolean {
    const { proposer, acceptor } = this.#parts;
    assert(from === ballot.memberId, "a ballot is used only by its owner");
    assert(from !== this.#context.self, "a leader sends no message to itself");
    if (compareBallots(ballot, acceptor.promised) < 0) return false;
    proposer.yieldTo(ballot);
    return true;
  }

  /**
   * Notes a message from the leader of `ballot`, and marks the slots up to `chosenThrough` as chosen. Only values
   * accepted at exactly that ballot are marked; the others must be fetched.
   */
  noteLeader(from: MemberId, ballot: Ballot, chosenThrough: Slot): void {
    const { acceptor, learner, election, forwardedReads } = this.#parts;
    assert(ballotsEqual(ballot, acceptor.promised), "a member follows only the ballot that it has promised");
    const range = acceptor.acceptedAt(ballot, chosenThrough);
    if (range !== null) this.#context.log.markChosen(range.from, range.through);
    learner.catchUp.noteChosen(from, chosenThrough);
    if (election.leader !== from) forwardedReads.abandon();
    election.noteLeader(from);
  }

  /**
   * Learns chosen entries from a peer. If this member leads, and a chosen value differs from the one that it proposed,
   * a higher ballot has won. It must step down before it learns the value: its next "chosen ≤ c" would be false at its
   * own ballot (rule 3a, when chosen).
   */
  handleChosenEntries(from: MemberId, message: ChosenEntries): void {
    const { proposer, learner } = this.#parts;
    const { fromSlot, values } = message;
    const refuted = values.some((value, index) => proposer.leader?.conflictsWith(fromSlot + index, value) === true);
    if (refuted) proposer.stepDown("higherBallot", "later");
    if (values.length > 0) this.#adoptPromise(message.promised);
    learner.handleChosenEntries(from, message);
    // A leader counts its votes again, because the entries just learned may close a gap below them. Such a gap arises
    // when a voter does not acknowledge chosen slots that have left its memory.
    proposer.leader?.countVotes();
  }

  /**
   * Installs a peer's snapshot. A leader steps down first, because it cannot compare the snapshot with the values that
   * it proposed in those slots, and might announce a losing value as chosen (rule 3a, when chosen). Returns true if it
   * stepped down, and should campaign again.
   */
  installSnapshot(handle: SnapshotHandle): boolean {
    const { proposer, learner } = this.#parts;
    if (handle.slot <= this.#context.log.chosenThrough) return false;
    const led = proposer.leader !== null;
    if (led) proposer.stepDown("higherBallot", "soon");
    this.#adoptPromise(handle.promised);
    learner.install(handle);
    proposer.phaseOne?.snapshotInstalled();
    return led;
  }

  /**
   * Raises this member's promise to match the promise of the member that reported chosen slots.
   *
   * A member that knows a slot to be chosen has promised at least a ballot that chose it, and every member that learns
   * of it must do the same. So a candidate that relies on a new configuration campaigns above the ballot that chose it,
   * and the new voters then refuse late accepts from leaders that never heard of the change (rule 16, configuration in
   * the log). The trace is in docs/explanation/why-it-is-safe.md.
   */
  #adoptPromise(ballot: Ballot): void {
    const { proposer, acceptor } = this.#parts;
    if (compareBallots(ballot, acceptor.promised) <= 0) return;
    proposer.yieldTo(ballot);
    acceptor.promise(ballot);
  }
}
