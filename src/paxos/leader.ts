import { assert } from "../base/codec/assert.ts";
import type { Acceptor } from "./acceptor.ts";
import { Backlog } from "./backlog.ts";
import type { Ballot } from "./ballot.ts";
import type { Configuration } from "./configuration.ts";
import type { Context } from "./context.ts";
import { DiskLag } from "./disk-lag.ts";
import { Followers } from "./followers.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { ChangeRequest } from "./interface.ts";
import type { Learner } from "./learner.ts";
import type { Accepted, ValueBytes } from "./messages.ts";
import type { Adopted } from "./phase-one.ts";
import { PhaseTwo } from "./phase-two.ts";
import type { Proposals } from "./proposals.ts";
import { Reconfiguration } from "./reconfiguration.ts";
import { bytesEqual } from "./replica-log.ts";
import { Replication } from "./replication.ts";
import { decodeControlValue, encodeValue } from "./value.ts";

export interface LeaderParts {
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly proposals: Proposals;
}

/** A transfer of leadership that is under way. */
export interface Transfer {
  readonly target: MemberId;
  /** The time at which the transfer counts as failed. */
  readonly deadlineMs: number;
  readonly stopping: boolean;
  asked: boolean;
}

/**
 * The leader of one ballot decides what goes into each slot: first the values that phase 1 found, then its barrier,
 * then commands and configurations. It serves clients only after the barrier and everything below it are chosen (rule
 * 3, adopt per slot).
 */
export class Leader {
  readonly ballot: Ballot;
  readonly phaseTwo: PhaseTwo;
  readonly reconfiguration: Reconfiguration;
  readonly followers: Followers;
  readonly backlog: Backlog;
  readonly replication: Replication;
  readonly diskLag: DiskLag;
  /** The leadership transfer under way, if any. Only `LeadershipTransfer` sets it. */
  transfer: Transfer | null = null;
  readonly #context: Context;
  readonly #learner: Learner;
  readonly #proposals: Proposals;
  /**
   * The slot of the barrier, this leader's first new entry. Null until it is proposed, which waits for any
   * configurations that phase 1 found.
   */
  #barrierSlot: Slot | null = null;
  /**
   * The first slot after everything adopted from earlier ballots. Once it is chosen, this leader knows every write that
   * earlier leaders may have acknowledged, and may answer reads.
   */
  #readsWaitFor: Slot | null = null;
  #ready = false;
  #paused = false;

  constructor(context: Context, parts: LeaderParts, ballot: Ballot, adopted: Adopted) {
    this.#context = context;
    this.#learner = parts.learner;
    this.#proposals = parts.proposals;
    this.ballot = ballot;
    this.phaseTwo = new PhaseTwo(context, parts.acceptor, ballot, adopted.firstSlot);
    this.reconfiguration = new Reconfiguration(context, parts.learner, ballot);
    this.followers = new Followers(context);
    this.backlog = new Backlog(context);
    this.replication = new Replication(context, this);
    this.diskLag = new DiskLag(context);
    this.#proposeAdopted(adopted.values);
    this.replication.heartbeat();
  }

