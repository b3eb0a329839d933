import type { BackupFacts } from "../../api/backup-format.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { type Catalog, requireFacts, type Timeline, intactFiles, problemsOf } from "./catalog.ts";
import type { ContiguousRange } from "./contiguous-range.ts";
import { chooseTimeline, noRestorePoint } from "./choose-timeline.ts";
import { orCorruption } from "./corruption.ts";
import { idOf, isSegment, type ArchiveFile, timeOf } from "./archive-file.ts";
import { loggedAt, readSegment } from "./log-segment.ts";

/** How many problems an error names, because it must fit into a Kubernetes condition. `synod backup list` shows all. */
const MAX_PROBLEMS = 2;

const NOT_COVERED = "The archive does not cover";

/**
 * Whether the error says that the archive lacks the point, rather than that the point is ambiguous. This reads the
 * message, because a Kubernetes job passes on only an error's text.
 */
export function isNotCovered(error: unknown): boolean {
  return error instanceof SynodError && error.message.includes(NOT_COVERED);
}

/** The restore point that the user asks for. Without a revision or a time, it is the end of the archive. */
export interface Point {
  readonly revision?: number | undefined;
  /** Milliseconds since 1970, by the clock of the leader that logged a write. */
  readonly timeMs?: number | undefined;
  /** The value of `--cluster`: the timeline to restore. The timelines that it was restored from are searched too. */
  readonly cluster?: string | undefined;
}

/**
 * The target of a replay: the last state with `revision`. The replay reads up to `lastSlot`, and fails unless it
 * reaches `leastSlot`.
 */
interface Goal {
  readonly revision: number;
  readonly leastSlot: number;
  readonly lastSlot: number;
}

export interface ChosenPoint extends Goal, Pick<BackupFacts, "rules"> {
  readonly timeline: Timeline;
}

type Moment = Pick<ArchiveFile, "slot" | "revision" | "latestMs">;

export function hasOptions({ revision, timeMs, cluster }: Point): boolean {
  return (revision ?? timeMs ?? cluster) !== undefined;
}

/**
 * Finds a point without a replay. Throws `SYNOD_ERR_NO_RESTORE_POINT`, `SYNOD_ERR_BAD_BACKUP` if the timeline has lost
 * a file, and any error from the store.
 */
export async function choosePoint(catalog: Catalog, point: Point): Promise<ChosenPoint> {
  const newest = await chooseTimeline(catalog, point.cluster);
  const lineage = lineageOf(catalog, newest);
  const found: Omit<ChosenPoint, "rules">[] = [];
  for (const [timeline, lastRevision] of lineage) {
    const goal = await findGoal(catalog, timeline, point);
    if (goal !== null && goal.revision <= lastRevision) found.push({ ...goal, timeline });
    if ((point.revision ?? point.timeMs) === undefined || (point.cluster && found[0]?.timeline === newest)) break;
  }
  if (found.length > 1) {
    const choices = found.map(({ timeline, revision }) => `${timeline.id} (revision ${revision})`);
    throw noRestorePoint(`Several timelines have that point. Choose one with --cluster: ${choices.join(", ")}.`);
  }
  if (found[0] === undefined) throw await unreachable(catalog, [...lineage.keys()], point);
  // Use the newest access rules even for an old restore point, so that a restore never brings back a revoked
  // permission.
  return { ...found[0], rules: requireFacts(newest)?.rules ?? requireFacts(found[0].timeline)?.rules };
}

/**
 * One restore point at the end of each contiguous range before the given point, oldest first, including the ranges of
 * ancestor timelines. Ranges that ended before `sinceMs` are left out.
 */
export function earlierEnds(
  catalog: Catalog,
  { timeline: newest, lastSlot }: ChosenPoint,
  sinceMs: number,
): ChosenPoint[] {
  const ends = [...lineageOf(catalog, newest)].flatMap(([timeline, last]) =>
    timeline.ranges
      .filter(({ start, end }) => start && start.revision <= last && end.latestMs >= sinceMs)
      .filter(({ end }) => timeline !== newest || end.slot < lastSlot)
      .map(({ end }) => ({ timeline, revision: Math.min(end.revision, last), leastSlot: 0, lastSlot: end.slot })),
  );
  return ends.sort((a, b) => a.revision - b.revision);
}

/** A timeline and its ancestors, each with the last revision that it had before its descendant began. */
function lineageOf({ timelines }: Catalog, newest: Timeline): Map<Timeline, number> {
  const lineage = new Map([[newest, Infinity]]);
  for (const { cluster, revision } of requireFacts(newest)?.origin.ancestors ?? []) {
    const sources = [...lineage.keys()].flatMap(({ facts }) => facts?.origin.archive?.ends[0] ?? []);
    const seen = sources.find((end) => end.cluster === cluster);
    const ancestor = timelines.find((each) => (seen ? idOf(each) === idOf(seen) : each.id === cluster));
    if (ancestor !== undefined) lineage.set(ancestor, Math.max(revision, seen?.revision ?? 0));
  }
  return lineage;
}

