import { etcdDataError, hasEtcdData, hasSynodData, refuseFolderAboveImport } from "../../server/process/etcd-data.ts";
import { ownPeerUrls } from "./cluster-options.ts";
import type { Given } from "./given.ts";
import { dialAddress } from "./urls.ts";

/** Throws for a wrong folder. Call it before a log file or a certificate can be written into the folder. */
export function dataFolder(given: Given, name: string): string {
  const data = given.text("data-dir") ?? `${name}.etcd`;
  refuseFolderAboveImport(data);
  // After an import, the start command can still name etcd's old log.
  const wal = hasSynodData(data) ? undefined : given.text("wal-dir");
  const found = [data, wal].find((folder) => folder !== undefined && hasEtcdData(folder));
  if (found === undefined) return data;
  const [endpoint] = given.list("advertise-client-urls") ?? given.list("listen-client-urls") ?? [];
  throw etcdDataError(found, { data, name, address: dialAddress(ownPeerUrls(given, name)), endpoint });
}
