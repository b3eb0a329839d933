import { SynodError } from "../base/errors/synod-error.ts";
import { printable } from "../base/text/printable.ts";
import { openStore } from "../backup/archive/backup-location.ts";
import { type Catalog, type History, problemsOf, readCatalog } from "../backup/archive/catalog.ts";
import { choosePoint } from "../backup/archive/choose-point.ts";
import { isBackup, type Piece, stampOf } from "../backup/archive/piece.ts";
import { narrator, withProgress } from "./progress.ts";
import { formatTable } from "./table.ts";

/** Prints what an archive can restore. Then throws `SYNOD_ERR_BAD_BACKUP` if it has lost a piece. */
export async function listArchive(location: string): Promise<void> {
  const catalog = await withProgress("listing the archive", async () => readCatalog(await openStore(location)));
  const { histories, others, store } = catalog;
  for (const history of histories)
    narrator.say(`${titleOf(history)}\n${formatTable(["REVISIONS", "FROM", "TO", "FILES"], rowsOf(history))}`);
  for (const name of others.filter((other) => other.endsWith(".backup")))
    narrator.say(`Separate backup: ${printable(store.locate(name))}`);
  narrator.say(printable(describeDefault(catalog)));
  const problems = histories.flatMap(problemsOf);
  if (problems.length > 0) throw new SynodError("SYNOD_ERR_BAD_BACKUP", problems.join("\n"));
}

function titleOf({ id, facts }: History): string {
  const from = facts?.origin.ancestors[0];
  const source = from === undefined ? "" : ` from revision ${from.revision} of ${from.cluster}`;
  return `Cluster ${id}, ${facts?.origin.how ?? "of unknown origin"}${source}`;
}

function rowsOf({ chains }: History): string[][] {
  const rows: string[][] = [];
  let last: Piece | undefined;
  for (const { start, end, pieces, missing } of chains) {
    // A quiet cluster's full backup may be ahead of its log. That gap has no revision.
    if (last !== undefined && (missing !== null || last.revision !== start?.revision))
      rows.push(["none", stampOf(last), stampOf(start ?? end), missing === null ? "gap: never archived" : "missing"]);
    last = end;
    if (start === undefined) continue;
    const backups = pieces.filter(isBackup).length;
    const files = `${backups} full, ${pieces.length - backups} of the log`;
    rows.push([`${start.revision} to ${end.revision}`, stampOf(start), stampOf(end), files]);
  }
  return rows;
}

function describeDefault(catalog: Catalog): string {
  try {
    const { revision, history } = choosePoint(catalog, {});
    return `A restore chooses revision ${revision} of cluster ${history.id}.`;
  } catch (error) {
    if (error instanceof SynodError) return error.message.replace(" Nothing was changed.", "");
    throw error;
  }
}
