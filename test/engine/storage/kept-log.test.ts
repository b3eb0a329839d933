import { expect, it } from "vitest";
import { slot } from "../../../src/paxos/ids.ts";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { accepted, Boot, chosen, learned, snapshotHandle, stream, text } from "./fixtures.ts";

/** Slots 1 and 2 are in two segments and below the snapshot. The first value of slot 2 was not chosen. */
async function keeping() {
  const disk = new SimulatedDisk();
  const first = await Boot.start(disk);
  await first.keep(accepted(1, 1, "one"), accepted(2, 1, "lost"));
  await first.keep(chosen(1));
  await first.storage.close();
  const boot = await Boot.start(disk);
  await boot.keep(learned(2, "two"), chosen(2));
  boot.storage.keepLog(slot(0));
  await boot.storage.writeSnapshot(snapshotHandle(2), stream(text("state")));
  boot.storage.progress.keptLog = { above: slot(0), through: slot(2) };
  const oldest = disk.paths().find((path) => path.endsWith(".wal")) as string;
  return { disk, storage: boot.storage, oldest };
}

async function keptAfterStart(disk: SimulatedDisk): Promise<string[] | null> {
  disk.losePower();
  const { storage } = await Boot.start(disk);
  if (storage.recovered.keptAbove === undefined) return null;
  const values = await Promise.all([slot(1), slot(2)].map((at) => storage.readValues(at, at, Infinity)));
  return values.flat().map((value) => Buffer.from(value).toString());
}

it("the log below the snapshot lasts through a clean stop, and through a later crash", async () => {
  const { disk, storage } = await keeping();
  await storage.close();
  for (let start = 0; start < 2; start++) expect(await keptAfterStart(disk)).toEqual(["one", "two"]);
});

it("lasts through a start that fails before the member runs", async () => {
  const { disk, storage } = await keeping();
  await storage.close();
  await (await Boot.start(disk)).storage.close();
  expect(await keptAfterStart(disk)).toEqual(["one", "two"]);
});

it("is not trusted without a clean stop", async () => {
  const { disk, storage } = await keeping();
  await storage.progress.save();
  expect(await keptAfterStart(disk)).toBeNull();
});

it("is not trusted below a newer snapshot, which may be a peer's", async () => {
  const { disk, storage } = await keeping();
  await storage.writeSnapshot(snapshotHandle(5), stream(text("state")));
  await storage.close();
  expect(await keptAfterStart(disk)).toBeNull();
});

it.for(["corrupt", "missing"])("fences nobody when it is %s, and is deleted", async (kind) => {
  const { disk, storage, oldest } = await keeping();
  await storage.close();
  if (kind === "corrupt") disk.corrupt(oldest, new Uint8Array(512).fill(0xa5), 512);
  else await disk.fileSystem().remove(oldest);
  disk.kill();
  const { recovered } = (await Boot.start(disk)).storage;
  expect([recovered.keptAbove, disk.paths().includes(oldest)]).toEqual([undefined, false]);
});
