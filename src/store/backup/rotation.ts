import { SynodError } from "../../base/errors/synod-error.ts";
import { readFactsOnly } from "./backup-reader.ts";
import { type BackupStore, scheduledIn } from "./backup-store.ts";

export interface Rotated {
  readonly deleted: number;
  /** The backups that were due for deletion, but stay because they belong to other clusters. */
  readonly spared: readonly string[];
}

/**
 * Deletes all but the newest `keep` scheduled backups. `saved` always stays, even if the clock was set back and others
 * look newer.
 *
 * The last backup of each other cluster stays too. A lost cluster may be created again without a restore, for example
 * by a GitOps tool. Backups of that empty cluster must not push out the only copy of the data. A backup of another
 * format always stays, because this release cannot tell whose it is.
 */
export async function keepNewest(
  store: BackupStore,
  keep: number,
  saved: { readonly name: string; readonly cluster: string },
): Promise<Rotated> {
  const others = (await scheduledIn(store)).filter((name) => name !== saved.name);
  const old = others.slice(0, Math.max(0, others.length - (keep - 1)));
  const lastOf = new Map<string, string>();
  for (const name of old) {
    const cluster = await clusterOf(store, name);
    if (cluster !== null && cluster !== saved.cluster) lastOf.set(cluster, name);
  }
  const spared = [...lastOf.values()];
  for (const name of old) if (!spared.includes(name)) await store.remove(name);
  return { deleted: old.length - spared.length, spared };
}

/** Null if the file does not begin like a backup. A backup of another format counts as a cluster of its own. */
async function clusterOf(store: BackupStore, name: string): Promise<string | null> {
  try {
    return (await store.read(name, readFactsOnly)).cluster;
  } catch (error) {
    if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_BAD_BACKUP") throw error;
    return error.details?.["format"] === undefined ? null : name;
  }
}
