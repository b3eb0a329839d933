import { assert } from "../base/codec/assert.ts";
import { type Ballot, ballotsEqual, ZERO_BALLOT } from "./ballot.ts";
import type { Slot } from "./ids.ts";
import type { ValueBytes } from "./messages.ts";
import type { WalRecord, RecoveredState } from "./records.ts";

/** The most chosen entries in memory. A limit in bytes is not enough: a small entry takes many times its size. */
const MAX_CHOSEN_ENTRIES = 4_096;

/** One slot of a member's log: the value that it accepted last, or the value that it knows to be chosen. */
export interface LogEntry {
  readonly slot: Slot;
  /** The ballot at which the value was accepted. The zero ballot if the member only learned that it is chosen. */
  readonly ballot: Ballot;
  readonly value: ValueBytes;
  readonly chosen: boolean;
}

/** Which entries to keep although a snapshot covers them. */
export interface Retained {
  /** Bytes to keep in memory, for peers that are a little behind. */
  readonly bytes: number;
  /** The disk keeps the entries above this slot, for peers that are far behind. Null: it keeps none. */
  readonly onDiskAbove: Slot | null;
}

/**
 * The log of one member, in memory. It can have gaps, because a member may accept a slot before it has received the
 * ones below.
 *
 * Old entries leave memory in two ways: a snapshot covers them (`truncate`), or they stay only in the WAL (`evict`).
 */
export class ReplicaLog {
  readonly #entries = new Map<number, LogEntry>();
  #truncatedThrough: Slot;
  #snapshotSlot: Slot;
  #deletedThrough: Slot;
  #last: Slot;
  #chosenThrough: Slot;
  /** The size of the values above `#truncatedThrough`, up to `#chosenThrough`. */
  #chosenBytes = 0;

