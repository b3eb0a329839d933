// Users get these values unless they choose otherwise. etcd's own defaults are in etcd/defaults.ts.

/** A member's port for clients, peers and metrics. Also assumed for an endpoint that has neither scheme nor port. */
export const MEMBER_PORT = 7400;
export const ETCD_PORT = 2379;
export const ETCD_PEER_PORT = 2380;

/** The default number of members of a PaxosCluster on Kubernetes. The Helm chart sets its own default. */
export const DEFAULT_MEMBERS = 3;
/** The size and the directory of the cluster of `synod dev`. */
export const DEFAULT_NODES = 5;
export const DEFAULT_DEV_DIRECTORY = ".synod/dev";

export const DEFAULT_HEARTBEAT_MS = 80;
/**
 * The election timeout's lower bound. paxos/measured-timeouts.ts raises it on slow links, and
 * engine/member/request-timeouts.ts has a member's other timeouts.
 */
export const DEFAULT_ELECTION_TIMEOUT_MS = 400;

/** The deadline of a client's whole call. Attempts have none, so a slow attempt is never repeated. */
export const DEFAULT_CALL_TIMEOUT_MS = 10_000;
/** A caller that has waited this long for a connection gets a warning. */
export const WARN_AFTER_MS = 3_000;
/** The deadline of a command or a query of a replica. It outlasts several elections. */
export const DEFAULT_REPLICA_TIMEOUT_MS = 30_000;
/** How many calls a client sends before it waits for a response. */
export const DEFAULT_OUTSTANDING = 1024;
/**
 * The default lease TTL of locks, elections and registrations. A renewal may take half of the TTL, which is enough for
 * two commits even if each disk sync takes 1 s.
 */
export const DEFAULT_TTL_MS = 10_000;
/** The keys in one page of a range. */
export const DEFAULT_RANGE_LIMIT = 100;

/**
 * How long old revisions are kept before compaction. A person needs time to notice a wrong write and to undo it. The
 * Kubernetes API server needs at least five minutes.
 */
export const DEFAULT_KEEP_HISTORY_MS = 60 * 60 * 1_000;
/** The period for which an archive keeps restore points. */
export const DEFAULT_BACKUP_RETENTION = "7d";
export const DEFAULT_BACKUP_RETENTION_MS = Number.parseInt(DEFAULT_BACKUP_RETENTION) * 86_400_000;
/** How much the log grows before a member takes a snapshot. A large state raises this, and a small disk lowers it. */
export const DEFAULT_SNAPSHOT_BYTES = 64 * 1024 * 1024;
/** The size of one file of the WAL. */
export const DEFAULT_SEGMENT_BYTES = 8 * 1024 * 1024;
export const DEFAULT_EMBEDDED_MEMORY_MIB = 256;

/** How many old data directories a Kubernetes volume keeps after recoveries or restores have replaced them. */
export const KEPT_DIRECTORIES = 3;
