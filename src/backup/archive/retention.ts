// An archive records a retention above the default in the name of an empty file, `MILLISECONDS.retention`. Otherwise an
// archiver that is started without the option would delete the older points.
import { DEFAULT_BACKUP_RETENTION_MS } from "../../base/defaults.ts";
import type { Catalog } from "./catalog.ts";

const RECORD = /^\d{1,18}\.retention$/;

/** The longest retention that the archive has recorded, in milliseconds; 0 if there is no record. */
export function recordedRetention({ names }: Catalog): number {
  return Math.max(0, ...names.filter((name) => RECORD.test(name)).map((name) => Number.parseInt(name)));
}

export async function recordRetention({ store, names }: Catalog, retentionMs: number): Promise<void> {
  const record = retentionMs > DEFAULT_BACKUP_RETENTION_MS ? `${retentionMs}.retention` : null;
  if (record !== null && !names.includes(record)) await store.put(record, new Uint8Array());
  for (const name of names) if (RECORD.test(name) && name !== record) await store.remove(name);
}