  /** Loads the recovered entries into memory. Those up to `appliedThrough` are already applied, and stay on disk. */
  constructor(recovered: RecoveredState, appliedThrough = recovered.snapshot?.slot ?? (0 as Slot)) {
    this.#snapshotSlot = recovered.snapshot?.slot ?? (0 as Slot);
    this.#truncatedThrough = appliedThrough;
    this.#deletedThrough = recovered.keptAbove ?? this.#snapshotSlot;
    this.#last = appliedThrough;
    this.#chosenThrough = appliedThrough;
    for (const { slot, ballot, value, learned } of recovered.entries) {
      assert(slot > appliedThrough, "recovered entries are above the applied ones");
      const chosen = learned || slot <= recovered.chosenThrough;
      this.#put({ slot, ballot: learned ? ZERO_BALLOT : ballot, value, chosen });
    }
    this.#advance();
    assert(this.#chosenThrough >= recovered.chosenThrough, "every slot that was recovered as chosen has a value");
  }

  /**
   * Entries up to this slot are not in memory. A member that needs them must fetch the snapshot, unless `isOnlyOnDisk`
   * (rule 4, phase 1 below a snapshot).
   */
  get truncatedThrough(): Slot {
    return this.#truncatedThrough;
  }

  /** The disk may have deleted the entries up to this slot. */
  get deletedThrough(): Slot {
    return this.#deletedThrough;
  }

  /** Whether the entry in `slot` was evicted from memory, and the disk still has it. */
  isOnlyOnDisk(slot: Slot): boolean {
    return this.#deletedThrough < slot && slot <= this.#truncatedThrough;
  }

  /** The slot of the newest snapshot. */
  get snapshotSlot(): Slot {
    return this.#snapshotSlot;
  }

  /** The highest slot with an entry. If there is none, the last deleted slot. */
  get last(): Slot {
    return this.#last;
  }

  /** Every slot up to this one is known to be chosen. Its value is here, on disk or in the snapshot. */
  get chosenThrough(): Slot {
    return this.#chosenThrough;
  }

  get(slot: number): LogEntry | undefined {
    return this.#entries.get(slot);
  }

  /** Whether a value other than `value` is known to be chosen in `slot`. */
  conflictsWith(slot: number, value: ValueBytes): boolean {
    const known = this.#entries.get(slot);
    return known?.chosen === true && !bytesEqual(known.value, value);
  }

  /** Stores `value` as accepted at `ballot`. A chosen value can be accepted again, but is never replaced. */
  accept(slot: Slot, ballot: Ballot, value: ValueBytes): void {
    assert(slot > this.#truncatedThrough, "no slot is accepted below the end of the deleted log");
    const known = this.#entries.get(slot);
    if (known?.chosen === true) assertSameValue(slot, known.value, value);
    this.#put({ slot, ballot, value, chosen: known?.chosen === true });
  }

  /** Stores `value` as chosen. Returns false if that was known already. */
  learn(slot: Slot, value: ValueBytes): boolean {
    if (slot <= this.#truncatedThrough) return false;
    const known = this.#entries.get(slot);
    if (known?.chosen === true) {
      assertSameValue(slot, known.value, value);
      return false;
    }
    this.#put({ slot, ballot: ZERO_BALLOT, value, chosen: true });
    this.#advance();
    return true;
  }

  /** Marks the entries from `from` to `through` as chosen. All of them must be present. */
  markChosen(from: number, through: number): void {
    for (let slot = Math.max(from, this.#chosenThrough + 1); slot <= through; slot++) {
      const entry = this.#entries.get(slot);
      assert(entry !== undefined, () => `slot ${slot} has a value when it is marked as chosen`);
      if (!entry.chosen) this.#entries.set(slot, { ...entry, chosen: true });
    }
    this.#advance();
  }

  /**
   * Returns the entries from `fromSlot` to `throughSlot` in order, skipping gaps. Stops before `maxBytes` is exceeded,
   * but returns at least one.
   */
  slice(fromSlot: number, throughSlot: number, maxBytes: number): LogEntry[] {
    const entries: LogEntry[] = [];
    let bytes = 0;
    for (let slot = fromSlot; slot <= throughSlot; slot++) {
      const entry = this.#entries.get(slot);
      if (entry === undefined) continue;
      bytes += entry.value.length;
      if (bytes > maxBytes && entries.length > 0) break;
      entries.push(entry);
    }
    return entries;
  }

  /**
   * The entries above `slot`, in order. It filters the map, because a loop over slot numbers could have to cross a gap
   * of billions.
   */
  above(slot: Slot): LogEntry[] {
    if (slot >= this.#last) return [];
    return [...this.#entries.values()].filter((entry) => entry.slot > slot).sort((a, b) => a.slot - b.slot);
  }

  /** The entries above `above` as records. Null if some of them have left memory. */
  recordsAbove(above: Slot): WalRecord[] | null {
    if (above < this.#truncatedThrough) return null;
    return this.above(above).map(({ slot, ballot, value }) =>
      ballotsEqual(ballot, ZERO_BALLOT) ? { type: "learned", slot, value } : { type: "accepted", slot, ballot, value },
    );
  }

  /** There is a snapshot at `slot`. Deletes the entries that it covers, except the ones to retain. */
  truncate(slot: Slot, retained: Retained): void {
    assert(slot <= this.#chosenThrough, "the log is truncated only up to chosenThrough");
    if (slot > this.#snapshotSlot) this.#snapshotSlot = slot;
    // Keep the entries that lagging peers still need. `evict` removes those from memory once the disk has them.
    let keepFrom = Math.min(this.#snapshotSlot, retained.onDiskAbove ?? Infinity);
    if (keepFrom <= this.#deletedThrough) return;
    this.#deletedThrough = keepFrom as Slot;
    let bytes = 0;
    while (keepFrom > this.#truncatedThrough) {
      bytes += this.#entries.get(keepFrom)?.value.length ?? 0;
      if (bytes > retained.bytes) break;
      keepFrom -= 1;
    }
    this.#dropThrough(keepFrom as Slot);
  }

  /**
   * Removes the oldest entries from memory, until the chosen ones are few and take at most `maxBytes`. The disk must
   * hold the chosen value of every slot up to `through`. Later entries stay.
   */
  evict(through: Slot, maxBytes: number): void {
    assert(through <= this.#chosenThrough, "only chosen entries are evicted");
    this.#dropThrough(Math.min(through, this.#chosenThrough - MAX_CHOSEN_ENTRIES) as Slot);
    while (this.#chosenBytes > maxBytes && this.#truncatedThrough < through)
      this.#dropThrough((this.#truncatedThrough + 1) as Slot);
  }

  /**
   * Installs a snapshot that is ahead of `chosenThrough`. Keeps accepted entries above it (rule 21, promise outlives
   * the log).
   */
  install(slot: Slot): void {
    assert(slot > this.#chosenThrough, "an installed snapshot is ahead of the log");
    // Delete the entries that the snapshot covers. Loop over the map and not over slot numbers, because a new member
    // can be billions of slots behind.
    for (const held of this.#entries.keys()) if (held <= slot) this.#entries.delete(held);
    this.#chosenBytes = 0;
    this.#truncatedThrough = slot;
    this.#deletedThrough = slot;
    this.#snapshotSlot = slot;
    this.#chosenThrough = slot;
    if (this.#last < slot) this.#last = slot;
    this.#advance();
  }

  assertInvariants(): void {
    assert(this.#deletedThrough <= this.#snapshotSlot, "the disk deletes only what a snapshot covers");
    assert(this.#snapshotSlot <= this.#chosenThrough, "a snapshot covers only chosen slots");
    assert(this.#chosenThrough <= this.#last, "the log reaches its last chosen slot");
  }

  #dropThrough(slot: Slot): void {
    assert(slot <= this.#chosenThrough, "only chosen entries leave memory");
    for (let gone = this.#truncatedThrough + 1; gone <= slot; gone++) {
      this.#chosenBytes -= (this.#entries.get(gone) as LogEntry).value.length;
      this.#entries.delete(gone);
    }
    if (slot > this.#truncatedThrough) this.#truncatedThrough = slot;
    assert(this.#chosenBytes >= 0, "no more bytes leave memory than were counted");
    assert(this.#truncatedThrough < this.#chosenThrough || this.#chosenBytes === 0, "an empty range has no bytes");
  }

  #put(entry: LogEntry): void {
    this.#entries.set(entry.slot, entry);
    if (entry.slot > this.#last) this.#last = entry.slot;
  }

  #advance(): void {
    for (;;) {
      const next = this.#entries.get(this.#chosenThrough + 1);
      if (next?.chosen !== true) return;
      this.#chosenThrough = next.slot;
      this.#chosenBytes += next.value.length;
    }
  }
}

/** Asserts the core safety property: only one value is ever chosen in a slot. */
function assertSameValue(slot: Slot, chosen: ValueBytes, other: ValueBytes): void {
  assert(bytesEqual(chosen, other), () => `only one value is ever chosen in slot ${slot}`);
}

/** Whether two byte strings are equal. */
export function bytesEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let index = 0; index < a.length; index++) if (a[index] !== b[index]) return false;
  return true;
}
