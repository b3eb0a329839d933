import { SynodError } from "../../base/errors/synod-error.ts";
import { checkDigest } from "../files/backup-reader.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { ancestorsOf, type History, orDamage, readCatalog } from "./catalog.ts";
import { isBackup, type Piece } from "./piece.ts";

const PARALLEL_DELETES = 16;

export interface Retention {
  /** The archiver's own cluster. It prunes only this one and its ancestors. */
  readonly cluster: string;
  readonly retentionMs: number;
  /** Milliseconds since 1970. */
  readonly nowMs: number;
  /** Ends the work early. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Deletes the pieces that no point within the retention needs, and returns their number. The end of every history
 * stays. It is safe to interrupt, and to run twice at once.
 *
 * Throws `SYNOD_ERR_BAD_BACKUP` if the backup that would become the oldest is damaged, and any error from the store.
 */
export async function prune(store: BackupStore, retention: Retention): Promise<number> {
  const { cluster, signal } = retention;
  const { histories } = await readCatalog(store);
  const family = [cluster, ...histories.filter((history) => history.cluster === cluster).flatMap(ancestorsOf)];
  const own = histories.filter((history) => family.includes(history.cluster));
  const cutoffMs = findCutoff(own, retention);
  let deleted = 0;
  // An ancestor gets no new backup, so its damage must not hold up the others.
  for (const history of own.toReversed()) {
    const expired = await findExpired(store, history, cutoffMs, retention.nowMs);
    for (const batch of inSafeOrder(expired)) {
      if (signal?.aborted === true) return deleted;
      await Promise.all(batch.map(({ name }) => store.remove(name)));
      deleted += batch.length;
    }
  }
  return deleted;
}

/**
 * The newest stamp that is older than the retention. The longest pause between two stamps does not count, because it
 * may be a jump of the clock. So a clock that is far ahead expires nothing early, and neither does a long outage.
 */
function findCutoff(histories: readonly History[], { nowMs, retentionMs }: Retention): number {
  const stamps = histories.flatMap(({ pieces }) => pieces.map(({ atMs }) => atMs)).filter((atMs) => atMs <= nowMs);
  let [laterMs, longestPauseMs] = [nowMs, 0];
  for (const atMs of stamps.sort((a, b) => b - a)) {
    longestPauseMs = Math.max(longestPauseMs, laterMs - atMs);
    if (nowMs - atMs - longestPauseMs >= retentionMs) return atMs;
    laterMs = atMs;
  }
  return -Infinity;
}

async function findExpired(store: BackupStore, history: History, cutoffMs: number, nowMs: number): Promise<Piece[]> {
  let base: Piece | undefined;
  for (const piece of history.chains.flatMap(({ pieces }) => pieces)) {
    // A stamp from the future says nothing about the age of a piece.
    if (piece.atMs > nowMs) continue;
    if (piece.atMs > cutoffMs) break;
    if (isBackup(piece)) base = piece;
  }
  if (base === undefined) return [];
  const { slot, atMs, name } = base;
  // A later backup of the same slot may have newer access rules.
  const expired = history.pieces.filter((piece) =>
    piece.slot === slot && isBackup(piece) ? piece.atMs < atMs : piece.slot <= slot,
  );
  if (expired.length === 0) return [];
  const damage = await orDamage(store, base, store.read(name, checkDigest));
  if (damage !== undefined) throw new SynodError("SYNOD_ERR_BAD_BACKUP", `${damage} So the pieces before it stay.`);
  return expired;
}

/** Full backups go first, from the oldest on. So the archive never offers a point whose log is partly deleted. */
function* inSafeOrder(pieces: readonly Piece[]): Generator<Piece[]> {
  for (const backup of pieces.filter(isBackup).sort((a, b) => a.slot - b.slot)) yield [backup];
  const segments = pieces.filter((piece) => !isBackup(piece));
  for (let at = 0; at < segments.length; at += PARALLEL_DELETES) yield segments.slice(at, at + PARALLEL_DELETES);
}