async function findGoal(catalog: Catalog, timeline: Timeline, { revision, timeMs }: Point): Promise<Goal | null> {
  if (revision !== undefined) {
    const range = timeline.ranges.findLast(
      ({ start, end }) => start && start.revision <= revision && revision <= end.revision,
    );
    const last = range?.files.find((file) => file.revision > revision) ?? range?.end;
    return last ? { revision, leastSlot: 0, lastSlot: last.slot } : null;
  }
  const moment = timeMs === undefined ? timeline.end : await momentAt(catalog, timeline, timeMs);
  if (moment === null || rangeWith(timeline, moment) === undefined) return null;
  return { revision: moment.revision, leastSlot: moment.slot, lastSlot: moment.slot };
}

/** The range that can restore the slot. */
export function rangeWith({ ranges }: Timeline, { slot }: Pick<Moment, "slot">): ContiguousRange | undefined {
  return ranges.find(({ start, end }) => start && start.slot <= slot && slot <= end.slot);
}

/**
 * The last entry that was logged by `timeMs`, or null if an unarchived write could lie between that entry and `timeMs`.
 * The archive rules that out if it has the next entry, or a later state with the same revision. Throws if a leader's
 * clock went back across `timeMs`.
 */
async function momentAt({ store }: Catalog, timeline: Timeline, timeMs: number): Promise<Moment | null> {
  const isLater = ({ latestMs }: Moment): boolean => latestMs > timeMs;
  const moments: Moment[] = [];
  for (const file of intactFiles(timeline)) {
    const all = await momentsIn(store, file, timeMs);
    const [firstLater, lastEarlier] = [all.findIndex(isLater), all.findLastIndex((each) => !isLater(each))];
    moments.push(...[firstLater - 1, firstLater, lastEarlier, lastEarlier + 1].flatMap((at) => all[at] ?? []));
  }
  moments.sort((a, b) => a.slot - b.slot);
  const last = moments.findLast((each) => !isLater(each));
  if (last === undefined) return null;
  const first = moments.some(isLater) ? moments[Math.max(0, moments.findIndex(isLater) - 1)] : last;
  if (first && first.revision !== last.revision)
    throw noRestorePoint(
      `A leader's clock went back, so this time may mean revision ${first.revision} or ${last.revision}. Choose with --revision.`,
    );
  const next = moments.find(({ slot }) => slot > last.slot);
  const isFollowed =
    next && (next.revision === last.revision || rangeWith(timeline, next) === rangeWith(timeline, last));
  return isFollowed || last.latestMs === timeMs ? last : null;
}

/**
 * The entries of a log segment that spans `timeMs`. Any other file is not read, and is represented by its last entry.
 */
async function momentsIn(store: BackupStore, file: ArchiveFile, timeMs: number): Promise<Moment[]> {
  if (!isSegment(file) || timeMs < file.earliestMs || timeMs > file.latestMs) return [file];
  const read = readSegment(store, file);
  // Tolerate a corrupt segment if `timeMs` is its last timestamp, because a full backup may cover that same moment.
  const entries = await (timeMs === file.latestMs ? orCorruption(store, file, read) : read);
  if (typeof entries === "string") return [{ ...file, latestMs: file.earliestMs }];
  return entries.map((each) => ({ slot: each.slot, revision: each.revision, latestMs: loggedAt(each) }));
}

async function unreachable(catalog: Catalog, lineage: readonly Timeline[], point: Point): Promise<SynodError> {
  const { timeMs, revision = (lineage[0] as Timeline).end.revision } = point;
  const distance = (edge: ArchiveFile): number =>
    timeMs === undefined ? edge.revision - revision : edge.latestMs - timeMs;
  const edges = lineage
    .flatMap(({ ranges }) => ranges.flatMap(({ start, end }) => (start === undefined ? [] : [start, end])))
    .sort((a, b) => distance(a) - distance(b));
  const nearest = [edges.findLast((edge) => distance(edge) <= 0), edges.find((edge) => distance(edge) > 0)]
    .filter((edge) => edge !== undefined)
    .map((edge) => `revision ${edge.revision} (${timeOf(edge)})`);
  const what = timeMs === undefined ? `revision ${revision}` : `the time ${timeOf({ latestMs: timeMs })}`;
  const sentences = [`${NOT_COVERED} ${what}.`];
  if (nearest.length > 0) sentences.push(`The nearest that it can restore: ${nearest.join(" and ")}.`);
  for (const other of catalog.timelines.filter((each) => each !== lineage[0]))
    if (await findGoal(catalog, other, timeMs === undefined ? { revision } : point).catch(() => null))
      sentences.push(`Another timeline has it: --cluster ${other.id}.`);
  const problems = lineage.flatMap(problemsOf).slice(0, MAX_PROBLEMS);
  if (problems.length === 0) return noRestorePoint(sentences.join(" "));
  return new SynodError("SYNOD_ERR_BAD_BACKUP", `${[...sentences, ...problems].join(" ")} Nothing was changed.`);
}
