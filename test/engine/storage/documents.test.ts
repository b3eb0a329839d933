import { join } from "node:path";
import { expect, test } from "vitest";
import { DIRECTORY_FORMAT } from "../../../src/base/codec/formats.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import { loadBootstrap } from "../../../src/engine/storage/directory/bootstrap-file.ts";
import { BOOTSTRAP_FILE, IDENTITY_FILE, RESTORE_FILE } from "../../../src/engine/storage/directory/directory-layout.ts";
import { readIdentity } from "../../../src/engine/storage/directory/identity-file.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";
import { loadNote } from "../../../src/engine/storage/directory/restore-note.ts";
import { writeChecksummed } from "../../../src/engine/storage/directory/checksummed-json.ts";
import { temporaryDirectory } from "../../etcd/command/machine.ts";

const disk = new NodeFileSystem();
const id = "1".repeat(32);
const peer = { name: "a", address: "a:1" };
const configuration = { voters: [{ id, ...peer }], learners: [], removed: ["2".repeat(32)] };

/** Copies of `value`. In each, one field at some depth is missing or has a wrong type. */
function corrupt(value: unknown): Record<string, unknown>[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([name, field]) =>
    [undefined, true, ...corrupt(field)].map((wrong) => Object.assign(structuredClone(value), { [name]: wrong })),
  );
}

test.for<[string, Record<string, unknown>, (directory: string) => Promise<unknown>]>([
  [
    BOOTSTRAP_FILE,
    { cluster: id, origin: bootstrappedAt(0), configuration, configurationSlot: 0 },
    (directory) => loadBootstrap(disk, directory),
  ],
  [
    IDENTITY_FILE,
    { format: DIRECTORY_FORMAT, machine: "store", stateVersion: 1, name: "a", id },
    (directory) => readIdentity(disk, directory),
  ],
  [RESTORE_FILE, { source: id, peers: [peer] }, (directory) => loadNote(disk, directory, { bootstrap: null })],
])("%s is refused if any field is corrupt, although its checksum fits", async ([file, intact, read]) => {
  const directory = temporaryDirectory();
  await writeChecksummed(disk, join(directory, file), intact);
  expect(await read(directory)).not.toBeNull();
  for (const document of corrupt(intact)) {
    await writeChecksummed(disk, join(directory, file), document);
    const code = document["format"] === intact["format"] ? "SYNOD_ERR_CORRUPT" : "SYNOD_ERR_VERSION";
    await expect(read(directory), JSON.stringify(document)).rejects.toMatchObject({ code });
  }
});
