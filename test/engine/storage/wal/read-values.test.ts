import * as fc from "fast-check";
import { expect, it } from "vitest";
import { slot } from "../../../../src/paxos/ids.ts";
import { SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";
import { accepted, Boot, chosen, learned, snapshotHandle, stream, text } from "../fixtures.ts";

const FIRST_SEGMENT = "/data/wal/0000000001.wal";

async function read(boot: Boot, from: number, through: number, maxBytes = Infinity): Promise<string[]> {
  const values = await boot.storage.readValues(slot(from), slot(through), maxBytes);
  return values.map((value) => new TextDecoder().decode(value));
}

it("reads the values of many batches at once, up to a slot or a size", async () => {
  const boot = await Boot.start(new SimulatedDisk());
  await boot.keep(accepted(1, 1, "one"), accepted(2, 1, "two"));
  await boot.keep(chosen(2));
  await boot.keep(learned(3, "three"), accepted(4, 1, "four"));
  expect(await read(boot, 2, 9)).toEqual(["two", "three", "four"]);
  expect(await read(boot, 1, 3)).toEqual(["one", "two", "three"]);
  expect(await read(boot, 1, 4, 6)).toEqual(["one", "two"]);
  expect(await read(boot, 3, 4, 1)).toEqual(["three"]);
});

it("reads the value that was written last, whatever the order of the slots and across restarts", async () => {
  const slots = fc.tuple(fc.integer({ min: 1, max: 12 }), fc.integer({ min: 1, max: 4 }));
  const step = fc.oneof({ weight: 6, arbitrary: fc.array(slots, { minLength: 1, maxLength: 3 }) }, fc.constant(null));
  const property = fc.property(fc.array(step, { maxLength: 25, size: "max" }), async (steps) => {
    const disk = new SimulatedDisk();
    let boot = await Boot.start(disk, { segmentBytes: 4_096 });
    const newest = new Map<number, string>();
    let written = 0;
    for (const batch of steps) {
      if (batch === null) {
        disk.kill();
        boot = await Boot.start(disk, { segmentBytes: 4_096 });
        continue;
      }
      const inOrder = batch.flatMap(([first, count]) => Array.from({ length: count }, (_, index) => first + index));
      const entries = inOrder.map((at) => [at, `value ${written++}`] as const);
      for (const [at, value] of entries) newest.set(at, value);
      await boot.keep(...entries.map(([at, value]) => accepted(at, 1, value)));
    }
    for (const from of newest.keys()) {
      const values = await read(boot, from, 99);
      expect(values.length).toBeGreaterThan(0);
      expect(values).toEqual(values.map((_, index) => newest.get(from + index)));
    }
  });
  await fc.assert(property, { numRuns: 60 });
});

it("reads several runs of 256 KiB at a time from a large segment, as far as they fit", async () => {
  const boot = await Boot.start(new SimulatedDisk(), { segmentBytes: 1024 * 1024 });
  for (let at = 1; at <= 80; at++) await boot.keep(accepted(at, 1, "x".repeat(10_000)));
  expect(await read(boot, 1, 80, 400_000)).toHaveLength(25);
  expect(await read(boot, 1, 80, 600_000)).toHaveLength(50);
});

it("does not depend on the old copy of the last batch before a restart, whose sync may have failed", async () => {
  const disk = new SimulatedDisk();
  const first = await Boot.start(disk);
  await first.keep(accepted(1, 1, "one"));
  await first.keep(accepted(2, 1, "two"));
  disk.kill();
  const second = await Boot.start(disk);
  disk.corrupt(FIRST_SEGMENT, new Uint8Array(512), 1_024);
  expect([await read(second, 1, 2), await read(second, 2, 2)]).toEqual([["one"], ["two"]]);
});

it.each([
  ["a flipped byte", text("x"), 600],
  ["a sector of zeros", new Uint8Array(512), 512],
])("reports %s as corruption", async (_, bytes, position) => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(accepted(1, 1, "one"));
  disk.corrupt(FIRST_SEGMENT, bytes, position);
  await expect(read(boot, 1, 1)).rejects.toMatchObject({ code: "SYNOD_ERR_CORRUPT", details: { offset: 512 } });
});

it("returns nothing for a slot that a snapshot covers, even if its segment is deleted during the read", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk, { segmentBytes: 2_048 });
  for (let at = 1; at <= 6; at++) await boot.keep(accepted(at, 1, `value ${at}`));
  let resume = (): void => {};
  disk.latency = ({ kind, path }, proceed) => {
    if (kind !== "open" || path !== FIRST_SEGMENT) return false;
    resume = proceed;
    return true;
  };
  const reading = read(boot, 1, 6);
  await boot.storage.writeSnapshot(snapshotHandle(5), stream(text("state")));
  expect(disk.paths()).not.toContain(FIRST_SEGMENT);
  resume();
  expect([await reading, await read(boot, 5, 6), await read(boot, 6, 6)]).toEqual([[], [], ["value 6"]]);
});

it("deletes no segment before the first snapshot, not even one without entries", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk, { segmentBytes: 4_096 });
  for (let probes = 0; probes < 300; probes++) await boot.keep({ type: "probe" });
  boot.storage.keepLog(null);
  await boot.keep(accepted(1, 1, "one"));
  disk.kill();
  expect(await read(await Boot.start(disk, { segmentBytes: 4_096 }), 1, 1)).toEqual(["one"]);
});
