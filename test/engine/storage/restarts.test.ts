import { Readable } from "node:stream";
import { describe, expect, it } from "vitest";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { CORRUPTIONS, FILES, KINDS } from "./corruptions.ts";
import { accepted, Boot, entriesOf, snapshotHandle, stream } from "./fixtures.ts";

const SECTOR = 512;
const BOTH = ["1:1:one", "2:1:two"];
const CORRUPT = { code: "SYNOD_ERR_CORRUPT" };

/** The header is in sector 0, and the slots are in sectors 1 and 2. The watermark covers slot 1. */
async function running() {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(accepted(1, 1, "one"));
  await boot.storage.progress.save();
  await boot.keep(accepted(2, 1, "two"));
  return { disk, storage: boot.storage, wal: FILES["newest segment"](disk) };
}

async function restart(disk: SimulatedDisk): Promise<string[]> {
  disk.losePower();
  return entriesOf((await Boot.start(disk)).recovered);
}

describe("the sync watermark", () => {
  it.each([
    ["a clean stop", 2],
    ["a crash", 1],
  ])("shows that the end of the WAL was zeroed after %s", async (end, sector) => {
    const { disk, storage, wal } = await running();
    if (end === "a clean stop") await storage.close();
    disk.corrupt(wal, new Uint8Array(4 * SECTOR), sector * SECTOR);
    await expect(restart(disk)).rejects.toMatchObject(CORRUPT);
  });

  it("excuses no corruption above it", async () => {
    const { disk, wal } = await running();
    disk.corrupt(wal, new Uint8Array(SECTOR).fill(0xa5), 2 * SECTOR);
    await expect(restart(disk)).rejects.toMatchObject(CORRUPT);
  });

  it.each(KINDS)("fences nobody when it is %s", async (kind) => {
    const { disk } = await running();
    await CORRUPTIONS[kind](disk, FILES["progress file"](disk));
    expect(await restart(disk)).toEqual(BOTH);
  });

  it("is ignored in the directory of another member", async () => {
    const { disk } = await running();
    const [other, path] = [new SimulatedDisk(), FILES["progress file"](disk)];
    other.plant(path, disk.contents(path));
    expect(await restart(other)).toEqual([]);
  });

  it("keeps the old or the new progress of the peers, wherever the power fails", async () => {
    const found = new Set<unknown>();
    for (let calls = 1; calls < 12; calls++) {
      const { disk, storage } = await running();
      storage.progress.peers = "old";
      await storage.progress.save();
      storage.progress.peers = "new";
      await Promise.race([disk.crashAfter(calls), storage.progress.save()]);
      disk.losePower();
      found.add((await Boot.start(disk)).storage.progress.peers);
    }
    expect([...found]).toEqual(["old", "new"]);
  });

  it("does not keep a member on a full disk from stopping", async () => {
    const { disk, storage } = await running();
    disk.capacityBytes = disk.usedBytes;
    await storage.close();
    expect(await restart(disk)).toEqual(BOTH);
  });
});

describe.each([
  ["newest segment", 3],
  ["next segment", 0],
] as const)("the unwritten part of the %s", (file, first) => {
  async function restartWith(bytes: Uint8Array, at: number): Promise<string[]> {
    const { disk } = await running();
    disk.corrupt(FILES[file](disk), bytes, first * SECTOR + at);
    return restart(disk);
  }

  it.each([0, 100, 508, 511, 1020, 6000])("may have a flipped bit in its byte %i", async (at) => {
    for (const bit of [1, 4, 8]) expect(await restartWith(Uint8Array.of(bit), at)).toEqual(BOTH);
  });

  it("may hold noise, but not where the next batch would be", async () => {
    const noise = new Uint8Array(SECTOR).fill(0xa5);
    expect(await restartWith(noise, 8 * SECTOR)).toEqual(BOTH);
    for (const at of [0, 7 * SECTOR]) await expect(restartWith(noise, at)).rejects.toMatchObject(CORRUPT);
  });
});

