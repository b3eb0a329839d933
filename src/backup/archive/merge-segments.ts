import type { LogEntry } from "../../api/archiving.ts";
import type { Position } from "../../store/position.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { type Timeline, intactFiles, removeFiles } from "./catalog.ts";
import { markCorrupt, orCorruption } from "./corruption.ts";
import { byBeginning, isBackup, isSegment, logBytesOf, type ArchiveFile } from "./archive-file.ts";
import { addSegment, prefetch } from "./log-segment.ts";

/** The most uncompressed log in one merged segment, which bounds the memory of a merge. */
export const MERGED_BYTES = 2 * 1024 * 1024;
/** The archive's newest log segments are merged only once there are this many, unless they overlap. */
const MIN_PARTS = 32;

/** Contiguous log segments after the same full backup, sorted by first slot. They are the parts of one merge. */
interface Batch {
  readonly backupSlot: number;
  readonly parts: ArchiveFile[];
  /** The segment that reaches the batch's highest slot; the first one, if several do. */
  end: ArchiveFile;
  logBytes: number;
}

/**
 * Merges runs of small log segments into one segment each. Marks segments as corrupt if they fail their check or
 * contradict each other. Throws any error from the store.
 *
 * A segment is deleted only after a segment that covers strictly more slots has been read back from the store. So two
 * archivers cannot each delete the other's copy, and a merge is safe to interrupt.
 */
export async function mergeSegments(store: BackupStore, timeline: Timeline): Promise<void> {
  const batches = batchesOf(timeline);
  for (const batch of batches) {
    const parts = batch === batches.at(-1) ? dueAtEnd(batch.parts) : batch.parts;
    // If an earlier merge left a segment that covers its neighbour, reuse it instead of merging again. Otherwise an
    // archiver without the permission to delete would add another merged copy each time.
    const wider = parts.find((part, at) => coversMore(part, parts[at + 1] ?? part));
    const whole = wider ?? (await addMerged(store, { ...batch, parts }));
    if (whole === null || timeline.corruption.has(whole.name)) continue;
    const covered = parts.filter((part) => coversMore(whole, part));
    const entries = await readTogether(store, [whole]);
    if (entries !== null && (await agree(store, whole, entries, covered))) await removeFiles(store, timeline, covered);
  }
}

function batchesOf(timeline: Timeline): Batch[] {
  const backups = timeline.files.filter(isBackup);
  const batches: Batch[] = [];
  for (const part of intactFiles(timeline).filter(isSegment).sort(byBeginning)) {
    const backupSlot = (backups.findLast(({ slot }) => slot < part.slot) ?? backups[0])?.slot ?? 0;
    const last = batches.at(-1);
    const logBytes = (last?.logBytes ?? 0) + part.logBytes;
    if (last && part.slot <= last.end.slot) last.parts.push(part);
    else if (last?.backupSlot === backupSlot && part.afterSlot <= last.end.slot && logBytes <= MERGED_BYTES)
      Object.assign(last, { end: part, logBytes }).parts.push(part);
    else batches.push({ backupSlot, parts: [part], end: part, logBytes: part.logBytes });
  }
  return batches;
}

/**
 * The segments at the end of the log that are due for a merge. A segment waits until those after it are together as
 * large, so each byte is copied only a few times. Overlapping segments do not wait, because they may contradict each
 * other.
 */
function dueAtEnd(parts: ArchiveFile[]): ArchiveFile[] {
  const overlaps = (part: ArchiveFile, at: number): boolean => (parts[at + 1]?.afterSlot ?? Infinity) < part.slot;
  const from = parts.findIndex((part, at) => overlaps(part, at) || part.logBytes <= logBytesOf(parts.slice(at + 1)));
  return from >= 0 && (parts.length - from >= MIN_PARTS || parts.some(overlaps)) ? parts.slice(from) : [];
}

function coversMore(whole: Pick<ArchiveFile, "afterSlot" | "slot">, { afterSlot, slot }: ArchiveFile): boolean {
  return whole.afterSlot <= afterSlot && slot <= whole.slot && whole.slot - whole.afterSlot > slot - afterSlot;
}

/**
 * Stores the parts as one segment. Returns null if a part is corrupt, or if the result would cover no more than each
 * part does.
 */
async function addMerged(store: BackupStore, { parts, backupSlot, end }: Batch): Promise<ArchiveFile | null> {
  const { cluster, timelineNumber, afterSlot } = parts[0] ?? end;
  if (parts.every((part) => !coversMore({ ...end, afterSlot }, part) && part.checksum === end.checksum)) return null;
  const entries = await readTogether(store, parts);
  return entries && addSegment(store, { cluster, timelineNumber, afterSlot, backupSlot, entries });
}

/** The entries of the parts, without duplicates. Returns null if a part had to be marked as corrupt. */
async function readTogether(store: BackupStore, parts: readonly ArchiveFile[]): Promise<LogEntry[] | null> {
  const all: LogEntry[] = [];
  let last: ArchiveFile | undefined;
  for (const { file, read } of prefetch(store, parts)) {
    const entries = await orCorruption(store, file, read);
    if (typeof entries === "string") return markCorrupt(store, file).then(() => null);
    if (last && file.afterSlot < last.slot && !(await agree(store, file, entries, [last]))) return null;
    for (const entry of entries) if (entry.slot > (last?.slot ?? 0)) all.push(entry);
    last = file;
  }
  return all;
}

/**
 * Whether the `entries` of `own` have the same checksum as each of `others` at its last slot. On a mismatch, both
 * segments are marked as corrupt, because nothing says which one is wrong.
 */
async function agree(
  store: BackupStore,
  own: ArchiveFile,
  entries: readonly Position[],
  others: readonly ArchiveFile[],
) {
  const checksums = new Map(entries.map(({ slot, checksum }) => [slot, checksum]));
  const other = others.find(({ slot, checksum }) => checksums.get(slot) !== checksum);
  if (other !== undefined) for (const file of [own, other]) await markCorrupt(store, file);
  return other === undefined;
}
