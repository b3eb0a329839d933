import { assert } from "../base/codec/assert.ts";
import { ballotsEqual, type Ballot, compareBallots, maxBallot, ZERO_BALLOT } from "./ballot.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { Accept, Prepare, ReportedEntry, ValueBytes } from "./messages.ts";
import type { RecoveredState } from "./records.ts";

/**
 * The acceptor: it promises and accepts (Paxos Made Simple, section 2.2, for all slots at once as in section 3).
 *
 * It answers every proposer of its cluster, even one that its own configuration does not know yet. The proposer decides
 * whether the response counts (rule 18, leaver still helps).
 */
export class Acceptor {
  readonly #context: Context;
  /** The highest promise. It never decreases, not even across restarts. */
  #promised: Ballot;
  /** The highest round in which this member ever campaigned, in any boot (rule 5a, one boot, one ballot). */
  #ownRound: number;
  /**
   * The slots accepted at exactly `#promised`: all from `#from` to `#through`, without a gap. The range is empty when
   * `#through = #from - 1`.
   */
  #from: Slot;
  #through: Slot;
  /**
   * The highest `chosenThrough` that the leader of `#promised` has sent. We remember it because a heartbeat can
   * announce a slot as chosen before the accept for that slot arrives.
   */
  #announcedThrough = 0;
  /** The leader that is owed an acknowledgement of the slots `#from` to `#through`. */
  #ackTo: MemberId | null = null;

  constructor(context: Context, recovered: RecoveredState) {
    this.#context = context;
    // Restore the promise from the WAL or the snapshot, whichever is higher. The snapshot's can be higher if the
    // process crashed after installing a peer's snapshot, but before the WAL record of its promise was durable.
    this.#promised = maxBallot(recovered.promised, recovered.snapshot?.promised ?? ZERO_BALLOT);
    this.#ownRound = recovered.ownRound;
    this.#through = context.log.last;
    this.#from = (this.#through + 1) as Slot;
    this.#recoverRange();
  }

  get promised(): Ballot {
    return this.#promised;
  }

