import { assert } from "../base/codec/assert.ts";
import { type Ballot, ballotsEqual, compareBallots } from "./ballot.ts";
import { type Configuration, isQuorum } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { Learner } from "./learner.ts";
import type { PromiseNeedsSnapshot, PromiseReply, ReportedEntry, ValueBytes } from "./messages.ts";
import { encodeValue } from "./value.ts";

export interface PhaseOneOptions {
  readonly ballot: Ballot;
  /**
   * The record with this member's own promise. No prepare is sent until the record is durable, and the promise counts
   * only from then on (rule 5a, one boot, one ballot). 0 if the record is already durable.
   */
  readonly ownRecord: number;
  /** The first slot to ask about. */
  readonly fromSlot: Slot;
  /**
   * The configuration that governs the first slot not known to be chosen. Its voters are asked and counted. It can
   * change while promises arrive (rule 16, configuration in the log).
   */
  configuration(): Configuration;
}

/** The result of phase 1: the values for consecutive slots. */
export interface Adopted {
  readonly firstSlot: Slot;
  readonly values: readonly ValueBytes[];
}

/**
 * Phase 1, for all slots from `fromSlot` on at once (Paxos Made Simple, section 3). A promise counts once for each
 * member, only for exactly this ballot (rule 2, exact ballot), and only when its report is complete (rule 4, phase 1
 * below a snapshot).
 */
export class PhaseOne {
  readonly ballot: Ballot;
  readonly #context: Context;
  readonly #learner: Learner;
  readonly #options: PhaseOneOptions;
  /** The voters that were asked. The value is the first slot that their report still lacks. */
  readonly #asked = new Map<MemberId, Slot>();
  /** The members whose promise is complete, this one included. */
  readonly #promisedBy = new Set<MemberId>();
  /** The reported entry with the highest ballot, for each slot that is not known to be chosen. */
  readonly #reported = new Map<number, ReportedEntry>();
  /**
   * Members that promised but have deleted some of the requested slots. They are asked again when their snapshot is
   * installed here.
   */
  readonly #waitingForSnapshot = new Set<MemberId>();
  #progressAtMs: number;
  #askedAtMs = 0;

  constructor(context: Context, learner: Learner, options: PhaseOneOptions) {
    assert(options.ballot.memberId === context.self, "a member asks for promises only for its own ballot");
    assert(options.fromSlot >= 1, "the first slot is 1");
    this.#context = context;
    this.#learner = learner;
    this.#options = options;
    this.ballot = options.ballot;
    this.#progressAtMs = context.nowMs;
    if (options.ownRecord === 0) this.#promisedBy.add(context.self);
  }

