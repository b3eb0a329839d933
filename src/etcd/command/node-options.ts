import type { NodeOptions } from "../process/start-node.ts";
import { clientOptions } from "./client-options.ts";
import { clusterOptions } from "./cluster-options.ts";
import { dataDir, keptName } from "./data-directory.ts";
import { defined, type Given } from "./given-options.ts";
import { peerOptions } from "./peer-options.ts";
import { timeOptions } from "./time-options.ts";
import { LIMITS } from "../../base/limits.ts";
import { badRequest } from "../../base/input/checks.ts";
import type { RequestOptions } from "../request-limits.ts";
import { ETCD_TOKEN_TTL_SECONDS } from "../defaults.ts";
import { openSync } from "node:fs";

/** Turns etcd's options into those of a member. Throws `SYNOD_ERR_BAD_REQUEST`. */
export function nodeOptions(given: Given): NodeOptions {
  const givenName = given.text("name") ?? "default";
  const data = dataDir(given, givenName);
  const name = keptName(given, givenName, data);
  return {
    asEtcd: true,
    withoutKey: true,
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

/**
 * Lowers `--max-txn-ops` and `--max-request-bytes` to synod's maximum, with a warning. Higher values do not stop the
 * start, because people set them generously, just in case.
 */
function requestOptions(given: Given): RequestOptions {
  const atMost = (name: "max-txn-ops" | "max-request-bytes", highest: number): number | undefined => {
    const wanted = given.number(name);
    if (wanted !== undefined && wanted < 1) throw badRequest(`--${name} must be at least 1.`);
    if (wanted === undefined || wanted <= highest) return wanted;
    given.warnings.push(`--${name} is lowered to ${highest}. A larger request would hold up all other clients.`);
    return highest;
  };
  const etcdMaxRequestBytes = atMost("max-request-bytes", LIMITS.highestRequestBytes.value);
  if ((etcdMaxRequestBytes ?? 0) > LIMITS.valueBytes.value)
    given.warnings.push("--max-request-bytes allows larger transactions, but one value has at most 1.5 MiB.");
  return defined({ etcdMaxTxnOps: atMost("max-txn-ops", LIMITS.highestTxnOps.value), etcdMaxRequestBytes });
}

function loginOptions(given: Given): Partial<NodeOptions> {
  return defined({
    etcdAuthToken: given.text("auth-token"),
    etcdAuthTokenTtl: given.number("auth-token-ttl") || ETCD_TOKEN_TTL_SECONDS,
    etcdBcryptCost: given.number("bcrypt-cost") || undefined,
    etcdRootPassword: given.text("root-password"),
    etcdRootPasswordFile: given.text("root-password-file"),
  });
}

/** The file descriptor for each special name in `--log-outputs`. systemd puts standard error into its journal. */
const STREAMS = new Map(
  Object.entries({ stdout: 1, "/dev/stdout": 1, stderr: 2, "/dev/stderr": 2, default: 2, "systemd/journal": 2 }),
);

/** Opens the log files, which stay open until the process ends. */
function logOptions(given: Given): Partial<NodeOptions> {
  const [fd = 2, ...copyTo] = new Set(given.list("log-outputs")?.map((name) => STREAMS.get(name) ?? openLog(name)));
  return { logLevel: given.text("log-level")?.replace("panic", "fatal") ?? "info", logOutput: { fd, copyTo } };
}

function openLog(path: string): number {
  try {
    return openSync(path, "a", 0o640);
  } catch (error) {
    throw badRequest(`Cannot open a file of --log-outputs: ${(error as Error).message}.`);
  }
}
