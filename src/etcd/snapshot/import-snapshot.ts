import { basename, dirname, resolve } from "node:path";
import { rm } from "node:fs/promises";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type EtcdSnapshot, readSnapshotFile } from "./read-snapshot.ts";
import { requireFreeDirectory } from "../../backup/restore/empty-directory.ts";
import { NodeFileSystem } from "../../engine/storage/disk/file-system.ts";
import { writeParts, writing } from "../../backup/files/local-files.ts";
import { count } from "../../base/text/printable.ts";
import { byteCounter, type Narrator } from "../../base/text/progress.ts";
import { type NewMember, writeDataDir } from "../../backup/restore/restore-member.ts";
import { openStore } from "../../backup/archive/backup-location.ts";
import { keepEtcdOut } from "../process/etcd-data.ts";

export interface ImportFlags extends NewMember {
  readonly fromEtcd: string;
  /** Refuses a snapshot without a checksum. An unattended restore sets this, because a warning would go unread. */
  readonly needsChecksum?: boolean;
}

/** Writes the data directory last, so it has either all of the import or nothing. */
export async function importSnapshot(flags: ImportFlags, narrator: Narrator): Promise<void> {
  const { progress, say } = narrator;
  const { data } = flags;
  const [fileSystem, directory] = [new NodeFileSystem(), resolve(data)];
  const snapshot = await progress("checking and reading the snapshot", (report) =>
    readSnapshotFile(flags.fromEtcd, byteCounter(report)),
  );
  if (flags.needsChecksum === true && !snapshot.hasChecksum)
    throw new SynodError(
      "SYNOD_ERR_BAD_BACKUP",
      "This is a copy of etcd's database file, which can lack acknowledged writes. Nothing was changed. " +
        "Save a snapshot with `etcdctl snapshot save`.",
    );
  describe(snapshot, narrator);

  await writing(data, async () => {
    await fileSystem.makeDirectory(directory);
    await requireFreeDirectory(fileSystem, directory);
    await keepEtcdOut(fileSystem, directory);
  });
  const state = snapshot.keys.finish(snapshot.leases);
  const made = await writeDataDir(flags, { state }, progress);
  if (made === null) return;
  const { keys, leases } = state.counts;
  say(
    `Created cluster ${made.cluster} in ${data} at revision ${state.revision}, with ${count(keys, "key")} and ${count(leases, "lease")}.`,
  );
}

/** Imports a snapshot from a path or a bucket, for an unattended restore. */
export async function restoreSnapshot(location: string, member: NewMember, narrator: Narrator): Promise<unknown> {
  const use = (fromEtcd: string) => importSnapshot({ ...member, fromEtcd, needsChecksum: true }, narrator);
  if (!location.startsWith("s3:")) return use(location);
  // Download to a file, because reading a snapshot needs random access. In a pod, only the data volume is writable.
  const copy = `${resolve(member.data)}.download`;
  const store = await openStore(dirname(location));
  try {
    await store.read(basename(location), (parts) => rm(copy, { force: true }).then(() => writeParts(copy, parts)));
    return await use(copy);
  } finally {
    await rm(copy, { force: true });
  }
}

function describe({ keys, auth, hasChecksum }: EtcdSnapshot, { say, warn }: Narrator): void {
  say(`The snapshot has ${count(keys.store.size, "key")} at revision ${keys.store.revision}.`);
  if (!hasChecksum)
    warn(
      "This file has no checksum, so corrupt values go unnoticed. If etcd has run on it, it can also lack " +
        "acknowledged writes. Prefer `etcdctl snapshot save`.",
    );
  const [users, roles] = [count(auth.users.length, "user"), count(auth.roles.length, "role")];
  say(`It has ${users} and ${roles}. Authentication is ${auth.enabled ? "enabled" : "disabled"}, and stays so.`);
}
