import type { ErrorCode } from "./errors/table.ts";

const KIB = 1024;
const MIB = 1024 * KIB;
const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const DAY = 24 * 60 * MINUTE;

/** One limit that a client can reach. */
export interface Limit {
  readonly value: number;
  readonly unit: "count" | "bytes" | "milliseconds";
  /** What is limited. */
  readonly what: string;
  /** The error beyond the limit, or a sentence that says what happens instead. */
  readonly beyond: ErrorCode | `${string}.`;
}

type Row = (value: number, what: string, beyond: Limit["beyond"]) => Limit;

const count: Row = (value, what, beyond) => ({ value, unit: "count", what, beyond });
const bytes: Row = (value, what, beyond) => ({ value, unit: "bytes", what, beyond });
const time: Row = (value, what, beyond) => ({ value, unit: "milliseconds", what, beyond });

/**
 * The limits of the replicated state. They decide the results of commands, so all members must agree on them. Changing
 * one needs a new version of the state (rule 25a, rolling updates).
 */
const STATE = {
  keyBytes: bytes(8 * KIB, "A key", "SYNOD_ERR_KEY_LENGTH"),
  valueBytes: bytes(1536 * KIB, "A value", "SYNOD_ERR_VALUE_TOO_LARGE"),
  scannedKeys: count(50_000, "Keys that one transaction scans", "SYNOD_ERR_TOO_EXPENSIVE"),
  copiedBytes: bytes(1536 * KIB, "Values that the puts of one transaction keep", "SYNOD_ERR_TOO_EXPENSIVE"),
  answerBytes: bytes(MIB, "Records in one page of a list", "The answer says that there is more."),
  previousBytes: bytes(MIB, "Previous values from the puts of a transaction", "SYNOD_ERR_ANSWER_TOO_LARGE"),
  idempotencyKeyBytes: bytes(256, "An idempotency key", "SYNOD_ERR_BAD_REQUEST"),
  idempotencyKeys: count(100_000, "Idempotency keys and their steps", "SYNOD_ERR_BUSY"),
  idempotencyWindowMs: time(10 * MINUTE, "The life of an idempotency key", "A retry is executed again."),
  sessions: count(10_000, "Sessions", "An old one ends, and its client opens another."),
  sessionIdleMs: time(
    60 * MINUTE,
    "The time for which a session may be idle",
    "It ends, and its client opens another.",
  ),
  sessionWindow: count(1_024, "Unacknowledged writes in one session", "SYNOD_ERR_BUSY"),
  sessionResults: count(250_000, "Results that all sessions keep", "SYNOD_ERR_BUSY"),
  keptBytes: bytes(4 * MIB, "Kept results of a client with a lower `maxBytes`", "SYNOD_ERR_BUSY"),
  userNameBytes: bytes(255, "The name of an etcd user or role", "The change is refused."),
  userBytes: bytes(256 * KIB, "One etcd user or role", "The change is refused."),
  usersBytes: bytes(4 * MIB, "All etcd users and roles", "The change is refused."),
  alarms: count(64, "Raised alarms of etcd's API", "The request is refused."),
  memberAttributesBytes: bytes(256 * KIB, "The URLs of all members on the etcd port", "The change is refused."),
  logInTokens: count(10_000, "Tokens of etcd users", "The user with most loses one."),
};

/** The limits that a member checks when a request arrives. */
const REQUEST = {
  jsonParts: count(100_000, "Objects, lists, colons and commas in a JSON body", "SYNOD_ERR_BAD_REQUEST"),
  branchSteps: count(128, "Steps of a branch and those around it", "SYNOD_ERR_TRANSACTION"),
  totalSteps: count(1_024, "Steps in all branches of a transaction", "SYNOD_ERR_TRANSACTION"),
  totalConditions: count(1_024, "Conditions in all branches of a transaction", "SYNOD_ERR_TRANSACTION"),
  ttlMs: time(30 * DAY, "The TTL of a lease, except on the etcd port", "SYNOD_ERR_TTL"),
  listedWatches: count(256, "Watches in one list of open watches", "The answer says that there is more."),
  listedLeases: count(10_000, "Leases, or keys of a lease, in one answer", "The answer says that there is more."),
  pipelinedRequests: count(64, "Unanswered requests on one HTTP connection", "The connection is closed."),
  messageFragments: count(64, "Fragments of a WebSocket message", "The connection is closed."),
  rangeLimit: count(10_000, "The limit of a page, except on the etcd port", "SYNOD_ERR_BAD_REQUEST"),
  headers: count(256, "Headers of an HTTP request", "SYNOD_ERR_BAD_REQUEST"),
  // Large enough for a URL with two keys of the maximum size, in which every byte is percent-encoded.
  headBytes: bytes(64 * KIB, "The URL and headers of an HTTP request", "SYNOD_ERR_BAD_REQUEST"),
  transactionBodyBytes: bytes(4 * MIB, "The JSON body of a transaction", "The request is refused."),
  messageBytes: bytes(2 * MIB, "A WebSocket message", "The connection is closed."),
  tokenBytes: bytes(8 * KIB, "A token", "SYNOD_ERR_UNAUTHENTICATED"),
  etcdRequestBytes: bytes(1536 * KIB, "A request to the etcd port", "The etcd port says: request is too large."),
  highestRequestBytes: bytes(4 * MIB, "The same with `--etcd-max-request-bytes`", "The request is refused."),
  highestTxnOps: count(10_240, "Steps of a branch with `--etcd-max-txn-ops`", "The request is refused."),
  etcdFields: count(32_768, "Fields in a request to the etcd port", "The request is refused."),
  peerUrls: count(8, "Peer URLs in `etcdctl member add` or `update`", "The request is refused."),
  passwordBytes: bytes(KIB, "The password in a login to the etcd port", "The request is refused."),
  newPasswordBytes: bytes(72, "A new password of an etcd user", "The request is refused."),
  bcryptCost: count(14, "The bcrypt cost of a password", "The option or the import is refused."),
};

