import { bound } from "../../base/codec/bound.ts";
import type { MemberId } from "../../paxos/ids.ts";
import { corrupt } from "./errors.ts";
import { join, WAL_DIRECTORY, segmentName, SNAPSHOT_DIRECTORY, snapshotName } from "./directory/directory-layout.ts";
import { parseChecksummed } from "./directory/checksummed-json.ts";
import type { FileHandle, FileSystem } from "./interface.ts";
import { readBatch } from "./wal/batch-codec.ts";
import type { WalWriter } from "./wal/wal-writer.ts";
import { isZero } from "./wal/sector.ts";
import type { BlankRange } from "./wal/segment-allocator.ts";
import type { SegmentEntry, SegmentList } from "./wal/segment-list.ts";
import { CHUNK_BYTES, readChunks, readSnapshotHeader } from "./snapshots/snapshot-format.ts";
import type { SnapshotStore } from "./snapshots/snapshot-store.ts";

/** The bytes that a scrub reads and verifies in one step, which takes a few milliseconds (rule 26, bounded work). */
const STEP_BYTES = bound("scrubStepBytes", 512 * 1024, 4096);

export interface ScrubbedDirectory {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly memberId: MemberId;
  /** The names of the checksummed JSON files that the directory must have, such as `identity.json`. */
  readonly documents: readonly string[];
  readonly wal: WalWriter;
  readonly segments: SegmentList;
  readonly snapshots: SnapshotStore;
}

/** All steps of a scrub read into the same memory. */
type Scrub = ScrubbedDirectory & { readonly memory: Uint8Array };
type Steps = AsyncGenerator<number, void>;

/** See `Storage.scrub`. Each step opens its file by name, so it notices a deletion and keeps nothing open. */
export async function* scrubDirectory(scrubbed: ScrubbedDirectory): Steps {
  const scrub = { ...scrubbed, memory: new Uint8Array(STEP_BYTES.value + 2 * CHUNK_BYTES) };
  const { directory, wal, segments } = scrub;
  for (const path of scrub.documents.map((name) => join(directory, name)))
    await readDirect(scrub, path, async (file) => parseChecksummed(path, await file.read(0, await file.size())));
  for (const entry of segments.all.toReversed()) yield* asLongAs(() => segments.keeps(entry), batches(scrub, entry));
  const { newest } = scrub.snapshots;
  if (newest !== null) yield* asLongAs(() => scrub.snapshots.newest === newest, chunks(scrub, newest.slot));
  const { syncedSegment } = wal;
  for (const range of wal.blanks) {
    const isBlank = () => wal.syncedSegment === syncedSegment && wal.blanks.some(({ name }) => name === range.name);
    yield* asLongAs(isBlank, zeros(scrub, range));
  }
}

/** Runs `steps`, but ignores their error if the running member has deleted or reused the file in the meantime. */
async function* asLongAs(isUnchanged: () => boolean, steps: Steps): Steps {
  try {
    yield* steps;
  } catch (error) {
    if (isUnchanged()) throw error;
  }
}

async function* batches(scrub: Scrub, { segment, index: { end } }: SegmentEntry): Steps {
  const path = join(join(scrub.directory, WAL_DIRECTORY), segmentName(segment));
  for (let offset = 0, most = STEP_BYTES.value; offset < end;) {
    const start = offset;
    const length = Math.min(most, end - start);
    const bytes = await readPart(scrub, path, start, length);
    while (offset < start + length) {
      const read = readBatch(bytes, { memberId: scrub.memberId, segment, offset }, offset - start);
      if (read.kind === "batch") offset = start + read.end;
      // The batch may only look invalid because this read ended inside it. The next read starts at the batch, and is
      // longer if necessary.
      else if (start + length < end) break;
      else throw corrupt(path, offset, read.kind === "bad" ? read.why : "a synced batch is gone");
    }
    most = offset === start ? 2 * most : STEP_BYTES.value;
    yield length;
  }
}

async function* chunks(scrub: Scrub, slot: number): Steps {
  const path = join(join(scrub.directory, SNAPSHOT_DIRECTORY), snapshotName(slot));
  const shape = await readDirect(scrub, path, (file) => readSnapshotHeader(path, file));
  if (shape.header.handle.slot !== slot) throw corrupt(path, 0, "this is the snapshot of another slot");
  const count = Math.ceil(shape.header.size / CHUNK_BYTES);
  for (let index = 0; index < count;) {
    const range = [index, Math.min(count, index + Math.ceil(STEP_BYTES.value / CHUNK_BYTES))] as const;
    const read = await readDirect(scrub, path, (file) => readChunks(path, file, shape, range, scrub.memory));
    index += read.length;
    yield read.length * CHUNK_BYTES;
  }
}

async function* zeros(scrub: Scrub, range: BlankRange): Steps {
  const path = join(join(scrub.directory, WAL_DIRECTORY), range.name);
  for (let at = range.from; at < range.to; at += STEP_BYTES.value) {
    const bytes = await readPart(scrub, path, at, Math.min(STEP_BYTES.value, range.to - at));
    // Check only from the current `range.from` on, because the WAL may have grown into this space during the read.
    if (!isZero(bytes, Math.max(0, range.from - at), bytes.length))
      throw corrupt(path, at, "there is data in space that was never written");
    yield bytes.length;
  }
}

async function readPart(scrub: Scrub, path: string, at: number, length: number): Promise<Uint8Array> {
  const into = length <= scrub.memory.length ? scrub.memory : undefined;
  const bytes = await readDirect(scrub, path, (file) => file.read(at, length, into));
  if (bytes.length < length) throw corrupt(path, at + bytes.length, "the file is too short");
  return bytes;
}

async function readDirect<T>({ fileSystem }: Scrub, path: string, read: (file: FileHandle) => Promise<T>): Promise<T> {
  let file: FileHandle | undefined;
  try {
    file = await fileSystem.open(path, "reread");
    return await read(file);
  } finally {
    await file?.close();
  }
}
