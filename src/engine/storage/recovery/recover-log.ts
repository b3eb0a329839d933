import type { MemberId } from "../../../paxos/ids.ts";
import type { LogRecord, RecoveredState, SnapshotHandle } from "../../../paxos/records.ts";
import type { LogPosition } from "../log/batch-codec.ts";
import { corrupt } from "../errors.ts";
import { join, segmentName, segmentNumbers } from "../folder/folder-layout.ts";
import type { LogFolder } from "../log/read-run.ts";
import type { LogSummary } from "../log/log-summary.ts";
import { SegmentIndex } from "../log/segment-index.ts";
import { RecoveredStateBuilder } from "./recovered-state.ts";
import type { SegmentEntry } from "../log/segment-list.ts";
import {
  checkUnopenedSegment,
  readFollowingBatches,
  readSegmentStart,
  recordAfter,
  type ScannedBatch,
  type SegmentBytes,
  type SegmentStart,
} from "./segment-scan.ts";

export interface RecoveredLog {
  readonly state: RecoveredState;
  readonly summary: LogSummary;
  /** Bytes of the records above the snapshot. */
  readonly bytesAboveSnapshot: number;
  /** The segments that remain part of the log. */
  readonly segments: readonly SegmentEntry[];
  /** Segments to delete once the next segment is durable, because it or the snapshot replaces them. */
  readonly superseded: readonly number[];
  /** The superseded segments in which nothing ever became durable. They can be deleted at once. */
  readonly unopened: readonly number[];
  /** The position up to which the log is known to be synced. */
  readonly synced: LogPosition;
  /** The records after `synced`. They are valid, and the next segment begins with them. */
  readonly carried: readonly LogRecord[];
  /** The sequence number of the batch that rewrites `carried`, and the number of its first record. */
  readonly nextSequence: number;
  readonly nextRecord: number;
  /** Higher than the number of every existing segment file. */
  readonly nextSegment: number;
}

/** The log must agree with these facts from the other files. */
export interface LogEvidence {
  readonly snapshot: SnapshotHandle | null;
  readonly bootstrapped: boolean;
  /** The batch of the synced mark; 0 if there is no mark. */
  readonly mark: number;
}

interface OpenedSegment extends SegmentStart {
  readonly source: SegmentBytes;
}

/**
 * Reads the log and syncs every file in it, because a killed process can leave data that is readable but not yet
 * durable (rule 5b, sync what was read). Throws `SYNOD_ERR_CORRUPT` when previously synced data is invalid (rule 14,
 * corrupt disk).
 *
 * Each batch proves that the one before it was synced. Only the last batch, the tail, has no such proof.
 *
 * A torn tail was never synced, so nothing in it was acknowledged. It is discarded as a whole.
 *
 * The sync of a complete tail may have failed. Then the kernel may have marked its pages clean, and another fsync would
 * prove nothing. So the tail is written again, with the same batch number, at the start of the next segment. The header
 * of that segment says that the log before it ends where the tail began.
 */
export async function recoverLog(log: LogFolder, evidence: LogEvidence): Promise<RecoveredLog> {
  const recovered = await readLog(log, evidence);
  for (const { segment } of recovered.segments) await syncSegment(log, segment);
  return recovered;
}

/** Like `recoverLog`, but it only reads. */
export async function readLog(log: LogFolder, { snapshot, bootstrapped, mark }: LogEvidence): Promise<RecoveredLog> {
  const { fileSystem, folder, memberId } = log;
  const numbers = segmentNumbers(await fileSystem.list(folder));
  const nextSegment = (numbers.at(-1) ?? 0) + 1;
  const builder = new RecoveredStateBuilder(snapshot);
  const { chain, unopened } = await readChain(log, numbers, snapshot?.slot ?? 0);
  const last = chain.at(-1);
  if (last === undefined) {
    if (snapshot !== null || bootstrapped || mark > 1)
      throw corrupt(folder, 0, "there is no log, but the member has data");
    for (const source of unopened) checkUnopenedSegment(source, 0);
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
    return { ...empty, state: builder.finish(), summary: builder.summary, bytesAboveSnapshot: 0 };
  }
  const { segments, tail } = readSegments(chain, memberId, builder);
  for (const source of unopened) checkUnopenedSegment(source, tail.sequence);
  checkSize(last);
  checkMark(last.source, tail, mark);
  if (!bootstrapped && (snapshot !== null || recordAfter(tail) > 1))
    throw corrupt(folder, 0, "there are records, but the bootstrap record is missing");
  const state = builder.finish();
  checkChosen(folder, builder.summary, state);
  checkOldest(chain, snapshot);
  const kept = tail.offset === 0 ? segments.slice(0, -1) : segments;
  return {
    state,
    summary: builder.summary,
    bytesAboveSnapshot: builder.bytesAboveSnapshot,
    segments: kept,
    superseded: numbers.filter((segment) => !kept.some((entry) => entry.segment === segment)),
    unopened: unopened.map(({ segment }) => segment),
    synced: tail.synced,
    carried: tail.records,
    nextSequence: tail.sequence,
    nextRecord: tail.firstRecord,
    nextSegment,
  };
}

/**
 * Finds the segments of the log. Starts at the newest one with a valid header and follows the headers back to the
 * oldest, since each names the segment before it. A file is skipped only if its first write failed, so nothing in it
 * ever became durable. The search ends where the snapshot replaces all earlier segments.
 */
