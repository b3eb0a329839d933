import { pbkdf2 } from "node:crypto";
import { mkdtemp, readdir, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { BackupDirectory } from "../../../src/backup/files/backup-directory.ts";
import { locateBackup, openStore, readBackup } from "../../../src/backup/archive/backup-location.ts";
import { namesIn } from "../archive/archived-cluster.ts";

const HOUR_MS = 3_600_000;

describe("a directory of backups", () => {
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "synod-backups-"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("never overwrites a backup", async () => {
    const store = new BackupDirectory(directory);
    const staged = await store.stage();
    await writeFile(staged, "new");
    await writeFile(store.locate("one.backup"), "old");
    await expect(store.add("one.backup", staged)).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
    expect(await readFile(store.locate("one.backup"), "utf8")).toBe("old");
  });

  it("lets only one of two saves at the same time take a name", async () => {
    const store = new BackupDirectory(directory);
    const files = [await store.stage(), await store.stage()];
    for (const file of files) await writeFile(file, file);
    // Keep Node.js's threads busy, so that neither rename runs before both saves have begun.
    for (let thread = 0; thread < 4; thread++) pbkdf2("", "", 100_000, 32, "sha256", () => {});
    const results = await Promise.allSettled(files.map((file) => store.add("one.backup", file)));
    const saved = files.filter((_, at) => results[at]?.status === "fulfilled");
    expect(saved).toEqual([await readFile(store.locate("one.backup"), "utf8")]);
    expect(await readdir(directory)).toHaveLength(2);
  });

  it("deletes what an interrupted backup left, but not what may still be written", async () => {
    const backups = new BackupDirectory(directory);
    const [old, young] = [await backups.stage(), await backups.stage()];
    for (const [file, ageMs] of [
      [old, 2 * HOUR_MS],
      [young, HOUR_MS / 2],
    ] as const) {
      await writeFile(file, "");
      await utimes(file, new Date(), new Date(Date.now() - ageMs));
    }
    await backups.stage();
    expect(await readdir(directory)).toEqual([basename(young)]);
    expect(await namesIn(backups)).toEqual([]);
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
