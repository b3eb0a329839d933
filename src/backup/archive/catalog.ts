import { isDeepStrictEqual } from "node:util";
import type { BackupFacts } from "../../api/backup-format.ts";
import { asSentence, type SynodError } from "../../base/errors/synod-error.ts";
import { readFactsOnly } from "../files/backup-reader.ts";
import { type BackupStore, isMissing, isUnreadable, type Listing } from "../files/backup-store.ts";
import { type ContiguousRange, findContradiction, splitIntoRanges } from "./contiguous-range.ts";
import { CORRUPT, orCorruption } from "./corruption.ts";
import {
  type TimelineId,
  byEnd,
  idOf,
  isBackup,
  LOG_DIRECTORY,
  parseFileName,
  type ArchiveFile,
} from "./archive-file.ts";

/** The most times that a reader lists an archive while an archiver keeps changing it. */
const MAX_LISTINGS = 10;
const PARALLEL_DELETES = 16;

/** The full backups and log segments of one cluster. A cluster that went back in time has several timelines. */
export interface Timeline extends TimelineId {
  /** The value for `--cluster`: the cluster's id, and the timeline's number if the cluster has several. */
  readonly id: string;
  /**
   * All files, sorted by slot; `end` is the last. Corrupt files are included, so that a restore fails instead of
   * silently ending early.
   */
  readonly files: readonly ArchiveFile[];
  readonly end: ArchiveFile;
  /** A message for each file that is known to be corrupt, by its name. */
  readonly corruption: ReadonlyMap<string, string>;
  /** The intact files, split wherever slots are missing. */
  readonly ranges: readonly ContiguousRange[];
  /** The newest intact header of a full backup. Null if there is none, or if `unreadable` is set. */
  readonly facts: BackupFacts | null;
  /** Why the store could not deliver the header for `facts`, for example because the file is in cold storage. */
  readonly unreadable?: SynodError;
}

export interface Catalog {
  readonly store: BackupStore;
  /** Ancestors come before their descendants. */
  readonly timelines: readonly Timeline[];
  /** The names at the top of the archive, sorted. */
  readonly names: readonly string[];
}

/**
 * Lists an archive, and reads the newest full backup's header in each timeline. Throws if the store cannot be listed.
 * An unreadable header fails only the callers of `requireFacts`.
 *
 * A listing is not atomic: a concurrent merge can move entries into a directory that was already listed. So we list
 * again if the top level has changed meanwhile, and report a problem only if two listings in a row show it.
 */
export async function readCatalog(store: BackupStore): Promise<Catalog> {
  let top = await store.list();
  for (let tries = 1, known: string[] = []; ; tries++) {
    const catalog = await listBelow(store, top);
    const problems = catalog.timelines.flatMap(problemsOf);
    top = await store.list();
    if (isDeepStrictEqual([[...top.keys()].sort(), problems], [catalog.names, known]) || tries === MAX_LISTINGS)
      return catalog;
    known = problems;
  }
}

/**
 * Runs `use`, and repeats it with a fresh catalog if a file has vanished, because an archiver may have merged that file
 * into a larger one.
 */
export async function relisting<T>(first: Catalog, use: (catalog: Catalog) => Promise<T>): Promise<T> {
  for (let tries = 1, catalog = first; ; tries++, catalog = await readCatalog(first.store)) {
    try {
      return await use(catalog);
    } catch (error) {
      if (!isMissing(error) || tries === MAX_LISTINGS) throw error;
    }
  }
}

async function listBelow(store: BackupStore, top: Listing): Promise<Catalog> {
  const names = [...top.keys()].sort();
  const listing = await listDirectories(store, top, () => true, Infinity);
  const timelines: Timeline[] = [];
  for (const [cluster, ofCluster] of Map.groupBy(filesIn(listing), (file) => file.cluster)) {
    const byNumber = Map.groupBy(ofCluster, (file) => file.timelineNumber);
    for (const [timelineNumber, files] of byNumber) {
      const id = byNumber.size > 1 ? idOf({ cluster, timelineNumber }) : cluster;
      const found = await examine(store, files, listing);
      const ranges = splitIntoRanges(files.filter(({ name }) => !found.corruption.has(name)));
      timelines.push({ id, cluster, timelineNumber, files, end: files.at(-1) as ArchiveFile, ranges, ...found });
    }
  }
  const depth = ({ facts }: Timeline): number => facts?.origin.ancestors.length ?? 0;
  return {
    store,
    names,
    timelines: timelines.sort((a, b) => depth(a) - depth(b) || a.timelineNumber - b.timelineNumber),
  };
}

