import type { MemberEntry } from "../api/types.ts";
import { badRequest } from "../base/input/checks.ts";
import type { ChaosFlags } from "./options.ts";
import type { Method } from "./target.ts";

export interface Fault {
  readonly method: Method;
  readonly whom: "the leader" | "a follower" | "a majority" | "all members";
  /** The flag without which this fault is left out. */
  readonly flag?: "outage" | "deleteVolumes" | "drain";
}

/**
 * All faults, in the order of injection. Those that need a flag come early, so that a short run has them. Deleting a
 * volume must follow a fault that causes an election, because the published new leader proves that a controller runs.
 */
const FAULTS: readonly Fault[] = [
  { method: "stop", whom: "the leader" },
  { method: "stop", whom: "a majority", flag: "outage" },
  { method: "kill", whom: "all members", flag: "outage" },
  { method: "drain", whom: "the leader", flag: "drain" },
  { method: "wipe", whom: "the leader", flag: "deleteVolumes" },
  { method: "kill", whom: "a follower" },
  { method: "kill", whom: "the leader" },
  { method: "stop", whom: "a follower" },
];

/** One round of faults. Throws `SYNOD_ERR_BAD_REQUEST` if they would do more harm than the flags allow. */
export function chooseFaults(flags: Partial<ChaosFlags>, voters: number): readonly Fault[] {
  if (flags.watch === true) return [];
  if (voters < 3 && flags.deleteVolumes === true)
    throw badRequest("A cluster with fewer than three members does not survive --delete-volumes.");
  if (voters < 3 && flags.outage !== true)
    throw badRequest("With fewer than three members, every fault takes the quorum. Add --outage to allow that.");
  const allowed = FAULTS.filter(({ flag }) => flag === undefined || flags[flag] === true);
  const round = allowed.filter(({ whom }) => voters > 1 || whom === "the leader");
  if ((flags.faults ?? Infinity) < fewestFaults(round))
    throw badRequest(`The faults that you asked for need --faults ${fewestFaults(round)} or more.`);
  return round.slice(0, flags.faults);
}

/** The length of the shortest run that has all faults for which the user gave a flag. */
export function fewestFaults(round: readonly Fault[]): number {
  return Math.max(1, round.findLastIndex(({ flag }) => flag !== undefined) + 1);
}

/** The names of the members that a fault takes down. `draw` is a random number from [0, 1). */
export function victimsOf(
  { whom }: Fault,
  members: readonly Pick<MemberEntry, "name" | "leader">[],
  draw: number,
): readonly string[] {
  const names = members.toSorted((a, b) => Number(b.leader) - Number(a.leader)).map(({ name }) => name);
  if (whom === "a follower") return names.splice(1 + Math.floor(draw * (names.length - 1)), 1);
  const counts = { "the leader": 1, "a majority": Math.floor(names.length / 2) + 1, "all members": names.length };
  return names.slice(0, counts[whom]);
}
