// The messages between members and archivers.
import { ByteReader } from "../base/codec/byte-reader.ts";
import { ByteWriter } from "../base/codec/byte-writer.ts";
import type { Position } from "../store/position.ts";

export const MAX_REPORTED_CHARS = 1_000;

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
  /** The age of the oldest write that no archiver has reported. */
  readonly unarchivedMs: number;
  /** The last slot that changed etcd's users. */
  readonly usersSlot: number;
  /** The last slot that an archiver has reported as restorable. */
  readonly archivedSlot: number;
  /** Changes when the access rules do. */
  readonly rules: string;
  /** The chosen entries that have commands. */
  readonly entries: readonly { readonly slot: number; readonly value: Uint8Array }[];
}

/** The body of `POST /v1/archive`. A missing field keeps its value. `ArchiveMark` explains the fields. */
export interface ArchiveReport {
  readonly neededAbove?: number;
  readonly archived?: { readonly slot: number; readonly revision: number; readonly sinceMs: number };
  readonly error: string;
}

/** Both calls need a quorum, and reject with the same errors as a read or a write. */
export interface Archiving {
  readLog(after: Position | null): Promise<LogPage>;
  /** Null says that the cluster has no archiver any more. */
  report(report: ArchiveReport | null): Promise<void>;
}

export function encodePage({ entries, ...head }: LogPage): Uint8Array {
  const writer = new ByteWriter(entries.reduce((sum, { value }) => sum + value.length + 12, 512));
  writer.text(JSON.stringify(head)).u32(entries.length);
  for (const { slot, value } of entries) writer.u53(slot).bytes(value);
  return writer.view();
}

/** The values are views into `bytes`. Throws if those are no page. */
export function decodePage(bytes: Uint8Array): LogPage {
  const reader = new ByteReader(bytes);
  const head = JSON.parse(reader.text()) as Omit<LogPage, "entries">;
  const entries = reader.list(12, () => ({ slot: reader.u53(), value: reader.bytes() }));
  reader.end();
  return { ...head, entries };
}
