import { expect, it } from "vitest";
import {
  accepted,
  campaign,
  chosen,
  entriesOf,
  learned,
  Boot,
  promised,
  snapshotHandle,
  stream,
  ballot,
} from "../fixtures.ts";
import { type Operation, SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";

const walSync = ({ kind, path }: Operation): boolean => kind === "datasync" && path.endsWith("1.wal");
const walWrite = ({ kind, path }: Operation): boolean => kind === "write" && path.endsWith("1.wal");

it("recovers all records after a restart", async () => {
  const disk = new SimulatedDisk();
  const first = await Boot.start(disk);
  expect(first.recovered).toEqual({
    promised: { round: 0, memberId: "0".repeat(32) },
    ownRound: 0,
    snapshot: null,
    entries: [],
    chosenThrough: 0,
  });
  await first.keep(
    promised(3),
    campaign(4),
    accepted(1, 4, "one"),
    accepted(2, 4, "two"),
    learned(4, "four"),
    accepted(1, 5, "uno"),
  );
  await first.keep(chosen(2), { type: "probe" });
  await first.storage.close();
  const second = await Boot.start(disk);
  expect(second.storage.identity).toEqual(first.storage.identity);
  expect(entriesOf(second.recovered)).toEqual(["1:learned:uno", "2:learned:two", "4:learned:four"]);
  expect(entriesOf(second.storage.recovered)).toEqual(["4:learned:four"]);
  expect(second.recovered).toMatchObject({ promised: ballot(5), ownRound: 4, chosenThrough: 2 });
  second.storage.forgetEntries();
  expect(second.storage.recovered).toMatchObject({ entries: [], chosenThrough: 2 });
});

it("recovers a record after a power loss once it was reported durable", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(accepted(1, 1, "kept"));
  disk.losePower(0);
  expect(entriesOf((await Boot.start(disk)).recovered)).toEqual(["1:1:kept"]);
});

it("makes all records that arrive during a sync durable with one further sync (group commit)", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  const held = disk.hold(walSync);
  boot.append(promised(1));
  await held.reached;
  for (let round = 2; round <= 50; round++) boot.append(promised(round));
  const before = disk.count(walSync);
  held.release();
  await boot.recorder.reached(50);
  expect(boot.recorder.durableCalls).toEqual([1, 50]);
  expect(disk.count(walSync) - before).toBe(1);
  expect(boot.recorder.samples.map(({ records }) => records)).toEqual([1, 49]);
});

it("puts appends of the same turn into one batch", async () => {
  const boot = await Boot.start(new SimulatedDisk());
  boot.append(promised(1));
  boot.append(promised(2));
  await boot.recorder.reached(2);
  expect(boot.recorder.durableCalls).toEqual([2]);
});

it("reports a record as durable only after its sync", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  const held = disk.hold(walSync);
  boot.append(promised(1));
  await held.reached;
  await new Promise((resolve) => setImmediate(resolve));
  expect(boot.recorder.durableCalls).toEqual([]);
  held.release();
  await boot.recorder.reached(1);
});

it("writes a batch only after the sync of the previous one", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk, { segmentBytes: 64 * 1024 });
  for (let round = 1; round <= 20; round++) {
    boot.append(accepted(round, round, new Uint8Array(600)));
    await undefined;
  }
  await boot.recorder.reached(20);
  const calls = disk.trace.filter((operation) => walWrite(operation) || walSync(operation)).map(({ kind }) => kind);
  expect(calls.filter((_, index) => index % 2 === 0).every((kind) => kind === "write")).toBe(true);
  expect(calls.filter((_, index) => index % 2 === 1).every((kind) => kind === "datasync")).toBe(true);
});

it("splits queued records into batches of the maximum size", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk, { segmentBytes: 64 * 1024, maxBatchBytes: 2000 });
  boot.append(...[1, 2, 3, 4, 5].map((at) => accepted(at, 1, new Uint8Array(800))));
  await boot.recorder.reached(5);
  expect(boot.recorder.durableCalls).toEqual([2, 4, 5]);
});

it("accepts a record that is larger than a segment", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(accepted(1, 1, new Uint8Array(20_000).fill(7)), accepted(2, 1, "next"));
  disk.losePower(0);
  const entries = (await Boot.start(disk)).recovered.entries;
  expect(entries.map(({ value }) => value.length)).toEqual([20_000, 4]);
});

it("confirms the sync of the last batch once when the WAL is idle", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(promised(1));
  const syncs = boot.storage.stats().syncs;
  await boot.idle();
  expect(boot.storage.stats().syncs).toBe(syncs + 1);
  expect(boot.clock.pending).toBe(0);
  expect(boot.recorder.durableCalls).toEqual([1]);
});

