import { assert } from "../base/codec/assert.ts";
import { type Ballot, maxBallot, ZERO_BALLOT } from "./ballot.ts";
import { type Configuration, isMember } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { ChosenEntries, ValueBytes } from "./messages.ts";
import { Proposals } from "./proposals.ts";
import type { AppliedPrefix, SnapshotHandle } from "./records.ts";
import { decodeControlValue } from "./value.ts";

/** The longest time between two `chosen` records while slots are being chosen. These records only speed up recovery. */
const CHOSEN_RECORD_MS = 500;
/** The longest time between two notices from a removed member. */
const MAX_NOTICE_DELAY_MS = 60_000;

export interface LearnerStart {
  readonly applied: AppliedPrefix | null;
  /** The slot of the entry that set the configuration in force. */
  readonly configurationSlot: Slot;
  /** As in `RecoveredState`. */
  readonly recoveredThrough: Slot;
}

/**
 * The learner. It delivers chosen entries in slot order, tracks the barriers and configurations among them, and fetches
 * entries that it knows to be chosen but does not hold (rule 3a, when chosen).
 *
 * `#durableThrough <= #recordedThrough <= #appliedThrough <= log.chosenThrough`
 */
export class Learner {
  readonly #context: Context;
  readonly #proposals: Proposals;
  /** The last slot that was delivered. */
  #appliedThrough: Slot;
  #leaderBallot: Ballot;
  #configurationSlot: Slot;
  /** The highest slot that another member reported as chosen, and the member to fetch from. */
  #reportedThrough: Slot = 0 as Slot;
  #reportedBy: MemberId | null = null;
  /** Whether a window of delivered entries still waits to be applied. */
  #backlogged = false;
  /** The earliest time of the next request. */
  #waitUntilMs = 0;
  /** The first slot of the gap that the next request reports, or that the last one reported; null after a timeout. */
  #gap: { readonly fromSlot: number; reported: boolean } | null = null;
  /** `log.chosenThrough` at the last check, to detect progress. */
  #progressThrough: Slot = 0 as Slot;
  /** The highest slot in a `chosen` record, and when that record was written. */
  #recordedThrough: Slot;
  #recordedAtMs = 0;
  /** `chosen` records that are not yet durable, in order. */
  readonly #chosenRecords: { readonly record: number; readonly through: Slot }[] = [];
  /** As in `HeartbeatReply`. */
  #durableThrough: Slot;
  /** When a removed member sends its next notice to the voters, and how long it waits after that. */
  #nextNoticeMs = 0;
  #noticeDelayMs = 0;

  constructor(context: Context, proposals: Proposals, start: LearnerStart) {
    const { applied, configurationSlot, recoveredThrough } = start;
    this.#context = context;
    this.#proposals = proposals;
    this.#appliedThrough = applied?.slot ?? (0 as Slot);
    this.#leaderBallot = applied?.leaderBallot ?? ZERO_BALLOT;
    this.#configurationSlot = configurationSlot;
    this.#recordedThrough = recoveredThrough;
    this.#durableThrough = recoveredThrough;
  }

  /**
   * This member holds every slot up to this one and knows it to be chosen, even after a restart (rule 16a, change
   * done).
   */
  get durableThrough(): Slot {
    return this.#durableThrough;
  }

  /** The highest ballot in any applied barrier (rule 10, leadership from the log). */
  get leaderBallot(): Ballot {
    return this.#leaderBallot;
  }

  get configurationSlot(): Slot {
    return this.#configurationSlot;
  }

