export type Operation =
  | "put"
  /** Puts a larger value, see `FLOOD`. */
  | "flood"
  | "read"
  /** Changes a key if it is as the client left it. */
  | "transaction"
  /** Renews a lease. */
  | "renew"
  /** Reads the first 1,000 keys and the total count. */
  | "page";

/** A workload that runs on both systems. */
export interface Workload {
  readonly id: string;
  readonly title: string;
  readonly op: Operation;
  readonly clients: number;
  readonly connections: number;
  readonly target: "leader" | "follower" | "all";
  /** Operations per round. A slow system gets fewer, see `roundsOf`. */
  readonly ops: number;
  /** The goal for the throughput relative to etcd; null without a goal. */
  readonly minRatio: number | null;
  /** Runs on clusters of its own, in which all links have TLS and clients need a token. */
  readonly secure?: true;
}

/** A way to take the leader away, to measure how long writes are interrupted. */
export interface LeaderFailure {
  readonly id: string;
  readonly title: string;
  readonly signal: "SIGKILL" | "SIGTERM" | "SIGSTOP";
  /** The goal for the median interruption relative to that of etcd. */
  readonly maxRatio: number;
  readonly rounds: number;
}

export const PUT_100: Workload = {
  id: "put-100",
  title: "put, 100 callers",
  op: "put",
  clients: 100,
  connections: 10,
  target: "leader",
  ops: 40_000,
  minRatio: 4,
};

/**
 * The connections and targets are those of etcd's published benchmarks. Keys have 8 bytes and values 256. Each client
 * has one outstanding request.
 */
export const WORKLOADS: readonly Workload[] = [
  {
    id: "put-1",
    title: "put, 1 caller",
    op: "put",
    clients: 1,
    connections: 1,
    target: "leader",
    ops: 2_000,
    minRatio: 1.25,
  },
  PUT_100,
  {
    id: "put-1000",
    title: "put, 1,000 callers",
    op: "put",
    clients: 1_000,
    connections: 100,
    target: "all",
    ops: 80_000,
    minRatio: 4,
  },
  { ...PUT_100, id: "put-100-secure", title: "put, 100 callers, TLS and tokens", secure: true },
  {
    id: "read-1",
    title: "linearizable read, 1 caller",
    op: "read",
    clients: 1,
    connections: 1,
    target: "leader",
    ops: 4_000,
    minRatio: null,
  },
  {
    id: "read-100",
    title: "linearizable read, 100 callers",
    op: "read",
    clients: 100,
    connections: 10,
    target: "leader",
    ops: 60_000,
    minRatio: 4,
  },
  {
    id: "read-1000",
    title: "linearizable read, 1,000 callers",
    op: "read",
    clients: 1_000,
    connections: 100,
    target: "all",
    ops: 60_000,
    minRatio: 4,
  },
  {
    id: "transaction-100",
    title: "transaction, 100 callers",
    op: "transaction",
    clients: 100,
    connections: 10,
    target: "leader",
    ops: 30_000,
    minRatio: 4,
  },
  {
    id: "renew-1",
    title: "lease renewal, 1 caller",
    op: "renew",
    clients: 1,
    connections: 1,
    target: "leader",
    ops: 2_000,
    minRatio: null,
  },
  {
    id: "renew-100",
    title: "lease renewal, 100 callers",
    op: "renew",
    clients: 100,
    connections: 10,
    target: "leader",
    ops: 30_000,
    minRatio: 1.5,
  },
];

/** A measurement with one number as its result. */
export interface Trial {
  readonly id: string;
  readonly title: string;
  readonly unit: string;
  /** The goal for the result relative to that of etcd. */
  readonly goal: { readonly atLeast: number } | { readonly atMost: number };
}

export const TRIALS = [
  {
    id: "watch-latency",
    title: "lag of 1,000 watchers, p99",
    unit: "ms",
    goal: { atMost: 0.5 },
  },
  {
    id: "watch-rate",
    title: "writes that watchers keep up with",
    unit: "writes/s",
    goal: { atLeast: 2 },
  },
  { id: "lock-shared", title: "one lock, 50 contenders", unit: "locks/s", goal: { atLeast: 1.5 } },
  { id: "lock-own", title: "50 locks, one contender each", unit: "locks/s", goal: { atLeast: 2 } },
  { id: "lock-http", title: "one lock over HTTP, 50 contenders", unit: "locks/s", goal: { atLeast: 1.5 } },
] as const satisfies readonly Trial[];

/** Trials with a store of `LARGE_STORE_KEYS` keys. They run on clusters of their own. */
export const LARGE_STORE_TRIALS = [
  { id: "page", title: "1,000 keys and the count of all", unit: "pages/s", goal: { atLeast: 2 } },
  { id: "memory", title: "memory of the largest member", unit: "MiB", goal: { atMost: 0.7 } },
  { id: "restart", title: "restart of a member", unit: "s", goal: { atMost: 0.5 } },
] as const satisfies readonly Trial[];

export const IDLE_TRIAL = { id: "idle", title: "idle, all members", unit: "millicores", goal: { atMost: 2 } } as const;

export const RESTART_TRIALS = [
  { id: "old-restart", title: "time until the member serves", unit: "s", goal: { atMost: 2 } },
  { id: "old-memory", title: "its peak memory", unit: "MiB", goal: { atMost: 3 } },
] as const satisfies readonly Trial[];

export const FLOOD_TRIALS = [
  { id: "flood-rate", title: "sustained rate", unit: "puts/s", goal: { atLeast: 2 } },
  { id: "flood-bytes", title: "written by a member for each put", unit: "bytes", goal: { atMost: 1 } },
  { id: "flood-pause", title: "longest pause", unit: "ms", goal: { atMost: 1 } },
] as const satisfies readonly Trial[];

/** Trials after `OLD_MEMBER_PUTS` puts. They run on clusters of their own. */
export const OLD_MEMBER_TRIALS = [IDLE_TRIAL, ...RESTART_TRIALS, ...FLOOD_TRIALS] as const;
export const ALL_TRIALS: readonly Trial[] = [...TRIALS, ...LARGE_STORE_TRIALS, ...OLD_MEMBER_TRIALS];

export const OLD_MEMBER_PUTS = 100_000;
/** The flood ends early after `ops` puts, because more could exceed etcd's quota. */
export const FLOOD = { clients: 100, connections: 10, valueBytes: 1_024, durationMs: 30_000, ops: 1_000_000 };

export const LARGE_STORE_KEYS = 1_000_000;
/** The first bytes of these keys. No other key starts with an l. */
export const LARGE_STORE_PREFIX = "large/";
export const LARGE_STORE_KEY_BYTES = 40;
export const LARGE_STORE_VALUE_BYTES = 100;

export const LEADER_FAILURES: readonly LeaderFailure[] = [
  { id: "sigkill", title: "crash (SIGKILL)", signal: "SIGKILL", maxRatio: 1 / 10, rounds: 3 },
  { id: "sigterm", title: "planned stop (SIGTERM)", signal: "SIGTERM", maxRatio: 1, rounds: 20 },
  { id: "sigstop", title: "hang (SIGSTOP)", signal: "SIGSTOP", maxRatio: 1 / 2, rounds: 3 },
];

export const VALUE_BYTES = 256;
/** The number of keys that puts are spread over. */
export const KEY_SPACE = 10_000;
