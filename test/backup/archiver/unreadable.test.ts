// The archive lists a file of the archiver's own timeline, but does not deliver it.
import { readFileSync, writeFileSync } from "node:fs";
import { expect, it, vi } from "vitest";
import { readArchive } from "../../../src/backup/archive/backup-location.ts";
import { readFactsOnly } from "../../../src/backup/files/backup-reader.ts";
import { reading } from "../../../src/backup/files/local-files.ts";
import { put } from "../../store/helpers.ts";
import { HOUR_MS, namesIn } from "../archive/archived-cluster.ts";
import { Site } from "./site.ts";

function flipLastBit(path: string): void {
  writeFileSync(
    path,
    readFileSync(path).map((byte, at, all) => (at === all.length - 1 ? byte ^ 1 : byte)),
  );
}

/** An archive with one full backup and one log segment. */
async function archived() {
  const site = new Site();
  const archiver = await site.archive();
  const write = async (): Promise<void> => {
    site.own.write(put("key", "later"));
    await archiver.copy();
  };
  await write();
  const read = site.store.read.bind(site.store);
  return {
    site,
    write,
    archiver,
    names: await namesIn(site.store),
    failReads(fails: (name: string, isHeader: boolean) => boolean): void {
      const error = Object.assign(new Error("i/o error"), { code: "EIO" });
      vi.spyOn(site.store, "read").mockImplementation((name, consume) =>
        fails(name, consume === readFactsOnly) ? reading(name, () => Promise.reject(error)) : read(name, consume),
      );
    },
    /** Runs each task often enough for every file and every back-off. Returns the age that the alert watches. */
    async work(): Promise<number | undefined> {
      for (let round = 0; round < 6; round++) {
        site.clock.advance(HOUR_MS / 60);
        for (const task of ["copy", "save", "tidy", "report"] as const) await archiver[task]().catch(() => {});
      }
      return site.own.service.status().archive?.unarchivedMs;
    },
  };
}

it.each([
  ["the header of the full backup", ".backup", true],
  ["the rest of the full backup", ".backup", false],
  ["a log segment", ".segment", true],
])("takes one new backup if %s is unreadable", async (_what, suffix, headerToo) => {
  const { site, names, failReads, work } = await archived();
  const broken = names.findLast((name) => name.endsWith(suffix));
  failReads((name, isHeader) => name === broken && (headerToo || !isHeader));
  await expect(readArchive(site.store, {})).rejects.toThrow(/i\/o error.*move it out of the archive/);
  expect(await work()).toBe(0);
  expect(await site.backups()).toHaveLength(2);
  expect((await readArchive(site.store, {})).state.revision).toBe(3);
});

it("stores only one backup while nothing is readable, goes on with the log, and reports nothing as archived", async () => {
  const { site, write, failReads, work } = await archived();
  failReads(() => true);
  expect(await work()).toBeGreaterThan(0);
  await write();
  failReads(() => false);
  expect((await readArchive(site.store, {})).state.revision).toBe(4);
  expect(await work()).toBe(0);
  expect(await site.backups()).toHaveLength(2);
});

it("only warns of an older unreadable file, and still finds corruption in the newest segment", async () => {
  const { site, names, write, failReads, work } = await archived();
  const broken = names.find((name) => name.endsWith(".backup")) ?? "";
  failReads((name, isHeader) => name === broken && !isHeader);
  await work();
  await write();
  const newest = site.store.locate((await namesIn(site.store)).findLast((name) => name.endsWith(".segment")) ?? "");
  expect(await work()).toBe(0);
  expect(site.own.service.status().archive).toMatchObject({ warning: expect.stringContaining(broken) });

  flipLastBit(newest);
  await work();
  expect(await site.backups()).toHaveLength(3);
  expect((await readArchive(site.store, {})).state.revision).toBe(4);
});

