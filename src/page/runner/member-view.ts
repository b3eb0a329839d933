import type { WalRecord } from "../../paxos/records.ts";
import type { Role } from "../../paxos/interface.ts";
import type { SimulatedMember } from "../../simulation/scenario/member.ts";
import { ballotName, valueName } from "../../simulation/scenario/names.ts";

/** How many slots below a member's last chosen slot a `MemberView` includes. A whole log could be too long. */
const SLOTS_BELOW = 16;
const SLOTS_ABOVE = 16;

/** The value that a member holds in one slot. */
export interface Cell {
  readonly value: string;
  /** The ballot at which it was accepted; null if the member only learned that the value is chosen. */
  readonly ballot: string | null;
  /** Whether the value is on disk. If not, a power failure loses it. */
  readonly durable: boolean;
}

/** One member at one moment, as plain data. */
export interface MemberView {
  readonly number: number;
  /** "down" while its process does not run, "absent" before it joins and after it has lost its disk. */
  readonly role: Role | "down" | "absent";
  /** Whether the member is the leader and is serving requests. */
  readonly serves: boolean;
  /** Whether the member is collecting promises. */
  readonly campaigns: boolean;
  /** The highest ballot that it has promised. */
  readonly promised: string;
  readonly cells: ReadonlyMap<number, Cell>;
  /** Slots up to here are covered by its snapshot. */
  readonly snapshotSlot: number;
  /** The member knows that all slots up to this one are chosen. */
  readonly chosenThrough: number;
  readonly appliedThrough: number;
  /** Records that are not on disk yet. */
  readonly unsynced: number;
  /** Whether the member's disk completes writes only on command. */
  readonly hasSlowDisk: boolean;
  /** Changes whenever any other field changes. */
  readonly version: string;
}

/** Returns `before` if nothing has changed since. */
export function viewMember(member: SimulatedMember, before: MemberView | undefined): MemberView {
  const version = versionOf(member);
  if (before?.version === version) return before;
  const { number, disk } = member;
  const status = member.running ? member.status() : null;
  return {
    number,
    role: status?.role ?? (member.exists ? "down" : "absent"),
    serves: status?.ready ?? false,
    campaigns: member.campaigns,
    promised: ballotName(status?.ballot ?? disk.promised),
    cells: cellsOf(member, status?.chosenThrough ?? disk.chosenThrough),
    snapshotSlot: disk.snapshot?.handle.slot ?? 0,
    chosenThrough: status?.chosenThrough ?? disk.chosenThrough,
    appliedThrough: member.running ? member.replica.slot : 0,
    unsynced: disk.unsynced.length,
    hasSlowDisk: !disk.automatic,
    version,
  };
}

/** Combines all the values that a view depends on. */
function versionOf(member: SimulatedMember): string {
  const { disk } = member;
  const parts: unknown[] = [
    member.boot,
    member.exists,
    disk.automatic,
    disk.durable,
    disk.unsynced.length,
    disk.snapshot?.handle.slot,
  ];
  if (member.running) {
    const { role, ready, ballot, chosenThrough } = member.status();
    parts.push(role, ready, member.campaigns, ballotName(ballot), chosenThrough, member.replica.slot);
  }
  return parts.join();
}

function cellsOf({ disk }: SimulatedMember, chosenThrough: number): ReadonlyMap<number, Cell> {
  const cells = new Map<number, Cell>();
  for (let slot = chosenThrough - SLOTS_BELOW; slot <= chosenThrough + SLOTS_ABOVE; slot++) {
    const entry = disk.entries.get(slot);
    if (entry === undefined) continue;
    const ballot = entry.learned ? null : ballotName(entry.ballot);
    cells.set(slot, { value: valueName(entry.value), ballot, durable: true });
  }
  for (const record of disk.unsynced) {
    const cell = cellIn(record);
    if (cell !== null) cells.set(cell.slot, cell);
  }
  return cells;
}

function cellIn(record: WalRecord): (Cell & { readonly slot: number }) | null {
  if (record.type !== "accepted" && record.type !== "learned") return null;
  const ballot = record.type === "accepted" ? ballotName(record.ballot) : null;
  return { slot: record.slot, value: valueName(record.value), ballot, durable: false };
}
