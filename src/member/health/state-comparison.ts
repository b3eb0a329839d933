import { bound } from "../../base/codec/bound.ts";
import { type Configuration, isVoter, quorumSize } from "../../paxos/configuration.ts";
import type { MemberId, Slot } from "../../paxos/ids.ts";

/** The distance between checkpoints: slots at which checksums are compared. */
const CHECKPOINT_SLOTS = bound("checkpointSlots", 64);
/** Each level has one checkpoint for every eight in the level below. */
const LEVEL_STEP = 8;
/** The checkpoints of the highest level are 262,144 slots apart, more than a cluster applies between two reports. */
const LEVELS = 5;
/** How many checkpoints are kept per level. Older ones are no longer compared. */
const KEPT = bound("keptCheckpoints", 16);

export type Agreement =
  | { readonly kind: "fine" }
  /** A majority has a different state at `slot`: this member's state is wrong. */
  | { readonly kind: "minority"; readonly slot: Slot; readonly majority: readonly MemberId[] }
  /**
   * Voters have different states at `slot`, and no majority is known to agree with this member. Any of them may be
   * right.
   */
  | { readonly kind: "none"; readonly slot: Slot };

export interface Checkpoint {
  readonly slot: Slot;
  readonly checksum: number;
}

/**
 * Compares the running checksums of the members' states at checkpoints (rule 6, same slot, same state).
 *
 * About once a second each member reports its newest checkpoints. A member judges its own state by what a majority of
 * voters reported.
 *
 * Members report at different times, and many slots may pass in between. To have checkpoints in common they report
 * several levels: the newest checkpoint of a high level stays the same for long enough.
 */
export class StateComparison {
  readonly #self: MemberId;
  readonly #levels: readonly Map<Slot, Map<MemberId, number>>[] = Array.from({ length: LEVELS }, () => new Map());
  /** This member's newest checkpoint of each level. */
  readonly #newest = new Map<number, Checkpoint>();

  constructor(self: MemberId) {
    this.#self = self;
  }

  /** Records the checksum and returns true if `slot` is a checkpoint. */
  applied(slot: Slot, checksum: number): boolean {
    if (slot % CHECKPOINT_SLOTS.value !== 0) return false;
    this.#newest.set(levelOf(slot), { slot, checksum });
    this.#record(this.#self, slot, checksum);
    return true;
  }

  /** This member's newest checkpoints, to be sent to the others. */
  get newest(): readonly Checkpoint[] {
    return [...this.#newest.values()];
  }

  received(from: MemberId, slot: Slot, checksum: number): void {
    if (slot % CHECKPOINT_SLOTS.value === 0) this.#record(from, slot, checksum);
  }

  #record(member: MemberId, slot: Slot, checksum: number): void {
    const level = this.#levels[levelOf(slot)] as Map<Slot, Map<MemberId, number>>;
    let checksums = level.get(slot);
    if (checksums === undefined) {
      checksums = new Map();
      level.set(slot, checksums);
      if (level.size > KEPT.value) level.delete(Math.min(...level.keys()) as Slot);
    }
    checksums.set(member, checksum);
  }

  /**
   * Checks this member's state, starting at its newest checkpoint and going back to the first one where a majority
   * agrees with it. Checksums are cumulative, so that agreement covers all earlier slots, and members that differ there
   * are known to be wrong.
   */
  compare(configuration: Configuration): Agreement {
    const unsettled: { readonly slot: Slot; readonly others: readonly MemberId[] }[] = [];
    for (let slot = this.#ownBelow(Infinity); slot !== null; slot = this.#ownBelow(slot)) {
      const checksums = this.#checksumsAt(slot) as Map<MemberId, number>;
      const own = checksums.get(this.#self);
      const byChecksum = groupVoters(checksums, configuration);
      const majority = [...byChecksum].find(([, members]) => members.length >= quorumSize(configuration));
      const others = [...byChecksum].flatMap(([checksum, members]) => (checksum === own ? [] : members));
      if (majority === undefined) unsettled.push({ slot, others });
      else if (majority[0] !== own) return { kind: "minority", slot, majority: majority[1] };
      else return firstDifference(unsettled, new Set(others));
    }
    return firstDifference(unsettled, new Set());
  }

  /**
   * This member's newest checkpoint below `slot`. A linear search will do: `compare` rarely needs more than one
   * checkpoint.
   */
  #ownBelow(slot: number): Slot | null {
    let newest: Slot | null = null;
    for (const level of this.#levels) {
      for (const [at, checksums] of level)
        if (at < slot && at > (newest ?? 0) && checksums.has(this.#self)) newest = at;
    }
    return newest;
  }

  #checksumsAt(slot: Slot): Map<MemberId, number> | undefined {
    return this.#levels[levelOf(slot)]?.get(slot);
  }

  /** The state was replaced, so old checksums no longer apply. */
  reset(): void {
    for (const level of this.#levels) level.clear();
    this.#newest.clear();
  }
}

function groupVoters(checksums: ReadonlyMap<MemberId, number>, configuration: Configuration): Map<number, MemberId[]> {
  const byChecksum = new Map<number, MemberId[]>();
  for (const [member, checksum] of checksums) {
    if (isVoter(configuration, member)) byChecksum.set(checksum, [...(byChecksum.get(checksum) ?? []), member]);
  }
  return byChecksum;
}

/**
 * Returns "none" at the first checkpoint where another member's state differs from this member's. Members that are
 * already known to be wrong are ignored.
 */
function firstDifference(
  checkpoints: readonly { readonly slot: Slot; readonly others: readonly MemberId[] }[],
  wrong: ReadonlySet<MemberId>,
): Agreement {
  const differing = checkpoints.find(({ others }) => others.some((member) => !wrong.has(member)));
  return differing === undefined ? { kind: "fine" } : { kind: "none", slot: differing.slot };
}

/** The highest level that a checkpoint belongs to: 0 for most. */
function levelOf(slot: Slot): number {
  let level = 0;
  for (let step = CHECKPOINT_SLOTS.value * LEVEL_STEP; level < LEVELS - 1 && slot % step === 0; step *= LEVEL_STEP)
    level += 1;
  return level;
}
