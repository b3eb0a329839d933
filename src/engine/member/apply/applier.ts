import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import { type Ballot, ZERO_BALLOT } from "../../../paxos/ballot.ts";
import type { Slot } from "../../../paxos/ids.ts";
import type { ChosenEntry } from "../../../paxos/interface.ts";
import { afterBarrier, type SnapshotHandle } from "../../../paxos/records.ts";
import { decodeValue } from "../../../paxos/value.ts";
import type { Result } from "../../state-machine.ts";
import type { ReplicatedState } from "../../state/replicated-state.ts";
import type { BootstrapRecord } from "../../storage/interface.ts";
import type { Timers } from "../../../base/time/clock.ts";
import type { Epoch } from "../../../paxos/epochs.ts";
import { extendEpochs, type LogOutline } from "./log-outline.ts";
import { RecentPositions } from "./recent-positions.ts";

/** The options and callbacks for one call of `Applier.run`. */
export interface ApplyListener {
  /** If true, `run` only frees memory, and leaves the entries in the queue. */
  readonly paused?: boolean;
  /** The state now includes `entry`. There is one result for each of its commands. */
  applied?(entry: ChosenEntry, results: readonly Result[]): void;
  applying?(command: Uint8Array): void;
}

/**
 * The longest time to apply entries without a break. A whole turn of the event loop must stay well below 20 ms (rule
 * 26, bounded work).
 */
const BUDGET_MS = 5;
/** How many steps of memory reclamation to run per turn. */
const RECLAIM_STEPS = bound("reclaimSteps", 1_024);
/**
 * How many small commands to apply between checks of the time budget. A large command can hold a thousand operations,
 * so the time is checked for each.
 */
const COMMANDS_PER_TIME_CHECK = bound("commandsPerTimeCheck", 64);
const SMALL_COMMAND_BYTES = 1_024;
/**
 * Converts time in an application's `apply` into bytes of log, so that slow commands trigger snapshots sooner and a
 * replay takes only seconds.
 */
const LOG_BYTES_PER_MS = 32_768;

/**
 * Applies chosen entries to the state in slot order.
 *
 * The slot, configuration and barrier ballot that belong to the applied entries change together with the state (rule 6,
 * same slot, same state).
 */
export class Applier {
  /** Asks for `ReplicatedState.hashData` at one slot. `hash` is set when that slot is applied. */
  probe: { readonly slot: number; hash?: number } | null = null;
  readonly #clock: Pick<Timers, "nowMs">;
  #state: ReplicatedState;
  #handle: Omit<SnapshotHandle, "checksum" | "promised">;
  #positions: RecentPositions;
  #queue: ChosenEntry[] = [];
  #done = 0;
  #waitingBytes = 0;
  /** The entry at the head of the queue, if it was only partly applied when time ran out. */
  #partial: { readonly commands: readonly Uint8Array[]; readonly results: Result[] } | null = null;
  /** The log's epochs (see `Epoch`), including those of entries that are queued but not applied yet. */
  #epochs: readonly Epoch[];
  /** Whether the state was discarded, and a snapshot is being restored. */
  #replacing = false;
  #freeing = false;

