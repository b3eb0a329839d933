import { stat } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import { BackupFolder } from "./backup-folder.ts";
import { requireOwnName } from "./backup-name.ts";
import { type ReadBackup, readParts } from "./backup-reader.ts";
import { type BackupStore, scheduledIn } from "./backup-store.ts";
import { reading } from "./local-files.ts";

// A location is a path, or s3://BUCKET/PATH. Anything else that looks like a URL gets `SYNOD_ERR_BAD_REQUEST`.

const URL_LIKE = /^(file:|s3:|[a-z][a-z0-9+]+:\/\/)/i;
const BUCKET_URL = /^s3:\/\/([a-z0-9][a-z0-9._-]+)(?:\/(.*))?$/;

export interface StoredBackup {
  readonly store: BackupStore;
  readonly name: string;
}

/** The store for a folder. Loads the S3 SDK only for a bucket, because it is large. */
export async function openStore(folder: string): Promise<BackupStore> {
  if (!URL_LIKE.test(folder)) return new BackupFolder(folder);
  const { bucket, parts } = parseUrl(folder);
  const { BackupBucket } = await import("./backup-bucket.ts");
  return new BackupBucket(bucket, parts.map((part) => `${part}/`).join(""));
}

/** Splits a backup's location into its store and its name. The backup need not exist. */
export async function locateBackup(location: string): Promise<StoredBackup> {
  if (URL_LIKE.test(location) && (await isFolder(location)))
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", "The name of a backup in a bucket must end with .backup.");
  return { store: await openStore(dirname(location)), name: basename(location) };
}

/**
 * Reads a whole backup into memory. For a folder, reads its newest scheduled backup. `-` is standard input. Throws
 * `SYNOD_ERR_BAD_BACKUP` and any error from the store. The bytes pass through `observe`.
 */
export async function readBackup(
  location: string,
  observe = (parts: AsyncIterable<Uint8Array>) => parts,
): Promise<ReadBackup> {
  if (location === "-") return reading("standard input", () => readParts(observe(process.stdin)));
  const { store, name } = (await isFolder(location)) ? await newestIn(location) : await locateBackup(location);
  const backup = await store.read(name, (parts) => readParts(observe(parts)));
  requireOwnName(name, backup.digest);
  return backup;
}

async function newestIn(folder: string): Promise<StoredBackup> {
  const store = await openStore(folder);
  const name = (await scheduledIn(store)).at(-1);
  if (name === undefined) throw new SynodError("SYNOD_ERR_BAD_REQUEST", `There is no scheduled backup in ${folder}.`);
  return { store, name };
}

/** A bucket has no real folders, so for a bucket this is decided by the name alone. */
async function isFolder(location: string): Promise<boolean> {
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
