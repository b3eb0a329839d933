import { isUnreadable } from "../files/backup-store.ts";
import { type Catalog, type Timeline, intactFiles, removeFiles } from "./catalog.ts";
import { standingOf } from "./choose-timeline.ts";
import { isIntact } from "./corruption.ts";
import { isBackup, isSegment, type ArchiveFile } from "./archive-file.ts";

export interface Retention {
  readonly retentionMs: number;
  /** The archiver's time, in milliseconds since 1970. */
  readonly nowMs: number;
  /** Fetches the time on the clock of the cluster's leader. Each call adds an entry to the replicated log. */
  leaderMs(): Promise<number>;
}

/**
 * Deletes the files that no point within the retention needs, in `own` and in the timelines that it replaces. Returns
 * their number. It writes nothing, and is safe to interrupt and to run twice at once. Throws any error from the store.
 *
 * Only files before an intact full backup are deleted, and only if that backup is older than the retention by both the
 * leader's and the archiver's clock. Each clock is compared with its own earlier reading, so one wrong clock expires
 * nothing early.
 */
export async function prune(catalog: Catalog, own: Timeline, retention: Retention): Promise<number> {
  const { store } = catalog;
  let leaderMs: number | undefined;
  let deleted = 0;
  for (const timeline of standingOf(catalog, own).pruned) {
    for (const base of oldBackups(timeline, retention).reverse()) {
      leaderMs ??= await retention.leaderMs();
      if (leaderMs - base.latestMs < retention.retentionMs) continue;
      // Delete older files only if this backup is readable and intact. The scrubber reports it if it is not.
      if (!(await isIntact(store, base).catch((error) => (isUnreadable(error) ? false : Promise.reject(error)))))
        continue;
      const expired = timeline.files.slice(0, timeline.files.indexOf(base));
      // Full backups go first, from the oldest on. So the archive never offers a point whose log is partly deleted.
      for (const backup of expired.filter(isBackup)) await removeFiles(store, timeline, [backup]);
      await removeFiles(store, timeline, expired.filter(isSegment));
      deleted += expired.length;
      break;
    }
  }
  return deleted;
}

/** The full backups that are older than the retention by the archiver's clock, and that have files before them. */
export function oldBackups(timeline: Timeline, { nowMs, retentionMs }: Omit<Retention, "leaderMs">): ArchiveFile[] {
  return intactFiles(timeline).filter(
    (file) => isBackup(file) && file !== timeline.files[0] && nowMs - file.savedMs >= retentionMs,
  );
}
