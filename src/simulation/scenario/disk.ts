import { assert } from "../../base/codec/assert.ts";
import { type Ballot, maxBallot, ZERO_BALLOT } from "../../paxos/ballot.ts";
import type { Slot } from "../../paxos/ids.ts";
import type { WalRecord, RecoveredEntry, RecoveredState } from "../../paxos/records.ts";
import type { ReplicaSnapshot } from "./replica.ts";

/**
 * One member's disk across all its boots. Records are durable once synced; a crash loses the unsynced ones. Like the
 * real log, it keeps the highest promise and the member's own round even when the log is truncated (rule 21, promise
 * outlives the log).
 */
export class Disk {
  /** Sync every record at once. If false, only the scenario syncs. */
  automatic = true;
  #unsynced: WalRecord[] = [];
  /** Number of the last durable record of this boot. */
  #durable = 0;
  #promised: Ballot = ZERO_BALLOT;
  #ownRound = 0;
  #chosenThrough = 0;
  readonly #entries = new Map<number, RecoveredEntry>();
  #snapshot: ReplicaSnapshot | null = null;

  /** The highest ballot promised by a durable record. */
  get promised(): Ballot {
    return this.#promised;
  }

  get ownRound(): number {
    return this.#ownRound;
  }

  get durable(): number {
    return this.#durable;
  }

  get unsynced(): readonly WalRecord[] {
    return this.#unsynced;
  }

  get snapshot(): ReplicaSnapshot | null {
    return this.#snapshot;
  }

  /** The durable entry of each slot above the snapshot. */
  get entries(): ReadonlyMap<number, RecoveredEntry> {
    return this.#entries;
  }

  /** All slots up to here are on disk, with a durable record that they are chosen. */
  get chosenThrough(): number {
    let through: number = this.#snapshot?.handle.slot ?? 0;
    while (through < this.#chosenThrough && this.#entries.has(through + 1)) through += 1;
    return through;
  }

  append(records: readonly WalRecord[], firstRecord: number): void {
    if (records.length === 0) return;
    assert(firstRecord === this.#durable + this.#unsynced.length + 1, "records are numbered without a gap");
    this.#unsynced.push(...records);
  }

  /** Makes the oldest `count` records durable and returns them. Default: all. */
  sync(count = this.#unsynced.length): readonly WalRecord[] {
    const synced = this.#takeUnsynced(count);
    for (const record of synced) this.#keep(record);
    this.#durable += synced.length;
    return synced;
  }

  #takeUnsynced(count: number): readonly WalRecord[] {
    if (count < this.#unsynced.length) return this.#unsynced.splice(0, count);
    const all = this.#unsynced;
    this.#unsynced = [];
    return all;
  }

  /** Loses the unsynced records. The next boot numbers its records from 1 again. */
  crash(): void {
    this.#unsynced = [];
    this.#durable = 0;
  }

  /** Stores a synced snapshot. It replaces an older one and the records that it covers (rule 20, verified snapshot). */
  writeSnapshot(snapshot: ReplicaSnapshot): void {
    const { slot } = snapshot.handle;
    if (slot <= (this.#snapshot?.handle.slot ?? 0)) return;
    this.#snapshot = snapshot;
    for (const at of this.#entries.keys()) if (at <= slot) this.#entries.delete(at);
  }

  recover(): RecoveredState {
    const entries = [...this.#entries.values()].sort((a, b) => a.slot - b.slot);
    const snapshot = this.#snapshot?.handle ?? null;
    return {
      promised: this.#promised,
      ownRound: this.#ownRound,
      snapshot,
      entries,
      chosenThrough: this.chosenThrough as Slot,
    };
  }

  #keep(record: WalRecord): void {
    switch (record.type) {
      case "promised":
        this.#promised = maxBallot(this.#promised, record.ballot);
        return;
      case "campaign":
        this.#promised = maxBallot(this.#promised, record.ballot);
        this.#ownRound = Math.max(this.#ownRound, record.ballot.round);
        return;
      case "accepted":
        this.#promised = maxBallot(this.#promised, record.ballot);
        return this.#keepEntry({ slot: record.slot, ballot: record.ballot, value: record.value, learned: false });
      case "learned":
        return this.#keepEntry({ slot: record.slot, ballot: ZERO_BALLOT, value: record.value, learned: true });
      case "chosen":
        this.#chosenThrough = Math.max(this.#chosenThrough, record.through);
        return;
      case "probe":
    }
  }

  #keepEntry(entry: RecoveredEntry): void {
    if (entry.slot > (this.#snapshot?.handle.slot ?? 0)) this.#entries.set(entry.slot, entry);
  }
}
