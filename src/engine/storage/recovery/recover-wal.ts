import { crc32 } from "node:zlib";
import type { WalRecord, RecoveredState, SnapshotHandle } from "../../../paxos/records.ts";
import type { WalPosition } from "../wal/batch-codec.ts";
import { corrupt, reread } from "../errors.ts";
import { join, segmentName, segmentNumbers } from "../directory/directory-layout.ts";
import type { WalSize } from "../interface.ts";
import type { SegmentHeader } from "../wal/segment-header.ts";
import { type WalDirectory, withSegment } from "../wal/read-entries.ts";
import type { WalSummary } from "../wal/wal-summary.ts";
import { SegmentIndex } from "../wal/segment-index.ts";
import { RecoveredStateBuilder } from "./recovered-state.ts";
import type { SegmentEntry } from "../wal/segment-list.ts";
import {
  checkUnopenedSegment,
  readFollowingBatches,
  readSegmentStart,
  recordAfter,
  type ScannedBatch,
  type SegmentBytes,
} from "./segment-scan.ts";

export interface RecoveredWal {
  readonly state: RecoveredState;
  readonly summary: WalSummary;
  readonly aboveSnapshot: WalSize;
  /** The segments that remain part of the WAL. */
  readonly segments: readonly SegmentEntry[];
  /** Segments to delete once the next segment is durable, because it or the snapshot replaces them. */
  readonly superseded: readonly number[];
  /** The superseded segments in which nothing ever became durable. They can be deleted at once. */
  readonly unopened: readonly number[];
  /** The position up to which the WAL is known to be synced. */
  readonly synced: WalPosition;
  /**
   * The valid records after `synced`. They may not be durable, so they are written again at the start of the next
   * segment.
   */
  readonly carried: readonly WalRecord[];
  /** The sequence number of the batch that rewrites `carried`, and the number of its first record. */
  readonly nextSequence: number;
  readonly nextRecord: number;
  /** Higher than the number of every existing segment file. */
  readonly nextSegment: number;
}

/** Facts from the snapshot, the bootstrap record and the progress file. A WAL that contradicts them is corrupt. */
export interface WalEvidence {
  readonly snapshot: SnapshotHandle | null;
  readonly bootstrapped: boolean;
  /**
   * The number of the last WAL batch that the progress file records as synced; 0 if that file is missing or unreadable.
   */
  readonly watermark: number;
  /** Also read the segments with entries above this slot, although the snapshot covers them. */
  readonly keptAbove?: number;
}

interface OpenedSegment {
  readonly file: string;
  readonly fileBytes: number;
  readonly header: SegmentHeader;
  /** Where the WAL before this segment ends. */
  readonly follows: WalPosition;
}

/** The state of one pass over the WAL. All segments are read into `memory`, so only the last one's bytes are valid. */
interface WalScan extends WalDirectory {
  memory: Uint8Array;
  /**
   * Recovery reads the newest segments twice, and these are the checksums from the first read. The second must match,
   * because a faulty read that returns zeros would pass for a torn write or an unused segment. Undefined if the
   * directory is not locked, because a member may then be writing.
   */
  readonly checksums: Map<number, number> | undefined;
}

/**
 * Reads the WAL and syncs every file in it, because a killed process can leave data that is readable but not yet
 * durable (rule 5b, sync what was read). Throws `SYNOD_ERR_CORRUPT` when previously synced data is invalid (rule 14,
 * corrupt disk).
 *
 * Each batch proves that the one before it was synced. Only the last batch, the tail, has no such proof.
 *
 * A torn tail was never synced, so nothing in it was acknowledged. It is discarded as a whole.
 *
 * The sync of a complete tail may have failed. Then the kernel may have marked its pages clean, and another fsync would
 * prove nothing. So the tail is written again, with the same batch number, at the start of the next segment. The header
 * of that segment says that the WAL before it ends where the tail began.
 */
export async function recoverWal(wal: WalDirectory, evidence: WalEvidence): Promise<RecoveredWal> {
  const recovered = await reread(() => readWal(wal, evidence, new Map()));
  for (const { segment } of recovered.segments) await withSegment(wal, segment, "write", (file) => file.datasync());
  return recovered;
}