/**
 * Lists the archive's top-level entries that pass `wanted`, and the files in the newest `last` log directories among
 * them.
 */
async function listDirectories(store: BackupStore, top: Listing, wanted: (name: string) => boolean, last: number) {
  const listing = new Map([...top].filter(([name]) => wanted(name)));
  const directories = [...listing.keys()].filter((name) => LOG_DIRECTORY.test(name)).sort();
  for (const directory of directories.slice(-last))
    for (const [name, bytes] of await store.list(directory)) listing.set(name, bytes);
  return listing;
}

/**
 * The full backups of a timeline and its newest log segments, sorted by slot. Only the last two log directories are
 * listed, however old the archive is. One would not do, because a second archiver writes to the previous directory
 * until it sees the new full backup.
 */
export async function newestFiles(store: BackupStore, top: Listing, timeline: TimelineId): Promise<ArchiveFile[]> {
  return filesIn(await listDirectories(store, top, (name) => name.startsWith(`${idOf(timeline)}-`), 2));
}

function filesIn(listing: Listing): ArchiveFile[] {
  return [...listing.keys()].flatMap((name) => parseFileName(name) ?? []).sort(byEnd);
}

async function examine(store: BackupStore, files: readonly ArchiveFile[], listing: Listing) {
  const corruption = new Map<string, string>();
  for (const { name, bytes } of files) {
    if (listing.get(name) !== bytes)
      corruption.set(name, `${store.locate(name)} is corrupt: it has ${listing.get(name)} bytes instead of ${bytes}.`);
    else if (listing.has(name + CORRUPT)) corruption.set(name, `${store.locate(name)} is marked as corrupt.`);
  }
  for (const backup of files.filter(isBackup).reverse()) {
    try {
      const facts = await orCorruption(store, backup, store.read(backup.name, readFactsOnly));
      if (typeof facts !== "string") return { facts, corruption };
      corruption.set(backup.name, facts);
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      // Do not fall back on an older backup's header, because its access rules may include a revoked permission.
      return { facts: null, corruption, unreadable: error as SynodError };
    }
  }
  return { facts: null, corruption };
}

/** The header of a timeline, for a caller that cannot do without it. Throws the store's error if it is unreadable. */
export function requireFacts({ facts, unreadable }: Timeline): BackupFacts | null {
  if (unreadable !== undefined) throw unreadable;
  return facts;
}

/** One message for each timeline whose header is unreadable. */
export function unreadableIn({ timelines }: Catalog): string[] {
  return timelines.flatMap(({ id, unreadable }) =>
    unreadable === undefined ? [] : [`A full backup of cluster ${id} is unreadable. ${asSentence(unreadable.message)}`],
  );
}

export function timelineOf({ timelines }: Catalog, id: TimelineId): Timeline | undefined {
  return timelines.find((timeline) => idOf(timeline) === idOf(id));
}

/** The files that are not known to be corrupt, sorted by slot. */
export function intactFiles({ ranges }: Timeline): ArchiveFile[] {
  return ranges.flatMap(({ files }) => files);
}

/** One message for each problem that the catalog shows without a replay: corrupt, missing or contradicting files. */
export function problemsOf({ id, ranges, corruption }: Timeline): string[] {
  const contradiction = findContradiction(ranges)?.map(({ name }) => name);
  return [
    ...corruption.values(),
    ...ranges.flatMap(({ missing }) => (missing === null ? [] : [`The archive lacks ${missing} of cluster ${id}.`])),
    ...(contradiction === undefined ? [] : [`${contradiction.join(" contradicts ")}.`]),
  ];
}

/** Deletes files in parallel, and the markers of the corrupt ones. */
export async function removeFiles(
  store: BackupStore,
  { corruption }: Timeline,
  files: readonly ArchiveFile[],
): Promise<void> {
  const remove = async ({ name }: ArchiveFile): Promise<void> => {
    if (corruption.has(name)) await store.remove(name + CORRUPT);
    await store.remove(name);
  };
  for (let at = 0; at < files.length; at += PARALLEL_DELETES)
    await Promise.all(files.slice(at, at + PARALLEL_DELETES).map(remove));
}
