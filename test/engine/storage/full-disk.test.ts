import { describe, expect, it } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { accepted, entriesOf, DIRECTORY, Boot, promised, snapshotHandle, stream } from "./fixtures.ts";

const SEGMENT = 8192;
const RESERVE = `${DIRECTORY}/wal/reserve`;
const filler = (at: number) => accepted(at, 1, new Uint8Array(1_500).fill(at));

/** Lets background tasks run until they all wait for something. */
async function runBackgroundTasks(): Promise<void> {
  for (let turn = 0; turn < 2_000; turn++) await undefined;
}

/** A member whose disk has space for its first segment, the next one and the reserve, and for nothing else. */
async function startOnSmallDisk(): Promise<{ disk: SimulatedDisk; boot: Boot }> {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await runBackgroundTasks();
  disk.capacityBytes = disk.usedBytes;
  return { disk, boot };
}

/** Appends until the storage reports a full disk. Returns the number of records. */
async function fill(boot: Boot): Promise<number> {
  let count = 0;
  while (!boot.storage.stats().full) {
    await boot.keep(filler(++count));
    await runBackgroundTasks();
  }
  return count;
}

describe("a full disk", () => {
  it("is reported when no new segment can be allocated, and the WAL still accepts records", async () => {
    const { boot } = await startOnSmallDisk();
    expect(boot.recorder.space).toEqual([]);
    const count = await fill(boot);
    expect(boot.recorder.space).toEqual([true]);
    expect(boot.storage.stats().scarce).toBe(false);
    for (let at = count + 1; at < count + 6; at++) await boot.keep(filler(at));
    expect(boot.recorder.failures).toEqual([]);
  });

  it("becomes scarce, then records wait, and none is lost when there is space again", async () => {
    const { disk, boot } = await startOnSmallDisk();
    let at = await fill(boot);
    while (!boot.storage.stats().scarce) await boot.keep(filler(++at));
    for (let more = 0; more < 8; more++) boot.append(filler(++at));
    await runBackgroundTasks();
    expect(boot.recorder.durable).toBeLessThan(at);
    expect(boot.recorder.failures).toEqual([]);
    disk.capacityBytes = Number.POSITIVE_INFINITY;
    for (let second = 0; second < 3; second++) {
      boot.clock.advance(1_000);
      await runBackgroundTasks();
    }
    expect(boot.recorder.durable).toBe(at);
    expect(boot.recorder.space).toEqual([true, false]);
    expect(boot.storage.stats()).toMatchObject({ full: false, scarce: false });
    await boot.storage.close();
    expect(entriesOf((await Boot.start(disk)).recovered)).toHaveLength(at);
  });

  it("keeps the records in the reserve through a power loss", async () => {
    const disk = new SimulatedDisk();
    const boot = await Boot.start(disk);
    const reserve = `${DIRECTORY}/wal/reserve`;
    await boot.keep(accepted(1, 1, "first"));
    // The simulated disk needs no timers, so it has allocated the reserve by the next turn of the event loop.
    await new Promise((resolve) => setImmediate(resolve));
    expect(disk.paths()).toContain(reserve);
    disk.capacityBytes = 3 * 8192;
    let last = 1;
    while (disk.paths().includes(reserve)) await boot.keep(accepted(++last, 1, "more"));
    disk.losePower(0);
    disk.capacityBytes = Infinity;
    expect((await Boot.start(disk)).recovered.entries).toHaveLength(last);
  });

  it("does not use the reserve for a batch that is too large for it: that batch waits for space", async () => {
    const { disk, boot } = await startOnSmallDisk();
    const at = await fill(boot);
    boot.append(accepted(at + 1, 1, new Uint8Array(2 * SEGMENT).fill(7)));
    await runBackgroundTasks();
    expect(boot.recorder.durable).toBe(at);
    expect(disk.paths()).toContain(RESERVE);
    disk.capacityBytes = Number.POSITIVE_INFINITY;
    for (let second = 0; second < 3; second++) {
      boot.clock.advance(1_000);
      await runBackgroundTasks();
    }
    expect(boot.recorder.durable).toBe(at + 1);
    await boot.storage.close();
    expect(entriesOf((await Boot.start(disk)).recovered)).toHaveLength(at + 1);
  });

  it("is checked for space once a second", async () => {
    const { disk, boot } = await startOnSmallDisk();
    await fill(boot);
    boot.clock.advance(1_000);
    await runBackgroundTasks();
    expect(boot.storage.stats().full).toBe(true);
    disk.capacityBytes += SEGMENT;
    boot.clock.advance(1_000);
    await runBackgroundTasks();
    expect(boot.recorder.space).toEqual([true, false]);
  });

  it("lets a member start with the reserve, and without it fails with SYNOD_ERR_NO_SPACE", async () => {
    const { disk, boot } = await startOnSmallDisk();
    const count = await fill(boot);
    await boot.storage.close();
    // Another program takes the space that deleted files free.
    disk.capacityBytes -= SEGMENT;
    const second = await Boot.start(disk);
    expect(entriesOf(second.recovered)).toHaveLength(count);
    await second.keep(promised(7));
    await second.storage.close();
    expect(disk.paths()).not.toContain(RESERVE);
    disk.capacityBytes = 0;
    const error = await Boot.start(disk).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(SynodError);
    expect(error).toMatchObject({ code: "SYNOD_ERR_NO_SPACE" });
    disk.capacityBytes = Number.POSITIVE_INFINITY;
    expect((await Boot.start(disk)).recovered.promised.round).toBe(7);
  });

  it("lets a member restart any number of times while a snapshot covers its WAL", async () => {
    const { disk, boot } = await startOnSmallDisk();
    const count = await fill(boot);
    disk.capacityBytes += 1_000;
    await boot.storage.writeSnapshot(snapshotHandle(count), stream(new Uint8Array(10)));
    await boot.storage.close();
    for (let start = 0; start < 5; start++) {
      const next = await Boot.start(disk);
      await next.keep(promised(start + 2));
      await runBackgroundTasks();
      await next.storage.close();
    }
  });

  it("keeps the reserve when a start finds the preallocated segment of the previous boot", async () => {
    const { disk, boot } = await startOnSmallDisk();
    await boot.storage.close();
    const next = await Boot.start(disk);
    await next.keep(promised(2));
    expect(disk.paths()).toContain(RESERVE);
    next.clock.advance(1_000);
    await runBackgroundTasks();
    expect(next.storage.stats().full).toBe(false);
  });

  it("gets space from segments that a snapshot covers as soon as the WAL opens a new one", async () => {
    const { disk, boot } = await startOnSmallDisk();
    for (const at of [1, 2, 3]) await boot.keep(filler(at));
    disk.capacityBytes += 1_000;
    await boot.storage.writeSnapshot(snapshotHandle(3), stream(new Uint8Array(10)));
    const first = `${DIRECTORY}/wal/0000000001.wal`;
    expect(disk.paths()).toContain(first);
    for (let round = 2; disk.paths().includes(first); round++) {
      expect(round).toBeLessThan(40);
      await boot.keep(promised(round));
      await runBackgroundTasks();
    }
    boot.clock.advance(1_000);
    await runBackgroundTasks();
    expect(boot.storage.stats().full).toBe(false);
  });

  it("deletes the partial file of a snapshot that does not fit", async () => {
    const { disk, boot } = await startOnSmallDisk();
    await boot.keep(filler(1));
    await expect(boot.storage.writeSnapshot(snapshotHandle(1), stream(new Uint8Array(200_000)))).rejects.toMatchObject({
      code: "ENOSPC",
    });
    expect(disk.paths().filter((path) => path.includes("snap"))).toEqual([]);
    await boot.keep(filler(2));
  });

  it("does not block a close while a batch waits for space", async () => {
    const { boot } = await startOnSmallDisk();
    let at = await fill(boot);
    for (let more = 0; more < 20; more++) boot.append(filler(++at));
    await runBackgroundTasks();
    await boot.storage.close();
    expect(boot.recorder.durable).toBeLessThan(at);
  });
});

