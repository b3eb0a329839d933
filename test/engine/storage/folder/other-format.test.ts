import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { FOLDER_FORMAT } from "../../../../src/base/codec/formats.ts";
import { NodeFileSystem } from "../../../../src/engine/storage/disk/file-system.ts";
import { saveFence } from "../../../../src/engine/storage/folder/fence-file.ts";
import { commitNewContents, commitReset } from "../../../../src/engine/storage/folder/folder-swap.ts";
import { writeSealed } from "../../../../src/engine/storage/folder/sealed-document.ts";
import { openStorage } from "../../../../src/engine/storage/open.ts";
import { Recorder } from "../fixtures.ts";

const fileSystem = new NodeFileSystem();

/** Writes files that would look corrupt in the current format. */
async function writeMember(folder: string, format: number): Promise<void> {
  await fileSystem.makeFolder(folder);
  await writeSealed(fileSystem, join(folder, "identity.json"), { format, name: "a", id: "1".repeat(32) });
  await writeSealed(fileSystem, join(folder, "bootstrap.json"), { cluster: "another form" });
  await writeFile(join(folder, "bootstrap.json.tmp"), "unfinished");
}

/** The paths of all files and folders, with their contents. */
async function contentsOf(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const described = entries.map(async (entry) => {
    const path = join(entry.parentPath, entry.name);
    return entry.isFile() ? `${path} ${await readFile(path, "hex")}` : path;
  });
  return (await Promise.all(described)).sort();
}

it.each<[string, (folder: string) => Promise<unknown>]>([
  ["an earlier format", (folder) => writeMember(folder, 1)],
  ["a later format", (folder) => writeMember(folder, FOLDER_FORMAT + 1)],
  [
    "another format and a fence",
    (folder) => writeMember(folder, 2).then(() => saveFence(fileSystem, folder, { kind: "corrupt", reason: "" })),
  ],
  [
    "another format and a pending reset",
    (folder) => writeMember(folder, 3).then(() => commitReset(fileSystem, folder)),
  ],
  [
    "pending contents of another format",
    (folder) => writeMember(join(folder, "recovered"), 2).then(() => commitNewContents(fileSystem, folder)),
  ],
])("refuses a folder with %s, and changes nothing", async (_, prepare) => {
  const folder = await mkdtemp(join(tmpdir(), "synod-format-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "lock"), "");
  await prepare(folder);
  const before = await contentsOf(folder);
  await expect(openStorage({ fileSystem, folder, memberName: "a", listener: new Recorder() })).rejects.toMatchObject({
    code: "SYNOD_ERR_VERSION",
    message: expect.stringContaining(`reads only format ${FOLDER_FORMAT}`) as string,
  });
  expect(await contentsOf(folder)).toEqual(before);
});
