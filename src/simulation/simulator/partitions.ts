import type { SeededRandom } from "../scenario/seeded-random.ts";

/**
 * Shapes of network partitions around one member:
 *
 * - whole: no partition.
 * - alone: the member is cut off from all others.
 * - minority: it is cut off together with as many others as possible without forming a quorum.
 * - split: two groups of any size.
 * - hub: the others can reach only one central member.
 * - bridge: two groups, and one member that reaches both.
 * - chain: each reaches only its neighbors.
 * - deaf: the member receives nothing.
 * - mute: the member's messages reach nobody.
 */
export const SHAPES = ["whole", "alone", "minority", "split", "hub", "bridge", "chain", "deaf", "mute"] as const;
export type Shape = (typeof SHAPES)[number];

/** One direction between two members. */
export type Path = readonly [from: number, to: number];

/** The paths that a partition of this shape around `member` cuts. */
export function cutPaths(shape: Shape, members: readonly number[], member: number, random: SeededRandom): Path[] {
  const others = shuffled(
    members.filter((other) => other !== member),
    random,
  );
  const reaches = reachability(shape, [member, ...others], random);
  return [member, ...others].flatMap((from) =>
    [member, ...others].filter((to) => to !== from && !reaches(from, to)).map((to): Path => [from, to]),
  );
}

/**
 * Returns a function that says whether messages get from one member to another in a partition of this shape. `order`
 * begins with the member at the center of the partition; the rest are in random order.
 */
function reachability(
  shape: Shape,
  order: readonly number[],
  random: SeededRandom,
): (from: number, to: number) => boolean {
  const size = order.length;
  const member = order[0];
  const place = (of: number): number => order.indexOf(of);
  const sameSide =
    (end: number) =>
    (from: number, to: number): boolean =>
      place(from) < end === place(to) < end;
  switch (shape) {
    case "whole":
      return () => true;
    case "alone":
      return sameSide(1);
    case "minority":
      return sameSide(Math.max(1, Math.floor((size - 1) / 2)));
    case "split":
      return sameSide(random.integer(1, Math.max(1, size - 1)));
    case "hub":
      return (from, to) => from === order.at(-1) || to === order.at(-1);
    case "bridge": {
      const sides = sameSide(random.integer(1, Math.max(1, size - 1)));
      return (from, to) => from === order.at(-1) || to === order.at(-1) || sides(from, to);
    }
    case "chain":
      return (from, to) => Math.abs(place(from) - place(to)) === 1;
    case "deaf":
      return (_, to) => to !== member;
    case "mute":
      return (from) => from !== member;
  }
}

/** Whether some member reaches a majority in both directions, itself included. Without one there can be no progress. */
export function hasQuorumConnected(paths: readonly Path[], members: readonly number[]): boolean {
  return members.some((member) => reaches(paths, members, member).length > members.length / 2);
}

/** The members that `member` reaches in both directions, itself included. */
export function reaches(paths: readonly Path[], members: readonly number[], member: number): number[] {
  const cut = new Set(paths.flatMap(([from, to]) => (from === member ? [to] : to === member ? [from] : [])));
  return members.filter((other) => other === member || !cut.has(other));
}

function shuffled<T>(items: T[], random: SeededRandom): T[] {
  for (let left = items.length; left > 1; left--) {
    const other = random.below(left);
    [items[left - 1], items[other]] = [items[other] as T, items[left - 1] as T];
  }
  return items;
}
