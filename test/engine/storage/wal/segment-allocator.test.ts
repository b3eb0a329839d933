import { expect, it } from "vitest";
import { SegmentAllocator } from "../../../../src/engine/storage/wal/segment-allocator.ts";
import { SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";
import { DIRECTORY } from "../fixtures.ts";

const MIB = 1024 * 1024;

/** `syncedMib` gets the size of the file at each of its syncs. */
async function start(syncMs: number, onSync = (): void => {}) {
  const fileSystem = new SimulatedDisk().fileSystem();
  await fileSystem.makeDirectory(DIRECTORY);
  const syncedMib: number[] = [];
  const open = fileSystem.open.bind(fileSystem);
  fileSystem.open = async (...args) => {
    const file = await open(...args);
    file.datasync = async () => {
      syncedMib.push((await file.size()) / MIB);
      onSync();
    };
    return file;
  };
  const timers = { nowMs: () => syncedMib.length * syncMs, schedule: () => () => {} };
  const options = { fileSystem, directory: DIRECTORY, segmentBytes: 6 * MIB, timers, onDiskFull: () => {} };
  return { allocator: new SegmentAllocator(options), syncedMib, fileSystem };
}

it.each([
  [1, [1, 2, 3, 4, 5, 6]],
  [1_000, [1, 4, 6]],
])("with syncs of %i ms, a new segment is synced at %j MiB", async (syncMs, sizes) => {
  const { allocator, syncedMib } = await start(syncMs);
  await allocator.take(1, 0);
  expect(syncedMib).toEqual(sizes);
});

it("a stop on a slow disk waits for one sync, and leaves no partial segment", async () => {
  const closed = Promise.withResolvers<void>();
  const { allocator, syncedMib, fileSystem } = await start(1_000, () => closed.resolve(allocator.close()));
  allocator.prepare(1);
  await closed.promise;
  expect([syncedMib, await fileSystem.list(DIRECTORY)]).toEqual([[1], []]);
});
