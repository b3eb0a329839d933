import { readFolder } from "../../engine/member/disk/read-folder.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import { STORE } from "../../store/store-state.ts";
import { finishExport, writeExport } from "./export.ts";
import { pairLine } from "../../export-file/format.ts";
import { allKeys } from "../../server/recovery/all-keys.ts";
import { count } from "../../base/text/printable.ts";

/** Includes the writes that the member has only accepted, because they may have been acknowledged. */
export async function exportFolder({ data, leased }: { readonly data: string; readonly leased?: true }): Promise<void> {
  const { state, damage, missing } = await readFolder(new NodeFileSystem(), data, STORE);
  let exportedKeys = 0;
  for (const item of allKeys(state, leased === true)) {
    await writeExport(pairLine(item));
    exportedKeys += 1;
  }
  await finishExport(exportedKeys, state.counts.keys, state.revision);
  for (const found of damage) process.stderr.write(`Writes may be missing: ${found}\n`);
  if (missing.length > 0)
    process.stderr.write(`Writes may be missing: the log lacks ${count(missing.length, "slot")}.\n`);
}
