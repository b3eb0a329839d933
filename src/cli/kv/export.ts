import type { Command } from "commander";
import { rangeOf } from "../../api/bytes.ts";
import { endLine, pairLine } from "../../kv/export/format.ts";
import { pairsOf, type ReadTtls } from "../../kv/export/key-lines.ts";
import type { PointFlags } from "../../backup/restore/point-flags.ts";
import { count } from "../../base/text/printable.ts";
import { pagesOf } from "../../client/values/pages.ts";
import type { RangeResult } from "../../store/records.ts";
import { connectRaw } from "../connect.ts";
import { writeOrFail } from "../output.ts";
import { withProgress } from "../progress.ts";
import { type EndpointFlags, requireDirectoryPrefix } from "../shared-options.ts";
import { revisionOf, ttlsIn } from "./calls.ts";
import { exportFiles } from "./export-files.ts";

interface ExportFlags extends EndpointFlags, PointFlags {
  readonly dir?: string;
}

/** `synod kv export`. */
export async function exportKeys(prefix: string, flags: ExportFlags, command: Command): Promise<void> {
  if (flags.dir !== undefined) requireDirectoryPrefix(prefix, command);
  await using client = connectRaw(flags.endpoint);
  const range = { ...rangeOf(prefix), revision: await revisionOf(client, rangeOf(prefix), flags) };
  if (flags.dir !== undefined) return await exportFiles(client, prefix, flags.dir, range.revision);
  const exportedKeys = await printExport(
    pagesOf(client, range, (query) => client.read(query, {})),
    ttlsIn(client, "export"),
  );
  // Warn if no key matched: in `synod kv export FILE`, the file name is taken as a prefix.
  if (exportedKeys === 0 && prefix !== "")
    process.stderr.write(`No key has the prefix ${JSON.stringify(prefix)}. To write a file, use: > FILE\n`);
}

/** Prints the pages of one revision as an export, and resolves with their number of keys. */
export async function printExport(pages: AsyncIterable<RangeResult>, readTtls: ReadTtls): Promise<number> {
  let [exportedKeys, leased, revision] = [0, 0, 0];
  await withProgress("exporting", async (report) => {
    for await (const page of pages) {
      const pairs = await pairsOf(page.items, readTtls);
      await writeOrFail("the export", pairs.map(pairLine).join(""));
      report(`${exportedKeys + pairs.length} of ${exportedKeys + page.count} keys`);
      exportedKeys += pairs.length;
      leased += pairs.filter((pair) => pair.leased).length;
      ({ revision } = page);
    }
  });
  await writeOrFail("the export", endLine({ exportedKeys, revision }));
  const note =
    leased === 0 ? "" : ` An import will skip ${count(leased, "key")} whose lease was granted, or has ended.`;
  process.stderr.write(`Exported ${count(exportedKeys, "key")} at revision ${revision}.${note}\n`);
  return exportedKeys;
}