it.each([".backup", ""])(
  "takes only one more backup while no file *%s is readable behind its header",
  async (suffix) => {
    const { site, write, failReads, work } = await archived();
    failReads((name, isHeader) => name.endsWith(suffix) && !isHeader);
    await work();
    for (let pass = 0; pass < 4; pass++) {
      await write();
      expect(await work()).toBeGreaterThan(0);
      expect(await site.backups()).toHaveLength(2);
    }
    failReads(() => false);
    expect(await work()).toBe(0);
  },
);

it("takes another backup if the new one was readable, and later is not", async () => {
  const { site, failReads, work } = await archived();
  for (const backups of [2, 3]) {
    const broken = (await namesIn(site.store)).filter((name) => name.endsWith(".backup"));
    failReads((name, isHeader) => broken.includes(name) && !isHeader);
    await work();
    expect([await work(), (await site.backups()).length]).toEqual([0, backups]);
  }
});

it.each(["is unreadable", "is corrupt"])(
  "counts no write as archived if each full backup %s at once",
  async (fault) => {
    const site = new Site();
    const [add, read] = [site.store.add.bind(site.store), site.store.read.bind(site.store)];
    const error = Object.assign(new Error("i/o error"), { code: "EIO" });
    if (fault === "is unreadable")
      vi.spyOn(site.store, "read").mockImplementation((name, consume) =>
        name.endsWith(".backup") && consume !== readFactsOnly
          ? reading(name, () => Promise.reject(error))
          : read(name, consume),
      );
    else
      vi.spyOn(site.store, "add").mockImplementation((name, staged) => {
        flipLastBit(staged);
        return add(name, staged);
      });
    const archiver = site.archiver();
    for (let round = 0; round < 6; round++) {
      site.clock.advance(HOUR_MS / 60);
      for (const task of ["copy", "save", "report", "tidy"] as const) await archiver[task]().catch(() => {});
      expect(site.own.service.status().archive?.revision ?? null).toBeNull();
    }
    await expect(archiver.save()).rejects.toThrow(".backup");
    const marks = (await namesIn(site.store)).filter((name) => name.endsWith(".corrupt"));
    expect(marks).toHaveLength(fault === "is corrupt" ? 2 : 0);
    expect(await site.backups()).toHaveLength(2);
  },
);

it("takes no new backup because a single read has failed", async () => {
  const { site, failReads, work } = await archived();
  let failures = 0;
  failReads((_name, isHeader) => isHeader && failures++ === 0);
  site.clock.advance(HOUR_MS);
  expect(await work()).toBe(0);
  expect([failures > 0, (await site.backups()).length]).toEqual([true, 1]);
});

it("tries again if the new backup could not be stored", async () => {
  const { site, names, failReads, work } = await archived();
  failReads((name) => names.includes(name));
  const add = vi.spyOn(site.store, "add").mockRejectedValue(new Error("full"));
  expect(await work()).toBeGreaterThan(0);
  add.mockRestore();
  expect(await work()).toBe(0);
  expect(await site.backups()).toHaveLength(2);
});

it("takes another backup if a later segment becomes unreadable right after the new backup", async () => {
  const { site, names, write, archiver, failReads, work } = await archived();
  const broken = names.filter((name) => name.endsWith(".backup"));
  failReads((name) => broken.includes(name));
  site.clock.advance(HOUR_MS / 60);
  await archiver.save().catch(() => {});
  await archiver.save();
  await write();
  broken.push((await namesIn(site.store)).findLast((name) => name.endsWith(".segment")) ?? "");
  await work();
  expect([await work(), (await site.backups()).length]).toEqual([0, 3]);
});

it("takes no new backup because of two single failures", async () => {
  const { site, archiver, failReads } = await archived();
  for (const fails of [true, false, true, false]) {
    failReads(() => fails);
    site.clock.advance(HOUR_MS / 60);
    await archiver.save().catch(() => {});
  }
  expect(await site.backups()).toHaveLength(1);
});
