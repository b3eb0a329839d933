import type { MemberId } from "../../../paxos/ids.ts";
import { isCorruption } from "../errors.ts";
import { segmentNumbers } from "../directory/directory-layout.ts";
import { readBatch } from "../wal/batch-codec.ts";
import { contentsOf, type WalDirectory, withSegment } from "../wal/read-entries.ts";
import { SECTOR_BYTES } from "../wal/sector.ts";
import type { FileHandle } from "../interface.ts";
import { WalSummary } from "../wal/wal-summary.ts";
import { SegmentIndex } from "../wal/segment-index.ts";
import { type SegmentEntry, SegmentList } from "../wal/segment-list.ts";

const PAGE_BYTES = 4096;

export interface SalvagedWal {
  readonly segments: Pick<SegmentList, "find" | "highestSlot">;
  /** The summary of the surviving records. Its `chosenThrough` can include slots that are lost. */
  readonly summary: WalSummary;
  /** The highest slot that the member once held, according to what is left of its WAL. */
  readonly heldSlot: number;
  /** The newest snapshot that a segment header names. */
  readonly snapshotSlot: number;
}

/** Finds every batch that still matches its checksum. Votes may be missing, so no member may vote with the result. */
export async function salvageWal(wal: WalDirectory): Promise<SalvagedWal> {
  const summary = new WalSummary();
  const entries: SegmentEntry[] = [];
  let [heldSlot, snapshotSlot, firstSequence] = [0, 0, Infinity];
  // All segments are read into one buffer, because V8 lets many unused ones pile up before it frees them.
  let memory = new Uint8Array();
  const readWhole = async (file: FileHandle): Promise<Uint8Array> => {
    const size = await file.size();
    if (memory.length < size) memory = new Uint8Array(size);
    return file.read(0, size, memory).catch(() => readGoodPages(file, size));
  };
  for (const segment of segmentNumbers(await wal.fileSystem.list(wal.directory).catch(orElse([]))).toReversed()) {
    const bytes = await withSegment(wal, segment, "read", readWhole).catch(orElse(new Uint8Array(0)));
    const index = new SegmentIndex(segment);
    // Skip the batches whose sequence numbers a newer segment repeats. They are earlier attempts, which may have had
    // other records.
    const replacedFrom = firstSequence;
    for (const { sequence, header, ...batch } of validBatches(bytes, wal.memberId, segment)) {
      if (sequence >= replacedFrom) break;
      firstSequence = Math.min(firstSequence, sequence);
      index.add(batch);
      for (const record of batch.records) summary.note(record);
      if (header !== null) summary.merge(header);
      heldSlot = Math.max(heldSlot, index.highestSlot, header?.earlierSlot ?? 0);
      snapshotSlot = Math.max(snapshotSlot, header?.snapshotSlot ?? 0);
    }
    entries.unshift({ segment, sizeBytes: bytes.length, index });
  }
  return { segments: new SegmentList(wal.fileSystem, wal.directory, entries), summary, heldSlot, snapshotSlot };
}

function* validBatches(bytes: Uint8Array, memberId: MemberId, segment: number) {
  for (let offset = 0; offset < bytes.length;) {
    const read = readBatch(bytes, { memberId, segment, offset });
    if (read.kind === "batch")
      yield { sequence: read.batch.sequence, offset, end: read.end, ...contentsOf(read.batch) };
    offset = read.kind === "batch" ? read.end : offset + SECTOR_BYTES;
  }
}

/** Pages that the disk cannot read become zeros. */
async function readGoodPages(file: FileHandle, size: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(size);
  for (let at = 0; at < size; at += PAGE_BYTES) bytes.set(await file.read(at, PAGE_BYTES).catch(orElse([])), at);
  return bytes;
}

function orElse<T>(fallback: T): (error: unknown) => T {
  return (error) => {
    if (!isCorruption(error)) throw error;
    return fallback;
  };
}
