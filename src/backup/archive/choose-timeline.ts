// Chooses the timeline that a restore takes. Clocks can be wrong, so only records of succession count: the origin of a
// restored cluster, and the files of `synod backup choose`. Decision 63 has the reasons.
import { SynodError } from "../../base/errors/synod-error.ts";
import { type ArchivedEnd, MAX_ANCESTORS } from "../../engine/storage/directory/origin.ts";
import { type Catalog, type Timeline, intactFiles, unreadableIn } from "./catalog.ts";
import { idOf, isBackup, timeOf } from "./archive-file.ts";
import { loggedAt, readSegment } from "./log-segment.ts";

/**
 * `synod backup choose` writes one empty file for each replaced timeline, named
 * `NUMBER-CHOSEN-replaces-OTHER-REVISION.choice`.
 */
const CHOICE = /^(\d{1,15})-([0-9a-f.]{34,39})-replaces-([0-9a-f.]{34,39})-(\d{1,16})\.choice$/;

/**
 * The name of the empty file that cancels a restore's record of succession. It is written if the older cluster still
 * serves after the restore; see `recordOutlived`.
 */
function outlivedName({ successor, other }: Succession): string {
  return `${other}-outlived-${successor}.alive`;
}

export const CHOOSE_ONE = "Choose one with --cluster";

/** A record that one timeline succeeds another. It holds until the other changes a key beyond `revision`. */
interface Succession {
  readonly successor: string;
  readonly other: string;
  readonly revision: number;
  /**
   * The sequence number that decides between contradicting records: the later one wins. Records of `synod backup
   * choose` count from 1. A record from a restore has 0, because it predates any choice that names the new cluster.
   */
  readonly number: number;
  /**
   * Whether the user said that the successor replaces the other timeline, which allows pruning that timeline. A restore
   * alone does not imply this, because it may be a drill while the original cluster still runs.
   */
  readonly replaces: boolean;
}

/** The timelines that no other succeeds. A restore chooses by itself only if there is one. */
export function candidatesOf(catalog: Catalog, records = validRecords(catalog)): Timeline[] {
  const { timelines } = catalog;
  // Ignore clusters that never had a key: a GitOps tool, for example, may recreate a lost cluster without its data.
  const used = timelines.filter((each) => !isUnused(each) || records.some(({ successor }) => successor === idOf(each)));
  if (used.length === 0) return timelines.slice(-1);
  const left = used.filter((each) => !records.some(({ other }) => other === idOf(each)));
  // An interrupted `synod backup choose` can leave timelines that succeed each other in a cycle. They stay candidates.
  const reached = new Set(left.map(idOf));
  for (const id of reached) for (const { successor, other } of records) if (successor === id) reached.add(other);
  return used.filter((each) => left.includes(each) || !reached.has(idOf(each)));
}

/**
 * The timelines whose writes a restore of `source` would lose: all others that have written keys and have no successor.
 */
export function leftOutBy(catalog: Catalog, source: Timeline | null): Timeline[] {
  return candidatesOf(catalog).filter((each) => each !== source && !isUnused(each));
}

/** What the records of succession mean for the archiver of the timeline `own`. */
export function standingOf(catalog: Catalog, own: Timeline) {
  const records = validRecords(catalog);
  const replacing = records.filter(({ successor, replaces }) => replaces && successor === idOf(own));
  return {
    /** Whether a restore without options gives the keys of `own`. */
    isChosen: candidatesOf(catalog, records).every((each) => each === own || (isUnused(each) && isUnused(own))),
    /**
     * The timelines that this archiver may prune: its own, and those that the user has replaced with it and that have
     * changed no key since.
     */
    pruned: [own, ...catalog.timelines.filter((each) => replacing.some(({ other }) => other === idOf(each)))],
  };
}

/** Whether the timeline's cluster has never written a key. A new store has revision 1. */
function isUnused({ end }: Timeline): boolean {
  return end.revision === 1;
}

function validRecords({ timelines, names }: Catalog): Succession[] {
  const ends = new Map(timelines.map((timeline) => [idOf(timeline), timeline.end.revision]));
  const choices = choicesIn(names);
  const holds = ({ successor, other, revision, number }: Succession): boolean =>
    ends.has(successor) &&
    (ends.get(other) ?? Infinity) <= revision &&
    !choices.some((later) => later.successor === other && later.other === successor && later.number >= number);
  const restores = timelines.flatMap((timeline) => recordsInOrigin(timeline, timelines));
  return [...choices, ...restores.filter((record) => !names.includes(outlivedName(record)))].filter(holds);
}

function choicesIn(names: readonly string[]): Succession[] {
  return names.flatMap((name) => {
    const [, number, successor, other = "", revision] = CHOICE.exec(name) ?? [];
    return successor ? [{ successor, other, revision: Number(revision), number: Number(number), replaces: true }] : [];
  });
}

/**
 * Derives which timelines a restored cluster succeeds from its origin, the record of how it was created. They are the
 * timelines that its restore saw, and its ancestors up to the revisions that it inherited. The origin has no timeline
 * number for an ancestor, so an ancestor counts only if it has a single timeline.
 */