  /**
   * Creates the ballot for this member's next campaign, above every ballot that it has promised, used or heard of. Also
   * returns the number of the WAL record that stores the new ballot.
   */
  openBallot(aboveRound: number): { ballot: Ballot; record: number } {
    const round = Math.max(this.#ownRound, this.#promised.round, aboveRound) + 1;
    const ballot: Ballot = { round, memberId: this.#context.self };
    assert(compareBallots(ballot, this.#promised) > 0, "a new ballot is above the promise");
    this.#ownRound = round;
    this.#raisePromise(ballot);
    return { ballot, record: this.#context.outbox.record({ type: "campaign", ballot }) };
  }

  /** Promises `ballot`. Returns false if a higher one is promised already. */
  promise(ballot: Ballot): boolean {
    const order = compareBallots(ballot, this.#promised);
    if (order < 0) return false;
    if (order > 0) {
      this.#raisePromise(ballot);
      this.#context.outbox.record({ type: "promised", ballot });
      this.#context.outbox.emit({ type: "promiseGiven", ballot });
    }
    return true;
  }

  /**
   * Phase 1b: promises, and reports everything accepted from `fromSlot` on. A long report takes several messages (rule
   * 3, adopt per slot; rule 4, phase 1 below a snapshot).
   */
  answerPrepare(from: MemberId, request: Prepare): void {
    const { outbox, log, limits } = this.#context;
    const { ballot, fromSlot } = request;
    if (!this.promise(ballot)) return this.reject(from, ballot);
    if (log.isOnlyOnDisk(fromSlot))
      return outbox.readLog({
        peer: from,
        request,
        throughSlot: log.truncatedThrough,
        maxBytes: limits.maxMessageBytes,
      });
    if (fromSlot <= log.truncatedThrough) {
      return outbox.sendWhenDurable(from, { type: "promiseNeedsSnapshot", ballot, snapshotSlot: log.snapshotSlot });
    }
    const held = log.slice(fromSlot, log.last, limits.maxMessageBytes);
    const entries: ReportedEntry[] = held.map(({ slot, ballot: at, chosen, value }) => ({
      slot,
      ballot: at,
      chosen,
      value,
    }));
    this.#report(from, request, entries);
  }

  #report(from: MemberId, { ballot, fromSlot }: Prepare, entries: readonly ReportedEntry[]): void {
    const { outbox, log } = this.#context;
    assert(ballotsEqual(ballot, this.#promised), "an acceptor reports only to the ballot that it has promised");
    const lastSlot = entries.at(-1)?.slot ?? log.last;
    const nextSlot = lastSlot < log.last ? ((lastSlot + 1) as Slot) : null;
    // Send the reply only once all WAL records so far are durable, and not just the promise's record, because the
    // entries that it reports may not be synced yet.
    outbox.sendWhenDurable(from, {
      type: "promise",
      ballot,
      fromSlot,
      entries,
      nextSlot,
      chosenThrough: log.chosenThrough,
    });
  }

  /**
   * Phase 2b: accepts the values of one message, unless a higher ballot is promised (rule 3a, when chosen). `flushAck`
   * then acknowledges them.
   */
  answerAccept(from: MemberId, message: Accept): void {
    const { ballot, firstSlot, values } = message;
    if (!this.promise(ballot)) return this.reject(from, ballot);
    if (!this.#alignRange(from, message)) return;
    for (let slot = this.#through + 1; slot < firstSlot + values.length; slot++) {
      const value = values[slot - firstSlot] as ValueBytes;
      // Reject the accept if another value is already chosen in this slot: a higher ballot has overtaken the proposer.
      if (this.#context.log.conflictsWith(slot, value)) return this.reject(from, ballot);
      this.acceptAt(slot as Slot, value);
    }
    this.#ackTo = from;
  }

  /**
   * Accepts the next slot of the range at the promised ballot, and returns the number of its record. The record also
   * raises the promise after a restart (rule 1, accepting is promising).
   */
  acceptAt(slot: Slot, value: ValueBytes): number {
    const empty = this.#through < this.#from;
    const next = slot === this.#through + 1;
    const followsChosen = slot > this.#through && slot === this.#context.log.chosenThrough + 1;
    assert(empty || next || followsChosen, "an acceptor's range at one ballot has no gap");
    if (empty || !next) this.#restartRange(slot);
    const ballot = this.#promised;
    this.#context.log.accept(slot, ballot, value);
    this.#through = slot;
    return this.#context.outbox.record({ type: "accepted", slot, ballot, value });
  }

  /** The last slot accepted at the promised ballot; 0 if there is none. */
  get acceptedThrough(): Slot {
    return this.#through < this.#from ? (0 as Slot) : this.#through;
  }

  /**
   * The slots up to `chosenThrough` that were accepted at exactly `ballot`. If the leader of that ballot says "chosen ≤
   * chosenThrough", the values accepted in these slots are the chosen ones (rule 3a, when chosen: case c). An earlier
   * call with a higher `chosenThrough` still counts.
   */
  acceptedAt(ballot: Ballot, chosenThrough: Slot): { from: Slot; through: Slot } | null {
    if (!ballotsEqual(ballot, this.#promised)) return null;
    this.#announcedThrough = Math.max(this.#announcedThrough, chosenThrough);
    const through = Math.min(this.#through, this.#announcedThrough) as Slot;
    return through < this.#from ? null : { from: this.#from, through };
  }

  reject(to: MemberId, ballot: Ballot): void {
    this.#context.outbox.send(to, { type: "reject", ballot, promised: this.#promised });
  }

  /**
   * Sends one acknowledgement for all accepts since the last call. It goes out once they are durable (rule 5, durable
   * first).
   */
  flushAck(): void {
    if (this.#ackTo === null) return;
    assert(this.#ackTo === this.#promised.memberId, "an acknowledgement goes to the owner of its ballot");
    const ack = { type: "accepted", ballot: this.#promised, from: this.#from, through: this.#through } as const;
    this.#context.outbox.sendWhenDurable(this.#ackTo, ack);
    this.#ackTo = null;
  }

  // The rest of this class handles what the paper leaves out: gaps, entries that have left memory, and restarts.

  /**
   * Returns true if `message` continues the accepted range, as it usually does, or if a new range could be started for
   * it. A range may start only where the leader says that everything below is chosen, or right after the entries that
   * have left memory. Any later start is a gap: with slots 5 to 7 accepted but not chosen, an accept for slot 9 is
   * answered with "resend from 8".
   */
  #alignRange(from: MemberId, message: Accept): boolean {
    const { outbox, log } = this.#context;
    const { ballot, firstSlot, values, chosenThrough } = message;
    if (firstSlot <= log.truncatedThrough && !log.isOnlyOnDisk(firstSlot))
      outbox.send(from, { type: "needsSnapshot", snapshotSlot: log.snapshotSlot });
    if (values.length === 0) {
      this.#answerProbe(from, message);
      return false;
    }
    const start = Math.max(firstSlot, log.truncatedThrough + 1) as Slot;
    if (start >= firstSlot + values.length) return false;
    const empty = this.#through < this.#from;
    if (!empty && start <= this.#through + 1) return true;
    const latestStart = Math.max(chosenThrough, log.truncatedThrough) + 1;
    if (start > latestStart) {
      outbox.send(from, { type: "acceptGap", ballot, expected: (empty ? latestStart : this.#through + 1) as Slot });
      return false;
    }
    this.#restartRange(start);
    return true;
  }

  /**
   * Answers a probe: an empty accept with which the leader asks whether the slots below `firstSlot` arrived. The answer
   * is an acknowledgement or an `acceptGap`. None is needed if all those slots are chosen.
   */
  #answerProbe(from: MemberId, { ballot, firstSlot, chosenThrough }: Accept): void {
    const { outbox, log } = this.#context;
    if (firstSlot <= chosenThrough + 1) return;
    const expected = (Math.max(this.acceptedThrough, chosenThrough, log.truncatedThrough) + 1) as Slot;
    if (expected < firstSlot) outbox.send(from, { type: "acceptGap", ballot, expected });
    else if (this.acceptedThrough > chosenThrough) this.#ackTo ??= from;
  }

  /** Continues `answerPrepare` with chosen values from the disk. A higher ballot may have been promised meanwhile. */
  reportFromDisk(to: MemberId, request: Prepare, values: readonly ValueBytes[]): void {
    if (!this.promise(request.ballot)) return this.reject(to, request.ballot);
    const { ballot, fromSlot } = request;
    if (values.length === 0)
      return this.#context.outbox.sendWhenDurable(to, { type: "promiseNeedsSnapshot", ballot, snapshotSlot: fromSlot });
    const entries = values.map((value, index) => {
      return { slot: (fromSlot + index) as Slot, ballot: ZERO_BALLOT, chosen: true, value };
    });
    this.#report(to, request, entries);
  }

  assertInvariants(): void {
    assert(this.#from <= this.#through + 1, "the accepted range does not run backwards");
    assert(this.acceptedThrough <= this.#context.log.last, "the log reaches its last accepted slot");
  }

  #raisePromise(ballot: Ballot): void {
    assert(compareBallots(ballot, this.#promised) > 0, "a promise never decreases");
    // Drop any pending acknowledgement for the old ballot, because it would be sent with the new ballot.
    this.#ackTo = null;
    this.#announcedThrough = 0;
    this.#promised = maxBallot(ballot, this.#promised);
    this.#restartRange((this.#context.log.last + 1) as Slot);
  }

  #restartRange(from: Slot): void {
    this.#from = from;
    this.#through = (from - 1) as Slot;
  }

  /** After a restart, finds the slots at the end of the log that were accepted at the promised ballot without a gap. */
  #recoverRange(): void {
    const { log } = this.#context;
    const last = log.last;
    let from = last + 1;
    while (from - 1 > log.truncatedThrough) {
      const entry = log.get(from - 1);
      if (entry === undefined || !ballotsEqual(entry.ballot, this.#promised)) break;
      from -= 1;
    }
    this.#from = from as Slot;
    this.#through = last;
  }
}
