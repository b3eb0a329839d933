import { rm } from "node:fs/promises";
import { basename, dirname, resolve } from "node:path";
import { openStore } from "../../store/backup/backup-location.ts";
import { writeParts } from "../../store/backup/local-files.ts";
import { importEtcd } from "../import-etcd.ts";
import type { NewMember } from "./new-member.ts";

/** Imports an etcd snapshot from a path or from a bucket. */
export async function restoreEtcdSnapshot(location: string, member: NewMember): Promise<void> {
  if (!location.startsWith("s3:")) return importEtcd({ ...member, fromEtcd: location, needsChecksum: true });
  // A snapshot is not read in order, so it needs a file. In a pod, only the data volume can be written.
  const copy = `${resolve(member.data)}.download`;
  const store = await openStore(dirname(location));
  try {
    await store.read(basename(location), (parts) => rm(copy, { force: true }).then(() => writeParts(copy, parts)));
    await restoreEtcdSnapshot(copy, member);
  } finally {
    await rm(copy, { force: true });
  }
}
