// The messages between members and archivers.
import { ByteReader } from "../base/codec/byte-reader.ts";
import { ByteWriter } from "../base/codec/byte-writer.ts";
import type { ArchiveWatermark } from "../store/archive-table.ts";
import type { Position } from "../store/position.ts";

export const MAX_REPORTED_CHARS = 1_000;
export const MAX_ARCHIVE_NAME_CHARS = 200;
const ENTRY_HEAD_BYTES = 28;

/** A chosen log entry, with the state's slot, revision and checksum after it was applied. */
export interface LogEntry extends Position {
  readonly value: Uint8Array;
}

/** The response of `GET /v1/log`. */
export interface LogPage {
  readonly cluster: string;
  /**
   * - `complete`: the entries include every write that was acknowledged before the request.
   * - `partial`: more entries wait.
   * - `gap`: this member no longer has the log after the given position, or the request gave none.
   * - `forked`: this cluster has never been at that position.
   */
  readonly outcome: "complete" | "partial" | "gap" | "forked";
  /** The position after the entries. After a gap or a fork, the member's own position. */
  readonly to: Position;
  /** When the request arrived, in milliseconds since 1970 by the member's clock. */
  readonly askedMs: number;
  /** The last slot that changed etcd's users. */
  readonly usersSlot: number;
  /** For each archive, the last slot that its archiver has reported as stored. */
  readonly watermarks: readonly { readonly name: string; readonly timelineNumber: number; readonly slot: number }[];
  /** A digest of the access rules, which changes when they do. */
  readonly rules: string;
  /** The chosen entries that have commands. */
  readonly entries: readonly LogEntry[];
}

/** The body of `POST /v1/archive`. A missing field keeps its value. `ArchiveWatermark` explains the fields. */
export interface ArchiveReport {
  readonly name: string;
  readonly neededAbove?: number;
  readonly archived?: Pick<ArchiveWatermark, "timelineNumber" | "slot" | "revision" | "sinceMs">;
  readonly error?: string;
  readonly choose?: string;
  readonly warning?: string;
  /** Logs an entry even if nothing has changed, so that `leaderMs` is fresh. */
  readonly askTime?: boolean;
}

/** A member's API for archivers. Both calls need a quorum, and reject with the errors of a read or a write. */
export interface Archiving {
  readLog(after: Position | null): Promise<LogPage>;
  /**
   * Records an archiver's progress. Null makes the cluster forget all archives. `leaderMs` is the leader's clock at the
   * last applied entry.
   */
  report(report: ArchiveReport | null): Promise<{ readonly leaderMs: number }>;
}

/**
 * The advice for an archive that has a competing timeline. A person must decide whether restores should give this
 * cluster's state, and if so run `command`.
 */
export function chooseAdvice(command: string): string {
  const cause = "The archive holds another timeline, so a restore without options would not give this cluster's state.";
  const restore = 'If data is missing here, restore it: see "Everything lost" in docs/how-to/when-things-go-wrong.md.';
  return `${cause} ${restore} Only if restores should give this cluster, and it is no drill, run: ${command}`;
}

export function writeEntry(writer: ByteWriter, { slot, revision, checksum, value }: LogEntry): void {
  writer.u53(slot).u53(revision).u53(checksum).bytes(value);
}

export function readEntry(reader: ByteReader): LogEntry {
  return { slot: reader.u53(), revision: reader.u53(), checksum: reader.u53(), value: reader.bytes() };
}

export function encodePage({ entries, ...head }: LogPage): Uint8Array {
  const writer = new ByteWriter(entries.reduce((sum, { value }) => sum + value.length + ENTRY_HEAD_BYTES, 512));
  writer.text(JSON.stringify(head)).u32(entries.length);
  for (const entry of entries) writeEntry(writer, entry);
  return writer.view();
}

/** The values are views into `bytes`. Throws if `bytes` is malformed. */
export function decodePage(bytes: Uint8Array): LogPage {
  const reader = new ByteReader(bytes);
  const head = JSON.parse(reader.text()) as Omit<LogPage, "entries">;
  const entries = reader.list(ENTRY_HEAD_BYTES, () => readEntry(reader));
  reader.end();
  return { ...head, entries };
}