it.each([
  ["that is not blank", new Uint8Array(SEGMENT).fill(1, 100, 101)],
  ["with another size", new Uint8Array(SEGMENT - 512)],
])("replaces a reserve %s", async (_what, bytes) => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.storage.close();
  disk.plant(RESERVE, bytes);
  await Boot.start(disk);
  await runBackgroundTasks();
  expect(disk.contents(RESERVE)).toEqual(new Uint8Array(SEGMENT));
});

it("recovers every durable record after a power loss on disks that fill up and empty (300 seeds)", async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed);
    const disk = new SimulatedDisk(seed);
    let kept = 0;
    let at = 0;
    for (let number = 0; number < 4; number++) {
      const boot = await Boot.start(disk).catch((error: unknown) => error);
      if (!(boot instanceof Boot)) {
        expect(boot, `seed ${seed}`).toMatchObject({ code: "SYNOD_ERR_NO_SPACE" });
        disk.capacityBytes = Number.POSITIVE_INFINITY;
        continue;
      }
      const found = boot.recovered.entries.map(({ slot }) => Number(slot));
      expect(found, `seed ${seed} boot ${number}`).toEqual(
        Array.from({ length: found.length }, (_, index) => index + 1),
      );
      expect(found.length, `seed ${seed} boot ${number}`).toBeGreaterThanOrEqual(kept);
      at = found.length;
      for (let step = 0; step < 25; step++) {
        if (random.chance(0.15)) disk.capacityBytes = disk.usedBytes + random.integer(0, 2 * SEGMENT);
        if (random.chance(0.2)) boot.clock.advance(1_000);
        boot.append(filler(++at));
        for (let turn = random.integer(0, 60); turn > 0; turn--) await undefined;
      }
      kept = found.length + boot.recorder.durable;
      if (random.chance(0.5)) disk.kill();
      else disk.losePower();
    }
  }
});
