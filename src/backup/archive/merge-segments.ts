import type { LogEntry } from "../../api/archiving.ts";
import type { Position } from "../../store/position.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { type Timeline, intactFiles, removeFiles } from "./catalog.ts";
import { markCorrupt, orCorruption } from "./corruption.ts";
import { byBeginning, isBackup, isSegment, logBytesOf, type ArchiveFile } from "./archive-file.ts";
import { addSegment, prefetch } from "./log-segment.ts";

/** The log in one merged segment. It bounds the memory of a merge. */
export const MERGED_BYTES = 2 * 1024 * 1024;
/** At the end of the log, this many small segments gather before a merge. */
const MIN_PARTS = 32;

/** Segments without a hole, in the order of their beginnings, which follow the same full backup. */
interface Batch {
  readonly backupSlot: number;
  readonly parts: ArchiveFile[];
  /** The first part that reaches the last slot. */
  end: ArchiveFile;
  logBytes: number;
}

/**
 * Replaces runs of small segments with one each. Marks the parts that are corrupt or contradict each other. Throws any
 * error from the store.
 *
 * A part is deleted only for a file that was read from the store, and covers strictly more. So no two archivers can
 * each delete the other's copy, and a merge is safe to interrupt.
 */
export async function mergeSegments(store: BackupStore, timeline: Timeline): Promise<void> {
  const batches = batchesOf(timeline);
  for (const batch of batches) {
    const parts = batch === batches.at(-1) ? dueAtEnd(batch.parts) : batch.parts;
    // The leftovers of an earlier merge come first. So an archiver that may not delete adds no copy after copy.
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
 * A part waits until those after it are as large, so each byte is copied only a few times. Parts that overlap do not
 * wait, because they may contradict each other.
 */
function dueAtEnd(parts: ArchiveFile[]): ArchiveFile[] {
  const overlaps = (part: ArchiveFile, at: number): boolean => (parts[at + 1]?.afterSlot ?? Infinity) < part.slot;
  const from = parts.findIndex((part, at) => overlaps(part, at) || part.logBytes <= logBytesOf(parts.slice(at + 1)));
  return from >= 0 && (parts.length - from >= MIN_PARTS || parts.some(overlaps)) ? parts.slice(from) : [];
}

function coversMore(whole: Pick<ArchiveFile, "afterSlot" | "slot">, { afterSlot, slot }: ArchiveFile): boolean {
  return whole.afterSlot <= afterSlot && slot <= whole.slot && whole.slot - whole.afterSlot > slot - afterSlot;
}

/** Null if the parts are unfit, or if no file could cover more than they do. */
async function addMerged(store: BackupStore, { parts, backupSlot, end }: Batch): Promise<ArchiveFile | null> {
  const { cluster, timelineNumber, afterSlot } = parts[0] ?? end;
  if (parts.every((part) => !coversMore({ ...end, afterSlot }, part) && part.checksum === end.checksum)) return null;
  const entries = await readTogether(store, parts);
  return entries && addSegment(store, { cluster, timelineNumber, afterSlot, backupSlot, entries });
}

/** The entries of the parts, each once. Null if it has marked a part. */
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

/** Whether a segment's entries pass through the ends of the others. Nothing says which side is wrong, so it marks both. */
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
