import type { NodeOptions } from "../../server/process/start.ts";
import { clientOptions } from "./client-options.ts";
import { clusterOptions } from "./cluster-options.ts";
import { defined, type Given } from "./given.ts";
import { memberOptions } from "./member-options.ts";
import { peerOptions } from "./peer-options.ts";

/** etcd's default. It only paces notifications. */
const PROGRESS_MS = 600_000;

/** Turns etcd's options into those of a member. Throws `SYNOD_ERR_BAD_REQUEST`. */
export function nodeOptions(given: Given): NodeOptions {
  const name = given.text("name") ?? "default";
  return {
    asEtcd: true,
    name,
    data: given.text("data-dir") ?? `${name}.etcd`,
    ...clusterOptions(given, name),
    ...memberOptions(given),
    ...peerOptions(given),
    ...clientOptions(given),
    ...defined({
      etcdQuotaBytes: Math.max(0, given.number("quota-backend-bytes") ?? 0) || undefined,
      memoryMib: given.number("memory-mib"),
    }),
    warnings: given.warnings,
    timings: defined({
      heartbeatMs: given.number("heartbeat-interval"),
      electionTimeoutMs: given.number("election-timeout"),
    }),
    etcdProgressMs: given.number("watch-progress-notify-interval") || PROGRESS_MS,
    logLevel: given.text("log-level")?.replace("panic", "fatal") ?? "info",
    logOutput: { fd: 2 },
  };
}
