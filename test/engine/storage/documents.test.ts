import { join } from "node:path";
import { expect, test } from "vitest";
import { FOLDER_FORMAT } from "../../../src/base/codec/formats.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import { loadBootstrap } from "../../../src/engine/storage/folder/bootstrap-file.ts";
import { BOOTSTRAP_FILE, IDENTITY_FILE, RESTORE_FILE } from "../../../src/engine/storage/folder/folder-layout.ts";
import { readIdentity } from "../../../src/engine/storage/folder/identity-file.ts";
import { foundedAt } from "../../../src/engine/storage/folder/origin.ts";
import { loadNote } from "../../../src/engine/storage/folder/restore-note.ts";
import { writeSealed } from "../../../src/engine/storage/folder/sealed-document.ts";
import { temporaryFolder } from "../../etcd/command/machine.ts";

const disk = new NodeFileSystem();
const id = "1".repeat(32);
const peer = { name: "a", address: "a:1" };
const configuration = { voters: [{ id, ...peer }], learners: [], removed: ["2".repeat(32)] };

/** Copies of `value`. In each, one field at some depth is missing or has a wrong type. */
function damaged(value: unknown): Record<string, unknown>[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([name, field]) =>
    [undefined, true, ...damaged(field)].map((wrong) => Object.assign(structuredClone(value), { [name]: wrong })),
  );
}

test.for<[string, Record<string, unknown>, (folder: string) => Promise<unknown>]>([
  [
    BOOTSTRAP_FILE,
    { cluster: id, origin: foundedAt(0), configuration, configurationSlot: 0 },
    (folder) => loadBootstrap(disk, folder),
  ],
  [
    IDENTITY_FILE,
    { format: FOLDER_FORMAT, machine: "store", stateVersion: 1, name: "a", id },
    (folder) => readIdentity(disk, folder),
  ],
  [RESTORE_FILE, { source: id, peers: [peer] }, (folder) => loadNote(disk, folder, { bootstrap: null })],
])("%s is refused if any field is damaged, although its checksum fits", async ([file, intact, read]) => {
  const folder = temporaryFolder();
  await writeSealed(disk, join(folder, file), intact);
  expect(await read(folder)).not.toBeNull();
  for (const document of damaged(intact)) {
    await writeSealed(disk, join(folder, file), document);
    const code = document["format"] === intact["format"] ? "SYNOD_ERR_CORRUPT" : "SYNOD_ERR_VERSION";
    await expect(read(folder), JSON.stringify(document)).rejects.toMatchObject({ code });
  }
});
