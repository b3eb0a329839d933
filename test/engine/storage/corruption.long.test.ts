import { describe, expect, it } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import {
  accepted,
  campaign,
  chosen,
  entriesOf,
  DIRECTORY,
  BOOTSTRAP,
  Boot,
  promised,
  snapshotHandle,
  stream,
} from "./fixtures.ts";
import { type Operation, SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";

const SECTOR = 512;
const WAL = `${DIRECTORY}/wal/0000000001.wal`;

async function errorOf(disk: SimulatedDisk): Promise<SynodError | null> {
  try {
    await Boot.start(disk);
    return null;
  } catch (error) {
    if (error instanceof SynodError) return error;
    throw error;
  }
}

function flip(disk: SimulatedDisk, path: string, at: number, mask = 1): void {
  const bytes = disk.contents(path);
  bytes[at] = (bytes[at] ?? 0) ^ mask;
  disk.plant(path, bytes);
}

function zeroSector(disk: SimulatedDisk, sector: number): void {
  const bytes = disk.contents(WAL);
  disk.plant(WAL, bytes.fill(0, sector * SECTOR, (sector + 1) * SECTOR));
}

/**
 * Sector 0 is the segment header, sector 1 has slot 1, and sectors 2 to 4 have slot 2. With `confirmed` an empty batch
 * follows, which confirms the sync of the last one.
 */
async function twoBatches(confirmed: boolean): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  await boot.keep(accepted(1, 1, "one"));
  await boot.keep(accepted(2, 1, new Uint8Array(1200).fill(120)));
  if (confirmed) await boot.idle();
  disk.losePower(0);
  return disk;
}

describe("a corrupt WAL", () => {
  it("is corrupt when a bit of a confirmed batch is flipped, and the error says where", async () => {
    const disk = await twoBatches(true);
    flip(disk, WAL, SECTOR + 70);
    expect(await errorOf(disk)).toMatchObject({ code: "SYNOD_ERR_CORRUPT", details: { file: WAL, offset: SECTOR } });
  });

  it("is corrupt when a bit of the last batch is flipped, even if nothing follows it", async () => {
    for (const at of [2 * SECTOR + 10, 3 * SECTOR + 10, 4 * SECTOR + 200, 4 * SECTOR + 509]) {
      const disk = await twoBatches(false);
      flip(disk, WAL, at);
      expect((await errorOf(disk))?.code, `byte ${at}`).toBe("SYNOD_ERR_CORRUPT");
    }
  });

  it("is corrupt when a sector of a confirmed batch is zero", async () => {
    for (const sector of [1, 2, 3, 4]) {
      const disk = await twoBatches(true);
      zeroSector(disk, sector);
      expect((await errorOf(disk))?.code, `sector ${sector}`).toBe("SYNOD_ERR_CORRUPT");
    }
  });

  it("is corrupt when the header sector of a segment is zero", async () => {
    const disk = await twoBatches(true);
    zeroSector(disk, 0);
    expect((await errorOf(disk))?.code).toBe("SYNOD_ERR_CORRUPT");
  });

  it.each([1, 2])("is corrupt when the first %i sectors of the newest segment are zero", async (sectors) => {
    const disk = await twoBatches(true);
    const boot = await Boot.start(disk);
    await boot.keep(accepted(3, 1, "three"));
    await boot.keep(accepted(4, 1, "four"));
    disk.losePower(0);
    const newest = disk.paths().findLast((path) => path.endsWith(".wal") && disk.contents(path).some(Boolean)) ?? "";
    disk.plant(newest, disk.contents(newest).fill(0, 0, sectors * SECTOR));
    expect(await errorOf(disk)).toMatchObject({ code: "SYNOD_ERR_CORRUPT", details: { file: newest } });
  });

  it("is corrupt when it has records, but the bootstrap record is gone", async () => {
    const disk = await twoBatches(true);
    await disk.fileSystem().remove(`${DIRECTORY}/bootstrap.json`);
    expect(await errorOf(disk)).toMatchObject({ code: "SYNOD_ERR_CORRUPT" });
  });

  it("is corrupt when a batch is in the place of another (misdirected write)", async () => {
    const disk = await twoBatches(true);
    const bytes = disk.contents(WAL);
    bytes.copyWithin(2 * SECTOR, SECTOR, 2 * SECTOR);
    disk.plant(WAL, bytes);
    expect((await errorOf(disk))?.code).toBe("SYNOD_ERR_CORRUPT");
  });

  it("is corrupt when it comes from another member", async () => {
    const [ours, other] = [await twoBatches(true), await twoBatches(true)];
    ours.plant(WAL, other.contents(WAL));
    expect((await errorOf(ours))?.code).toBe("SYNOD_ERR_CORRUPT");
  });

  it("stays fenced even if a later start reads valid data", async () => {
    const disk = await twoBatches(true);
    flip(disk, WAL, SECTOR + 70);
    expect((await errorOf(disk))?.code).toBe("SYNOD_ERR_CORRUPT");
    flip(disk, WAL, SECTOR + 70);
    expect(await errorOf(disk)).toMatchObject({
      code: "SYNOD_ERR_FENCED",
      message: expect.stringContaining(WAL),
      details: { kind: "corrupt" },
    });
  });

  it("is corrupt when the file was truncated", async () => {
    const disk = await twoBatches(true);
    disk.plant(WAL, disk.contents(WAL).subarray(0, 5 * SECTOR));
    expect((await errorOf(disk))?.code).toBe("SYNOD_ERR_CORRUPT");
  });
});

