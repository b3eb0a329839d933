import { expect, it } from "vitest";
import { accepted, chosen, entriesOf, DIRECTORY, Boot, snapshotHandle, stream } from "../fixtures.ts";
import { SeededRandom } from "../../../../src/simulation/scenario/seeded-random.ts";
import { type Operation, SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";

const SNAPSHOTS = `${DIRECTORY}/snapshots`;

function snapshotsOn(disk: SimulatedDisk): string[] {
  return disk
    .paths()
    .filter((path) => path.startsWith(SNAPSHOTS))
    .map((path) => path.slice(SNAPSHOTS.length + 1));
}

it("reads back a snapshot of any size, written and read in pieces of any size", async () => {
  for (const size of [0, 1, 65_535, 65_536, 65_537, 300_000]) {
    const disk = new SimulatedDisk();
    const state = new SeededRandom(size).bytes(size);
    const boot = await Boot.start(disk);
    await boot.storage.writeSnapshot(
      snapshotHandle(7),
      stream(state.subarray(0, 10), state.subarray(10, 70_000), state.subarray(70_000)),
    );
    disk.losePower(0);
    const { storage } = await Boot.start(disk);
    const reader = await storage.openSnapshot();
    expect(reader?.handle).toEqual(snapshotHandle(7));
    expect(reader?.size).toBe(size);
    expect(Buffer.compare((await reader?.read(0, size)) ?? new Uint8Array(1), state)).toBe(0);
    const middle = await reader?.read(Math.floor(size / 3), Math.floor(size / 2));
    expect(
      Buffer.compare(
        middle ?? new Uint8Array(1),
        state.subarray(Math.floor(size / 3), Math.floor(size / 3) + Math.floor(size / 2)),
      ),
    ).toBe(0);
    expect(await reader?.read(size, 10)).toHaveLength(0);
    await reader?.close();
  }
});

it("keeps only the newest snapshot, and ignores one that is not newer", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.storage.writeSnapshot(snapshotHandle(5), stream(new Uint8Array(5)));
  await boot.storage.writeSnapshot(snapshotHandle(9), stream(new Uint8Array(9)));
  await boot.storage.writeSnapshot(snapshotHandle(9), stream(new Uint8Array(1)));
  await boot.storage.writeSnapshot(snapshotHandle(7), stream(new Uint8Array(7)));
  expect(snapshotsOn(disk)).toEqual(["9.snap"]);
  expect((await boot.storage.openSnapshot())?.size).toBe(9);
});

it("opens a snapshot at every moment while a newer one replaces it", async () => {
  const disk = new SimulatedDisk();
  const { storage } = await Boot.start(disk);
  await storage.writeSnapshot(snapshotHandle(5), stream(new Uint8Array(50)));
  const opened: Promise<unknown>[] = [];
  disk.latency = () => {
    opened.push(storage.openSnapshot().then((reader) => reader?.close().then(() => reader.handle.slot), String));
    return false;
  };
  await storage.writeSnapshot(snapshotHandle(9), stream(new Uint8Array(90)));
  expect(new Set(await Promise.all(opened))).toEqual(new Set([5, 9]));
});

it("lets a reader finish after a newer snapshot has replaced its own", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.storage.writeSnapshot(snapshotHandle(5), stream(new Uint8Array(50).fill(5)));
  const reader = await boot.storage.openSnapshot();
  await boot.storage.writeSnapshot(snapshotHandle(9), stream(new Uint8Array(90)));
  expect(await reader?.read(0, 50)).toEqual(new Uint8Array(50).fill(5));
  await reader?.close();
  await reader?.close();
});

it("ignores WAL entries that the snapshot covers, and keeps later ones", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(accepted(1, 1, "old"), accepted(5, 1, "old"), accepted(6, 2, "new"), chosen(3));
  await boot.storage.writeSnapshot(snapshotHandle(5), stream(new Uint8Array(5)));
  disk.losePower(0);
  const { recovered } = await Boot.start(disk);
  expect(entriesOf(recovered)).toEqual(["6:2:new"]);
  expect(recovered.chosenThrough).toBe(5);
  expect(recovered.snapshot?.slot).toBe(5);
});

it("rejects a new snapshot that does not read back as it was written", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.storage.writeSnapshot(snapshotHandle(5), stream(new Uint8Array(5)));
  const held = disk.hold(
    ({ kind, path }: Operation) => kind === "open" && path.endsWith("9.snap.tmp") && disk.paths().includes(path),
  );
  const written = boot.storage.writeSnapshot(snapshotHandle(9), stream(new Uint8Array(900)));
  const refused = expect(written).rejects.toMatchObject({ code: "SYNOD_ERR_CORRUPT" });
  await held.reached;
  const bytes = disk.contents(`${SNAPSHOTS}/9.snap.tmp`);
  bytes[500] = 1;
  disk.plant(`${SNAPSHOTS}/9.snap.tmp`, bytes);
  held.release();
  await refused;
  expect(snapshotsOn(disk)).toContain("5.snap");
  await boot.storage.writeSnapshot(snapshotHandle(9), stream(new Uint8Array(900)));
  expect(snapshotsOn(disk)).toEqual(["9.snap"]);
});

