import { type Ballot, compareBallots } from "./ballot.ts";
import type { Configuration } from "./configuration.ts";
import type { Slot } from "./ids.ts";
import type { ValueBytes } from "./messages.ts";
import type { Epoch } from "./epochs.ts";

/**
 * The facts that an acceptor must not forget. The core numbers its records 1, 2, 3, … from the start of the process,
 * and the storage makes them durable in that order.
 */
export type WalRecord =
  /** The promise was raised to `ballot`. */
  | { readonly type: "promised"; readonly ballot: Ballot }
  /**
   * This member is about to campaign at `ballot`. Raises the promise, and the highest round that this member ever used
   * (rule 5a, one boot, one ballot).
   */
  | { readonly type: "campaign"; readonly ballot: Ballot }
  /** `value` was accepted in `slot` at `ballot`. Raises the promise too (rule 1, accepting is promising). */
  | { readonly type: "accepted"; readonly slot: Slot; readonly ballot: Ballot; readonly value: ValueBytes }
  /** Another member said that `value` is chosen in `slot` (rule 3a, when chosen: case b). */
  | { readonly type: "learned"; readonly slot: Slot; readonly value: ValueBytes }
  /**
   * Every slot up to `through` is chosen, with the value that the log holds. This only shortens recovery; losing the
   * record does no harm.
   */
  | { readonly type: "chosen"; readonly through: Slot }
  /** An empty record that an idle member writes to check that its disk still responds (rule 9, stalled disk). */
  | { readonly type: "probe" };

/**
 * Describes a snapshot (rule 20, verified snapshot). The core ignores `leaderChanges`, `epochs` and `checksum`.
 */
export interface SnapshotHandle {
  readonly slot: Slot;
  readonly configuration: Configuration;
  /**
   * The slot of the entry that set `configuration`; 0 if it came from the bootstrap record. `configurationSlot <=
   * slot`.
   */
  readonly configurationSlot: Slot;
  /** The highest ballot of all barriers applied up to `slot` (rule 10, leadership from the log). */
  readonly leaderBallot: Ballot;
  /** How many barriers have raised `leaderBallot`. Each stands for one election, including the first. */
  readonly leaderChanges: number;
  /** Which ballots proposed the recent entries up to `slot`, oldest first. Members compare this to detect a fork. */
  readonly epochs: readonly Epoch[];
  /**
   * The promise of the member that took the snapshot. A member that installs the snapshot promises this ballot too, as
   * it does whenever it learns that a slot is chosen (rule 16, configuration in the log).
   */
  readonly promised: Ballot;
  /** The cluster id, generated at bootstrap. */
  readonly cluster: string;
  /** The running checksum of the state after `slot` was applied (rule 6, same slot, same state). */
  readonly checksum: number;
}

/** The chosen slots that the state includes when the core starts. The core does not deliver them again. */
export type AppliedPrefix = Pick<SnapshotHandle, "slot" | "configuration" | "configurationSlot" | "leaderBallot">;

/** One slot, as read from disk. */
export interface RecoveredEntry {
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly value: ValueBytes;
  /** True if another member said that the value is chosen. `ballot` has no meaning then. */
  readonly learned: boolean;
}

/** Everything that the core knows when its process starts. */
export interface RecoveredState {
  readonly promised: Ballot;
  /** The highest round in which this member ever campaigned. `ownRound <= promised.round`. */
  readonly ownRound: number;
  readonly snapshot: SnapshotHandle | null;
  /** The last entry written for each slot above the `AppliedPrefix`, in slot order. Slots can be missing. */
  readonly entries: readonly RecoveredEntry[];
  /** Every slot up to this one is chosen, and is held in the snapshot or in the log. */
  readonly chosenThrough: Slot;
  /** The disk still has the chosen entries above this slot, although the snapshot covers them. */
  readonly keptAbove?: Slot;
}

type Leaders = Pick<SnapshotHandle, "leaderBallot" | "leaderChanges">;

/**
 * Updates the leader's ballot and the count of elections for a chosen barrier, the first entry of a new leader. A
 * barrier that is chosen after one with a higher ballot changes nothing, because its leader never served.
 */
export function afterBarrier({ leaderBallot, leaderChanges }: Leaders, ballot: Ballot): Leaders {
  return compareBallots(ballot, leaderBallot) > 0
    ? { leaderBallot: ballot, leaderChanges: leaderChanges + 1 }
    : { leaderBallot, leaderChanges };
}
