import { readdirSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { saveChecked } from "../../../src/backup/restore/save-and-check.ts";
import { verifyBackup } from "../../../src/backup/restore/verify-backup.ts";
import { SILENT } from "../../../src/base/text/progress.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import { stream } from "../../engine/storage/fixtures.ts";
import { ArchivedCluster, TestDirectory } from "../archive/archived-cluster.ts";

it("stores a backup only if it can be restored, and leaves nothing else behind", async () => {
  const [a, store] = [new ArchivedCluster(), new TestDirectory()];
  const bytes = readFileSync(a.store.locate((await a.write().backup()).name));
  const save = (part: Uint8Array) =>
    saveChecked({ parts: stream(part), store, scratch: store.locate(""), nameFor: () => "one" }, SILENT.progress);
  await expect(save(bytes.subarray(0, -1))).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_BACKUP" });
  await save(bytes);
  expect([readdirSync(store.locate("")), readFileSync(store.locate("one"))]).toEqual([["one"], bytes]);
});

it("refuses a backup from which a member starts with other keys", async () => {
  const a = new ArchivedCluster();
  await a.write().backup();
  const backup = await a.read();
  backup.state.snapshot = () => backup.state.emptied().snapshot();
  const scratch = { fileSystem: new NodeFileSystem(), directory: new TestDirectory().locate("data") };
  await expect(verifyBackup({ ...scratch, read: async () => backup })).rejects.toThrow("has 0 keys");
});
