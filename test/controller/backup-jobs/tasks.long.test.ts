import { spawnSync } from "node:child_process";
import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it, vi } from "vitest";
import { SILENT } from "../../../src/base/text/progress.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import { saveFence } from "../../../src/engine/storage/directory/fence-file.ts";
import { runTask } from "../../../src/controller/backup-jobs/tasks.ts";
import { backupBytes } from "../../../src/api/backup-format.ts";
import { readDirectory } from "../../../src/engine/member/disk/read-directory.ts";
import { STORE } from "../../../src/store/store-state.ts";
import { SYNOD } from "../../harness/process/separate-members.ts";
import { factsOf } from "../../backup/files/facts.ts";
import { Machine, put } from "../../store/helpers.ts";

const SELF = { name: "demo-1", address: "demo-1:7400" };
let volume: string;

const id = (run: number): string => String(run).repeat(32);
const kept = (run: number): string => `replaced-2026010100000${run}`;
const read = (directory = "data") => runTask({ step: "read", data: join(volume, directory) }, SILENT);
const write = (run: number, more: object = { first: SELF }) =>
  runTask({ step: "write", data: join(volume, "data"), cluster: id(run), kept: kept(run), ...more }, SILENT);
const restore = (run: number, file: string) =>
  write(run, { first: { ...SELF, archive: { location: join(volume, file), point: {} } } });
const keptDirectories = async () => (await readdir(volume)).filter((name) => name.startsWith("replaced-"));

beforeEach(async () => {
  volume = await mkdtemp(join(tmpdir(), "synod-volume-"));
  const machine = new Machine();
  machine.apply(put("k", "v"));
  await writeFile(join(volume, "a.backup"), backupBytes(factsOf(machine.state), machine.state.snapshot().chunks()));
  await restore(1, "a.backup");
  return () => rm(volume, { recursive: true });
});

it.each(["partial/bootstrap.json", "next", kept(2), "data"])(
  "completes a write that ended before it had made %s",
  async (name) => {
    const { rename } = NodeFileSystem.prototype;
    const spy = vi.spyOn(NodeFileSystem.prototype, "rename").mockImplementation(function (
      this: NodeFileSystem,
      from,
      to,
    ) {
      return to === join(volume, name) ? Promise.reject(new Error("killed")) : rename.call(this, from, to);
    });
    await expect(write(2).finally(() => spy.mockRestore())).rejects.toThrow("killed");
    await write(2);
    expect([await read(), await read(kept(2))]).toMatchObject([
      { cluster: id(2), keys: 1 },
      { cluster: id(1), keys: 1 },
    ]);
  },
);

it("recovers a directory that is fenced and corrupt", async () => {
  await saveFence(new NodeFileSystem(), join(volume, "data"), { kind: "copied", reason: "an old copy" });
  await writeFile(join(volume, "data/bootstrap.json"), "garbage");
  expect(JSON.stringify(await read())).toMatch(/is fenced.*is corrupt/);
  await write(2);
  expect(await read()).toMatchObject({ cluster: id(2), keys: 1, risks: { length: 1 } });
});

it("changes nothing for a late job, a missing backup or a running member", async () => {
  await write(1, {});
  await expect(restore(2, "missing.backup")).rejects.toThrow("missing.backup");
  const unlock = await new NodeFileSystem().lock(join(volume, "data/lock"));
  await expect(write(2).finally(unlock)).rejects.toMatchObject({ code: "SYNOD_ERR_DIRECTORY_LOCKED" });
  expect([await read(), await keptDirectories()]).toMatchObject([{ cluster: id(1) }, []]);
});

it("keeps the last three directories that had data", async () => {
  for (const run of [2, 3, 4]) await write(run);
  for (const run of [5, 6]) await write(run, {});
  expect(await keptDirectories()).toEqual([3, 4, 5].map(kept));
  expect(await read()).toEqual({ unusable: "The volume is empty." });
});

it("builds the new state beside the old, and switches to it without its source", async () => {
  await write(3, { step: "build", first: SELF });
  await write(2, { step: "build", first: SELF });
  expect([await read(), await keptDirectories()]).toMatchObject([{ cluster: id(1) }, []]);
  await restore(2, "missing.backup");
  expect([await read(), await keptDirectories()]).toMatchObject([{ cluster: id(2), keys: 1 }, [kept(2)]]);
});

it("tells a local recovery whether an archive is newer", async () => {
  const data = join(volume, "data");
  const preview = (...more: string[]) =>
    spawnSync(process.execPath, [...SYNOD.slice(1), "recover", "--data", data, ...more]).stdout.toString();
  const machine = new Machine();
  machine.state = (await readDirectory(new NodeFileSystem(), data, STORE)).state;
  const save = async (name: string): Promise<string> => {
    const facts = { ...factsOf(machine.state), cluster: id(1) };
    await writeFile(join(volume, name), backupBytes(facts, machine.state.snapshot().chunks()));
    return join(volume, name);
  };
  expect(preview("--archive", await save("same.backup"))).toMatch(/At risk:(?!.*archive)/s);
  machine.apply(put("k", "later"));
  expect(preview("--archive", await save("later.backup"))).toContain("The archive is newer");
});