describe("a torn write", () => {
  it.each([2, 3, 4])("is discarded as a whole when sector %i was never written", async (sector) => {
    const disk = await twoBatches(false);
    zeroSector(disk, sector);
    expect(entriesOf((await Boot.start(disk)).recovered)).toEqual(["1:1:one"]);
  });

  it("cannot be distinguished from a batch whose only sector turned into zeros later", async () => {
    const disk = new SimulatedDisk();
    const boot = await Boot.start(disk);
    await boot.keep(accepted(1, 1, "one"));
    const before = disk.clone();
    await boot.keep(accepted(2, 1, "two"));
    disk.losePower(0);
    expect(disk.contents(WAL)).not.toEqual(before.contents(WAL));
    zeroSector(disk, 2);
    expect(disk.paths().map((path) => disk.contents(path))).toEqual(
      before.paths().map((path) => before.contents(path)),
    );
  });

  it("stays discarded even if its missing sector appears later", async () => {
    const disk = await twoBatches(false);
    const whole = disk.contents(WAL);
    zeroSector(disk, 3);
    const boot = await Boot.start(disk);
    await boot.keep(promised(9));
    disk.losePower(0);
    disk.plant(WAL, whole);
    expect(entriesOf((await Boot.start(disk)).recovered)).toEqual(["1:1:one"]);
  });
});

/** A directory with a little of everything: a bootstrap record, a snapshot, and a segment before and after it. */
async function smallDirectory(): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk, { segmentBytes: 2048 });
  await boot.storage.saveBootstrap(BOOTSTRAP);
  await boot.keep(campaign(3));
  await boot.storage.writeSnapshot(snapshotHandle(2), stream(new Uint8Array(100).fill(5)));
  await boot.keep(accepted(3, 3, "three"), accepted(4, 3, new Uint8Array(600).fill(52)), chosen(4));
  await boot.keep(accepted(5, 3, "five"));
  await boot.idle();
  await boot.storage.close();
  disk.losePower(0);
  return disk;
}

async function contentsOf(disk: SimulatedDisk): Promise<string> {
  const { storage } = await Boot.start(disk);
  const reader = await storage.openSnapshot();
  const state = reader === null ? null : [...(await reader.read(0, reader.size))];
  return JSON.stringify([storage.identity, storage.bootstrap, storage.recovered, state]);
}

