import type { BackupFacts } from "../../api/backup-format.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { MAX_RESTORED_COUNTER } from "../../store/snapshot-validation.ts";
import type { Position } from "../../store/position.ts";

/** Identifies a timeline. File names and `--cluster` write it as `CLUSTER.NUMBER`. */
export interface TimelineId {
  readonly cluster: string;
  /** Starts at 1. It rises when the cluster contradicts its archive, because its volumes went back in time. */
  readonly timelineNumber: number;
}

/**
 * A full backup or a segment, with the position at its end. Its name holds all of these fields, so listings describe
 * the archive. The fields that a restore relies on are verified against the file's contents.
 *
 *     PREFIX-….backup     the prefix has the cluster, the timeline's number and the slot of this full backup
 *     PREFIX/….segment    the log after it
 */
export interface ArchiveFile extends Position, TimelineId {
  readonly name: string;
  readonly kind: "backup" | "segment";
  /**
   * For a log segment: the slot just before its first one. For a full backup: the slot at which the archive ended
   * before it, which lets a reader tell lost segments from slots that were never archived.
   */
  readonly afterSlot: number;
  /**
   * The earliest and latest timestamp of the entries, in milliseconds since 1970. For a full backup, both are the
   * timestamp of its last entry.
   */
  readonly earliestMs: number;
  readonly latestMs: number;
  /** When a full backup was saved, by the archiver's clock. Retention uses it. 0 for a log segment. */
  readonly savedMs: number;
  /** The size of a segment's entries before compression. 0 for a full backup. */
  readonly logBytes: number;
  /** The size of the file. */
  readonly bytes: number;
}

const NUMBERS = [
  "afterSlot",
  "revision",
  "checksum",
  "earliestMs",
  "latestMs",
  "savedMs",
  "logBytes",
  "bytes",
] as const;
const DIGEST_DIGITS = 12;
/**
 * Slots in file names are padded to this many digits. A bucket lists by name, so a listing then never shows a new
 * segment without the one before it.
 */
const SLOT_DIGITS = 12;
const PREFIX = String.raw`([0-9a-f]{32})\.(\d{1,6})-(\d{1,16})`;
export const LOG_DIRECTORY = new RegExp(`^${PREFIX}/$`);
const NAME = new RegExp(String.raw`(?:^|/)${PREFIX}-((?:\d{1,16}-){8})[0-9a-f]{12}\.(backup|segment)$`);
const LAST_TIME_MS = Date.UTC(9999);

export function idOf({ cluster, timelineNumber }: TimelineId): string {
  return `${cluster}.${timelineNumber}`;
}

export function prefixOf(backup: TimelineId & Pick<Position, "slot">): string {
  return `${idOf(backup)}-${String(backup.slot).padStart(SLOT_DIGITS, "0")}`;
}

/** Builds the name of an archive file, without its directory. `digest` is a SHA-256 in hex. */
export function fileName(file: Omit<ArchiveFile, "name">, digest: string): string {
  const numbers = NUMBERS.map((field) => file[field]).join("-");
  return `${prefixOf(file)}-${numbers}-${digest.slice(0, DIGEST_DIGITS)}.${file.kind}`;
}

/** Parses the name of a full backup or a log segment. Returns null for any other name. */
export function parseFileName(name: string): ArchiveFile | null {
  const [, cluster, timelineNumber, slot, numbers, kind] = NAME.exec(name) ?? [];
  if (numbers === undefined) return null;
  const values = numbers.split("-");
  const fields = Object.fromEntries(NUMBERS.map((field, at) => [field, Number(values[at])]));
  const file = {
    name,
    kind,
    cluster,
    timelineNumber: Number(timelineNumber),
    slot: Number(slot),
    ...fields,
  } as ArchiveFile;
  return file.revision > MAX_RESTORED_COUNTER || file.latestMs > LAST_TIME_MS ? null : file;
}

interface HashedBackup {
  readonly facts: BackupFacts;
  readonly digest: string;
}

export function backupName(
  { facts, digest }: HashedBackup,
  about: Pick<ArchiveFile, "timelineNumber" | "afterSlot" | "savedMs" | "bytes">,
): string {
  const atMs = facts.loggedAtMs || Date.parse(facts.origin.at);
  return fileName({ ...about, ...facts, kind: "backup", earliestMs: atMs, latestMs: atMs, logBytes: 0 }, digest);
}

/**
 * Throws `SYNOD_ERR_BAD_BACKUP` if an archive file's name does not match the backup in it. A restore picks files by
 * name, so it would otherwise restore the wrong point.
 */
export function requireOwnName(name: string, backup: HashedBackup): void {
  const file = parseFileName(name);
  if (file === null || backupName(backup, file) === name) return;
  throw new SynodError(
    "SYNOD_ERR_BAD_BACKUP",
    "This file has the name of another backup. To use it anyway, give it a name such as mine.backup.",
  );
}

export function isBackup({ kind }: ArchiveFile): boolean {
  return kind === "backup";
}

export function isSegment({ kind }: ArchiveFile): boolean {
  return kind === "segment";
}

/** The slot of the earliest state that the file covers. A full backup covers only the state at its own slot. */
export function firstSlot(file: ArchiveFile): number {
  return isBackup(file) ? file.slot : file.afterSlot;
}

/** Sorts files by their first slot. Of two that begin at the same slot, the longer comes first. */
export function byBeginning(a: ArchiveFile, b: ArchiveFile): number {
  return firstSlot(a) - firstSlot(b) || b.slot - a.slot;
}

export function byEnd(a: ArchiveFile, b: ArchiveFile): number {
  return a.slot - b.slot || a.savedMs - b.savedMs || a.checksum - b.checksum;
}

export function logBytesOf(files: readonly ArchiveFile[]): number {
  return files.reduce((sum, { logBytes }) => sum + logBytes, 0);
}

/** The latest timestamp in a file, in ISO 8601. */
export function timeOf({ latestMs }: Pick<ArchiveFile, "latestMs">): string {
  return new Date(latestMs).toISOString();
}
