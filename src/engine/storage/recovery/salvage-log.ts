import type { MemberId } from "../../../paxos/ids.ts";
import type { LogRecord, RecoveredState, SnapshotHandle } from "../../../paxos/records.ts";
import { isDamage } from "../errors.ts";
import { join, segmentName, segmentNumbers } from "../folder/folder-layout.ts";
import { readBatch } from "../log/batch-codec.ts";
import { contentsOf, type LogFolder } from "../log/read-run.ts";
import { SECTOR_BYTES } from "../log/sector.ts";
import type { FileHandle } from "../interface.ts";
import { RecoveredStateBuilder } from "./recovered-state.ts";

const PAGE_BYTES = 4096;

export interface SalvagedLog {
  readonly state: RecoveredState;
  /** The member once held this slot, according to what is left of its log. */
  readonly heldSlot: number;
  /** All slots up to this one were chosen, including those that are lost. */
  readonly chosenSlot: number;
  /** The newest snapshot that a segment header names. */
  readonly snapshotSlot: number;
}

/** Reads every batch that still matches its checksum. Votes may be missing, so no member may vote with the result. */
export async function salvageLog(log: LogFolder, snapshot: SnapshotHandle | null): Promise<SalvagedLog> {
  const builder = new RecoveredStateBuilder(snapshot);
  // A batch that was written again replaces its earlier attempt, which may have had other records.
  const batches = new Map<number, readonly LogRecord[]>();
  let [heldSlot, snapshotSlot] = [0, 0];
  for (const segment of segmentNumbers(await log.fileSystem.list(log.folder).catch(orElse([])))) {
    const bytes = await readSegment(log, segment).catch(orElse(new Uint8Array(0)));
    for (const { sequence, header, records } of validBatches(bytes, log.memberId, segment)) {
      batches.set(sequence, records);
      if (header === null) continue;
      builder.noteHeader(header);
      heldSlot = Math.max(heldSlot, header.earlierSlot);
      snapshotSlot = Math.max(snapshotSlot, header.snapshotSlot);
    }
  }
  for (const records of batches.values()) for (const record of records) builder.note(record);
  return { state: builder.finish(), heldSlot, chosenSlot: builder.summary.chosenThrough, snapshotSlot };
}

function* validBatches(bytes: Uint8Array, memberId: MemberId, segment: number) {
  for (let offset = 0; offset < bytes.length;) {
    const read = readBatch(bytes, { memberId, segment, offset });
    if (read.kind === "batch") yield { sequence: read.batch.sequence, ...contentsOf(read.batch) };
    offset = read.kind === "batch" ? read.end : offset + SECTOR_BYTES;
  }
}

async function readSegment({ fileSystem, folder }: LogFolder, segment: number): Promise<Uint8Array> {
  const file = await fileSystem.open(join(folder, segmentName(segment)), "read");
  try {
    const size = await file.size();
    return await file.read(0, size).catch(() => readGoodPages(file, size));
  } finally {
    await file.close();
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
    if (!isDamage(error)) throw error;
    return fallback;
  };
}