async function readChain(log: LogFolder, numbers: readonly number[], snapshotSlot: number) {
  const chain: OpenedSegment[] = [];
  const unopened: SegmentBytes[] = [];
  let expected = Number.POSITIVE_INFINITY;
  for (const segment of numbers.toReversed()) {
    if (segment > expected) continue;
    const source = await readSegment(log, segment);
    const start = readSegmentStart(source, log.memberId);
    if (start !== null) {
      if (chain.length > 0 && segment !== expected)
        throw corrupt(source.file, 0, `segment ${expected}, the next one, is missing`);
      chain.push({ ...start, source });
      if (start.header.earlierSlot <= snapshotSlot) break;
      expected = start.batch.synced.segment;
    } else if (chain.length === 0) {
      unopened.push(source);
    } else {
      throw corrupt(source.file, 0, "the segment has no header, but later segments exist");
    }
  }
  return { chain: chain.toReversed(), unopened };
}

async function readSegment({ fileSystem, folder }: LogFolder, segment: number): Promise<SegmentBytes> {
  const file = join(folder, segmentName(segment));
  const handle = await fileSystem.open(file, "read");
  try {
    return { file, segment, bytes: await handle.read(0, await handle.size()) };
  } finally {
    await handle.close();
  }
}

async function syncSegment({ fileSystem, folder }: LogFolder, segment: number): Promise<void> {
  const handle = await fileSystem.open(join(folder, segmentName(segment)), "write");
  try {
    await handle.datasync();
  } finally {
    await handle.close();
  }
}

/** Reads all batches of the log in order. The tail is the last valid one. */
function readSegments(chain: readonly OpenedSegment[], memberId: MemberId, builder: RecoveredStateBuilder) {
  const segments: SegmentEntry[] = [];
  let tail: ScannedBatch | null = null;
  for (const [index, opened] of chain.entries()) {
    const end = chain[index + 1]?.batch.synced.offset ?? null;
    checkContinues(opened, tail);
    const batches = [opened.batch, ...readFollowingBatches(opened.source, memberId, opened.batch, end)];
    builder.noteHeader(opened.header);
    for (const batch of batches) for (const record of batch.records) builder.note(record);
    segments.push(segmentEntry(opened.source, batches, end === null));
    tail = batches.at(-1) ?? opened.batch;
  }
  return { segments, tail: tail as ScannedBatch };
}

function segmentEntry({ segment, bytes }: SegmentBytes, batches: ScannedBatch[], hasTail: boolean): SegmentEntry {
  const index = new SegmentIndex(segment);
  // The tail may not be durable, so nothing may read it here. The next segment repeats it.
  for (const batch of hasTail ? batches.slice(0, -1) : batches) index.add(batch);
  return { segment, sizeBytes: bytes.length, index };
}

/** Only a segment that has a successor is ever shortened. So the newest one was cut, or its successor is lost. */
function checkSize({ source: { file, bytes }, header }: OpenedSegment): void {
  if (bytes.length !== header.sizeBytes)
    throw corrupt(file, 0, `the newest segment has ${bytes.length} bytes, not ${header.sizeBytes}`);
}

/** A log that has lost its end looks like a shorter log. Only the synced mark shows the difference. */
function checkMark({ file }: SegmentBytes, tail: ScannedBatch, mark: number): void {
  if (tail.sequence < mark)
    throw corrupt(file, tail.end, `the log ends with batch ${tail.sequence}, but batch ${mark} was synced`);
}

/** Checks that a segment continues where the previous one ended. */
function checkContinues({ source, batch }: OpenedSegment, previous: ScannedBatch | null): void {
  if (previous === null) return;
  if (batch.sequence !== previous.sequence + 1) {
    throw corrupt(source.file, 0, `batch ${batch.sequence} follows batch ${previous.sequence}`);
  }
  if (batch.firstRecord !== recordAfter(previous)) {
    throw corrupt(source.file, 0, "records before this segment are missing");
  }
}

/** Checks the start of the log: if older segments were deleted, the snapshot that covers them must exist. */
function checkOldest(chain: readonly OpenedSegment[], snapshot: SnapshotHandle | null): void {
  const oldest = chain[0] as OpenedSegment;
  const before = oldest.batch.synced.segment;
  if (oldest.header.earlierSlot > (snapshot?.slot ?? 0))
    throw corrupt(oldest.source.file, 0, `segment ${before} is missing, and there is no snapshot that covers it`);
  for (const { header, source } of chain) {
    if (header.snapshotSlot > (snapshot?.slot ?? 0))
      throw corrupt(source.file, 0, `the snapshot of slot ${header.snapshotSlot} is missing`);
  }
}

/**
 * Checks that all slots recorded as chosen are in the log or in the snapshot. A member records a slot as chosen only
 * when it holds the entry. So a gap means that a segment at the start of the log is missing and the snapshot does not
 * cover it.
 */
function checkChosen(folder: string, { chosenThrough }: LogSummary, held: RecoveredState): void {
  if (chosenThrough <= held.chosenThrough) return;
  throw corrupt(
    folder,
    0,
    `slot ${held.chosenThrough + 1} is missing from the log and the snapshot, but all slots up to ${chosenThrough} are chosen`,
  );
}