it("keeps the promise and the own round when old segments are deleted (rule 21, promise outlives the log)", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(campaign(8), promised(9));
  for (let at = 1; at <= 30; at++) await boot.keep(accepted(at, 2, new Uint8Array(1500)), chosen(at));
  expect(boot.storage.stats().segments).toBeGreaterThan(3);
  await boot.storage.writeSnapshot(snapshotHandle(29), stream(new Uint8Array(10)));
  expect(boot.storage.stats().segments).toBe(1);
  expect(disk.paths().some((path) => path.endsWith("0000000001.wal"))).toBe(false);
  disk.losePower(0);
  const { recovered } = await Boot.start(disk);
  expect(recovered).toMatchObject({ promised: ballot(9), ownRound: 8, chosenThrough: 30 });
  expect(recovered.entries.map(({ slot }) => slot)).toEqual([30]);
});

it("keeps a segment with a slot above the snapshot, and all later segments", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  for (const at of [1, 2, 40, 3, 4]) await boot.keep(accepted(at, 1, new Uint8Array(7000)));
  const before = boot.storage.stats().segments;
  await boot.storage.writeSnapshot(snapshotHandle(20), stream());
  expect(boot.storage.stats().segments).toBe(before - 2);
  disk.losePower(0);
  expect((await Boot.start(disk)).recovered.entries.map(({ slot }) => slot)).toEqual([40]);
});

it("deletes a segment only after the header of the next one is durable", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(promised(9), accepted(1, 2, new Uint8Array(7000)));
  const isHeader = ({ kind, path }: Operation): boolean => kind === "datasync" && path.endsWith("2.wal");
  while (disk.count(isHeader) === 0) await undefined;
  const held = disk.hold(isHeader);
  boot.append(accepted(2, 2, new Uint8Array(7000)));
  await held.reached;
  await boot.storage.writeSnapshot(snapshotHandle(5), stream());
  disk.losePower(0);
  expect((await Boot.start(disk)).recovered.promised).toEqual(ballot(9));
});

it("writes a batch to a new segment when its sync fails, and reports it as durable only after that", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(accepted(1, 1, "before"));
  disk.fail = walSync;
  await boot.keep(accepted(2, 1, "rewritten"));
  disk.fail = () => false;
  await boot.keep(accepted(3, 1, "after"));
  expect(boot.recorder.failures).toEqual([]);
  expect(boot.recorder.repeated).toMatchObject([{ code: "EIO" }]);
  disk.losePower(0);
  expect(entriesOf((await Boot.start(disk)).recovered)).toEqual(["1:1:before", "2:1:rewritten", "3:1:after"]);
});

it("reports a failure once, and nothing as durable after it, when the second write fails too", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(promised(1));
  disk.fail = ({ kind }) => kind === "datasync";
  boot.append(promised(2));
  await boot.recorder.failed();
  disk.fail = () => false;
  boot.append(promised(3));
  await boot.storage.close();
  expect(boot.recorder.failures).toHaveLength(1);
  expect(boot.recorder.durableCalls).toEqual([1]);
  expect((await Boot.start(disk)).recovered.promised.round).toBeLessThan(3);
});

it("writes a batch again at the next start when its sync failed and only the page cache has it", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(promised(1));
  disk.fail = ({ kind }) => kind === "datasync";
  boot.append(promised(2));
  await boot.recorder.failed();
  disk.fail = () => false;
  disk.kill();
  expect((await Boot.start(disk)).recovered.promised).toEqual(ballot(2));
  disk.losePower(0);
  expect((await Boot.start(disk)).recovered.promised).toEqual(ballot(2));
});

it("makes everything that a start reads durable before the start completes (rule 5b, sync what was read)", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  const held = disk.hold(walSync);
  boot.append(promised(7));
  await held.reached;
  disk.kill();
  expect((await Boot.start(disk)).recovered.promised).toEqual(ballot(7));
  disk.losePower(0);
  expect((await Boot.start(disk)).recovered.promised).toEqual(ballot(7));
});

it("leaves no old segments behind after many restarts", async () => {
  const disk = new SimulatedDisk();
  await (await Boot.start(disk)).storage.close();
  for (let restart = 0; restart < 20; restart++) {
    const boot = await Boot.start(disk);
    if (restart % 3 === 0) disk.kill();
    else await boot.storage.close();
  }
  expect(disk.paths().filter((path) => path.endsWith(".wal")).length).toBeLessThanOrEqual(3);
});

it("counts the records of a directory across restarts", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(promised(1), promised(2));
  await boot.storage.close();
  const second = await Boot.start(disk);
  await second.keep(promised(3));
  expect(second.storage.stats().records).toBe(3);
});

it("writes queued records before it closes", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  boot.append(promised(5));
  await boot.storage.close();
  disk.losePower(0);
  expect((await Boot.start(disk)).recovered.promised).toEqual(ballot(5));
});

it("leaves no gap in the WAL when the deletion of a segment fails", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  for (let at = 1; at <= 5; at++) await boot.keep(accepted(at, 1, new Uint8Array(7000)));
  disk.fail = ({ kind, path }) => kind === "remove" && path.endsWith("1.wal");
  await expect(boot.storage.writeSnapshot(snapshotHandle(2), stream())).rejects.toThrow("EIO");
  disk.fail = () => false;
  await boot.storage.writeSnapshot(snapshotHandle(4), stream());
  disk.losePower(0);
  expect((await Boot.start(disk)).recovered.entries.map(({ slot }) => slot)).toEqual([5]);
});