it("yields correct data or SYNOD_ERR_CORRUPT, whichever byte of a directory is flipped", async () => {
  const original = await smallDirectory();
  const expected = await contentsOf(original.clone());
  const tally = { correct: 0, corrupt: 0 };
  for (const path of original.paths()) {
    const length = original.contents(path).length;
    for (let at = 0; at < length; at++) {
      const disk = original.clone();
      flip(disk, path, at, 1 << (at % 8));
      try {
        expect(await contentsOf(disk), `${path} byte ${at}`).toBe(expected);
        tally.correct += 1;
      } catch (error) {
        if (!(error instanceof SynodError)) throw error;
        expect(error.code, `${path} byte ${at}`).toBe("SYNOD_ERR_CORRUPT");
        tally.corrupt += 1;
      }
    }
  }
  expect(tally.corrupt).toBeGreaterThan(1000);
});

describe("a directory that lost a file", () => {
  it.each([
    ["identity.json", "SYNOD_ERR_CORRUPT"],
    ["bootstrap.json", "SYNOD_ERR_CORRUPT"],
    ["wal/0000000002.wal", "SYNOD_ERR_CORRUPT"],
    ["snapshots/20.snap", "SYNOD_ERR_CORRUPT"],
  ])("is corrupt without %s", async (name, code) => {
    const disk = new SimulatedDisk();
    const boot = await Boot.start(disk);
    for (const at of [1, 30, 31, 32]) await boot.keep(accepted(at, 1, new Uint8Array(7000)));
    await boot.storage.writeSnapshot(snapshotHandle(20), stream());
    await boot.keep(accepted(33, 1, new Uint8Array(7000)));
    await boot.storage.close();
    const corrupt = new SimulatedDisk();
    const lost = name === "wal/0000000002.wal" ? "wal/0000000004.wal" : name;
    expect(disk.paths()).toContain(`${DIRECTORY}/${lost}`);
    for (const path of disk.paths()) if (path !== `${DIRECTORY}/${lost}`) corrupt.plant(path, disk.contents(path));
    expect((await errorOf(corrupt))?.code).toBe(code);
  });

  it("is corrupt without the oldest segment, if that has chosen slots above the snapshot", async () => {
    const disk = new SimulatedDisk();
    const boot = await Boot.start(disk);
    for (const at of [1, 2]) await boot.keep(accepted(at, 1, new Uint8Array(7000)), chosen(at));
    await boot.storage.writeSnapshot(snapshotHandle(2), stream());
    for (const at of [3, 4, 5]) await boot.keep(accepted(at, 1, new Uint8Array(7000)), chosen(at));
    await boot.storage.close();
    const corrupt = new SimulatedDisk();
    const oldest = disk.paths().find((path) => path.endsWith(".wal"));
    for (const path of disk.paths()) if (path !== oldest) corrupt.plant(path, disk.contents(path));
    expect(await errorOf(corrupt)).toMatchObject({
      code: "SYNOD_ERR_CORRUPT",
      message: expect.stringContaining("slot 3 is missing"),
    });
    expect(await errorOf(disk)).toBeNull();
  });

  it("is corrupt without any WAL, if the member was bootstrapped", async () => {
    const disk = await smallDirectory();
    const corrupt = new SimulatedDisk();
    for (const path of disk.paths())
      if (!path.endsWith(".wal") && !path.endsWith(".snap")) corrupt.plant(path, disk.contents(path));
    expect((await errorOf(corrupt))?.code).toBe("SYNOD_ERR_CORRUPT");
  });
});

it("reports a disk error during the start as SYNOD_ERR_DISK, and unlocks the directory", async () => {
  const disk = await smallDirectory();
  disk.fail = ({ kind, path }: Operation) => kind === "datasync" && path.endsWith(".wal");
  expect((await errorOf(disk))?.code).toBe("SYNOD_ERR_DISK");
  disk.fail = () => false;
  expect(await errorOf(disk)).toBeNull();
});
