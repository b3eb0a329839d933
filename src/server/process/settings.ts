import { join } from "node:path";
import { MAX_MEMORY_MIB, MIN_MEMORY_MIB } from "../../base/limits.ts";
import { TLS_FILE } from "../../security/access/access-file.ts";
import { SecurityFiles } from "../../security/access/tls-and-access-files.ts";
import { keyPaths, readKeyDir, warningsAboutKeys } from "../../security/cluster-key/key-directory.ts";
import { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { badRequest } from "../../base/input/checks.ts";
import { type Place, readPlace } from "./listen-and-peers.ts";
import { DEFAULT_TIMINGS, type Timings } from "../../paxos/interface.ts";
import type { MemoryPlan } from "../../engine/member/memory-plan.ts";
import { planProcessMemory } from "./process-memory.ts";
import type { MemberOptions } from "./node-options.ts";

/** The options that need validation, checked and parsed. */
export interface Settings extends Place {
  readonly timings: Timings;
  /** Null when the cluster has no keys. */
  readonly keys: KeyRing | null;
  readonly security: SecurityFiles;
  /** One sentence for each risk, such as a key file that other users can read. */
  readonly warnings: readonly string[];
  readonly memory: MemoryPlan;
}

/** Validates and parses a member's options. Throws `SYNOD_ERR_BAD_REQUEST`. */
export async function readSettings(options: Partial<MemberOptions>): Promise<Settings> {
  const place = readPlace(options);
  const timings = checkTimings(options.timings ?? {});
  const given = options.keyDir === undefined ? options.keys : await readKeyDir(options.keyDir);
  const keys = given === undefined ? null : new KeyRing(given);
  if (options.secure === true && keys === null)
    throw badRequest("A secure member needs a key directory: --key-dir DIRECTORY.");
  const security = await SecurityFiles.read(options.keyDir, options.secure);
  const { keyDir } = options;
  const inDirectory = keyDir === undefined ? [] : [...keyPaths(keyDir), join(keyDir, TLS_FILE)];
  const warnings = await warningsAboutKeys(inDirectory);
  const memory = planProcessMemory(options.memoryMib === undefined ? undefined : checkMemory(options.memoryMib));
  return { ...place, timings, keys, security, warnings, memory };
}

/** Validates `--memory-mib`, and converts it to bytes. */
function checkMemory(mib: number): number {
  if (mib > MAX_MEMORY_MIB) throw badRequest(`A member can use at most ${MAX_MEMORY_MIB} MiB of memory, not ${mib}.`);
  if (Number.isSafeInteger(mib) && mib >= MIN_MEMORY_MIB) return mib * 1024 * 1024;
  throw badRequest(`A member needs at least ${MIN_MEMORY_MIB} MiB of memory, not ${mib}.`);
}

/** The largest election timeout that a user can set. The limit only serves to catch a value in the wrong unit. */
const MAX_ELECTION_TIMEOUT_MS = 60_000;
/**
 * An election timeout spans at least this many heartbeats, so that one lost or late heartbeat does not depose the
 * leader.
 */
const MIN_RATIO = 3;

/**
 * Fills in the defaults. Throws `SYNOD_ERR_BAD_REQUEST` for timings that no cluster could work with: heartbeats more
 * frequent than the member's tick, or fewer than three in an election timeout.
 */
export function checkTimings(given: Partial<Timings>): Timings {
  const timings = { ...DEFAULT_TIMINGS, ...given };
  const { heartbeatMs, electionTimeoutMs, tickMs } = timings;
  if (![heartbeatMs, electionTimeoutMs].every(Number.isSafeInteger))
    throw badRequest("The heartbeat interval and the election timeout must be whole numbers of milliseconds.");
  if (heartbeatMs < tickMs)
    throw badRequest(`A heartbeat interval of ${heartbeatMs} ms is too short: the minimum is ${tickMs} ms.`);
  if (electionTimeoutMs > MAX_ELECTION_TIMEOUT_MS)
    throw badRequest(
      `An election timeout of ${electionTimeoutMs} ms is too long: the maximum is ${MAX_ELECTION_TIMEOUT_MS} ms.`,
    );
  if (electionTimeoutMs >= MIN_RATIO * heartbeatMs) return timings;
  throw badRequest(
    `An election timeout of ${electionTimeoutMs} ms is too short for a heartbeat every ${heartbeatMs} ms: it must be at least ${MIN_RATIO} times as long.`,
  );
}
