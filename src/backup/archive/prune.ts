import { isUnreadable } from "../files/backup-store.ts";
import { type Catalog, type History, intactPieces, removePieces } from "./catalog.ts";
import { standingOf } from "./choose-history.ts";
import { isIntact } from "./damage.ts";
import { isBackup, isSegment, type Piece } from "./piece.ts";

export interface Retention {
  readonly retentionMs: number;
  /** The archiver's time, in milliseconds since 1970. */
  readonly nowMs: number;
  /** Asks for the leader's time. That costs an entry in the log. */
  leaderMs(): Promise<number>;
}

/**
 * Deletes the pieces that no point within the retention needs, in `own` and in the histories that it replaces. Returns
 * their number. It writes nothing, and is safe to interrupt and to run twice at once. Throws any error from the store.
 *
 * Everything stays from the newest intact backup on that both clocks call old. Each clock judges its own reading, so
 * one that is wrong, or was wrong, expires nothing early.
 */
export async function prune(catalog: Catalog, own: History, retention: Retention): Promise<number> {
  const { store } = catalog;
  let leaderMs: number | undefined;
  let deleted = 0;
  for (const history of standingOf(catalog, own).pruned) {
    for (const base of oldBackups(history, retention).reverse()) {
      leaderMs ??= await retention.leaderMs();
      if (leaderMs - base.latestMs < retention.retentionMs) continue;
      // An unreadable backup cannot take the place of older ones. The scrubber reports it.
      if (!(await isIntact(store, base).catch((error) => (isUnreadable(error) ? false : Promise.reject(error)))))
        continue;
      const expired = history.pieces.slice(0, history.pieces.indexOf(base));
      // Full backups go first, from the oldest on. So the archive never offers a point whose log is partly deleted.
      for (const backup of expired.filter(isBackup)) await removePieces(store, history, [backup]);
      await removePieces(store, history, expired.filter(isSegment));
      deleted += expired.length;
      break;
    }
  }
  return deleted;
}

/** The full backups that the archiver's clock calls old, and that have pieces before them. */
export function oldBackups(history: History, { nowMs, retentionMs }: Omit<Retention, "leaderMs">): Piece[] {
  return intactPieces(history).filter(
    (piece) => isBackup(piece) && piece !== history.pieces[0] && nowMs - piece.savedMs >= retentionMs,
  );
}
