// The traffic of features whose cost has been, or could easily become, out of proportion. `bench/features` measures it.
import { afterAll, expect, it } from "vitest";
import type { Feature } from "../../bench/features/feature.ts";
import { installCommand, measure } from "../../bench/features/measure.ts";
import { FEATURES } from "../../bench/features/table.ts";
import { startCluster } from "../../src/local/testing/index.ts";
import { findTool } from "../../tools/install/path.ts";
import { Scratch } from "../harness/program.ts";

const [scratch, cluster] = [new Scratch(), await startCluster()];
const env = installCommand(scratch.directory());
afterAll(() => cluster.close().finally(() => scratch.clean()));

it.skipIf(findTool("time") === null).for([
  ["sharePartitions", 10, 12_000, 8],
  ["withLock", 50, 700, 5],
  ["mirror, follow", 2_000, 250, 0.2],
  ["kv import", 2_000, 450, 0.03],
  ["kv apply", 2_000, 450, 0.02],
  ["kv revert", 2_000, 850, 0.02],
  ["locks", 1_000, 180, 0.02],
  ["lease list", 1_000, 180, 0.2],
] as const)(
  "%s of size %i takes at most %i bytes and %f round trips for an item (needs time)",
  async ([id, size, bytes, roundTrips]) => {
    const target = { name: "synod", url: `${cluster.endpoints[0]}`, cpuSeconds: () => 0 } as const;
    const costs = await measure(FEATURES.find((feature) => feature.id === id) as Feature, size, target, env);
    expect(costs.bytes).toBeGreaterThan(bytes / 4);
    expect(costs.bytes).toBeLessThanOrEqual(bytes);
    expect(costs.roundTrips).toBeLessThanOrEqual(roundTrips);
  },
);
