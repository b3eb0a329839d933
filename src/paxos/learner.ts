import { assert } from "../base/codec/assert.ts";
import { type Ballot, maxBallot, ZERO_BALLOT } from "./ballot.ts";
import { CatchUpClient } from "./catch-up-client.ts";
import { type Configuration, isMember } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { ChosenEntries, ValueBytes } from "./messages.ts";
import type { Proposals } from "./proposals.ts";
import type { AppliedPrefix, SnapshotHandle } from "./records.ts";
import { decodeControlValue } from "./value.ts";

/** The longest time between two `chosen` records while slots are being chosen. These records only speed up recovery. */
const CHOSEN_RECORD_MS = 500;

export interface LearnerStart {
  readonly applied: AppliedPrefix | null;
  /** The slot of the entry that set the configuration in force. */
  readonly configurationSlot: Slot;
  /** The slot up to which the disk recorded the log as chosen, at the start of this boot. */
  readonly recoveredThrough: Slot;
}

/**
 * The learner (Paxos Made Simple, section 2.3). It delivers chosen entries in slot order, and tracks the barriers and
 * configurations among them (rule 3a, when chosen).
 */
export class Learner {
  readonly catchUp: CatchUpClient;
  readonly #context: Context;
  readonly #proposals: Proposals;
  /** The last slot that was delivered. */
  #appliedThrough: Slot;
  #leaderBallot: Ballot;
  #configurationSlot: Slot;
  /** The highest slot in a `chosen` record, and when that record was written. */
  #recordedThrough: Slot;
  #recordedAtMs = 0;
  /** `chosen` records that are not yet durable, in order. */
  readonly #chosenRecords: { readonly record: number; readonly through: Slot }[] = [];
  /** The highest slot that a durable `chosen` record or a snapshot covers. */
  #durableThrough: Slot;

  constructor(context: Context, proposals: Proposals, start: LearnerStart) {
    const { applied, configurationSlot, recoveredThrough } = start;
    this.#context = context;
    this.catchUp = new CatchUpClient(context);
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
      this.#proposals.abandonAboveBarrier(value.ballot, slot);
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

  /** Handles entries that a peer knows to be chosen (rule 3a, when chosen: case b). */
  handleChosenEntries(from: MemberId, message: ChosenEntries): void {
    const expected = this.#context.log.chosenThrough + 1;
    message.values.forEach((value, index) => this.learn((message.fromSlot + index) as Slot, value));
    this.catchUp.noteAnswer(from, message, expected);
  }

  /**
   * Stores a value as chosen. It becomes durable with the next records; nothing waits for it, because it is not a vote.
   */
  learn(slot: Slot, value: ValueBytes): void {
    if (this.#context.log.learn(slot, value)) this.#context.outbox.record({ type: "learned", slot, value });
  }

  /** Replaces everything up to the snapshot's slot with the snapshot. */
  install(handle: SnapshotHandle): void {
    this.#context.log.install(handle.slot);
    this.#appliedThrough = handle.slot;
    this.#leaderBallot = maxBallot(this.#leaderBallot, handle.leaderBallot);
    this.#configure(handle.configurationSlot, handle.configuration);
    this.#durableThrough = Math.max(this.#durableThrough, handle.slot) as Slot;
    this.#recordedThrough = Math.max(this.#recordedThrough, handle.slot) as Slot;
    this.catchUp.snapshotInstalled();
    this.#proposals.abandonThrough(handle.slot);
    // Fail this member's proposals from ballots below that of the snapshot's leader. That normally happens when the new
    // leader's barrier (its first entry) is applied, but the snapshot has replaced that entry.
    this.#proposals.abandonAboveBarrier(handle.leaderBallot, handle.slot);
  }

  assertInvariants(): void {
    assert(this.#durableThrough <= this.#recordedThrough, "a slot is marked on disk only by a record");
    assert(this.#recordedThrough <= this.#appliedThrough, "only delivered slots are marked on disk");
    assert(this.#appliedThrough <= this.#context.log.chosenThrough, "only chosen entries are delivered");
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

  /** When the next catch-up request or `chosen` record is due. */
  get quietUntilMs(): number {
    const notesAtMs = this.#appliedThrough <= this.#recordedThrough ? Infinity : this.#recordedAtMs + CHOSEN_RECORD_MS;
    return Math.min(this.catchUp.quietUntilMs, notesAtMs);
  }
}
