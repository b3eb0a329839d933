import { readFileSync } from "node:fs";
import { etcdDataError, hasEtcdData, hasSynodData, refuseDirectoryAboveData } from "../process/etcd-data.ts";
import { belongsToCluster, ownPeerUrls } from "./cluster-options.ts";
import type { Given } from "./given-options.ts";
import { dialAddress } from "./urls.ts";
import { IDENTITY_FILE, join } from "../../engine/storage/directory/directory-layout.ts";
import { isMemberName } from "../../paxos/ids.ts";

/**
 * The path of the data directory. Throws if it holds etcd's data, or if synod's data is in a subdirectory. Call this
 * before a log file or a certificate can be written there.
 */
export function dataDir(given: Given, name: string): string {
  const data = given.text("data-dir") ?? `${name}.etcd`;
  refuseDirectoryAboveData(data, "--data-dir");
  // Ignore `--wal-dir` once synod has data, because after an import it can still name etcd's old WAL.
  const wal = hasSynodData(data) ? undefined : given.text("wal-dir");
  const found = [data, wal].find((directory) => directory !== undefined && hasEtcdData(directory));
  if (found === undefined) return data;
  const [endpoint] = given.list("advertise-client-urls") ?? given.list("listen-client-urls") ?? [];
  throw etcdDataError(found, { data, name, address: dialAddress(ownPeerUrls(given, name)), endpoint });
}

/**
 * The name stored in the data directory, or else `name`. etcd starts on its directory under any name, and a new
 * container often has a new one, but the cluster knows the member by its first name.
 */
export function keptName(given: Given, name: string, data: string): string {
  const kept = (belongsToCluster(data) ? storedName(data) : null) ?? name;
  if (kept !== name)
    given.warnings.push(`${data} belongs to the member ${kept}, so it keeps that name in place of ${name}.`);
  return kept;
}

/** The member's name from its identity file. Null if that file is unusable, which the member reports as it starts. */
function storedName(data: string): string | null {
  try {
    const { name } = JSON.parse(readFileSync(join(data, IDENTITY_FILE), "utf8")) as { name?: unknown };
    return typeof name === "string" && isMemberName(name) ? name : null;
  } catch {
    return null;
  }
}