  /**
   * Phase 1a: asks every voter that was not asked before. At first that is all of them; later, only voters added by a
   * chosen configuration.
   */
  ask(): void {
    for (const { id } of this.#options.configuration().voters) {
      if (id === this.#context.self || this.#asked.has(id)) continue;
      this.#prepare(id, this.#options.fromSlot);
    }
  }

  #prepare(peer: MemberId, fromSlot: Slot): void {
    const { outbox } = this.#context;
    const message = { type: "prepare", ballot: this.ballot, fromSlot } as const;
    this.#asked.set(peer, fromSlot);
    this.#askedAtMs = this.#context.nowMs;
    if (this.#options.ownRecord === 0) outbox.send(peer, message);
    else outbox.sendWhenDurable(peer, message);
  }

  /** Records up to number `record` are durable. This can make this member's own promise count. */
  ownDurable(record: number): void {
    if (record < this.#options.ownRecord || this.hasOwnPromise) return;
    this.#promisedBy.add(this.#context.self);
    this.#progressAtMs = this.#context.nowMs;
  }

  /** Whether the ballot is durable here. */
  get hasOwnPromise(): boolean {
    return this.#promisedBy.has(this.#context.self);
  }

  /** Handles a promise (phase 1b). If its report of accepted entries is incomplete, asks for the next part. */
  handlePromise(from: MemberId, message: PromiseReply): void {
    if (!ballotsEqual(message.ballot, this.ballot)) return;
    // Ignore a promise whose report starts above the first slot that we still need from this voter. It is a late reply
    // to an earlier prepare, and counting it would skip the slots in between.
    const missingFrom = this.#asked.get(from);
    if (missingFrom === undefined || message.fromSlot > missingFrom) return;
    this.#progressAtMs = this.#context.nowMs;
    for (const entry of message.entries) this.#addReport(entry);
    this.#learner.catchUp.noteChosen(from, message.chosenThrough);
    // When asking for the next part of the report, skip the slots known to be chosen by now. Catch-up streams those
    // much faster than reports, which take a round trip for each part.
    const { chosenThrough } = this.#context.log;
    if (message.nextSlot !== null) return this.#prepare(from, Math.max(message.nextSlot, chosenThrough + 1) as Slot);
    this.#promisedBy.add(from);
    this.#context.outbox.emit({ type: "promiseReceived", ballot: this.ballot, from });
  }

  #addReport(entry: ReportedEntry): void {
    if (entry.chosen) return this.#learner.learn(entry.slot, entry.value);
    const known = this.#reported.get(entry.slot);
    if (known === undefined || compareBallots(entry.ballot, known.ballot) > 0) this.#reported.set(entry.slot, entry);
  }

  /** Whether a quorum of the governing configuration has promised. */
  hasQuorum(): boolean {
    // Never win before our own ballot is durable (rule 5a, one boot, one ballot). After a leader's resignation, the
    // other voters' promises can arrive earlier than that.
    if (!this.hasOwnPromise) return false;
    return isQuorum(this.#options.configuration(), (voter) => this.#promisedBy.has(voter));
  }

  /**
   * The values that the new leader must propose, for consecutive slots from the first one not known to be chosen. For
   * each slot this is the value reported with the highest ballot, this member's own log included. Gaps are filled with
   * no-ops (rule 3, adopt per slot).
   */
  adopt(): Adopted {
    assert(this.hasQuorum(), "values are adopted only from the reports of a quorum");
    const { log } = this.#context;
    const firstSlot = (log.chosenThrough + 1) as Slot;
    let last: number = log.last;
    for (const slot of this.#reported.keys()) last = Math.max(last, slot);
    const values: ValueBytes[] = [];
    for (let slot = firstSlot; slot <= last; slot++) values.push(this.#adoptAt(slot));
    return { firstSlot, values };
  }

  #adoptAt(slot: number): ValueBytes {
    const own = this.#context.log.get(slot);
    const reported = this.#reported.get(slot);
    if (own?.chosen === true || reported === undefined) return own?.value ?? encodeValue({ kind: "noop" });
    if (own === undefined || compareBallots(reported.ballot, own.ballot) > 0) return reported.value;
    return own.value;
  }

  /**
   * `from` has promised, but it deleted slots that this member lacks. Its promise counts after its snapshot is
   * installed here and it has been asked again (rule 4, phase 1 below a snapshot).
   */
  handlePromiseNeedsSnapshot(from: MemberId, { ballot, snapshotSlot }: PromiseNeedsSnapshot): void {
    if (!ballotsEqual(ballot, this.ballot)) return;
    this.#progressAtMs = this.#context.nowMs;
    this.#waitingForSnapshot.add(from);
    if (snapshotSlot > this.#context.log.chosenThrough) this.#learner.catchUp.requestSnapshot(from, snapshotSlot);
    else this.snapshotInstalled();
  }

  /** Resends the prepare to members that had deleted some of the requested slots. */
  snapshotInstalled(): void {
    this.#progressAtMs = this.#context.nowMs;
    for (const peer of this.#waitingForSnapshot) this.#prepare(peer, (this.#context.log.chosenThrough + 1) as Slot);
    this.#waitingForSnapshot.clear();
  }

  // The rest of this class makes up for lost messages. It matters for progress, but not for safety.

  /**
   * Resends the prepare to voters whose promise is incomplete, unless it may still be on its way. The prepare or its
   * reply may have been lost.
   */
  askAgain(): void {
    const { nowMs, timeouts } = this.#context;
    if (nowMs - this.#askedAtMs < 2 * timeouts.commitMs) return;
    for (const [peer, fromSlot] of this.#asked) if (!this.#promisedBy.has(peer)) this.#prepare(peer, fromSlot);
  }

  /** Asks `peer` again, because messages from before its link opened are lost. */
  linkOpened(peer: MemberId): void {
    const fromSlot = this.#asked.get(peer);
    if (fromSlot !== undefined && !this.#promisedBy.has(peer)) this.#prepare(peer, fromSlot);
  }

  /** When the campaign started, its ballot became durable, or the last reply arrived. */
  get progressAtMs(): number {
    return this.#progressAtMs;
  }
}