/** Like `recoverWal`, but it only reads, and makes one attempt. */
export async function readWal(
  wal: WalDirectory,
  evidence: WalEvidence,
  checksums?: Map<number, number>,
): Promise<RecoveredWal> {
  const { fileSystem, directory } = wal;
  const { snapshot, bootstrapped, watermark } = evidence;
  const scan = { ...wal, memory: new Uint8Array(), checksums };
  const numbers = segmentNumbers(await fileSystem.list(directory));
  const nextSegment = (numbers.at(-1) ?? 0) + 1;
  const builder = new RecoveredStateBuilder(snapshot);
  const { summary, aboveSnapshot } = builder;
  const { chain, unopened } = await readChain(scan, numbers, evidence.keptAbove ?? snapshot?.slot ?? 0);
  const last = chain.at(-1);
  if (last === undefined) {
    if (snapshot !== null || bootstrapped || watermark > 1)
      throw corrupt(directory, 0, "there is no WAL, but the member has data");
    for (const segment of unopened) checkUnopenedSegment(await readSegment(scan, segment), 0);
    const empty = {
      segments: [],
      superseded: numbers,
      unopened: numbers,
      synced: { segment: 0, offset: 0 },
      carried: [],
      nextSequence: 1,
      nextRecord: 1,
      nextSegment,
    };
    return { ...empty, state: builder.finish(), summary, aboveSnapshot };
  }
  const { segments, tail } = await readSegments(scan, chain, builder);
  for (const segment of unopened) checkUnopenedSegment(await readSegment(scan, segment), tail.sequence);
  checkSize(last);
  checkWatermark(last, tail, watermark);
  if (!bootstrapped && (snapshot !== null || recordAfter(tail) > 1))
    throw corrupt(directory, 0, "there are records, but the bootstrap record is missing");
  const state = builder.finish();
  checkChosen(directory, summary, state);
  checkOldest(chain, snapshot);
  const kept = tail.offset === 0 ? segments.slice(0, -1) : segments;
  return {
    state,
    summary,
    aboveSnapshot,
    segments: kept,
    superseded: numbers.filter((segment) => !kept.some((entry) => entry.segment === segment)),
    unopened,
    synced: tail.synced,
    carried: tail.records,
    nextSequence: tail.sequence,
    nextRecord: tail.firstRecord,
    nextSegment,
  };
}

/**
 * Finds the segments of the WAL. Starts at the newest one with a valid header and follows the headers back to the
 * oldest, since each names the segment before it. A file is skipped only if its first write failed, so nothing in it
 * ever became durable. The search ends where the snapshot replaces all earlier segments.
 */
async function readChain(scan: WalScan, numbers: readonly number[], snapshotSlot: number) {
  const chain: OpenedSegment[] = [];
  const unopened: number[] = [];
  let expected = Number.POSITIVE_INFINITY;
  for (const segment of numbers.toReversed()) {
    if (segment > expected) continue;
    const source = await readSegment(scan, segment);
    if (chain.length === 0) scan.checksums?.set(segment, crc32(source.bytes));
    const start = readSegmentStart(source, scan.memberId);
    if (start !== null) {
      if (chain.length > 0 && segment !== expected)
        throw corrupt(source.file, 0, `segment ${expected}, the next one, is missing`);
      chain.push({
        file: source.file,
        fileBytes: source.bytes.length,
        header: start.header,
        follows: start.batch.synced,
      });
      if (start.header.earlierSlot <= snapshotSlot) break;
      expected = start.batch.synced.segment;
    } else if (chain.length === 0) {
      unopened.push(segment);
    } else {
      throw corrupt(source.file, 0, "the segment has no header, but later segments exist");
    }
  }
  return { chain: chain.toReversed(), unopened };
}

