import { SynodError } from "../../base/errors/synod-error.ts";
import { MAX_RESTORED_COUNTER } from "../../store/foreign-state.ts";
import type { BackupFacts } from "../../api/backup-format.ts";
import type { Position } from "../../store/position.ts";

export type { Position };

/**
 * A file of an archive, with the position at its end. Its name holds all of these fields, so one listing describes the
 * archive. The file repeats or hashes to what a restore relies on.
 */
export interface Piece extends Position {
  readonly name: string;
  readonly kind: "backup" | "segment";
  readonly cluster: string;
  /** Starts at 1. It rises when the cluster contradicts its archive, because its volumes went back in time. */
  readonly branch: number;
  /** A segment has the slots after this one. For a full backup, the archive had reached this slot before. */
  readonly afterSlot: number;
  /** The archiver's stamp, in milliseconds since 1970. */
  readonly atMs: number;
  /** The longest that a write of a segment may have waited for that stamp. 0 for a full backup. */
  readonly lateMs: number;
  /** The size of a segment. 0 for a full backup. */
  readonly bytes: number;
}

export const DIGEST_DIGITS = 12;
/** A bucket lists by name. With padded slots, a listing never shows a new segment without the one before it. */
const SLOT_DIGITS = 12;
const NAME = /^([0-9a-f]{32})\.((?:\d{1,16}-){8})[0-9a-f]{12}\.(backup|segment)$/;
const LAST_STAMP_MS = Date.UTC(9999);

/** `digest` is the SHA-256 of the contents, in hex. */
export function namePiece(piece: Omit<Piece, "name">, digest: string): Piece {
  const { cluster, branch, slot, afterSlot, revision, checksum, lateMs, bytes, kind } = piece;
  const atMs = Math.round(piece.atMs);
  const numbers = [branch, String(slot).padStart(SLOT_DIGITS, "0"), afterSlot, revision, checksum, atMs, lateMs, bytes];
  const name = `${cluster}.${numbers.join("-")}-${digest.slice(0, DIGEST_DIGITS)}.${kind}`;
  return { name, kind, cluster, branch, slot, afterSlot, revision, checksum, atMs, lateMs, bytes };
}

/** Null for a file that no archiver wrote. */
export function parsePiece(name: string): Piece | null {
  const [, cluster, numbers, ending] = NAME.exec(name) ?? [];
  if (cluster === undefined || numbers === undefined) return null;
  const fields = numbers.split("-").map(Number);
  const [branch = 0, slot = 0, afterSlot = 0, revision = 0, checksum = 0, atMs = 0, lateMs = 0, bytes = 0] = fields;
  if (revision > MAX_RESTORED_COUNTER || atMs > LAST_STAMP_MS) return null;
  const kind = ending === "backup" ? "backup" : "segment";
  return { name, kind, cluster, branch, slot, afterSlot, revision, checksum, atMs, lateMs, bytes };
}

interface HashedBackup {
  readonly facts: BackupFacts;
  readonly digest: string;
}

/** `archivedSlot` is the end of this branch in the archive, or 0. It tells a lost segment from a gap. */
export function backupPiece(
  { facts, digest }: HashedBackup,
  { branch, atMs, archivedSlot }: { readonly branch: number; readonly atMs: number; readonly archivedSlot: number },
): Piece {
  return namePiece({ ...facts, kind: "backup", branch, atMs, afterSlot: archivedSlot, lateMs: 0, bytes: 0 }, digest);
}

/** Throws `SYNOD_ERR_BAD_BACKUP` if the name belongs to another backup. A mix-up would restore another point. */
export function requireOwnName(name: string, backup: HashedBackup): void {
  const piece = parsePiece(name);
  if (piece === null || backupPiece(backup, { ...piece, archivedSlot: piece.afterSlot }).name === name) return;
  throw new SynodError(
    "SYNOD_ERR_BAD_BACKUP",
    "This file has the name of another backup. To use it anyway, give it a name such as mine.backup.",
  );
}

export function isBackup({ kind }: Piece): boolean {
  return kind === "backup";
}

/** The piece covers the states from this slot to its own. */
export function firstSlot(piece: Piece): number {
  return isBackup(piece) ? piece.slot : piece.afterSlot;
}

/** In ISO 8601. */
export function stampOf({ atMs }: Piece): string {
  return new Date(atMs).toISOString();
}
