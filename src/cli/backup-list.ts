import { SynodError } from "../base/errors/synod-error.ts";
import { printable } from "../base/text/printable.ts";
import { openStore } from "../backup/archive/backup-location.ts";
import { type Catalog, type History, problemsOf, readCatalog, relisting } from "../backup/archive/catalog.ts";
import { chooseHistory, recordChoice } from "../backup/archive/choose-history.ts";
import { choosePoint } from "../backup/archive/choose-point.ts";
import { isBackup, parsePiece, type Piece, timeOf } from "../backup/archive/piece.ts";
import { narrator, withProgress } from "./progress.ts";
import { formatTable } from "./table.ts";

/** Prints what an archive can restore. Then throws `SYNOD_ERR_BAD_BACKUP` if it has lost a piece. */
export async function listArchive(location: string): Promise<void> {
  const catalog = await withProgress("listing the archive", async () => readCatalog(await openStore(location)));
  const { histories, names, store } = catalog;
  for (const history of histories)
    narrator.say(`${titleOf(history)}\n${formatTable(["REVISIONS", "FROM", "TO", "FILES"], rowsOf(history))}`);
  for (const name of names.filter((each) => each.endsWith(".backup") && parsePiece(each) === null))
    narrator.say(`Separate backup: ${printable(store.locate(name))}`);
  narrator.say(printable(await describeDefault(catalog)));
  const problems = histories.flatMap(problemsOf);
  if (problems.length > 0) throw new SynodError("SYNOD_ERR_BAD_BACKUP", problems.join("\n"));
}

/** Records that one history replaces all others of an archive. */
export async function chooseInArchive(location: string, { cluster }: { readonly cluster: string }): Promise<void> {
  const catalog = await withProgress("listing the archive", async () => readCatalog(await openStore(location)));
  const chosen = await chooseHistory(catalog, cluster);
  for (const { id, end } of await recordChoice(catalog, chosen))
    narrator.say(`${chosen.id} replaces ${id} at revision ${end.revision}, unless that cluster changes more keys.`);
  narrator.say(printable(await describeDefault(await readCatalog(catalog.store))));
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
      rows.push(["none", timeOf(last), timeOf(start ?? end), missing === null ? "gap: never archived" : "missing"]);
    last = end;
    if (start === undefined) continue;
    const backups = pieces.filter(isBackup).length;
    const files = `${backups} full, ${pieces.length - backups} of the log`;
    rows.push([`${start.revision} to ${end.revision}`, timeOf(start), timeOf(end), files]);
  }
  return rows;
}

async function describeDefault(catalog: Catalog): Promise<string> {
  try {
    const { revision, history } = await relisting(catalog, (each) => choosePoint(each, {}));
    return `A restore chooses revision ${revision} of cluster ${history.id}.`;
  } catch (error) {
    if (error instanceof SynodError) return error.message.replace(" Nothing was changed.", "");
    throw error;
  }
}
