import { keyBytes } from "../../client/values/key-text.ts";
import { connect } from "../connect.ts";
import type { EndpointFlags } from "../shared-options.ts";
import { writeOrFail } from "../output.ts";
import { withProgress } from "../progress.ts";
import { endLine, pairLine } from "../../backup/export/format.ts";
import { count } from "../../base/text/printable.ts";

/** `synod kv export`. It leaves out keys with a lease, because imported locks and registrations would never expire. */
export async function exportKeys(prefix: string, flags: EndpointFlags & { readonly revision?: number }): Promise<void> {
  await using client = connect(flags.endpoint);
  const all = await client.range(prefix, { only: "count", revision: flags.revision ?? 0, ownKeys: true });
  const revision = flags.revision ?? all.revision;
  let exportedKeys = 0;
  await withProgress("exporting", async (report) => {
    for await (const { key, value, lease } of client.bytes().list(prefix, { revision, ownKeys: true })) {
      if (lease !== null) continue;
      await writeOrFail("the export", pairLine({ key: keyBytes(key, "key"), value }));
      report(`${(exportedKeys += 1)} of ${all.count} keys`);
    }
  });
  await finishExport(exportedKeys, all.count, revision);
  // Warn if no key matched: in `synod kv export FILE`, the file name is taken as a prefix.
  if (all.count === 0 && prefix !== "")
    process.stderr.write(`No key has the prefix ${JSON.stringify(prefix)}. To write a file, use: > FILE\n`);
}

export async function finishExport(exportedKeys: number, allKeys: number, revision: number): Promise<void> {
  await writeOrFail("the export", endLine({ exportedKeys, revision }));
  const note =
    allKeys === exportedKeys ? "" : ` Left out ${count(allKeys - exportedKeys, "key")} with a lease or a TTL.`;
  process.stderr.write(`Exported ${count(exportedKeys, "key")} at revision ${revision}.${note}\n`);
}
