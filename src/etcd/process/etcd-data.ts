import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { FileSystem } from "../../engine/storage/interface.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { shellWord } from "../../base/text/printable.ts";
import { IDENTITY_FILE, NO_ETCD_FILE } from "../../engine/storage/directory/directory-layout.ts";

/**
 * We suggest importing into this subdirectory of etcd's data directory, because a directory next to etcd's could lie
 * outside the mounted volume.
 */
const IMPORTED = "synod";
const WAL_OR_SNAPSHOT = /^[0-9a-f]{16}-[0-9a-f]{16}\.(wal|snap)/;

/**
 * Whether this is etcd's data directory, its subdirectory `member`, the directory of its WAL, or the remains of one.
 */
export function hasEtcdData(directory: string): boolean {
  const member = list(join(directory, "member"));
  // An unreadable `member` directory counts as etcd's, because etcd lets only its own user look inside.
  if (member === null) return list(directory)?.includes("member") === true;
  const has = (subdirectory: string, pattern: RegExp): boolean =>
    list(join(directory, subdirectory))?.some((name) => pattern.test(name)) === true;
  return (
    has("member", /^(wal\.tmp|snap)$/) ||
    // `member/wal` alone does not prove etcd: a synod data directory named `member` has a `wal` too.
    (has("member", /^wal$/) && !hasSynodData(join(directory, "member"))) ||
    has("snap", /^db$/) ||
    has("wal", WAL_OR_SNAPSHOT) ||
    has("", WAL_OR_SNAPSHOT)
  );
}

/** The names in a directory. Empty if it does not exist, and null if it cannot be read. */
function list(directory: string): string[] | null {
  try {
    return readdirSync(directory);
  } catch (error) {
    return ["ENOENT", "ENOTDIR"].includes((error as NodeJS.ErrnoException).code ?? "") ? [] : null;
  }
}

/** The settings of a synod member that found etcd's data, for the import instructions in the error message. */
export interface Successor {
  readonly data: string;
  readonly name?: string;
  readonly address?: string | undefined;
  /** A client URL of etcd. */
  readonly endpoint?: string | undefined;
}

/** Throws `SYNOD_ERR_ETCD_DATA` if `data` has etcd's files. An empty cluster there would look like total data loss. */
export function refuseEtcdData({ data, name = "default", address }: Successor): void {
  if (hasEtcdData(data)) throw etcdDataError(data, { data, name, address });
}

export function etcdDataError(found: string, successor: Successor): SynodError {
  const { data, name = "default", address = "localhost:2380", endpoint = "localhost:2379" } = successor;
  if (hasSynodData(found))
    return new SynodError(
      "SYNOD_ERR_ETCD_DATA",
      `${found} has data of both synod and etcd. Nothing was changed. etcd cannot read synod's data, so it has other keys. ` +
        `To go on with synod's keys, move etcd's files (usually ${join(found, "member")}) out of this directory.`,
    );
  const target = shellWord(join(data, IMPORTED));
  return new SynodError(
    "SYNOD_ERR_ETCD_DATA",
    `${found} has etcd's data. Nothing was changed. etcd's database file can lack acknowledged writes, so synod needs a snapshot.
Unless you have one, start etcd again, stop its clients, and run this with your options for TLS and passwords:
  etcdctl --endpoints ${shellWord(endpoint)} snapshot save etcd.db
Stop all members of etcd. On one machine, run:
  synod import --from-etcd etcd.db --data ${target} --name ${shellWord(name)} --address ${shellWord(address)}
If that exits with 0, start synod etcd there with etcd's options, but with this data directory:
  --data-dir ${target}
Add each other member with etcdctl member add. Replace its options with the printed ones, and give it an empty directory.
Or import on each machine, with --peers and the value of --initial-cluster in place of --address. Then they join by themselves.`,
  );
}

export function hasSynodData(directory: string): boolean {
  return existsSync(join(directory, IDENTITY_FILE));
}

/**
 * Throws `SYNOD_ERR_BAD_REQUEST` if synod's data is in a subdirectory of `data`, where the guides put it. Starting in
 * `data` itself would bootstrap an empty cluster.
 */
export function refuseDirectoryAboveData(data: string, flag: string): void {
  const name = [IMPORTED, "member"].find((one) => hasSynodData(join(data, one)));
  if (name === undefined || hasSynodData(data)) return;
  const lines = [
    `synod's data is in ${join(data, name)}, not in ${data}. Nothing was changed. Start with this data directory:`,
    `  ${flag} ${shellWord(join(data, name))}`,
  ];
  if (name === IMPORTED)
    lines.push("If etcd has served clients since the import, move that directory away, and import a new snapshot.");
  throw new SynodError("SYNOD_ERR_BAD_REQUEST", lines.join("\n"));
}

/**
 * Creates a file named like etcd's `member` directory, which stops etcd from starting here. After a rollback of the
 * image, etcd would otherwise ignore synod's files, and serve an empty store without passwords.
 */
export async function keepEtcdOut(fileSystem: FileSystem, data: string): Promise<void> {
  const text = "etcd cannot read synod's data, so this file stops it. To go back to etcd, restore a snapshot.\n";
  await fileSystem
    .open(join(data, NO_ETCD_FILE), "create")
    .then((file) => file.write(Buffer.from(text), 0).finally(() => file.close()))
    .catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "EEXIST") throw error;
    });
}
