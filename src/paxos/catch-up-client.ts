import type { Ballot } from "./ballot.ts";
import { isMember } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { ChosenEntries } from "./messages.ts";

/** The longest time between two notices in which a removed member tells the voters what is chosen. */
const MAX_NOTICE_DELAY_MS = 60_000;

/** Decides when to ask whom for the entries that are chosen, but missing here. `CatchUpServer` answers. */
export class CatchUpClient {
  readonly #context: Context;
  /** The highest slot that another member reported as chosen, and the member to fetch from. */
  #reportedThrough: Slot = 0 as Slot;
  #reportedBy: MemberId | null = null;
  /** Whether more than `maxInflightBytes` of chosen entries wait to be applied. If so, no more are fetched. */
  #backlogged = false;
  /** The earliest time of the next request. */
  #waitUntilMs = 0;
  /**
   * The first slot missing from the entries that a peer has sent, and whether we have asked for a resend. It is cleared
   * when a request is repeated after a timeout.
   */
  #gap: { readonly fromSlot: number; reported: boolean } | null = null;
  /** `log.chosenThrough` at the last check, to detect progress. */
  #progressThrough: Slot = 0 as Slot;
  /** When a removed member sends its next notice to the voters, and how long it waits after that. */
  #nextNoticeMs = 0;
  #noticeDelayMs = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  /** The highest slot that this or any other member has reported as chosen. */
  get knownChosenThrough(): Slot {
    return Math.max(this.#reportedThrough, this.#context.log.chosenThrough) as Slot;
  }

  /** `from` reports that every slot up to `through` is chosen. Fetch the missing entries from it. */
  noteChosen(from: MemberId, through: Slot): void {
    const { log, nowMs } = this.#context;
    if (through <= log.chosenThrough) return;
    if (log.chosenThrough >= this.#reportedThrough) this.#waitUntilMs = nowMs + this.#graceMs();
    this.#reportedThrough = Math.max(through, this.#reportedThrough) as Slot;
    this.#reportedBy = from;
  }

  noteUnapplied(bytes: number): void {
    this.#backlogged = bytes > this.#context.limits.maxInflightBytes;
  }

  /** The member to ask for missing entries now; null if there is none. */
  get #source(): MemberId | null {
    return this.#backlogged || this.#context.log.chosenThrough >= this.#reportedThrough ? null : this.#reportedBy;
  }

  /**
   * How long to wait before requesting missing entries. They are often still on their way, because a heartbeat can
   * overtake the accept that carries them.
   */
  #graceMs(): number {
    return this.#context.timings.heartbeatMs / 2;
  }

  /**
   * Requests missing entries. Each request also acknowledges the entries that have arrived, so that the peer sends
   * more. A request is repeated after half an election timeout without progress. That is cheap, because the peer
   * resends entries only if the request reports a gap.
   */
  pump(): void {
    const { log, outbox, nowMs, timeouts } = this.#context;
    const source = this.#source;
    if (source === null) return;
    if (log.chosenThrough > this.#progressThrough) {
      this.#progressThrough = log.chosenThrough;
      this.#waitUntilMs = Math.max(this.#waitUntilMs, nowMs + this.#graceMs());
    }
    if (nowMs < this.#waitUntilMs) return;
    this.#waitUntilMs = nowMs + timeouts.contactMs(source) / 2;
    const fromSlot = (log.chosenThrough + 1) as Slot;
    const gap = this.#gap?.fromSlot === fromSlot && !this.#gap.reported;
    this.#gap = gap ? { fromSlot, reported: true } : null;
    // The request waits until earlier entries are durable, so a slow disk throttles the catch-up and no queue builds
    // up.
    outbox.sendWhenDurable(source, { type: "catchUp", fromSlot, gap });
  }

  /** When the next request is due. */
  get quietUntilMs(): number {
    return this.#source === null ? Infinity : this.#waitUntilMs;
  }

  /** Call this after the learner has stored these entries. `expected` is the first slot that it lacked before. */
  noteAnswer(from: MemberId, { fromSlot, values, chosenThrough }: ChosenEntries, expected: number): void {
    const { log, nowMs, timeouts } = this.#context;
    if (from === this.#reportedBy && values.length === 0) this.#reportedBy = null;
    this.noteChosen(from, chosenThrough);
    // Postpone the next request while entries still arrive after a reported gap. Each of them shows the same gap, and
    // each further report would make the peer resend a whole window of entries.
    if (values.length > 0 && this.#gap?.reported === true) this.#waitUntilMs = nowMs + timeouts.contactMs(from) / 2;
    const isNewGap = fromSlot > expected && this.#gap?.fromSlot !== expected;
    if (isNewGap) this.#gap = { fromSlot: expected, reported: false };
    else if (log.chosenThrough < expected) return;
    this.#progressThrough = log.chosenThrough;
    this.#waitUntilMs = 0;
  }

  /**
   * A peer can offer only a snapshot. Fetch it, unless this member has already reached that slot (rule 20, verified
   * snapshot).
   */
  requestSnapshot(from: MemberId, snapshotSlot: Slot): void {
    if (snapshotSlot > this.#context.log.chosenThrough) this.#context.outbox.fetchSnapshot(from, snapshotSlot);
  }

  snapshotInstalled(): void {
    this.#waitUntilMs = 0;
  }

  /**
   * Called on a non-voting member when it has no contact with a leader.
   *
   * A learner asks the voters what is chosen: it may have become a voter, or have been removed.
   *
   * A removed member tells the voters the end of its chosen prefix. If it was the only voter, the member that replaced
   * it may not know that it can vote, and nobody else would ever campaign (rule 18, leaver still helps). In most cases
   * the voters know already, so the notices become less and less frequent.
   */
  contactVoters(promised: Ballot): void {
    const { configuration, log, outbox, self } = this.#context;
    const fromSlot = (log.chosenThrough + 1) as Slot;
    const learns = isMember(configuration, self);
    if (!learns && !this.#isNoticeDue()) return;
    for (const { id } of configuration.voters) {
      if (learns) outbox.sendWhenDurable(id, { type: "catchUp", fromSlot, gap: false });
      else
        outbox.send(id, {
          type: "chosenEntries",
          promised,
          fromSlot,
          values: [],
          chosenThrough: log.chosenThrough,
        });
    }
  }

  #isNoticeDue(): boolean {
    const { nowMs, timings } = this.#context;
    if (nowMs < this.#nextNoticeMs) return false;
    this.#noticeDelayMs = Math.min(MAX_NOTICE_DELAY_MS, Math.max(timings.electionTimeoutMs, 2 * this.#noticeDelayMs));
    this.#nextNoticeMs = nowMs + this.#noticeDelayMs;
    return true;
  }

  /**
   * Resets the backoff of `contactVoters`, by which a removed member tells the voters what is chosen. The peer whose
   * link has just opened may have missed all earlier notices.
   */
  linkOpened(): void {
    this.#nextNoticeMs = 0;
    this.#noticeDelayMs = 0;
  }
}
