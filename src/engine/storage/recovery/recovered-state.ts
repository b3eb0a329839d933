import { ZERO_BALLOT } from "../../../paxos/ballot.ts";
import type { Slot } from "../../../paxos/ids.ts";
import type { WalRecord, RecoveredEntry, RecoveredState, SnapshotHandle } from "../../../paxos/records.ts";
import { WalSummary } from "../wal/wal-summary.ts";
import type { ScannedBatch } from "./segment-scan.ts";

/**
 * Builds the initial state of the Paxos core from a snapshot and the records of the WAL, which must come in order. It
 * forgets each entry once the WAL marks it as chosen. So it holds no more than the member did when it wrote them.
 */
export class RecoveredStateBuilder {
  readonly summary = new WalSummary();
  /** The size of the WAL from the first entry that the snapshot does not cover. */
  readonly aboveSnapshot = { bytes: 0, records: 0 };
  readonly #snapshot: SnapshotHandle | null;
  readonly #entries = new Map<number, RecoveredEntry>();
  /** The chosen prefix, as far as the snapshot and the WAL hold it without a gap. */
  #chosenThrough: number;

  constructor(snapshot: SnapshotHandle | null) {
    this.#snapshot = snapshot;
    this.#chosenThrough = snapshot?.slot ?? 0;
  }

  noteBatch({ records, payloadBytes }: ScannedBatch): void {
    for (const record of records) this.#note(record);
    if (this.#entries.size > 0 || this.aboveSnapshot.records > 0) {
      this.aboveSnapshot.bytes += payloadBytes;
      this.aboveSnapshot.records += records.length;
    }
    while (this.#chosenThrough < this.summary.chosenThrough && this.#entries.delete(this.#chosenThrough + 1))
      this.#chosenThrough += 1;
  }

  #note(record: WalRecord): void {
    this.summary.note(record);
    if (record.type !== "accepted" && record.type !== "learned") return;
    const { slot } = record;
    if (slot <= this.#chosenThrough) return;
    // Copy the value, because a view would keep the whole batch in memory, which can be mostly chosen entries.
    const value = record.value.slice();
    const learned = record.type === "learned";
    this.#entries.set(slot, { slot, ballot: learned ? ZERO_BALLOT : record.ballot, value, learned });
  }

  finish(): RecoveredState {
    const entries = [...this.#entries.values()].sort((a, b) => a.slot - b.slot);
    const { promised, ownRound } = this.summary;
    return { promised, ownRound, snapshot: this.#snapshot, entries, chosenThrough: this.#chosenThrough as Slot };
  }
}
