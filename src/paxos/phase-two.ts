import { assert } from "../base/codec/assert.ts";
import type { Acceptor } from "./acceptor.ts";
import { type Ballot, ballotsEqual } from "./ballot.ts";
import { reachedByQuorum } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { Accept, Accepted, ValueBytes } from "./messages.ts";

/**
 * Phase 2 of one ballot, for all slots from `firstSlot` on (Paxos Made Simple, sections 2.2 and 3). It proposes one
 * value in each slot, collects the votes, and finds out what is chosen.
 *
 * Nothing here depends on when an accept is sent, to whom, or how often. `Replication` decides that.
 */
export class PhaseTwo {
  readonly ballot: Ballot;
  readonly firstSlot: Slot;
  readonly #context: Context;
  readonly #acceptor: Acceptor;
  #nextSlot: Slot;
  /** The slots that each other member has accepted at this ballot. */
  readonly #votes = new Map<MemberId, Accepted>();
  #ownThrough: Slot;
  /** This member's own votes that are not durable yet, in order. */
  readonly #ownAccepts: { readonly slot: Slot; readonly record: number }[] = [];

  constructor(context: Context, acceptor: Acceptor, ballot: Ballot, firstSlot: Slot) {
    assert(ballot.memberId === context.self, "a member proposes only in its own ballot");
    assert(firstSlot === context.log.chosenThrough + 1, "phase 2 begins at the first slot that is not chosen");
    this.#context = context;
    this.#acceptor = acceptor;
    this.ballot = ballot;
    this.firstSlot = firstSlot;
    this.#nextSlot = firstSlot;
    this.#ownThrough = (firstSlot - 1) as Slot;
  }

  /** Proposes `value` in the next slot, without waiting for earlier slots. This member accepts it first. */
  propose(value: ValueBytes): Slot {
    assert(ballotsEqual(this.ballot, this.#acceptor.promised), "a leader proposes only while its ballot is promised");
    const slot = this.#nextSlot;
    const record = this.#acceptor.acceptAt(slot, value);
    this.#ownAccepts.push({ slot, record });
    this.#nextSlot = (slot + 1) as Slot;
    return slot;
  }

  /** Phase 2a: the message that asks to accept the values from `firstSlot` on, as many as fit into it. */
  acceptFrom(firstSlot: Slot): Accept {
    const { log, limits } = this.#context;
    assert(firstSlot >= this.firstSlot, "an accept carries only slots of its own ballot");
    const entries = log.slice(firstSlot, this.#nextSlot - 1, limits.maxMessageBytes);
    const values = entries.map(({ slot, value }, index) => {
      assert(slot === firstSlot + index, "an accept has no gap");
      return value;
    });
    return { type: "accept", ballot: this.ballot, firstSlot, values, chosenThrough: log.chosenThrough };
  }

  /** Notes the answer of phase 2b. Returns false unless it is for exactly this ballot (rule 2, exact ballot). */
  handleAccepted(from: MemberId, vote: Accepted): boolean {
    if (!ballotsEqual(vote.ballot, this.ballot)) return false;
    assert(vote.from <= vote.through + 1, "a range of votes does not run backwards");
    assert(vote.through < this.#nextSlot, "a slot is accepted at a ballot only after its leader proposed it");
    if (vote.through > (this.#votes.get(from)?.through ?? 0)) this.#votes.set(from, vote);
    return true;
  }

  /**
   * Counts the leader's own votes in the WAL records up to `record`, which are now durable (rule 5, durable first).
   * Returns true if that adds a vote.
   */
  ownDurable(record: number): boolean {
    let done = 0;
    for (const own of this.#ownAccepts) {
      if (own.record > record) break;
      this.#ownThrough = own.slot;
      done += 1;
    }
    assert(this.#ownThrough < this.#nextSlot, "a leader votes only for what it has proposed");
    this.#ownAccepts.splice(0, done);
    return done > 0;
  }

  /**
   * A slot is chosen when a quorum of the voters has accepted it at this ballot (rule 3a, when chosen: case a). Returns
   * true if more slots are chosen now.
   */
  countVotes(): boolean {
    const { configuration, log } = this.#context;
    const next = log.chosenThrough + 1;
    const through = reachedByQuorum(configuration, (voter) => this.#votedThrough(voter, next));
    if (through < next) return false;
    log.markChosen(next, through);
    return true;
  }

  /** The last of the consecutive slots that `voter` has accepted from `slot` on; less than `slot` if there are none. */
  #votedThrough(voter: MemberId, slot: number): number {
    if (voter === this.#context.self) return this.#ownThrough;
    const vote = this.#votes.get(voter);
    return vote !== undefined && vote.from <= slot ? vote.through : 0;
  }

  /** Continues at `slot` after a membership change. Drops all votes, because every slot below is chosen. */
  continueAt(slot: Slot): void {
    assert(slot >= this.#nextSlot, "a leader never proposes twice in a slot");
    this.#nextSlot = slot;
    this.#votes.clear();
  }

  /** The slot that this leader proposes next. */
  get nextSlot(): Slot {
    return this.#nextSlot;
  }

  /** The last slot for which this leader's own vote is durable. */
  get ownThrough(): Slot {
    return this.#ownThrough;
  }

  /** The first slot for which this leader's own vote is not durable yet; Infinity if there is none. */
  get firstUnsynced(): number {
    return this.#ownAccepts[0]?.slot ?? Infinity;
  }
}