  /** The highest slot that this or any other member has reported as chosen. */
  get knownChosenThrough(): Slot {
    return Math.max(this.#reportedThrough, this.#context.log.chosenThrough) as Slot;
  }

  get appliedThrough(): Slot {
    return this.#appliedThrough;
  }

  /** Delivers every chosen entry that was not delivered yet. */
  applyChosen(): void {
    const { log, outbox } = this.#context;
    while (this.#appliedThrough < log.chosenThrough) {
      const slot = (this.#appliedThrough + 1) as Slot;
      const entry = log.get(slot);
      assert(entry?.chosen === true, () => `slot ${slot} is applied only when its chosen value is known`);
      this.#appliedThrough = slot;
      this.#applyControlValue(slot, entry.value);
      outbox.apply({ slot, value: entry.value, proposalId: this.#proposals.resolve(slot, entry.value) });
    }
  }

  #applyControlValue(slot: Slot, bytes: ValueBytes): void {
    const value = decodeControlValue(bytes);
    if (value?.kind === "barrier") {
      this.#leaderBallot = maxBallot(this.#leaderBallot, value.ballot);
      this.#proposals.abandonSuperseded(value.ballot, slot);
    } else if (value?.kind === "configuration") {
      this.#configure(slot, value.configuration);
    }
  }

  /**
   * Ignores configurations older than the current one. A member that joined later starts with a configuration that is
   * newer than the entries it replays to catch up.
   */
  #configure(slot: Slot, configuration: Configuration): void {
    if (slot <= this.#configurationSlot) return;
    this.#context.configuration = configuration;
    this.#configurationSlot = slot;
    if (!isMember(configuration, this.#context.self)) this.#proposals.abandonAbove(slot);
    this.#context.outbox.emit({ type: "configurationChanged", slot, configuration });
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

  /** Missing entries are often on their way: a heartbeat can overtake an accept. Wait a moment before asking. */
  #graceMs(): number {
    return this.#context.timings.heartbeatMs / 2;
  }

  /**
   * Requests missing entries. Each request also acknowledges the entries that have arrived, so that the peer sends
   * more. It is repeated after half an election timeout without progress, which makes the peer send nothing twice.
   */
  pumpCatchUp(): void {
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

  /** The peer may have missed all of this removed member's notices while the link was down, so reset the backoff. */
  linkOpened(): void {
    this.#nextNoticeMs = 0;
    this.#noticeDelayMs = 0;
  }

  /** Handles entries that a peer knows to be chosen (rule 3a, when chosen: case b). */
  handleChosenEntries(from: MemberId, { fromSlot, values, chosenThrough }: ChosenEntries): void {
    const { log, nowMs, timeouts } = this.#context;
    const expected = log.chosenThrough + 1;
    values.forEach((value, index) => this.learn((fromSlot + index) as Slot, value));
    if (from === this.#reportedBy && values.length === 0) this.#reportedBy = null;
    this.noteChosen(from, chosenThrough);
    // Every later message shows the same gap. A report costs a window, so repeat it only after a silence.
    if (values.length > 0 && this.#gap?.reported === true) this.#waitUntilMs = nowMs + timeouts.contactMs(from) / 2;
    const isNewGap = fromSlot > expected && this.#gap?.fromSlot !== expected;
    if (isNewGap) this.#gap = { fromSlot: expected, reported: false };
    else if (log.chosenThrough < expected) return;
    this.#progressThrough = log.chosenThrough;
    this.#waitUntilMs = 0;
  }

  /**
   * Stores a value as chosen. It becomes durable with the next records; nothing waits for it, because it is not a vote.
   */
  learn(slot: Slot, value: ValueBytes): void {
    if (this.#context.log.learn(slot, value)) this.#context.outbox.record({ type: "learned", slot, value });
  }

  /**
   * A peer can offer only a snapshot. Fetch it, unless this member has already reached that slot (rule 20, verified
   * snapshot).
   */
  requestSnapshot(from: MemberId, snapshotSlot: Slot): void {
    if (snapshotSlot > this.#context.log.chosenThrough) this.#context.outbox.fetchSnapshot(from, snapshotSlot);
  }

  /**
   * Replaces everything up to the snapshot's slot with the snapshot. Returns false, without any effect, if this member
   * has already reached that slot.
   */
  install(handle: SnapshotHandle): boolean {
    const { log } = this.#context;
    if (handle.slot <= log.chosenThrough) return false;
    log.install(handle.slot);
    this.#appliedThrough = handle.slot;
    this.#leaderBallot = maxBallot(this.#leaderBallot, handle.leaderBallot);
    this.#configure(handle.configurationSlot, handle.configuration);
    this.#durableThrough = Math.max(this.#durableThrough, handle.slot) as Slot;
    this.#recordedThrough = Math.max(this.#recordedThrough, handle.slot) as Slot;
    this.#waitUntilMs = 0;
    this.#proposals.abandonThrough(handle.slot);
    // If the snapshot contains a later leader's barrier, this member will never see that entry itself.
    this.#proposals.abandonSuperseded(handle.leaderBallot, handle.slot);
    return true;
  }

  /**
   * Writes a `chosen` record. It piggybacks on other records if there are any. Otherwise it is written periodically, or
   * immediately after a configuration change.
   */
  recordChosen(): void {
    const { outbox, nowMs } = this.#context;
    if (this.#appliedThrough <= this.#recordedThrough) return;
    const waits = !outbox.hasRecords && nowMs - this.#recordedAtMs < CHOSEN_RECORD_MS;
    if (waits && this.#configurationSlot <= this.#recordedThrough) return;
    this.#recordedThrough = this.#appliedThrough;
    this.#recordedAtMs = nowMs;
    assert(this.#durableThrough < this.#recordedThrough, "a `chosen` record marks at least one more slot");
    const record = outbox.record({ type: "chosen", through: this.#appliedThrough });
    this.#chosenRecords.push({ record, through: this.#appliedThrough });
  }

  /** When the next catch-up request or `chosen` record is due. */
  get quietUntilMs(): number {
    const asksAtMs = this.#source === null ? Infinity : this.#waitUntilMs;
    const notesAtMs = this.#appliedThrough <= this.#recordedThrough ? Infinity : this.#recordedAtMs + CHOSEN_RECORD_MS;
    return Math.min(asksAtMs, notesAtMs);
  }

  /** Records up to number `record` are durable. */
  ownDurable(record: number): void {
    let done = 0;
    for (const recording of this.#chosenRecords) {
      if (recording.record > record) break;
      this.#durableThrough = Math.max(this.#durableThrough, recording.through) as Slot;
      done += 1;
    }
    if (done > 0) this.#chosenRecords.splice(0, done);
  }
}
