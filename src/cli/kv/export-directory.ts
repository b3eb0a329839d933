import { inspect } from "node:util";
import { loadMachine } from "../load-machine.ts";
import { readDirectory } from "../../engine/member/disk/read-directory.ts";
import { reading } from "../../backup/files/local-files.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import { STORE, StoreState } from "../../store/store-state.ts";
import { finishExport } from "./export.ts";
import { pairLine } from "../../backup/export/format.ts";
import { keysInState } from "../../backup/revert/read-past-keys.ts";
import { writeOrFail } from "../output.ts";
import { count } from "../../base/text/printable.ts";

const whole = (state: unknown): unknown => state;
const UNCUT = { depth: null, maxArrayLength: null, maxStringLength: null };

/**
 * Exports the state in a data directory. That includes the writes that the member has only accepted, because they may
 * have been acknowledged.
 */
export async function exportDirectory(flags: { data: string; machine?: string; leased?: true }): Promise<void> {
  const { state, corruption, missing } = await reading(flags.data, async () =>
    flags.machine === undefined
      ? readDirectory(new NodeFileSystem(), flags.data, STORE)
      : readDirectory(new NodeFileSystem(), flags.data, await loadMachine(flags.machine)),
  );
  if (state instanceof StoreState) await exportKeys(state, flags.leased === true);
  else await writeOrFail("the export", `${inspect(state.read(whole), UNCUT)}\n`);
  for (const found of corruption) process.stderr.write(`Writes may be missing: ${found}\n`);
  if (missing.length > 0)
    process.stderr.write(`Writes may be missing: the log lacks ${count(missing.length, "slot")}.\n`);
}

async function exportKeys(state: StoreState, withLeased: boolean): Promise<void> {
  let exportedKeys = 0;
  for await (const { key, value, leased } of keysInState(state)) {
    if (leased && !withLeased) continue;
    await writeOrFail("the export", pairLine({ key, ...(value && { value }) }));
    exportedKeys += 1;
  }
  await finishExport(exportedKeys, state.counts.keys, state.revision);
}
