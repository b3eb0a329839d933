import { join } from "node:path";
import { TLS_FILE } from "../../security/access/access-file.ts";
import { SecurityFiles } from "../../security/access/security-files.ts";
import type { Key } from "../../security/cluster-key/key.ts";
import { keyPaths, readKeyFolder, warningsAboutKeys } from "../../security/cluster-key/key-folder.ts";
import { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { LIMITS } from "../../base/errors/limits.ts";
import { badRequest } from "../../base/input/checks.ts";
import { checkEtcdTls } from "../../etcd/process/etcd-tls.ts";
import { PeerTls, type PeerTlsOptions } from "../../etcd/peer-port/peer-tls.ts";
import { tlsPolicy } from "../../security/certificates/tls-policy.ts";
import { type Place, type PlaceOptions, readPlace } from "./place.ts";
import { DEFAULT_TIMINGS, type Timings } from "../../paxos/interface.ts";
import { DEFAULT_KEEP_HISTORY_MS } from "../../engine/member/memory/history-keeper.ts";
import type { MemoryPlan } from "../../engine/member/memory/memory-plan.ts";
import { MAX_MEMORY_MIB, planProcessMemory } from "./process-memory.ts";
import { type LoginOptions, type Logins, readLogins } from "../../etcd/users/login-options.ts";
import type { EtcdOptions } from "../../etcd/process/etcd-endpoint.ts";

/** The options that need validation, checked and parsed. */
export interface Settings extends Place {
  readonly timings: Timings;
  /** Null when the cluster has no keys. */
  readonly keys: KeyRing | null;
  /** Null unless certificates protect the links. */
  readonly peerTls: PeerTls | null;
  readonly security: SecurityFiles;
  /** One sentence for each risk, such as a key file that other users can read. */
  readonly warnings: readonly string[];
  readonly memory: MemoryPlan;
  readonly logins: Logins;
  /** How long history is kept, in milliseconds. */
  readonly keepHistoryMs: number;
}

/** Throws `SYNOD_ERR_BAD_REQUEST`. */
export async function readSettings(
  options: EtcdOptions &
    LoginOptions &
    PlaceOptions & {
      readonly timings?: Partial<Timings>;
      readonly keyFolder?: string;
      readonly keys?: readonly Key[];
      readonly peerTls?: PeerTlsOptions;
      readonly secure?: boolean;
      readonly memoryMib?: number;
      readonly historyMinutes?: number;
    },
): Promise<Settings> {
  const place = readPlace(options);
  checkEtcdOptions(options);
  const timings = checkTimings(options.timings ?? {});
  const given = options.keyFolder === undefined ? options.keys : await readKeyFolder(options.keyFolder);
  const keys = given === undefined ? null : new KeyRing(given);
  if (options.secure === true && keys === null)
    throw badRequest("A secure member needs a key folder: --key-folder FOLDER.");
  const security = await SecurityFiles.read(options.keyFolder, options.secure);
  const { keyFolder, etcdKeyFile } = options;
  const peerTls = options.peerTls === undefined ? null : await PeerTls.read(options.peerTls, tlsPolicy(options));
  const peerKeys = [options.peerTls?.files?.key, options.peerTls?.clientFiles?.key];
  if (options.etcdListen === undefined && options.etcdRootPasswordFile !== undefined)
    throw badRequest("A root password protects only the etcd port, so it needs --etcd-listen.");
  const logins = await readLogins(options);
  const inFolder = keyFolder === undefined ? [] : [...keyPaths(keyFolder), join(keyFolder, TLS_FILE)];
  const warnings = [
    ...(await checkEtcdTls(options)),
    ...(await warningsAboutKeys([...inFolder, ...peerKeys, etcdKeyFile])),
  ];
  const memory = planProcessMemory(options.memoryMib === undefined ? undefined : checkMemory(options.memoryMib));
  const { historyMinutes } = options;
  const keepHistoryMs = historyMinutes === undefined ? DEFAULT_KEEP_HISTORY_MS : checkHistory(historyMinutes);
  return { ...place, timings, keys, peerTls, security, logins, warnings, memory, keepHistoryMs };
}

/** The bounds of a flag. They only catch a wrong unit. */
const MIN_PROGRESS_MS = 100;
const MAX_PROGRESS_MS = 3_600_000;

function checkEtcdOptions(options: EtcdOptions): void {
  const { etcdCertFile: cert, etcdKeyFile: key, etcdTrustedCaFile: ca, etcdProgressMs: progressMs } = options;
  if (options.etcdListen === undefined && (cert ?? key ?? ca ?? progressMs ?? options.etcdAdvertise) !== undefined)
    throw badRequest("The options for the etcd port need --etcd-listen.");
  if (progressMs !== undefined && (progressMs < MIN_PROGRESS_MS || progressMs > MAX_PROGRESS_MS))
    throw badRequest("--etcd-progress-ms must be from 100 ms to one hour.");
  for (const [flag, given, { value: highest }] of [
    ["--etcd-max-txn-ops", options.etcdMaxTxnOps, LIMITS.highestTxnOps],
    ["--etcd-max-request-bytes", options.etcdMaxRequestBytes, LIMITS.highestRequestBytes],
  ] as const) {
    if (given === undefined) continue;
    if (options.etcdListen === undefined) throw badRequest(`${flag} needs --etcd-listen.`);
    if (given < 1 || given > highest) throw badRequest(`${flag} must be from 1 to ${highest}.`);
  }
}

const MIN_MEMORY_MIB = 192;
const MAX_HISTORY_MINUTES = 7 * 24 * 60;

/** Returns the memory in bytes. */
function checkMemory(mib: number): number {
  if (mib > MAX_MEMORY_MIB) throw badRequest(`A member can use at most ${MAX_MEMORY_MIB} MiB of memory, not ${mib}.`);
  if (Number.isSafeInteger(mib) && mib >= MIN_MEMORY_MIB) return mib * 1024 * 1024;
  throw badRequest(`A member needs at least ${MIN_MEMORY_MIB} MiB of memory, not ${mib}.`);
}

/** Returns the time in milliseconds. */
function checkHistory(minutes: number): number {
  if (Number.isSafeInteger(minutes) && minutes >= 1 && minutes <= MAX_HISTORY_MINUTES) return minutes * 60_000;
  throw badRequest(`History can be kept for 1 to ${MAX_HISTORY_MINUTES} minutes (a week), not ${minutes}.`);
}

/** The bound of a flag. It only catches a wrong unit. */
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
