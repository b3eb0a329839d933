import type { Command } from "commander";
import { rangeOf } from "../../api/bytes.ts";
import { count, showBytes } from "../../base/text/printable.ts";
import { recentChanges } from "../../backup/revert/recent-changes.ts";
import { connectRaw } from "../connect.ts";
import { withProgress } from "../progress.ts";
import type { EndpointFlags } from "../shared-options.ts";
import { formatTable } from "../table.ts";
import { clusterOf } from "./calls.ts";
import { revertLine } from "./revert-line.ts";

export async function history(
  prefix: string,
  flags: EndpointFlags & { readonly limit: number },
  command: Command,
): Promise<void> {
  await using client = connectRaw(flags.endpoint);
  const { oldest, total, shown } = await withProgress("reading the history", (report) =>
    recentChanges(client, rangeOf(prefix), flags.limit, report),
  );
  const revert = revertLine(command, prefix, "--revision", "BEFORE", "--if-cluster", await clusterOf(client));
  const rows = shown.map(({ revision, counts: { deleted, changed, created }, firstKey }) =>
    [revision, revision - 1, deleted, changed, created, showBytes(firstKey)].map(String),
  );
  if (total > 0)
    process.stdout.write(formatTable(["REVISION", "BEFORE", "DELETED", "CHANGED", "CREATED", "FIRST KEY"], rows));
  const notes = [
    `The history begins at revision ${oldest}, and has ${count(total, "write")} to these keys.`,
    total > shown.length && "These are the latest and the largest. For more, raise --limit.",
    total > 0 && `To undo a write and all later ones: ${revert}`,
    oldest > 1 && "If you have a backup or an archive, `synod kv revert --archive` goes back further.",
  ];
  process.stderr.write(`${notes.filter(Boolean).join("\n")}\n`);
}