function readSegment(scan: WalScan, segment: number): Promise<SegmentBytes> {
  const file = join(scan.directory, segmentName(segment));
  return withSegment(scan, segment, "read", async (handle) => {
    const size = await handle.size();
    if (size > scan.memory.length) scan.memory = new Uint8Array(size);
    const bytes = await handle.read(0, size, scan.memory);
    const first = scan.checksums?.get(segment);
    if (first !== undefined && first !== crc32(bytes)) throw corrupt(file, 0, "two reads gave different bytes");
    return { file, segment, bytes };
  });
}

/** Reads all batches of the WAL in order. The tail is the last valid one. */
async function readSegments(scan: WalScan, chain: readonly OpenedSegment[], builder: RecoveredStateBuilder) {
  const segments: SegmentEntry[] = [];
  let tail: ScannedBatch | null = null;
  for (const [place, { file, fileBytes, header }] of chain.entries()) {
    const end = chain[place + 1]?.follows.offset ?? null;
    const source = await readSegment(scan, header.segment);
    const first = readSegmentStart(source, scan.memberId)?.batch;
    if (first === undefined) throw corrupt(file, 0, "the segment has lost its header");
    checkContinues(file, first, tail);
    const index = new SegmentIndex(header.segment);
    builder.summary.merge(header);
    builder.noteBatch(first);
    tail = first;
    for (const batch of readFollowingBatches(source, scan.memberId, first, end)) {
      index.add(tail);
      builder.noteBatch(batch);
      tail = batch;
    }
    // Do not index the WAL's last batch, which may not be durable. It is written again in the next segment.
    if (end !== null) index.add(tail);
    segments.push({ segment: header.segment, sizeBytes: fileBytes, index });
  }
  return { segments, tail: tail as ScannedBatch };
}

/**
 * Checks that the newest segment has its full size. Only segments with a successor are trimmed, so a short one was
 * either truncated or has lost its successor.
 */
function checkSize({ file, fileBytes, header }: OpenedSegment): void {
  if (fileBytes !== header.sizeBytes)
    throw corrupt(file, 0, `the newest segment has ${fileBytes} bytes, not ${header.sizeBytes}`);
}

/**
 * Throws if the WAL ends before `watermark`, the last batch that the progress file records as synced. Nothing in the
 * WAL itself shows that its end was lost.
 */
function checkWatermark({ file }: OpenedSegment, tail: ScannedBatch, watermark: number): void {
  if (tail.sequence < watermark)
    throw corrupt(file, tail.end, `the WAL ends with batch ${tail.sequence}, but batch ${watermark} was synced`);
}

/** Checks that a segment continues where the previous one ended. */
function checkContinues(file: string, batch: ScannedBatch, previous: ScannedBatch | null): void {
  if (previous === null) return;
  if (batch.sequence !== previous.sequence + 1) {
    throw corrupt(file, 0, `batch ${batch.sequence} follows batch ${previous.sequence}`);
  }
  if (batch.firstRecord !== recordAfter(previous)) {
    throw corrupt(file, 0, "records before this segment are missing");
  }
}

/** Checks the start of the WAL: if older segments were deleted, the snapshot that covers them must exist. */
function checkOldest(chain: readonly OpenedSegment[], snapshot: SnapshotHandle | null): void {
  const oldest = chain[0] as OpenedSegment;
  const before = oldest.follows.segment;
  if (oldest.header.earlierSlot > (snapshot?.slot ?? 0))
    throw corrupt(oldest.file, 0, `segment ${before} is missing, and there is no snapshot that covers it`);
  for (const { header, file } of chain) {
    if (header.snapshotSlot > (snapshot?.slot ?? 0))
      throw corrupt(file, 0, `the snapshot of slot ${header.snapshotSlot} is missing`);
  }
}

/**
 * Checks that all slots recorded as chosen are in the WAL or in the snapshot. A member records a slot as chosen only
 * when it holds the entry. So a gap means that a segment at the start of the WAL is missing and the snapshot does not
 * cover it.
 */
function checkChosen(directory: string, { chosenThrough }: WalSummary, held: RecoveredState): void {
  if (chosenThrough <= held.chosenThrough) return;
  throw corrupt(
    directory,
    0,
    `slot ${held.chosenThrough + 1} is missing from the WAL and the snapshot, but all slots up to ${chosenThrough} are chosen`,
  );
}