  constructor(
    clock: Pick<Timers, "nowMs">,
    start: { state: ReplicatedState; snapshot: SnapshotHandle | null; bootstrap: BootstrapRecord },
  ) {
    this.#clock = clock;
    this.#state = start.state;
    this.#handle = start.snapshot ?? {
      slot: 0 as Slot,
      configuration: start.bootstrap.configuration,
      configurationSlot: start.bootstrap.configurationSlot,
      leaderBallot: ZERO_BALLOT,
      leaderChanges: 0,
      epochs: [],
      cluster: start.bootstrap.cluster,
    };
    this.#epochs = this.#handle.epochs;
    this.#positions = new RecentPositions(this.slot, start.state);
  }

  get positions(): Omit<RecentPositions, "add"> {
    return this.#positions;
  }

  get state(): ReplicatedState {
    return this.#state;
  }

  get slot(): Slot {
    return this.#handle.slot;
  }

  get leaderBallot(): Ballot {
    return this.#handle.leaderBallot;
  }

  get leaderChanges(): number {
    return this.#handle.leaderChanges;
  }

  /** A summary of the chosen log, for fork detection. It includes the entries that are not applied yet. */
  get outline(): LogOutline {
    return { through: (this.slot + this.waiting) as Slot, epochs: this.#epochs };
  }

  /** The size of the entries that are not applied yet. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  get waiting(): number {
    return this.#queue.length - this.#done;
  }

  /** Describes the current state, as the header of a snapshot. */
  handle(): Omit<SnapshotHandle, "promised"> {
    assert(this.#partial === null, "a snapshot is taken between two entries");
    return { ...this.#handle, checksum: this.#state.checksum };
  }

  /**
   * Whether a snapshot can be taken now. That is the case between two entries, once the state has reached the slot of
   * the configuration.
   *
   * A member that joins is given a configuration before it has applied the log up to that configuration's slot. The
   * configuration governs only later slots, so a snapshot of an earlier slot must not carry it (rule 16, configuration
   * in the log).
   */
  get canSnapshot(): boolean {
    return !this.#replacing && this.#partial === null && this.#handle.slot >= this.#handle.configurationSlot;
  }

  /** Whether the state includes only a part of an entry. */
  get midEntry(): boolean {
    return this.#partial !== null;
  }

  push(entries: readonly ChosenEntry[]): void {
    for (const entry of entries) {
      this.#queue.push(entry);
      this.#epochs = extendEpochs(this.#epochs, entry);
      this.#waitingBytes += entry.value.length;
    }
  }

  /** Queues values from this member's own log, for the slots after the last queued one. */
  pushValues(values: readonly Uint8Array[]): void {
    const { through } = this.outline;
    this.push(values.map((value, index) => ({ slot: (through + 1 + index) as Slot, value, proposalId: null })));
  }

  /** Applies entries for a few milliseconds, then frees memory. Returns true if more is left to do. */
  run(listener: ApplyListener = {}): boolean {
    const startedMs = this.#state.machine.runsUserCode && this.waiting > 0 ? this.#clock.nowMs() : null;
    const more = this.#applyQueue(listener);
    if (startedMs !== null) this.#state.workSinceSnapshot += (this.#clock.nowMs() - startedMs) * LOG_BYTES_PER_MS;
    this.#freeing = this.#state.reclaim(RECLAIM_STEPS.value);
    return this.#freeing || more;
  }

  /** Whether the state is still freeing memory. */
  get freeing(): boolean {
    return this.#freeing;
  }

  #applyQueue(listener: ApplyListener): boolean {
    if (this.#queue.length === 0 || this.#replacing || listener.paused === true) return false;
    const untilMs = this.#clock.nowMs() + BUDGET_MS;
    while (this.#done < this.#queue.length) {
      if (!this.#applyHead(untilMs, listener)) return true;
      this.#waitingBytes -= (this.#queue[this.#done] as ChosenEntry).value.length;
      this.#done += 1;
      if (this.#clock.nowMs() >= untilMs) break;
    }
    if (this.#done === this.#queue.length) {
      assert(this.#waitingBytes === 0, "no bytes wait when no entry does");
      this.#queue = [];
      this.#done = 0;
    }
    return this.waiting > 0;
  }

  /** Returns false if time ran out in the middle of the entry. */
  #applyHead(untilMs: number, listener: ApplyListener): boolean {
    const entry = this.#queue[this.#done] as ChosenEntry;
    const { slot, value } = entry;
    assert(slot === this.#handle.slot + 1, "entries are applied in slot order");
    const decoded = this.#partial === null ? decodeValue(value) : null;
    if (decoded?.kind === "barrier") {
      this.#handle = { ...this.#handle, ...afterBarrier(this.#handle, decoded.ballot) };
    } else if (decoded?.kind === "configuration" && slot > this.#handle.configurationSlot) {
      this.#handle = { ...this.#handle, configuration: decoded.configuration, configurationSlot: slot };
    } else if (decoded?.kind === "commands") {
      this.#partial = { commands: decoded.commands, results: [] };
    }
    const results = this.#partial?.results;
    if (!this.#applyCommands(slot, untilMs, listener)) return false;
    this.#partial = null;
    this.#handle = { ...this.#handle, slot, epochs: extendEpochs(this.#handle.epochs, entry) };
    this.#positions.add(this.#state);
    if (slot === this.probe?.slot) this.probe.hash = this.#state.hashData();
    listener.applied?.(entry, results ?? []);
    return true;
  }

  #applyCommands(slot: Slot, untilMs: number, listener: ApplyListener): boolean {
    if (this.#partial === null) return true;
    const { commands, results } = this.#partial;
    while (results.length < commands.length) {
      const command = commands[results.length] as Uint8Array;
      listener.applying?.(command);
      const result = this.#applyCommand(slot, command, untilMs);
      if (result === null) return false;
      results.push(result);
      const mayBeSlow = command.length > SMALL_COMMAND_BYTES || this.#state.machine.runsUserCode;
      const isDue = mayBeSlow || results.length % COMMANDS_PER_TIME_CHECK.value === 0;
      if (isDue && results.length < commands.length && this.#clock.nowMs() >= untilMs) return false;
    }
    return true;
  }

  /** Returns null if time ran out in the middle of the command. */
  #applyCommand(slot: Slot, command: Uint8Array, untilMs: number): Result | null {
    let result = this.#state.isBusy ? this.#state.resume() : this.#state.begin(slot, command);
    while (result === null && this.#clock.nowMs() < untilMs) result = this.#state.resume();
    return result;
  }

  /**
   * Frees the memory of the state, because a snapshot will replace it. Until `install`, entries are queued but not
   * applied. An empty state with the same position takes the old one's place.
   */
  giveUp(): void {
    this.#state = this.#state.emptied();
    this.#partial = null;
    this.#replacing = true;
  }

  /**
   * Replaces the state with a snapshot's. Returns the queued entries that the snapshot covers. They are never applied
   * here, so the caller must tell their proposers.
   */
  install(handle: SnapshotHandle, state: ReplicatedState): ChosenEntry[] {
    assert(handle.slot >= this.slot, "installing a snapshot never moves the state to an earlier slot");
    assert(state.checksum === handle.checksum, "a restored state has the checksum of its snapshot");
    const covered = this.#queue.slice(this.#done).filter((entry) => entry.slot <= handle.slot);
    this.#queue = this.#queue.slice(this.#done + covered.length);
    this.#done = 0;
    this.#waitingBytes = this.#queue.reduce((sum, { value }) => sum + value.length, 0);
    this.#partial = null;
    this.#state = state;
    const { slot, configuration, configurationSlot, leaderBallot, leaderChanges, epochs, cluster } = handle;
    this.#handle = { slot, configuration, configurationSlot, leaderBallot, leaderChanges, epochs, cluster };
    this.#epochs = this.#queue.reduce(extendEpochs, epochs);
    this.#positions = new RecentPositions(slot, state);
    this.#replacing = false;
    return covered;
  }
}
