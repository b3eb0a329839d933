import { LAST_SEED } from "../../src/simulation/simulator/plan.ts";
import { familyOf, SIBLING_STEP } from "../../src/simulation/simulator/world.ts";

/** A bug that one of this many first seeds has found is common, so other seeds are likely to find it too. */
const COMMON = 100;

/**
 * The first `count` seeds to try for a bug, the most likely first. `known` found it before the code changed, so its
 * siblings have the faults that the bug needs.
 */
export function likelySeeds(known: number | null, count: number): number[] {
  const ordinary = Array.from({ length: count }, (_, index) => index + 1);
  if (known === null) return ordinary;
  const family = familyOf(known);
  const siblings = Array.from({ length: (LAST_SEED + 1) / SIBLING_STEP }, (_, index) => family + index * SIBLING_STEP);
  const first = family > COMMON ? siblings : siblings.flatMap((sibling, index) => [sibling, index + 1]);
  return [...new Set([known, ...first, ...ordinary])].slice(0, count);
}
