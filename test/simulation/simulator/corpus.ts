import type { PlanOverrides } from "../../../src/simulation/simulator/plan.ts";

/** Seeds that once failed, with their overrides. See docs/contributing/tests.md#gaps-of-the-simulator. */
export const CORPUS: readonly { readonly seed: number; readonly overrides: PlanOverrides }[] = [
  { seed: 163, overrides: {} },
  { seed: 6436, overrides: {} },
  { seed: 6297, overrides: {} },
  { seed: 795618585, overrides: {} },
  { seed: 990000623, overrides: { tenants: 0 } },
  { seed: 795654280, overrides: {} },
  { seed: 1100000071, overrides: { tenants: 0 } },
  { seed: 795945756, overrides: {} },
  { seed: 797554111, overrides: {} },
  { seed: 799293112, overrides: { tenants: 0 } },
  { seed: 799308037, overrides: {} },
  { seed: 1222, overrides: {} },
  { seed: 12106, overrides: {} },
  { seed: 244749, overrides: {} },
  { seed: 268435457, overrides: {} },
  { seed: 52, overrides: { latencyProfile: "slow" } },
  {
    seed: 500144,
    overrides: {
      faultPhaseMs: 2_000,
      keys: 1,
      without: ["clockStep", "cutOneWay", "isolateLeaders", "slowDisk", "transfer", "network"],
    },
  },
  {
    seed: 5719,
    overrides: {
      faultPhaseMs: 2_430,
      keys: 1,
      sessions: 0,
      unhealedPartition: "whole",
      without: [
        "clockStep",
        "cutOneWay",
        "cutBothWays",
        "isolateLeaders",
        "hungDisk",
        "failedSync",
        "bitFlip",
        "transfer",
      ],
    },
  },
  {
    seed: 795640310,
    overrides: {
      faultPhaseMs: 16_200,
      keys: 1,
      unhealedPartition: "whole",
      without: ["kill", "cutOneWay", "cutBothWays", "slowDisk", "fullDisk", "flap", "replace"],
    },
  },
];
