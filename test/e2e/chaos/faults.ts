import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { DISK_FAULTS } from "./disk-faults.ts";
import type { Fault } from "./fault.ts";
import { FREEZE_FAULTS } from "./freeze-faults.ts";
import { IMAGE_FAULTS } from "./image-faults.ts";
import { NETWORK_FAULTS } from "./network-faults.ts";
import { OBJECT_FAULTS } from "./object-faults.ts";
import { PART_FAULTS } from "./part-faults.ts";
import { SCALE_FAULTS } from "./scale-faults.ts";

/** The faults that `synod chaos` does not have. */
const FAULTS: readonly Fault[] = [
  ...SCALE_FAULTS,
  ...NETWORK_FAULTS,
  ...FREEZE_FAULTS,
  ...DISK_FAULTS,
  ...PART_FAULTS,
  ...OBJECT_FAULTS,
  ...IMAGE_FAULTS,
];

/** All faults, in an order that depends only on the seed. */
export function shuffledFaults(seed: number): readonly Fault[] {
  const random = new SeededRandom(seed);
  const left = [...FAULTS];
  return FAULTS.map(() => left.splice(random.below(left.length), 1)[0] as Fault);
}
