import { SynodError } from "../base/errors/synod-error.ts";
import { count, printable } from "../base/text/printable.ts";
import { SILENT } from "../base/text/progress.ts";
import { openStore, readArchive } from "../backup/archive/backup-location.ts";
import {
  type Catalog,
  type Timeline,
  problemsOf,
  readCatalog,
  relisting,
  unreadableIn,
} from "../backup/archive/catalog.ts";
import {
  candidatesOf,
  chooseTimeline,
  describeTimeline,
  noArchive,
  recordChoice,
} from "../backup/archive/choose-timeline.ts";
import { choosePoint } from "../backup/archive/choose-point.ts";
import { idOf, isBackup, parseFileName, type ArchiveFile, timeOf } from "../backup/archive/archive-file.ts";
import { isUnreadable } from "../backup/files/backup-store.ts";
import { narrator, withProgress } from "./progress.ts";
import { confirm } from "./question.ts";
import { formatTable } from "./table.ts";

interface ChooseFlags {
  readonly cluster: string;
  readonly yes?: true;
}

/**
 * Prints what an archive can restore. Throws `SYNOD_ERR_NO_RESTORE_POINT` if the place has no backup at all, and
 * `SYNOD_ERR_BAD_BACKUP` after the list if the archive has lost a file.
 */
export async function listArchive(location: string): Promise<void> {
  const catalog = await withProgress("listing the archive", async () => readCatalog(await openStore(location)));
  const { timelines, names, store } = catalog;
  const separate = names.filter((each) => each.endsWith(".backup") && parseFileName(each) === null);
  if (timelines.length === 0 && separate.length === 0) throw noArchive(catalog);
  for (const timeline of timelines)
    narrator.say(`${titleOf(timeline)}\n${formatTable(["REVISIONS", "FROM", "TO", "FILES"], rowsOf(timeline))}`);
  for (const name of separate) narrator.say(`Separate backup: ${printable(store.locate(name))}`);
  for (const message of unreadableIn(catalog)) narrator.warn(printable(message));
  narrator.say(printable(await describeDefault(catalog)));
  const problems = timelines.flatMap(problemsOf);
  if (problems.length > 0) throw new SynodError("SYNOD_ERR_BAD_BACKUP", problems.join("\n"));
}

/**
 * Records in an archive that one timeline replaces all others. First shows what restores would then give and leave out,
 * and asks for confirmation.
 */
export async function chooseInArchive(location: string, flags: ChooseFlags): Promise<void> {
  const catalog = await withProgress("listing the archive", async () => readCatalog(await openStore(location)));
  const chosen = await chooseTimeline(catalog, flags.cluster);
  const others = catalog.timelines.filter((each) => each !== chosen);
  if (others.length === 0)
    return narrator.say(`The archive has only cluster ${chosen.id}, so there is nothing to choose.`);
  const candidates = candidatesOf(catalog);
  const lines = [
    "After this choice, a restore without options gives:",
    `- ${await describeTimeline(catalog, chosen)}, with ${await keysAtEnd(catalog, chosen)}`,
    "It leaves out these clusters, and an archiver may prune all but their ends:",
  ];
  for (const other of others) {
    // Counting keys takes a slow replay, so skip timelines that have a successor: restores leave those out anyway.
    const keys =
      candidates.includes(other) && (await keysAtEnd(catalog, other).catch(() => "an end that cannot be read"));
    lines.push(
      `- ${await describeTimeline(catalog, other)}, ${keys === false ? "which has a successor" : `with ${keys}`}`,
    );
  }
  narrator.say(lines.join("\n"));
  await confirm(`Replace ${count(others.length, "cluster")} with ${chosen.id}?`, flags);
  for (const { id, end } of await recordChoice(catalog, chosen))
    narrator.say(`${chosen.id} replaces ${id} at revision ${end.revision}, unless that cluster changes more keys.`);
  narrator.say(printable(await describeDefault(await readCatalog(catalog.store))));
}

/** Counts the keys at the end of a timeline. That takes a replay, because the last full backup may be a day older. */
async function keysAtEnd({ store }: Catalog, timeline: Timeline): Promise<string> {
  const { facts } = await readArchive(store, { cluster: idOf(timeline) }, { ...SILENT, progress: withProgress });
  return count(facts.keys, "key");
}

function titleOf({ id, facts }: Timeline): string {
  const from = facts?.origin.ancestors[0];
  const source = from === undefined ? "" : ` from revision ${from.revision} of ${from.cluster}`;
  return `Cluster ${id}, ${facts?.origin.how ?? "of unknown origin"}${source}`;
}

function rowsOf({ ranges }: Timeline): string[][] {
  const rows: string[][] = [];
  let last: ArchiveFile | undefined;
  for (const { start, end, files, missing } of ranges) {
    // Add a row for a gap between two ranges, unless no revision or file is missing, as when the cluster was idle.
    if (last !== undefined && (missing !== null || last.revision !== start?.revision))
      rows.push(["none", timeOf(last), timeOf(start ?? end), missing === null ? "gap: never archived" : "missing"]);
    last = end;
    if (start === undefined) continue;
    const backups = files.filter(isBackup).length;
    const counts = `${backups} full, ${files.length - backups} of the log`;
    rows.push([`${start.revision} to ${end.revision}`, timeOf(start), timeOf(end), counts]);
  }
  return rows;
}

async function describeDefault(catalog: Catalog): Promise<string> {
  try {
    const { revision, timeline } = await relisting(catalog, (each) => choosePoint(each, {}));
    return `A restore chooses revision ${revision} of cluster ${timeline.id}.`;
  } catch (error) {
    if (!(error instanceof SynodError) || isUnreadable(error)) throw error;
    return error.message.replace(" Nothing was changed.", "");
  }
}
