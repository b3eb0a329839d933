import { lstatSync } from "node:fs";
import { stat } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { hasCode, SynodError } from "../../base/errors/synod-error.ts";
import { countBytes, type Narrator, SILENT } from "../../base/text/progress.ts";
import { BackupDirectory } from "../files/backup-directory.ts";
import { type ReadBackup, readParts } from "../files/backup-reader.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { problemsOf, readCatalog, relisting, unreadableIn } from "./catalog.ts";
import { CHOOSE_ONE, describeTimeline, endsSeen, leftOutBy, noRestorePoint } from "./choose-timeline.ts";
import { choosePoint, earlierEnds, type Point } from "./choose-point.ts";
import { type Follower, readStored, replay } from "./replay.ts";
import { reading } from "../files/local-files.ts";

// A location is a path, or s3://BUCKET/PATH. Anything else that looks like a URL gets `SYNOD_ERR_BAD_REQUEST`.

const URL_LIKE = /^(file:|s3:|[a-z][a-z0-9+]+:\/\/)/i;
const BUCKET_URL = /^s3:\/\/([a-z0-9][a-z0-9._-]+)(?:\/(.*))?$/;

export interface StoredBackup {
  readonly store: BackupStore;
  readonly name: string;
}

/** The store for a directory. Loads the S3 SDK only for a bucket, because it is large. */
export async function openStore(directory: string): Promise<BackupStore> {
  if (!URL_LIKE.test(directory)) return new BackupDirectory(directory);
  const { bucket, parts } = parseUrl(directory);
  const { BackupBucket } = await import("../files/backup-bucket.ts");
  return new BackupBucket(bucket, parts.map((part) => `${part}/`).join(""));
}

/** Splits a backup's location into its store and its name. The backup need not exist. */
export async function locateBackup(location: string): Promise<StoredBackup> {
  if (URL_LIKE.test(location) && (await isDirectory(location)))
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", "The name of a backup in a bucket must end with .backup.");
  return { store: await openStore(dirname(location)), name: basename(location) };
}

/**
 * Builds the state at a point of an archive in memory, or reads a single backup. `-` is standard input. Throws
 * `SYNOD_ERR_NO_RESTORE_POINT`, `SYNOD_ERR_BAD_BACKUP`, and any error from the store.
 */
export async function readBackup(
  location: string,
  point: Point = {},
  narrator = SILENT,
  follower?: Follower,
): Promise<ReadBackup> {
  if (location === "-" || !(await isDirectory(location)))
    return requirePoint(await readFile(location, narrator), point);
  return readArchive(await openStore(location), point, narrator, follower);
}

export async function readArchive(
  store: BackupStore,
  point: Point,
  narrator = SILENT,
  follower?: Follower,
): Promise<ReadBackup> {
  const listed = await narrator.progress("listing the archive", () => readCatalog(store));
  const [catalog, chosen] = await relisting(listed, async (each) => [each, await choosePoint(each, point)] as const);
  const { revision, timeline } = chosen;
  narrator.say(`Chose revision ${revision} of cluster ${timeline.id}.`);
  if (revision < timeline.end.revision)
    narrator.say(`This leaves out the changes up to revision ${timeline.end.revision}.`);
  for (const other of leftOutBy(catalog, timeline))
    narrator.warn(`This leaves out cluster ${await describeTimeline(catalog, other)}, which has no successor.`);
  for (const problem of [...problemsOf(timeline), ...unreadableIn(catalog)]) narrator.warn(problem);
  if (follower !== undefined)
    for (const end of earlierEnds(catalog, chosen, follower.sinceMs))
      await replay(catalog, { ...end, follower }, narrator).catch((error: unknown) => {
        if (!hasCode(error, "SYNOD_ERR_BAD_BACKUP")) throw error;
        narrator.warn(error.message);
      });
  return {
    ...(await replay(catalog, { ...chosen, follower }, narrator)),
    timeline: timeline.id,
    highestRevision: Math.max(...catalog.timelines.map(({ end }) => end.revision)),
    archive: { ends: endsSeen(catalog, timeline), byClusterId: point.cluster !== undefined },
  };
}

/**
 * Whether an archive can be listed, and has no entry of any kind. A directory may be absent if its parent exists.
 * Throws any error from the store.
 */
export async function isEmptyArchive(location: string): Promise<boolean> {
  if (location === "-" || location.endsWith(".backup")) return false;
  if (!URL_LIKE.test(location)) {
    await reading(location, () => stat(dirname(location)));
    // A symbolic link to an unmounted disk must not pass for an empty archive. `lstat` finds the link, and
    // `isDirectory` then throws.
    if ((await reading(location, async () => lstatSync(location, { throwIfNoEntry: false }))) === undefined)
      return true;
  }
  return (await isDirectory(location)) && (await (await openStore(location)).list()).size === 0;
}

async function readFile(location: string, narrator: Narrator): Promise<ReadBackup> {
  if (location === "-")
    return narrator.progress("reading the backup", (report) =>
      reading("standard input", () => readParts(countBytes(process.stdin, report))),
    );
  const { store, name } = await locateBackup(location);
  return readStored(store, name, narrator);
}

function requirePoint(backup: ReadBackup, point: Point): ReadBackup {
  const { revision, cluster } = backup.facts;
  if ((point.cluster ?? cluster) !== cluster)
    throw noRestorePoint(`This backup has nothing of cluster ${point.cluster}. ${CHOOSE_ONE}: ${cluster}.`);
  if ((point.revision ?? revision) === revision && point.timeMs === undefined) return backup;
  throw noRestorePoint(
    `This backup has only revision ${revision} of cluster ${cluster}. Other points need an archive.`,
  );
}

/** Whether a location is a directory rather than one backup. S3 has no real directories, so there the name decides. */
async function isDirectory(location: string): Promise<boolean> {
  if (URL_LIKE.test(location)) return parseUrl(location).parts.length === 0 || !location.endsWith(".backup");
  return (await reading(location, () => stat(location))).isDirectory();
}

function parseUrl(url: string): { readonly bucket: string; readonly parts: readonly string[] } {
  const [, bucket, path = ""] = BUCKET_URL.exec(url) ?? [];
  const parts = path.split("/").filter((part) => part !== "");
  // Some servers and proxies resolve dot segments, which could lead into another bucket. The URL may hold a password,
  // so the message does not repeat it.
  if (bucket === undefined || parts.some((part) => part === "." || part === ".."))
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", 'Give a plain path, or s3://BUCKET/PATH without "." or ".." in it.');
  return { bucket, parts };
}