it("a batch far behind zeros shows that the zeros are corruption", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  for (let at = 1; at <= 14; at++) await boot.keep(accepted(at, 1, "v"));
  disk.corrupt(FILES["newest segment"](disk), new Uint8Array(13 * SECTOR), SECTOR);
  await expect(restart(disk)).rejects.toMatchObject(CORRUPT);
});

it("the loss of the oldest segment is noticed even if its votes are not known to be chosen", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.storage.writeSnapshot(snapshotHandle(1), stream());
  for (const at of [2, 3]) await boot.keep(accepted(at, 1, new Uint8Array(7000)));
  await CORRUPTIONS.deleted(disk, FILES["oldest segment"](disk));
  await expect(restart(disk)).rejects.toMatchObject(CORRUPT);
});

it.each(["stop", "kill", "losePower"] as const)(
  "a restart after a %s takes only the space of its records",
  async (end) => {
    const disk = new SimulatedDisk();
    for (let at = 1; at <= 10; at++) {
      const boot = await Boot.start(disk);
      expect(boot.recovered.entries).toHaveLength(at - 1);
      await boot.keep(accepted(at, 1, "v"));
      if (end === "stop") await boot.storage.close();
      else disk[end]();
    }
    expect(disk.usedBytes).toBeLessThan(4 * 8192);
  },
);

it("a scrub finds nothing while the WAL grows, with batches larger than a step, and snapshots delete segments", async () => {
  const boot = await Boot.start(new SimulatedDisk());
  const work = { done: false, scrubs: 0 };
  const scrubbing = (async () => {
    for (; !work.done; work.scrubs++) for (const steps = boot.storage.scrub(); (await steps.next()).done !== true;);
  })();
  for (let at = 1; at <= 300; at++) {
    await boot.keep(accepted(at, 1, new Uint8Array(at === 51 ? 700_000 : 5 * at).fill(1)));
    if (at % 50 === 0) await boot.storage.writeSnapshot(snapshotHandle(at), stream(new Uint8Array(70_000)));
  }
  work.done = true;
  await scrubbing;
  expect(work.scrubs).toBeGreaterThan(10);
});

it.each(["newest segment", "snapshot", "reserve"] as const)(
  "a scrub finds corruption deep in a large %s",
  async (file) => {
    const disk = new SimulatedDisk();
    const boot = await Boot.start(disk, { segmentBytes: 2 ** 20 });
    for (const at of [1, 2, 3]) await boot.keep(accepted(at, 1, new Uint8Array(250_000)));
    await boot.storage.writeSnapshot(snapshotHandle(1), stream(new Uint8Array(750_000)));
    disk.corrupt(FILES[file](disk), Uint8Array.of(0xa5), 700_000);
    const scrub = Readable.from({ [Symbol.asyncIterator]: () => boot.storage.scrub() }).toArray();
    await expect(scrub).rejects.toThrow(FILES[file](disk));
  },
);

it("a start syncs every segment that it keeps", async () => {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  for (let at = 1; at <= 6; at++) await boot.keep(accepted(at, 1, new Uint8Array(3_000)));
  const segments = (["oldest segment", "middle segment", "newest segment"] as const).map((file) => FILES[file](disk));
  disk.kill();
  for (const segment of segments) {
    disk.fail = ({ kind, path }) => kind === "datasync" && path === segment;
    await expect(Boot.start(disk), segment).rejects.toThrow("EIO");
    disk.kill();
  }
});

it("a voter that has lost its WAL and its bootstrap record does not start empty under its old id", async () => {
  const { disk } = await running();
  for (const path of disk.paths()) if (/\.wal$|bootstrap/.test(path)) await CORRUPTIONS.deleted(disk, path);
  await expect(restart(disk)).rejects.toMatchObject(CORRUPT);
});

it("an idle WAL confirms the batch that its start has written again", async () => {
  const { disk } = await running();
  disk.kill();
  const boot = await Boot.start(disk);
  const { syncs } = boot.storage.stats();
  await boot.idle();
  expect(boot.storage.stats().syncs).toBe(syncs + 1);
});
