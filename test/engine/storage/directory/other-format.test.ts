import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { DIRECTORY_FORMAT } from "../../../../src/base/codec/formats.ts";
import { NodeFileSystem } from "../../../../src/engine/storage/disk/file-system.ts";
import { saveFence } from "../../../../src/engine/storage/directory/fence-file.ts";
import { commitNewContents, commitReset } from "../../../../src/engine/storage/directory/directory-swap.ts";
import { writeChecksummed } from "../../../../src/engine/storage/directory/checksummed-json.ts";
import { openStorage } from "../../../../src/engine/storage/open.ts";
import { Recorder } from "../fixtures.ts";

const fileSystem = new NodeFileSystem();

/** Writes files that would look corrupt in the current format. */
async function writeMember(directory: string, format: number): Promise<void> {
  await fileSystem.makeDirectory(directory);
  await writeChecksummed(fileSystem, join(directory, "identity.json"), { format, name: "a", id: "1".repeat(32) });
  await writeChecksummed(fileSystem, join(directory, "bootstrap.json"), { cluster: "another form" });
  await writeFile(join(directory, "bootstrap.json.tmp"), "unfinished");
}

/** The paths of all files and directories, with their contents. */
async function contentsOf(directory: string): Promise<string[]> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const described = entries.map(async (entry) => {
    const path = join(entry.parentPath, entry.name);
    return entry.isFile() ? `${path} ${await readFile(path, "hex")}` : path;
  });
  return (await Promise.all(described)).sort();
}

it.each<[string, (directory: string) => Promise<unknown>]>([
  ["an earlier format", (directory) => writeMember(directory, 1)],
  ["a later format", (directory) => writeMember(directory, DIRECTORY_FORMAT + 1)],
  [
    "another format and a fence",
    (directory) =>
      writeMember(directory, 2).then(() => saveFence(fileSystem, directory, { kind: "corrupt", reason: "" })),
  ],
  [
    "another format and a pending reset",
    (directory) => writeMember(directory, 3).then(() => commitReset(fileSystem, directory)),
  ],
  [
    "pending contents of another format",
    (directory) => writeMember(join(directory, "recovered"), 2).then(() => commitNewContents(fileSystem, directory)),
  ],
])("refuses a directory with %s, and changes nothing", async (_, prepare) => {
  const directory = await mkdtemp(join(tmpdir(), "synod-format-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, "lock"), "");
  await prepare(directory);
  const before = await contentsOf(directory);
  await expect(openStorage({ fileSystem, directory, memberName: "a", listener: new Recorder() })).rejects.toMatchObject(
    {
      code: "SYNOD_ERR_VERSION",
      message: expect.stringContaining(`reads only format ${DIRECTORY_FORMAT}`) as string,
    },
  );
  expect(await contentsOf(directory)).toEqual(before);
});
