import { byBeginning, byEnd, firstSlot, isBackup, type ArchiveFile } from "./archive-file.ts";

/** Files that cover a range of slots without a hole. */
export interface ContiguousRange {
  /** Sorted by slot. */
  readonly files: readonly ArchiveFile[];
  /** The oldest full backup. Every revision from it to `end` can be restored. Without one, none can. */
  readonly start: ArchiveFile | undefined;
  readonly end: ArchiveFile;
  /** Says what the archive has lost before this range. Null if it never had those slots, or retention removed them. */
  readonly missing: string | null;
}

/** Splits the files of one timeline into ranges. The oldest comes first. */
export function splitIntoRanges(files: readonly ArchiveFile[]): ContiguousRange[] {
  const groups: { readonly from: number; to: number; readonly files: ArchiveFile[] }[] = [];
  for (const file of files.toSorted(byBeginning)) {
    let group = groups.at(-1);
    if (group === undefined || firstSlot(file) > group.to)
      groups.push((group = { from: firstSlot(file), to: 0, files: [] }));
    group.files.push(file);
    group.to = Math.max(group.to, file.slot);
  }
  // Drop the ranges before the first one with a full backup. They are segments that an interrupted prune left behind.
  const oldest = groups.findIndex((group) => group.files.some(isBackup));
  return groups.slice(Math.max(0, oldest)).map(({ from, files }, index, kept) => {
    files.sort(byEnd);
    const start = files.find(isBackup);
    return { files, start, end: files.at(-1) as ArchiveFile, missing: findMissing(kept[index - 1]?.to, from, start) };
  });
}

/**
 * Describes the files that were lost before a range, or returns null for a mere gap. The first full backup after a gap
 * records where the archive had ended. If the previous range ends earlier than that, files were lost.
 */
function findMissing(previous: number | undefined, from: number, start: ArchiveFile | undefined): string | null {
  if (previous === undefined) return start === undefined ? `the full backup before slot ${from + 1}` : null;
  const archived = Math.min(from, start?.afterSlot ?? from);
  return archived > previous ? `the files for slots ${previous + 1} to ${archived}` : null;
}

/**
 * Finds two files that cannot belong to one timeline, by their names alone: their checksums differ at the same slot, or
 * the revision goes back. Null if there are none. Only a replay finds other contradictions.
 */
export function findContradiction(ranges: readonly ContiguousRange[]): readonly [ArchiveFile, ArchiveFile] | null {
  let last: ArchiveFile | undefined;
  for (const file of ranges.flatMap(({ files }) => files)) {
    if (last && (last.slot === file.slot ? last.checksum !== file.checksum : last.revision > file.revision))
      return [last, file];
    last = file;
  }
  return null;
}
