import { type Ballot, ballotsEqual, compareBallots } from "../../../paxos/ballot.ts";
import type { Epoch } from "../../../paxos/epochs.ts";
import type { Slot } from "../../../paxos/ids.ts";
import { holdsCommands, originOf } from "../../../paxos/value.ts";
import { Digest, mixInteger } from "../../../base/codec/digest.ts";

/**
 * How many epochs of the log a member keeps for fork detection. An election begins one epoch, and a membership change
 * begins two.
 */
export const MAX_EPOCHS = 256;
const MAX_VOTES = 16;

/** The outline of a log: its last chosen slot, and its newest epochs in order. */
export interface LogOutline {
  readonly through: Slot;
  readonly epochs: readonly Epoch[];
}

/** An entry with commands that a member has accepted, but does not know to be chosen. */
export interface Vote {
  readonly slot: Slot;
  readonly origin: Ballot;
}

interface Entry {
  readonly slot: Slot;
  readonly value: Uint8Array;
}

/**
 * Updates `epochs` for the next chosen entry. A new epoch begins if the entry was first proposed in another ballot than
 * the one before it. Otherwise the same list is returned.
 */
export function extendEpochs(epochs: readonly Epoch[], { slot, value }: Entry): readonly Epoch[] {
  const origin = originOf(value);
  const last = epochs.at(-1);
  if (last !== undefined && ballotsEqual(last.origin, origin)) return epochs;
  const digest = new Digest();
  digest.of(value, 0, value.length, mixInteger(last?.checksum ?? 0, slot));
  return [...epochs.slice(1 - MAX_EPOCHS), { slot, origin, checksum: digest.low >>> 0 }];
}

/** The epochs that cover `slot` and all later slots. */
export function epochsFrom(epochs: readonly Epoch[], slot: number): readonly Epoch[] {
  const first = epochAt(epochs, slot)?.slot ?? 0;
  return epochs.filter((epoch) => epoch.slot >= first);
}

/**
 * A slot by which the two logs have forked. Null if one is a prefix of the other, or if the kept epochs do not reach
 * back far enough to tell.
 */
export function conflictOf(a: LogOutline, b: LogOutline): Slot | null {
  const common = Math.min(a.through, b.through);
  const one = epochAt(a.epochs, common);
  const other = epochAt(b.epochs, common);
  if (one === undefined || other === undefined || one.checksum === other.checksum) return null;
  return Math.max(one.slot, other.slot) as Slot;
}

/**
 * Detects logs that cannot be compared, because the shorter one ends before the longer one's oldest kept epoch. Returns
 * the first slot of that epoch, or null.
 */
export function outOfReach(a: LogOutline, b: LogOutline): Slot | null {
  const [shorter, longer] = a.through < b.through ? [a, b] : [b, a];
  const [oldest] = longer.epochs;
  return shorter.epochs.length > 0 && oldest !== undefined && shorter.through < oldest.slot ? oldest.slot : null;
}

/** Summarizes accepted entries, given in slot order: one vote for the last entry with commands of each ballot. */
export function votesIn(entries: readonly Entry[]): Vote[] {
  return entries
    .filter(({ value }) => holdsCommands(value))
    .map(({ slot, value }) => ({ slot, origin: originOf(value) }))
    .filter(
      ({ origin }, index, all) => index === all.length - 1 || !ballotsEqual(origin, (all[index + 1] as Vote).origin),
    )
    .slice(0, MAX_VOTES);
}

/** The slot from which a chosen log contradicts one of these accepted entries; null if it contradicts none. */
export function overruledAt(votes: readonly Vote[], { through, epochs }: LogOutline): Slot | null {
  for (const { slot, origin } of votes) {
    const epoch = epochAt(epochs, slot);
    if (epoch === undefined) continue;
    const order = compareBallots(epoch.origin, origin);
    if (slot <= through ? order !== 0 : order > 0) return epoch.slot;
  }
  return null;
}

function epochAt(epochs: readonly Epoch[], slot: number): Epoch | undefined {
  return epochs.findLast((epoch) => epoch.slot <= slot);
}