it("keeps the old snapshot when writing a new one fails half-way", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.storage.writeSnapshot(snapshotHandle(5), stream(new Uint8Array(5)));
  const broken = (async function* () {
    yield new Uint8Array(100);
    throw new Error("the sender went away");
  })();
  await expect(boot.storage.writeSnapshot(snapshotHandle(9), broken)).rejects.toThrow("the sender went away");
  disk.losePower(1);
  expect((await Boot.start(disk)).recovered.snapshot?.slot).toBe(5);
  expect(snapshotsOn(disk)).toEqual(["5.snap"]);
});

it("deletes older snapshots and segments only after the new one is synced, verified, renamed and its directory synced", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.storage.writeSnapshot(snapshotHandle(1), stream(new Uint8Array(5)));
  for (let at = 2; at <= 6; at++) await boot.keep(accepted(at, 1, new Uint8Array(7000)));
  disk.trace.length = 0;
  await boot.storage.writeSnapshot(snapshotHandle(5), stream(new Uint8Array(5)));
  const steps = disk.trace.map(({ kind, path }) => `${kind} ${path.slice(DIRECTORY.length + 1)}`);
  const order = [
    "datasync snapshots/5.snap.tmp",
    "read snapshots/5.snap.tmp",
    "rename snapshots/5.snap.tmp",
    "syncDirectory snapshots",
    "remove snapshots/1.snap",
    "remove wal/0000000001.wal",
  ].map((step) => steps.indexOf(step));
  expect(order).toEqual(order.toSorted((a, b) => a - b));
  expect(order.every((index) => index >= 0)).toBe(true);
});

it("appends records while a snapshot is written", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  let acknowledged = 0;
  const slow = (async function* () {
    for (let at = 1; at <= 10; at++) {
      yield new Uint8Array(40_000);
      await boot.keep(accepted(at, 1, "during"));
      acknowledged = at;
    }
  })();
  await boot.storage.writeSnapshot(snapshotHandle(3), slow);
  expect(acknowledged).toBe(10);
  disk.losePower(0);
  expect((await Boot.start(disk)).recovered.entries.map(({ slot }) => slot)).toEqual([4, 5, 6, 7, 8, 9, 10]);
});

it("counts the record bytes since the last snapshot, even after a restart", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(accepted(1, 1, new Uint8Array(1000)));
  expect(boot.storage.stats().bytesSinceSnapshot).toBeGreaterThan(1000);
  await boot.storage.writeSnapshot(snapshotHandle(1), stream());
  expect(boot.storage.stats().bytesSinceSnapshot).toBe(0);
  await boot.keep(accepted(2, 1, new Uint8Array(2000)));
  await boot.storage.close();
  const { bytesSinceSnapshot } = (await Boot.start(disk)).storage.stats();
  expect(bytesSinceSnapshot).toBeGreaterThan(2000);
  expect(bytesSinceSnapshot).toBeLessThan(3000);
});

it("starts from the snapshot with the highest slot when a crash has left an older one", async () => {
  const disk = new SimulatedDisk();
  const { storage } = await Boot.start(disk);
  await storage.writeSnapshot(snapshotHandle(9), stream(Uint8Array.of(1)));
  const older = disk.contents(`${SNAPSHOTS}/9.snap`);
  await storage.writeSnapshot(snapshotHandle(10), stream(Uint8Array.of(2)));
  disk.losePower(0);
  disk.plant(`${SNAPSHOTS}/9.snap`, older);
  expect((await Boot.start(disk)).recovered.snapshot?.slot).toBe(10);
});

it("refuses a snapshot that has the name of another slot", async () => {
  const disk = new SimulatedDisk();
  const { storage } = await Boot.start(disk);
  await storage.writeSnapshot(snapshotHandle(7), stream(Uint8Array.of(1)));
  disk.losePower(0);
  disk.plant(`${SNAPSHOTS}/8.snap`, disk.contents(`${SNAPSHOTS}/7.snap`));
  await expect(Boot.start(disk)).rejects.toMatchObject({ code: "SYNOD_ERR_CORRUPT" });
});

it("does not give a snapshot to a new member when all other files are gone", async () => {
  const disk = new SimulatedDisk();
  const { storage } = await Boot.start(disk);
  await storage.writeSnapshot(snapshotHandle(7), stream(Uint8Array.of(1)));
  const bare = new SimulatedDisk();
  bare.plant(`${SNAPSHOTS}/7.snap`, disk.contents(`${SNAPSHOTS}/7.snap`));
  await expect(Boot.start(bare)).rejects.toMatchObject({ code: "SYNOD_ERR_CORRUPT" });
  expect(bare.paths().filter((path) => path.endsWith("identity.json"))).toEqual([]);
});
