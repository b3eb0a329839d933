import { readdirSync } from "node:fs";
import { join } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";

const LOG_OR_SNAPSHOT = /^[0-9a-f]{16}-[0-9a-f]{16}\.(wal|snap)/;

/** Whether this is etcd's data folder, its subfolder `member`, the folder of its log, or the remains of one. */
export function hasEtcdData(folder: string): boolean {
  const member = list(join(folder, "member"));
  // etcd lets only its own user look inside.
  if (member === null) return list(folder)?.includes("member") === true;
  const has = (subfolder: string, pattern: RegExp): boolean =>
    list(join(folder, subfolder))?.some((name) => pattern.test(name)) === true;
  return (
    has("member", /^(wal|wal\.tmp|snap)$/) ||
    has("snap", /^db$/) ||
    has("wal", LOG_OR_SNAPSHOT) ||
    has("", LOG_OR_SNAPSHOT)
  );
}

/** Null if the folder may exist, but cannot be read. */
function list(folder: string): string[] | null {
  try {
    return readdirSync(folder);
  } catch (error) {
    return ["ENOENT", "ENOTDIR"].includes((error as NodeJS.ErrnoException).code ?? "") ? [] : null;
  }
}

/** What is known of the member that should take etcd's place. */
export interface Successor {
  readonly data: string;
  readonly name?: string;
  readonly address?: string | undefined;
  /** A client URL of etcd. */
  readonly endpoint?: string | undefined;
}

/** Throws `SYNOD_ERR_ETCD_DATA`. A new, empty cluster in that folder would look like the loss of all keys. */
export function refuseEtcdData({ data, name = "default", address }: Successor): void {
  if (hasEtcdData(data)) throw etcdDataError(data, { data, name, address });
}

export function etcdDataError(found: string, successor: Successor): SynodError {
  const { data, name = "default", address = "localhost:2380", endpoint = "localhost:2379" } = successor;
  // A folder beside etcd's could be outside of the container's volume.
  const target = quote(join(data, "synod"));
  return new SynodError(
    "SYNOD_ERR_ETCD_DATA",
    `${found} has etcd's data. Nothing was changed. etcd's database file can lack acknowledged writes, so synod needs a snapshot.
Unless you have one, start etcd again, stop its clients, and run this with your options for TLS and passwords:
  etcdctl --endpoints ${quote(endpoint)} snapshot save etcd.db
Stop all members of etcd. On one machine, run:
  synod import --from-etcd etcd.db --data ${target} --name ${quote(name)} --address ${quote(address)}
Start synod etcd there with etcd's options, but with this data folder:
  --data-dir ${target}
Add each other member with etcdctl member add, and give it an empty folder.`,
  );
}

function quote(word: string): string {
  return /^[\w./:@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
