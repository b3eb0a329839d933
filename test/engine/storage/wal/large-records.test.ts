import { expect, it } from "vitest";
import { SeededRandom } from "../../../../src/simulation/scenario/seeded-random.ts";
import { SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";
import { accepted, Boot } from "../fixtures.ts";

it.each([100_000, 1_100_000])("keeps a record of %i bytes, which exceeds its segment and all buffers", async (size) => {
  const disk = new SimulatedDisk();
  const value = new SeededRandom(size).bytes(size);
  const boot = await Boot.start(disk, { maxBatchBytes: 1_000 });
  await Promise.race([boot.keep(accepted(1, 1, value)), boot.recorder.failed()]);
  expect([boot.recorder.failures, boot.recorder.repeated]).toEqual([[], []]);
  disk.losePower(0);
  const { entries } = (await Boot.start(disk)).recovered;
  expect(entries.map((entry) => Buffer.compare(entry.value, value))).toEqual([0]);
});
