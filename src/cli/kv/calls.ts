import { bytesOf } from "../../api/bytes.ts";
import { guardCheck, type LockGuard } from "../../api/conditional-write.ts";
import type { Status } from "../../api/types.ts";
import type { ReadTtls } from "../../kv/export/key-lines.ts";
import type { PointFlags } from "../../backup/restore/point-flags.ts";
import { revisionAt } from "../../kv/revert/revision-at.ts";
import { badRequest } from "../../base/input/checks.ts";
import type { WriteOptions } from "../../client/options.ts";
import type { RawClient } from "../../client/raw-client.ts";
import type { KeyRange } from "../../store/key-range.ts";
import { NO_LEASE } from "../../store/records.ts";
import type { EndpointFlags } from "../shared-options.ts";

export interface GuardFlags extends EndpointFlags {
  readonly lockKey?: string;
  readonly fencingToken?: number;
}

export interface WriteFlags extends GuardFlags {
  readonly json?: true;
  readonly idempotencyKey?: string;
  readonly prevRevision?: number;
}

function guardOf({ lockKey: key, fencingToken: token }: GuardFlags): LockGuard | null {
  if (key === undefined && token === undefined) return null;
  if (key === undefined || token === undefined)
    throw badRequest("Give both --lock-key and --fencing-token, or neither.");
  return guardCheck(bytesOf)({ key, token }, "guard");
}

export function writeOptionsOf(flags: WriteFlags): WriteOptions & { readonly guards: readonly LockGuard[] } {
  const guard = guardOf(flags);
  return { ...flags, guards: guard === null ? [] : [guard] };
}

/**
 * The id of the cluster that a client talks to. Call it after a successful read or write. Before that, the client may
 * be connected to a member that has not joined a cluster yet.
 */
export async function clusterOf(client: RawClient): Promise<string> {
  return ((await client.calls.run({ op: "status" }, {})) as Status).cluster ?? "";
}

/** The revision that --revision or --time names. 0 stands for the newest. */
export async function revisionOf(
  client: RawClient,
  range: KeyRange,
  { revision = 0, time }: PointFlags,
): Promise<number> {
  return time === undefined ? revision : revisionAt(client, range, time);
}

/**
 * Returns a function that finds the remaining TTLs of records that were read earlier. The history does not keep leases,
 * so a record that has since been replaced gets the key's present TTL. An export does that only if the key still has
 * the same value. An import only needs to learn whether the record that it read is on a granted lease.
 */
export function ttlsIn(client: RawClient, purpose: "export" | "import"): ReadTtls {
  return async (items) => {
    const { remainingMs } = await client.read({ type: "ttls", keys: items.map(({ key }) => key) }, {});
    const records = await Promise.all(items.map(({ key }) => client.get(key)));
    return items.map(({ lease, value }, index) => {
      const [now, leftMs = null] = [records[index], remainingMs[index]];
      if (now?.lease === lease) return leftMs;
      if (purpose === "import") return leftMs ?? Infinity;
      if (!now || Buffer.compare(now.value, value) !== 0) return null;
      return now.lease === NO_LEASE ? Infinity : leftMs;
    });
  };
}

export const OUTSIDE_THE_POD = "If this is a pod, run the command on your own machine instead, with --kubernetes NAME.";
