import { expect, it } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { corruptSomething } from "../../../src/simulation/simulator/disk-corruption.ts";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { accepted, BOOTSTRAP, Boot } from "../../engine/storage/fixtures.ts";

const SLOTS = 12;
const CORRUPTIONS = 3_000;
const NOTICED = ["SYNOD_ERR_CORRUPT", "SYNOD_ERR_FENCED"];

/** A member's disk after a power loss: every slot was durable, and no end marker covers the last batch. */
async function usedDisk(random: SeededRandom): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk, { segmentBytes: 4096 });
  await boot.storage.saveBootstrap(BOOTSTRAP);
  for (let slot = 1; slot <= SLOTS; slot++)
    await boot.keep(accepted(slot, 1, new Uint8Array(random.integer(1, 900)).fill(slot)));
  disk.losePower(0);
  return disk;
}

/** How many slots the next boot finds. Null: it detects the corruption. */
async function slotsFound(disk: SimulatedDisk): Promise<number | null> {
  try {
    return (await Boot.start(disk)).recovered.entries.length;
  } catch (error) {
    if (error instanceof SynodError && NOTICED.includes(error.code)) return null;
    throw error;
  }
}

it("causes only corruption that a starting member detects, or that loses nothing durable (rule 14, corrupt disk)", async () => {
  const random = new SeededRandom(1);
  const outcomes = new Map<number | null, number>();
  let disk = await usedDisk(random);
  for (let corruption = 0; corruption < CORRUPTIONS; corruption++) {
    if (corruption % 50 === 0) disk = await usedDisk(random);
    const corrupt = disk.clone();
    corruptSomething(corrupt, random);
    const found = await slotsFound(corrupt);
    outcomes.set(found, (outcomes.get(found) ?? 0) + 1);
  }
  expect([...outcomes.keys()].toSorted()).toEqual([SLOTS, null].toSorted());
  expect(outcomes.get(null)).toBeGreaterThan(CORRUPTIONS / 2);
});
