import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import type { Fault } from "./fault.ts";

/** All faults, in an order that depends only on the seed. */
export function inSeededOrder(faults: readonly Fault[], seed: number): readonly Fault[] {
  const random = new SeededRandom(seed);
  const left = [...faults];
  return faults.map(() => left.splice(random.below(left.length), 1)[0] as Fault);
}

/** The faults that fit into `timeMs` by their usual duration, in the same order. Skips one that is too long. */
export function fitting(faults: readonly Fault[], timeMs: number): readonly Fault[] {
  let leftMs = timeMs;
  return faults.filter(({ usualMs }) => {
    if (usualMs > leftMs) return false;
    leftMs -= usualMs;
    return true;
  });
}
