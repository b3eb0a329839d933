import { inspect } from "node:util";
import { loadMachine } from "../load-machine.ts";
import { readDirectory } from "../../engine/member/disk/read-directory.ts";
import { reading } from "../../backup/files/local-files.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import { STORE, StoreState } from "../../store/store-state.ts";
import { printExport } from "./export.ts";
import { pagesOf } from "../../client/values/pages.ts";
import { ALL_KEYS } from "../../store/key-range.ts";
import type { QueryResult } from "../../store/queries.ts";
import type { RangeResult } from "../../store/records.ts";
import { writeOrFail } from "../output.ts";
import { count } from "../../base/text/printable.ts";

const whole = (state: unknown): unknown => state;
const UNCUT = { depth: null, maxArrayLength: null, maxStringLength: null };

/**
 * Exports the state in a data directory. That includes the writes that the member has only accepted, because they may
 * have been acknowledged.
 */
export async function exportDirectory(flags: { data: string; machine?: string }): Promise<void> {
  const { state, corruption, missing } = await reading(flags.data, async () =>
    flags.machine === undefined
      ? readDirectory(new NodeFileSystem(), flags.data, STORE)
      : readDirectory(new NodeFileSystem(), flags.data, await loadMachine(flags.machine)),
  );
  if (state instanceof StoreState) await exportKeys(state);
  else await writeOrFail("the export", `${inspect(state.read(whole), UNCUT)}\n`);
  for (const found of corruption) process.stderr.write(`Writes may be missing: ${found}\n`);
  if (missing.length > 0)
    process.stderr.write(`Writes may be missing: the log lacks ${count(missing.length, "slot")}.\n`);
}

function exportKeys(state: StoreState): Promise<number> {
  const neverLeft = { clusterLeft: new AbortController().signal };
  const pages = pagesOf(neverLeft, { ...ALL_KEYS, revision: 0 }, async (query) => state.answer(query) as RangeResult);
  return printExport(
    pages,
    async (items) =>
      (state.answer({ type: "ttls", keys: items.map(({ key }) => key) }) as QueryResult & { type: "ttls" }).remainingMs,
  );
}
