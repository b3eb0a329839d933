import { mkdtemp, readdir, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { BackupFolder } from "../../../src/store/backup/backup-folder.ts";
import { locateBackup, openStore, readBackup } from "../../../src/store/backup/backup-location.ts";
import { backupName } from "../../../src/store/backup/backup-name.ts";
import { keepNewest } from "../../../src/store/backup/rotation.ts";
import { sampleBackup } from "./backup-source.ts";

const HOUR_MS = 3_600_000;
const NOON_MS = Date.parse("2026-01-02T12:00:00Z");

describe("a folder of backups", () => {
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "synod-backups-"));
  });
  afterEach(() => rm(folder, { recursive: true }));

  /** Saves an empty backup at that time, and keeps the newest ones. */
  const save = async (atMs: number, keep: number): Promise<number> => {
    const name = backupName(atMs, "0123456789abcdef");
    await writeFile(join(folder, name), "");
    return (await keepNewest(new BackupFolder(folder), keep, { name, cluster: "c" })).deleted;
  };

  it("keeps the newest backups, and all files that are not backups", async () => {
    await writeFile(join(folder, "by-hand.backup"), "");
    for (let hour = 0; hour < 5; hour++) await save(NOON_MS + hour * HOUR_MS, 3);
    expect((await readdir(folder)).sort()).toEqual([
      "2026-01-02T14-00-00Z-0123456789ab.backup",
      "2026-01-02T15-00-00Z-0123456789ab.backup",
      "2026-01-02T16-00-00Z-0123456789ab.backup",
      "by-hand.backup",
    ]);
  });

  it("deletes nothing while it has fewer backups than it keeps", async () => {
    for (let hour = 0; hour < 5; hour++) expect(await save(NOON_MS + hour * HOUR_MS, 5)).toBe(0);
  });

  it("never overwrites a backup", async () => {
    const store = new BackupFolder(folder);
    const staged = await store.stage();
    await writeFile(staged, "new");
    await writeFile(store.locate("one.backup"), "old");
    await expect(store.add("one.backup", staged)).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
    expect(await readFile(store.locate("one.backup"), "utf8")).toBe("old");
  });

  it("never deletes a backup of another format", async () => {
    const names = [1, 2].map((hour) => backupName(NOON_MS - hour * HOUR_MS, "0123456789abcdef"));
    for (const name of names) await writeFile(join(folder, name), "synod backup 1\n{}\n");
    await save(NOON_MS, 1);
    expect(await readdir(folder)).toEqual(expect.arrayContaining(names));
  });

  it("keeps the backup that was just saved, although the clock was set back", async () => {
    for (let hour = 0; hour < 3; hour++) await save(NOON_MS + hour * HOUR_MS, 3);
    expect(await save(NOON_MS - 24 * HOUR_MS, 3)).toBe(1);
    expect(await readdir(folder)).toContain("2026-01-01T12-00-00Z-0123456789ab.backup");
  });

  it("keeps the last backup of a lost cluster when a new one saves to the same folder", async () => {
    const names: string[] = [];
    let rotated;
    for (const cluster of ["a", "a", "b", "b", "b", "b"].map((digit) => digit.repeat(32))) {
      const name = backupName(NOON_MS + names.length * HOUR_MS, "0123456789abcdef");
      names.push(name);
      await writeFile(join(folder, name), sampleBackup({ cluster }));
      rotated = await keepNewest(new BackupFolder(folder), 2, { name, cluster });
    }
    expect(rotated).toEqual({ deleted: 1, spared: [names[1]] });
    expect((await readdir(folder)).sort()).toEqual([names[1], names[4], names[5]]);
  });

  it("deletes what an interrupted backup left, but not what may still be written", async () => {
    const backups = new BackupFolder(folder);
    const [old, young] = [await backups.stage(), await backups.stage()];
    for (const [file, ageMs] of [
      [old, 2 * HOUR_MS],
      [young, HOUR_MS / 2],
    ] as const) {
      await writeFile(file, "");
      await utimes(file, new Date(), new Date(Date.now() - ageMs));
    }
    await backups.stage();
    expect(await readdir(folder)).toEqual([basename(young)]);
    expect(await backups.list()).toEqual([]);
  });
});

it.each([
  "file:../../etc/passwd",
  "s3://all/../other/a.backup",
  "s3://user:secret@all/a.backup",
  "s3://",
  "gs://all/a",
])("refuses the location %s (check 37)", async (location) => {
  for (const use of [openStore, locateBackup, readBackup])
    await expect(use(location)).rejects.toThrow("Give a plain path, or s3://BUCKET/PATH");
});
