import { createHash } from "node:crypto";
import { promisify } from "node:util";
import { zstdCompress, zstdDecompress } from "node:zlib";
import { type LogEntry, readEntry, writeEntry } from "../../api/archiving.ts";
import { assert } from "../../base/codec/assert.ts";
import { ByteReader } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { BACKUP_FORMAT } from "../../base/codec/formats.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { loggedAtOf } from "../../engine/state/commands.ts";
import { checkValue, decodeValue } from "../../paxos/value.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { fileName, logBytesOf, type ArchiveFile, prefixOf } from "./archive-file.ts";

/**
 * A segment is one file:
 *
 *     first line   "synod segment", and `BACKUP_FORMAT`
 *     entries      compressed with Zstandard; each has its value as in the log, and the position after it
 *
 * The digest in its name covers the rest of the name, and these bytes.
 */
const FIRST_LINE = Buffer.from(`synod segment ${BACKUP_FORMAT}\n`);
const MAX_SEGMENT_BYTES = 32 * 1024 * 1024;
/**
 * How far downloads may run ahead of their reader. Prefetching pays because a bucket has a high latency, and most
 * segments are small.
 */
const PREFETCH = { segments: 32, bytes: 8 * 1024 * 1024 };

/** A part of a cluster's chosen log. */
export interface Segment extends Pick<ArchiveFile, "cluster" | "timelineNumber" | "afterSlot"> {
  /** The slot of the full backup that this segment follows. The segment is stored in that backup's log directory. */
  readonly backupSlot: number;
  /** In the order of their slots, and without the entries that have no commands. */
  readonly entries: readonly LogEntry[];
}

export function commandsOf({ value }: LogEntry): readonly Uint8Array[] {
  const decoded = decodeValue(value);
  return decoded.kind === "commands" ? decoded.commands : [];
}

/** When its leader logged the entry, in milliseconds since 1970. */
export function loggedAt(entry: LogEntry): number {
  return loggedAtOf(commandsOf(entry)) ?? 0;
}

/** Stores a segment durably. It is safe to repeat. Throws any error from the store. */
export async function addSegment(store: BackupStore, { entries, backupSlot, ...about }: Segment): Promise<ArchiveFile> {
  const writer = new ByteWriter();
  for (const entry of entries) writeEntry(writer, entry);
  const [log, last] = [writer.view(), entries.at(-1)];
  assert(last !== undefined && log.length < MAX_SEGMENT_BYTES, "a segment has entries, and a bounded size");
  // Without `pledgedSrcSize`, Zstandard allocates megabytes to write or to read even the smallest segment.
  const bytes = Buffer.concat([FIRST_LINE, await promisify(zstdCompress)(log, { pledgedSrcSize: log.length })]);
  const times = entries.map(loggedAt);
  const { value: _, ...end } = last;
  const file = {
    ...about,
    ...end,
    kind: "segment",
    earliestMs: times.reduce((a, b) => Math.min(a, b)),
    latestMs: times.reduce((a, b) => Math.max(a, b)),
    savedMs: 0,
    logBytes: log.length,
    bytes: bytes.length,
  } as const;
  const name = `${prefixOf({ ...about, slot: backupSlot })}/${checksummedName(file, bytes)}`;
  await store.put(name, bytes);
  return { ...file, name };
}

/** Reads the file, and checks its digest. Throws `SYNOD_ERR_BAD_BACKUP`, and any error from the store. */
export async function readChecksummed(store: BackupStore, file: ArchiveFile): Promise<Buffer> {
  const bytes = await store.read(file.name, async (parts) => {
    const read: Uint8Array[] = [];
    let room = Math.min(file.bytes, MAX_SEGMENT_BYTES);
    for await (const part of parts) {
      room -= part.length;
      if (room < 0) throw badSegment(store, file, "it is too long");
      read.push(part);
    }
    return Buffer.concat(read);
  });
  if (file.name.endsWith(checksummedName(file, bytes))) return bytes;
  throw badSegment(store, file, "its bytes or its name were changed");
}

/** Reads, verifies and decodes a log segment. Throws `SYNOD_ERR_BAD_BACKUP`, and any error from the store. */
export async function readSegment(store: BackupStore, file: ArchiveFile): Promise<LogEntry[]> {
  const bytes = await readChecksummed(store, file);
  if (!FIRST_LINE.equals(bytes.subarray(0, FIRST_LINE.length))) throw badSegment(store, file, "it has another format");
  try {
    const maxOutputLength = Math.min(file.logBytes, MAX_SEGMENT_BYTES);
    const reader = new ByteReader(
      await promisify(zstdDecompress)(bytes.subarray(FIRST_LINE.length), { maxOutputLength }),
    );
    const entries: LogEntry[] = [];
    while (reader.remaining > 0) entries.push(readEntry(reader));
    for (const { value } of entries) checkValue(value);
    return entries;
  } catch (error) {
    throw badSegment(store, file, (error as Error).message);
  }
}

interface Download {
  readonly file: ArchiveFile;
  readonly read: Promise<LogEntry[]>;
}

/** Reads segments a little ahead of the caller. */
export function* prefetch(store: BackupStore, segments: readonly ArchiveFile[]): Generator<Download> {
  const ahead: Download[] = [];
  for (const file of segments) {
    const read = readSegment(store, file);
    // Avoid an unhandled rejection, because the caller may stop before it awaits this download.
    read.catch(() => {});
    ahead.push({ file, read });
    while (ahead.length >= PREFETCH.segments || logBytesOf(ahead.map((each) => each.file)) >= PREFETCH.bytes)
      yield ahead.shift() as Download;
  }
  yield* ahead;
}

function checksummedName(file: Omit<ArchiveFile, "name">, bytes: Uint8Array): string {
  return fileName(file, createHash("sha256").update(fileName(file, "")).update(bytes).digest("hex"));
}

function badSegment(store: BackupStore, { name }: ArchiveFile, why: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_BACKUP", `Cannot use the segment ${store.locate(name)}: ${why}.`);
}