function recordsInOrigin(timeline: Timeline, timelines: readonly Timeline[]): Succession[] {
  const { ancestors = [], archive } = timeline.facts?.origin ?? {};
  const inherited = ancestors.flatMap(({ cluster, revision }) => {
    const [only, more] = timelines.filter((each) => each.cluster === cluster);
    return only && !more ? [{ cluster, timelineNumber: only.timelineNumber, revision }] : [];
  });
  // Match the revision as well as the timeline's id, because the restore may have read another archive, where that id
  // means another timeline.
  const seen = (archive?.ends ?? []).filter((end) =>
    timelines.some((each) => idOf(each) === idOf(end) && each.end.revision === end.revision),
  );
  return [...seen, ...inherited].map((end) => ({
    successor: idOf(timeline),
    other: idOf(end),
    revision: end.revision,
    number: 0,
    replaces: end.cluster === archive?.replaces,
  }));
}

/**
 * The last revision of each timeline, which a cluster restored from `source` records in its origin. Beyond
 * `MAX_ANCESTORS`, old timelines are dropped first, because they already have a successor.
 */
export function endsSeen(catalog: Catalog, source: Timeline): ArchivedEnd[] {
  return [...new Set([source, ...candidatesOf(catalog), ...catalog.timelines.toReversed()])]
    .slice(0, MAX_ANCESTORS)
    .map(({ cluster, timelineNumber, end }) => ({ cluster, timelineNumber, revision: end.revision }));
}

/** Records that `chosen` replaces all other timelines as they are now, and returns those. It is safe to repeat. */
export async function recordChoice({ store, timelines, names }: Catalog, chosen: Timeline): Promise<Timeline[]> {
  const number = 1 + Math.max(0, ...choicesIn(names).map((choice) => choice.number));
  const others = timelines.filter((each) => each !== chosen);
  for (const other of others)
    await store.put(`${number}-${idOf(chosen)}-replaces-${idOf(other)}-${other.end.revision}.choice`, new Uint8Array());
  for (const name of names) if (CHOICE.test(name)) await store.remove(name);
  return others;
}

/**
 * Voids the records of restores that succeed `own`, if `probe` shows that its cluster still serves. Such a restore may
 * be a drill, so a person must choose.
 */
export async function recordOutlived(catalog: Catalog, own: Timeline, probe: () => Promise<unknown>): Promise<void> {
  const against = validRecords(catalog).filter(({ other }) => other === idOf(own));
  if (against.length === 0 || against.some(({ number }) => number > 0)) return;
  const serves = await probe().then(
    () => true,
    () => false,
  );
  if (serves) for (const name of new Set(against.map(outlivedName))) await catalog.store.put(name, new Uint8Array());
}

/** The timeline that `id` names, or else the only candidate. Throws `SYNOD_ERR_NO_RESTORE_POINT`. */
export async function chooseTimeline(catalog: Catalog, id?: string): Promise<Timeline> {
  const { timelines } = catalog;
  if (timelines.length === 0) throw noArchive(catalog);
  const named = timelines.filter((each) => id === undefined || id === each.cluster || id === idOf(each));
  const candidates = candidatesOf(catalog).filter((each) => named.includes(each));
  const left = candidates.length > 0 ? candidates : named;
  if (left.length === 1) return left[0] as Timeline;
  const why = left.length === 0 ? `nothing of cluster ${id}` : "several timelines, and none succeeds the others";
  const choices: string[] = [];
  for (const timeline of left.length === 0 ? timelines : left) choices.push(await describeTimeline(catalog, timeline));
  // Mention an unreadable backup header in the error, because it may record which timeline succeeds the others.
  const causes = left.length === 0 ? [] : unreadableIn(catalog).slice(0, 1);
  throw noRestorePoint([`The archive has ${why}. ${CHOOSE_ONE}: ${choices.join(", ")}.`, ...causes].join(" "));
}

/** Rewords an error of `chooseTimeline` for a command that has no option `--cluster`. */
export function withoutClusterOption({ message }: SynodError): string {
  return message.replace(CHOOSE_ONE, "Its timelines");
}

/** The error for a directory or other location that is empty, or has no files that this release's archiver wrote. */
export function noArchive({ store, names }: Catalog): SynodError {
  const instead = `has nothing that an archiver of this release wrote, but it has ${names[0]}. Name a backup or an archive`;
  return noRestorePoint(`${store.locate("")} ${names.length === 0 ? "is empty" : instead}.`);
}

/**
 * Describes a timeline by its id and its last write. If only a full backup has that write, the time is an upper bound.
 */
export async function describeTimeline({ store }: Catalog, timeline: Timeline): Promise<string> {
  const { id, end } = timeline;
  const file = intactFiles(timeline).find(({ revision }) => revision === end.revision) ?? end;
  // If the segment cannot be read, the time in its name is close enough.
  const entries = isBackup(file) ? [] : await readSegment(store, file).catch(() => []);
  const write = entries.find(({ revision }) => revision === end.revision);
  const when = write === undefined ? `by ${timeOf(file)}` : `at ${timeOf({ latestMs: loggedAt(write) })}`;
  return `${id} (last write: revision ${end.revision} ${when})`;
}

export function noRestorePoint(why: string): SynodError {
  return new SynodError("SYNOD_ERR_NO_RESTORE_POINT", `${why} Nothing was changed.`);
}