  /**
   * Proposes the values that phase 1 found, up to the first configuration among them. The slots above that belong to
   * the voters of that configuration, who must promise first (rule 16, configuration in the log).
   */
  #proposeAdopted(values: readonly ValueBytes[]): void {
    for (const value of values) {
      const slot = this.#proposeValue(value);
      const control = decodeControlValue(value);
      if (control?.kind === "configuration") return this.#enterLater(slot, control.configuration);
    }
    // After the values from phase 1, propose one entry of this leader's own, and hold reads until it is chosen. After
    // an election that entry is the barrier, which marks the start of this leadership. After a membership change it is
    // a no-op, because a ballot has only one barrier.
    this.#readsWaitFor = this.#proposeValue(
      encodeValue(
        this.#barrierSlot === null
          ? { kind: "barrier", ballot: this.ballot, boot: this.#context.boot }
          : { kind: "noop" },
      ),
    );
    this.#barrierSlot ??= this.#readsWaitFor;
    this.#drainQueue();
  }

  /**
   * Proposes a batch of commands as one slot. During a transfer or a configuration change the batch is queued. A batch
   * that does not fit into the backlog is refused.
   *
   * Commands may follow the barrier at once. Entries are applied in slot order, so nothing is answered before the
   * barrier is chosen (rule 3, adopt per slot).
   */
  propose(proposalId: number, commands: readonly Uint8Array[]): void {
    this.backlog.queue(proposalId, commands);
    this.#drainQueue();
  }

  #drainQueue(): void {
    if (this.#paused || this.reconfiguration.pending) return;
    assert(this.#barrierSlot !== null, "commands follow the adopted values and the barrier");
    for (const { proposalId, commands } of this.backlog.takeQueued()) {
      const value = encodeValue({ kind: "commands", origin: this.ballot, commands });
      this.#proposals.add(this.phaseTwo.nextSlot, proposalId, this.ballot, value);
      this.#proposeValue(value);
    }
  }

  #proposeValue(value: ValueBytes): Slot {
    assert(!this.reconfiguration.pending, "nothing is proposed above a configuration before it is entered");
    const slot = this.phaseTwo.propose(value);
    this.backlog.noteProposed(slot, value.length);
    return slot;
  }

  ownDurable(record: number): void {
    if (this.phaseTwo.ownDurable(record)) this.countVotes();
  }

  handleAccepted(from: MemberId, message: Accepted): void {
    const progress = this.followers.get(from);
    if (progress === undefined || !this.phaseTwo.handleAccepted(from, message)) return;
    this.replication.handleAccepted(progress, message);
    this.countVotes();
  }

  countVotes(): void {
    if (this.phaseTwo.countVotes()) this.noticeChosen();
  }

  /** Updates everything that depends on `chosenThrough`, regardless of how it advanced. */
  noticeChosen(): void {
    const { chosenThrough } = this.#context.log;
    this.#learner.applyChosen();
    this.backlog.dropChosen();
    this.diskLag.update(this.phaseTwo.firstUnsynced);
    this.#enterConfiguration();
    if (!this.#ready && this.#barrierSlot !== null && chosenThrough >= this.#barrierSlot) this.#becomeReady();
    if (this.#ready && this.reconfiguration.updateDone((voter) => this.#durableThrough(voter)))
      this.replication.trackMembers();
  }

  #becomeReady(): void {
    this.#ready = true;
    this.#context.outbox.emit({ type: "leaderReady", ballot: this.ballot });
    // Tell the followers at once what is chosen, because the previous leader's clients are waiting for the outcome of
    // their writes.
    this.replication.heartbeat();
  }

  get ready(): boolean {
    return this.#ready;
  }

  /**
   * Whether a round of reads may start. Reads are held from the time a configuration is proposed until a slot above it
   * is chosen: another leader may have acknowledged writes there that this one has not seen (rule 11, linearizable
   * reads; rule 16, configuration in the log).
   */
  get servesReads(): boolean {
    const settled = this.#readsWaitFor !== null && this.#context.log.chosenThrough >= this.#readsWaitFor;
    return this.#ready && settled && !this.reconfiguration.pending;
  }

  /**
   * Whether `value`, which is chosen in `slot`, differs from what this leader proposed there. If so, a higher ballot
   * has overtaken this one, and this leader must announce nothing more (rule 3a, when chosen).
   *
   * Above a configuration that this leader does not use yet, values from an earlier leader can be chosen. That is not a
   * conflict.
   */
  conflictsWith(slot: number, value: ValueBytes): boolean {
    if (slot <= this.#context.log.chosenThrough) return false;
    if (slot >= this.phaseTwo.nextSlot) return !this.reconfiguration.pending;
    const own = this.#context.log.get(slot);
    return own === undefined || !bytesEqual(own.value, value);
  }

  /** Proposes a membership change, unless it is refused or has already been made (rule 16, configuration in the log). */
  change(request: ChangeRequest): void {
    const configuration = this.reconfiguration.evaluate(request, this);
    if (configuration === null) return;
    const slot = this.#proposeValue(encodeValue({ kind: "configuration", origin: this.ballot, configuration }));
    this.#enterLater(slot, configuration);
  }

  #enterLater(slot: Slot, configuration: Configuration): void {
    this.reconfiguration.begin(slot, configuration);
    this.replication.trackMembers();
  }

  #enterConfiguration(): void {
    const adopted = this.reconfiguration.enter();
    if (adopted === null) return;
    // Resume proposing at the first unchosen slot, which skips those that the new voters have reported as chosen.
    this.phaseTwo.continueAt(adopted.firstSlot);
    this.#proposeAdopted(adopted.values);
    this.replication.trackMembers();
  }

  #durableThrough(voter: MemberId): Slot {
    if (voter === this.#context.self) return this.#learner.durableThrough;
    return this.followers.get(voter)?.durableThrough ?? (0 as Slot);
  }

  /** Whether the leader queues new proposals, because it is transferring leadership (rule 12, leadership transfer). */
  get paused(): boolean {
    return this.#paused;
  }

  set paused(paused: boolean) {
    this.#paused = paused;
    this.#drainQueue();
  }

  /**
   * Ends this leadership. Queued proposals were never proposed and so fail with a known outcome. The outcome of an
   * incomplete change is unknown.
   */
  abandon(): void {
    for (const { proposalId } of this.backlog.takeQueued()) this.#context.outbox.failProposal(proposalId, "notLeader");
    this.reconfiguration.abandon();
  }
}
