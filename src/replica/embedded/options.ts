import { resolve } from "node:path";
import { DEFAULT_EMBEDDED_MEMORY_MIB } from "../../base/defaults.ts";
import { boolean, integer, nonEmptyText, object, oneOf, optional } from "../../base/input/checks.ts";
import { clusterKey, tracer } from "../../client/option-checks.ts";
import type { Tracer } from "../../client/tracing.ts";
import { parseKeys } from "../../security/cluster-key/key.ts";

/** The options of `startMember` and `startReplica`. */
export interface MemberOptions {
  /** This member's name in `peers`. It must stay the same across restarts. */
  readonly name: string;
  /** A directory that survives restarts, for this member alone. It is created if missing. */
  readonly data: string;
  /** All members with this one, as in `a=host1:7400,b=host2:7400,c=host3:7400`. Each member needs the same list. */
  readonly peers: string;
  /** The secret that all members share, as 64 hex digits. While you replace it, give the new key and the old one. */
  readonly key: string | readonly string[];
  /** The host:port to listen on. The default follows from this member's address in `peers`. */
  readonly listen?: string;
  /** Never forms a new cluster, even if all members have lost their data. */
  readonly existing?: boolean;
  /** The memory that the member plans with, in MiB. At least 192. Default: 256. */
  readonly memoryMib?: number;
  /** The least important lines that the member writes to standard error. Default: `warn`. */
  readonly logLevel?: "error" | "warn" | "info" | "debug" | "silent";
  /** Records the calls of the replica, or of the member's client, as OpenTelemetry spans. Default: no spans. */
  readonly tracer?: Tracer | undefined;
}

const checkOptions = object<MemberOptions>(
  {
    name: nonEmptyText,
    data: nonEmptyText,
    peers: nonEmptyText,
    key: clusterKey,
    listen: optional(nonEmptyText),
    existing: optional(boolean),
    memoryMib: optional(integer),
    logLevel: optional(oneOf("error", "warn", "info", "debug", "silent")),
    tracer,
  },
  ["name", "data", "peers", "key"],
);

/** @internal */
export function readOptions(options: MemberOptions) {
  const {
    key,
    // Leave out the tracer, because these options go to a worker thread and a tracer cannot be cloned.
    tracer: _,
    memoryMib = DEFAULT_EMBEDDED_MEMORY_MIB,
    logLevel = "warn",
    ...given
  } = checkOptions(options, "options");
  // Make the data directory absolute now, because the application may change its working directory later.
  return {
    ...given,
    data: resolve(given.data),
    keys: parseKeys(key, "options.key"),
    secure: true,
    memoryMib,
    logLevel,
  };
}