/** The limits on what waits in one member. */
const MEMBER = {
  pendingWrites: count(65_536, "Unanswered writes", "SYNOD_ERR_BUSY"),
  pacedWrites: count(4_096, "Expensive writes that wait at a member", "SYNOD_ERR_BUSY"),
  pendingReads: count(65_536, "Unanswered linearizable reads", "SYNOD_ERR_BUSY"),
  runningReads: count(4, "Expensive reads and JSON bodies that run at once", "The others wait for their turn."),
  waitingReads: count(8_192, "Expensive reads and JSON bodies that wait", "SYNOD_ERR_BUSY"),
  waitingPasswords: count(1_024, "Passwords that wait for their check", "The etcd port says: too many requests."),
  writeWaitMs: time(5 * SECOND, "The wait of a write, unless commits are slow", "SYNOD_ERR_BUSY"),
  linkRequests: count(4_096, "Unanswered requests on one WebSocket", "SYNOD_ERR_BUSY"),
  linkWatches: count(10_000, "Watches on one WebSocket", "SYNOD_ERR_BUSY"),
  linkUnsentBytes: bytes(16 * MIB, "Unread answers on one WebSocket", "SYNOD_ERR_BUSY"),
  httpWatches: count(1_000, "Watches and waits for locks over HTTP", "SYNOD_ERR_BUSY"),
  queueBytes: bytes(32 * MIB, "Queues of the locks that have waiters on one member", "SYNOD_ERR_BUSY"),
  eventStreams: count(256, "Streams of events", "SYNOD_ERR_BUSY"),
  tokenChecks: count(1_024, "Tokens that wait for their check", "SYNOD_ERR_BUSY"),
  exports: count(2, "Snapshots and hashes on the etcd port", "The etcd port says: too many requests."),
};

/** The limits of a user's state machine. The first three affect command results, so all members must agree on them. */
const MACHINE = {
  // Just under 1 MiB, so that a result and its header fit into the 1 MiB that a session keeps for one result.
  dataBytes: bytes(1_000 * KIB, "A command, its result, or the initial state", "The value is refused."),
  dataDepth: count(100, "Levels of nested data", "The value is refused."),
  arrayGap: count(100_000, "Holes in a new array, or from one assignment", "SYNOD_ERR_REJECTED"),
  replicaCalls: count(65_536, "Open calls of one replica", "SYNOD_ERR_BUSY"),
  replicaCallBytes: bytes(64 * MIB, "The commands of a replica's open calls", "SYNOD_ERR_BUSY"),
};

/** The limits in the groups of docs/reference/limits.md, which `npm run generate limits` writes from them. */
export const LIMIT_GROUPS = { state: STATE, request: REQUEST, member: MEMBER, machine: MACHINE };

/** Every fixed limit that a client can reach. The quota follows from engine/member/memory-plan.ts instead. */
export const LIMITS = { ...STATE, ...REQUEST, ...MEMBER, ...MACHINE } satisfies Record<string, Limit>;

/** The most voters in a cluster, and also the most learners. */
export const MAX_MEMBERS = 9;
/** The most connections that one member accepts, unless its limit on open files is lower. */
export const MAX_CONNECTIONS = 10_000;
export const MIN_TTL_MS = SECOND;
export const MAX_TTL_MS = LIMITS.ttlMs.value;
export const MIN_MEMORY_MIB = 192;
/** 16 TiB. A larger `--memory-mib` is probably a number of bytes. */
export const MAX_MEMORY_MIB = 16 * 1024 * 1024;
export const MAX_HISTORY_MINUTES = 7 * 24 * 60;

/** A key counts this much on top of its bytes, so that tiny keys cannot fill the memory. */
const KEY_OVERHEAD_BYTES = 64;

/** How many bytes a key and its value count toward a quota. `valueBytes` is null if the key does not exist. */
export function quotaBytesOf(key: Uint8Array, valueBytes: number | null): number {
  return valueBytes === null ? 0 : KEY_OVERHEAD_BYTES + key.length + valueBytes;
}
