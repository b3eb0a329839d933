import { type Ballot, maxBallot, ZERO_BALLOT } from "../../../paxos/ballot.ts";
import type { Slot } from "../../../paxos/ids.ts";
import type { WalRecord } from "../../../paxos/records.ts";

/**
 * The member's promise, its last ballot round and the chosen prefix, according to all records so far. Each segment
 * header repeats them, so that old segments can be deleted (rule 21, promise outlives the log). No value ever
 * decreases.
 */
export class WalSummary {
  promised: Ballot = ZERO_BALLOT;
  ownRound = 0;
  chosenThrough = 0 as Slot;

  note(record: WalRecord): void {
    switch (record.type) {
      case "promised":
      case "accepted":
        this.promised = maxBallot(this.promised, record.ballot);
        return;
      case "campaign":
        this.promised = maxBallot(this.promised, record.ballot);
        this.ownRound = Math.max(this.ownRound, record.ballot.round);
        return;
      case "chosen":
        this.chosenThrough = Math.max(this.chosenThrough, record.through) as Slot;
        return;
      case "learned":
      case "probe":
        return;
    }
  }

  merge(other: { readonly promised: Ballot; readonly ownRound: number; readonly chosenThrough: Slot }): void {
    this.promised = maxBallot(this.promised, other.promised);
    this.ownRound = Math.max(this.ownRound, other.ownRound);
    this.chosenThrough = Math.max(this.chosenThrough, other.chosenThrough) as Slot;
  }
}

/** The slot of the entry in a record; 0 for a record without an entry. */
export function entrySlot(record: WalRecord): number {
  return record.type === "accepted" || record.type === "learned" ? record.slot : 0;
}
