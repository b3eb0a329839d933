import { readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it, vi } from "vitest";
import { readBackup } from "../../../src/backup/archive/backup-location.ts";
import { backupName } from "../../../src/backup/archive/archive-file.ts";
import { STORE } from "../../../src/store/store-state.ts";
import { checkBackup } from "../../../src/backup/restore/save-and-check.ts";
import { Program, Scratch } from "../../harness/program.ts";
import { SYNOD, synod } from "../../harness/process/separate-members.ts";
import { mountable, SmallDisk } from "../../process/small-disk.ts";
import { narrator } from "../../../src/cli/progress.ts";
import { sampleBackup, serveBackup } from "./backup-source.ts";
import { factsOf } from "./facts.ts";

const BACKUP = sampleBackup();
const OLD = backupName(
  { facts: factsOf(STORE.create()), digest: "0".repeat(64) },
  { timelineNumber: 1, savedMs: 0, afterSlot: 0, bytes: 0 },
);
const scratch = new Scratch();
afterEach(() => scratch.clean());

function fileWith(bytes: Uint8Array, name = "a.backup"): string {
  const file = join(scratch.directory(), name);
  writeFileSync(file, bytes);
  return file;
}

it("lists no backup that was killed at 0, 50 or 99 %, and the next one succeeds (check 33)", async () => {
  const directory = scratch.directory();
  const save = ["backup", "save", join(directory, "new.backup"), "--scratch", scratch.directory()];
  const sizes = (): number[] => readdirSync(directory).map((name) => statSync(join(directory, name)).size);
  for (const share of [0, 0.5, 0.99]) {
    const bytes = Math.floor(BACKUP.length * share);
    const program = new Program([...SYNOD, ...save, ...(await serveBackup(BACKUP, bytes))]);
    await vi.waitFor(() => expect(sizes()).toContain(bytes), 120_000);
    program.child.kill("SIGKILL");
    await program.ended;
  }
  expect(await synod([...save, ...(await serveBackup(BACKUP))])).toMatchObject({ code: 0 });
  expect((await synod(["backup", "list", directory])).output.match(/Separate backup/g)).toHaveLength(1);
  expect((await readBackup(join(directory, "new.backup"))).facts.keys).toBe(4);
});

it.skipIf(!mountable("tmpfs")).each(["backup", "scratch member"])(
  "fails and keeps old backups if there is only 1 MiB for the %s (check 34)",
  async (what) => {
    const [directory, temporary] = [scratch.directory(), scratch.directory()];
    const disk = await SmallDisk.tmpfs(what === "backup" ? directory : temporary, 1024 * 1024);
    try {
      writeFileSync(join(directory, OLD), "old");
      const save = ["backup", "save", join(directory, "new.backup"), "--scratch", temporary];
      const result = await synod([...save, ...(await serveBackup(BACKUP))]);
      expect(result).toEqual({ code: 1, output: expect.stringMatching(/^SYNOD_ERR_NO_SPACE/) });
      expect([readdirSync(directory), readdirSync(temporary)]).toEqual([[OLD], []]);
    } finally {
      await disk.remove();
    }
  },
);

it.each([
  ["a flipped bit", () => fileWith(BACKUP.map((byte, at) => (at === 5_000 ? byte ^ 1 : byte)))],
  ["a missing end", () => fileWith(BACKUP.subarray(0, -1))],
  ["the name of another backup", () => fileWith(BACKUP, OLD)],
  ["endless zeros", () => "/dev/zero"],
])("refuses a backup with %s before it writes any data (check 36)", async (_, corrupt) => {
  const [file, data] = [corrupt(), join(scratch.directory(), "data")];
  await expect(checkBackup(file, {}, narrator)).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_BACKUP" });
  const result = await synod(["backup", "restore", file, "--data", data, "--name", "a", "--address", "a:1"]);
  expect(result).toEqual({ code: 1, output: expect.stringMatching(/^SYNOD_ERR_BAD_BACKUP/) });
  expect(readdirSync(data)).toEqual(["restoring.json"]);
});

it("takes no archive on a disk that is not mounted for empty, however often it is asked", async () => {
  const disk = join(scratch.directory(), "synod");
  const member = ["--data", join(disk, "member"), "--name", "a", "--address", "a:1"];
  for (const _ of [1, 2])
    expect((await synod(["backup", "restore", join(disk, "archive"), "--allow-empty", ...member])).output).toContain(
      "ENOENT",
    );
});

it("restores neither the data without its access rules, nor the rules onto existing data", async () => {
  const file = fileWith(sampleBackup({ rules: [{ token: "worker", may: "read" }] }));
  const [data, key, otherKey] = [join(scratch.directory(), "data"), scratch.directory(), scratch.directory()];
  const restore = ["backup", "restore", file, "--data", data, "--name", "a", "--address", "a:1", "--key-dir"];
  expect((await synod([...restore, join(key, "missing")])).code).toBe(1);
  expect(readdirSync(data)).toEqual(["restoring.json"]);
  expect(await synod([...restore, key])).toEqual({
    code: 0,
    output: expect.stringContaining("Wrote the backup's access rules"),
  });
  expect(readdirSync(data)).toContain("secured.json");
  expect((await synod([...restore, otherKey])).output).toMatch(/^SYNOD_ERR_ALREADY_BOOTSTRAPPED/);
  expect([readdirSync(key), readdirSync(otherKey)]).toEqual([["access.json"], []]);
});
