import type { NodeOptions } from "../process/start-node.ts";
import { clientOptions } from "./client-options.ts";
import { clusterOptions } from "./cluster-options.ts";
import { dataFolder, keptName } from "./data-folder.ts";
import { defined, type Given } from "./given.ts";
import { logOptions } from "./log-options.ts";
import { loginOptions } from "./login-options.ts";
import { peerOptions } from "./peer-options.ts";
import { timeOptions } from "./time-options.ts";
import { requestOptions } from "./request-options.ts";

/** Turns etcd's options into those of a member. Throws `SYNOD_ERR_BAD_REQUEST`. */
export function nodeOptions(given: Given): NodeOptions {
  const givenName = given.text("name") ?? "default";
  const data = dataFolder(given, givenName);
  const name = keptName(given, givenName, data);
  return {
    asEtcd: true,
    name,
    data,
    ...clusterOptions(given, name, data),
    ...peerOptions(given),
    ...requestOptions(given),
    ...loginOptions(given),
    ...clientOptions(given),
    ...defined({
      etcdQuotaBytes: Math.max(0, given.number("quota-backend-bytes") ?? 0) || undefined,
      memoryMib: given.number("memory-mib"),
    }),
    warnings: given.warnings,
    ...timeOptions(given),
    ...logOptions(given),
  };
}
