import type { MemberId } from "../../paxos/ids.ts";
import type { Role } from "../../paxos/interface.ts";
import type { SecurityStatus } from "../../security/access/security-status.ts";
import type { Origin } from "../storage/directory/origin.ts";

/** A `local` read returns the state of the member that responds, which can be stale. A `linearizable` read never is. */
export type Consistency = "linearizable" | "local";

export type { Role };

/** The state of a member's link to a peer. */
export type LinkState = "up" | "dialing" | "down";

/** A member of the configuration. */
export interface ConfiguredMember {
  readonly name: string;
  readonly id: string;
  readonly address: string;
}

/** Another member, as this one sees it. */
export interface PeerStatus extends ConfiguredMember {
  readonly link: LinkState;
  /** The peer's clock minus this member's, in milliseconds. Set only if they differ by over a minute. */
  readonly clockSkewMs?: number;
  /** The recent peaks of the round trip to the peer and of its syncs, in milliseconds. Unset until measured. */
  readonly roundTripMs?: number;
  readonly syncMs?: number;
  /** The reason why either side refused the last attempt to connect, or null. */
  readonly refused: string | null;
}

/**
 * A ballot with the name of the member that owns it. The name is null if the configuration does not contain that
 * member.
 */
export interface NamedBallot {
  readonly round: number;
  readonly memberName: string | null;
  readonly memberId: string;
}

/** The health of a member. */
export interface Health {
  /** The member's disk responds, and it keeps applying chosen entries. */
  readonly live: boolean;
  /** It is live, votes, and can serve a linearizable read now. */
  readonly ready: boolean;
  /** Why it is not live, or else why it is not ready. "ok" if it is ready. */
  readonly reason: string;
}

/**
 * A member of the configuration and its progress. The progress comes from the leader: it is null if no leader responds,
 * or if the leader has not heard from the member yet.
 */
export interface MemberEntry {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly role: "voter" | "learner";
  readonly leader: boolean;
  /** Number of slots behind the leader. */
  readonly behind: number | null;
  /** Milliseconds since the leader last heard from it. */
  readonly heardMs: number | null;
  /** Whether the member is nearly up to date and has responded recently. A learner in this state can be promoted. */
  readonly caughtUp: boolean | null;
  /** The member's last report to the leader, about a second old. Null if the leader has no contact with it. */
  readonly health: Health | null;
}

/** The progress of an archive. */
export interface ArchiveStatus {
  /** The archive's location, or its archiver's `SYNOD_ARCHIVE_NAME`. Empty if no archiver is expected. */
  readonly name: string;
  /** Whether an archiver has reported to this cluster, and was not forgotten since. */
  readonly expected: boolean;
  /** The age of the oldest write that the archive lacks, in milliseconds. 0 if there is none. */
  readonly unarchivedMs: number;
  /** The newest revision that the archive can restore. Null if it has no full backup of this cluster. */
  readonly revision: number | null;
  /** The archiver's last error, with its code. Null once it works again. */
  readonly error: string | null;
  /**
   * Set if the archive also holds a competing timeline (another cluster's backups), so that a restore would not give
   * this cluster's state. It is the command to run to select this cluster's timeline.
   */
  readonly choose: string | null;
  /** A problem in the archive that leaves the newest state restorable, such as a corrupt older backup. */
  readonly warning: string | null;
}

export interface ResetOptions {
  /** Allows the reset of a member whose log has forked. The writes that only its side of the fork holds are lost. */
  readonly discardFork?: boolean | undefined;
  /**
   * Resets a fenced member without checking that a quorum serves without it. A forked log still needs `discardFork`.
   */
  readonly force?: boolean | undefined;
}

export interface Members {
  /** The slot of the configuration, which identifies it. A change can require that this is still the current one. */
  readonly configuration: number;
  /** Whether the last change is still in progress. Null if no leader responds; the list may be outdated then. */
  readonly pending: boolean | null;
  readonly members: readonly MemberEntry[];
  /** Ids of the most recently removed members. */
  readonly removed: readonly string[];
}

/** The name and ids of a member, and the state version that it supports: the JSON of `GET /v1/bootstrap`. */
export interface MemberIdentity {
  readonly name: string;
  readonly id: MemberId;
  /** The name of its state machine: `store`, or that of an application. */
  readonly machine: string;
  /** Null until the member is bootstrapped. */
  readonly cluster: string | null;
  /** The newest version of the state that the member understands. */
  readonly newestStateVersion: number;
}

export interface PeerAddress {
  readonly id: MemberId;
  /** As host:port. */
  readonly address: string;
}

/** A peer that does not respond at its address, and the reason. */
export interface UnreachablePeer extends PeerAddress {
  readonly problem: string;
}

/** The part of a status that listed members read from each other to bootstrap a cluster. */
export interface BootstrapStatus {
  /** The member's list of peers (`--peers`), sorted by name. */
  readonly peers: string;
  /** Whether the member was told to join an existing cluster, and never to bootstrap a new one. */
  readonly existing: boolean;
  /** The SHA-256 of the cluster token, if the member has one. */
  readonly tokenHash?: string;
  /**
   * A former peer that dialed this member while its data directory was empty. That shows that a cluster exists, so no
   * new one may be bootstrapped.
   */
  readonly calledBy?: string;
  /** The ids of all listed members, if this member has just seen that none of them belongs to a cluster. */
  readonly seenEmpty: readonly string[];
  /** The first voters of the cluster, if this member is one of them. */
  readonly initialMembers: readonly ConfiguredMember[];
}

/** The status of a member: the JSON of `GET /v1/status`. */
export interface Status {
  readonly name: string;
  readonly id: string;
  /** The name of its state machine: `store`, or that of an application. */
  readonly machine: string;
  /** Null until the member is bootstrapped. */
  readonly cluster: string | null;
  /** How the cluster was created: empty, or by a restore, a recovery or an import. */
  readonly origin?: Origin | undefined;
  readonly role: Role;
  /** Name of the leader that this member follows, which can be itself. Null if it knows none. */
  readonly leader: string | null;
  readonly ballot: NamedBallot;
  /** The elections in the log up to `applied`, including the first. A leader that is elected again counts again. */
  readonly leaderChanges: number;
  /** Highest slot that this member knows to be chosen. */
  readonly chosen: number;
  readonly applied: number;
  /** Null while a restarted member restores its snapshot and replays its WAL. Only the store has revisions. */
  readonly revision: number | null;
  readonly health: Health;
  readonly configuration: {
    readonly voters: readonly ConfiguredMember[];
    readonly learners: readonly ConfiguredMember[];
  };
  readonly peers: readonly PeerStatus[];
  /**
   * Why the member has fenced itself, or null. A restart can clear a `disk` or `clusterIdMismatch` fence. A member that
   * is `corrupt`, `copied` or `forked` never votes again under this id.
   */
  readonly fence: {
    readonly kind: "corrupt" | "copied" | "forked" | "clusterIdMismatch" | "disk";
    readonly reason: string;
    /** For a data directory that is an old copy: the highest slot that it knows to be chosen. */
    readonly chosen?: number;
  } | null;
  /** The members whose logs have forked from the cluster's. Set while the fork alarm is raised. */
  readonly forks?: readonly { readonly id: string; readonly name: string }[];
  /**
   * Fingerprints of the keys that the member accepts, starting with the one that it uses. Empty if the cluster has no
   * key.
   */
  readonly keys: readonly string[];
  readonly security: SecurityStatus;
  /** The disk is full except for a reserve, so the member refuses writes that make the state grow. */
  readonly diskFull: boolean;
  /** Why some writes are refused even by a ready member: full memory, full disks, or one of etcd's alarms. */
  readonly refusals: readonly string[];
  /** The progress of the backup archive. Only a member that serves the key-value store reports it. */
  readonly archive?: ArchiveStatus;
  /** The status of each backup archive whose archiver has reported, worst first. `archive` is the first of them. */
  readonly archives?: readonly ArchiveStatus[];
  /**
   * The share of the last minute's scheduling periods, from 0 to 1, in which the kernel throttled the member because of
   * its CPU limit.
   */
  readonly cpuThrottled: number;
  /** The recent peak of the member's own syncs, and the timeouts in force. Unset until it is bootstrapped. */
  readonly timings?: { readonly syncMs: number; readonly electionTimeoutMs: number; readonly diskStallMs: number };
  /** Set if the member has a list of peers. */
  readonly bootstrap?: BootstrapStatus;
  /**
   * Identifies an unfinished restore: this member waits to be added to the restored cluster, or is adding the others.
   */
  readonly restoring?: string;
  /** Why a member with a list of peers is not a voter yet, or why its restore is not complete. */
  readonly waiting?: string;
  /** How the member's list of peers differs from the configuration in its data directory. */
  readonly mismatch?: string;
  /** The URL at which the member serves etcd's API, if it does. */
  readonly etcd?: string;
  readonly version: string;
  /** The version of the member's state. It is raised once every member of the cluster understands the next one. */
  readonly stateVersion: number;
  /** The newest version of the state that the member understands. */
  readonly newestStateVersion: number;
}

/** Counters of one client's requests to one member. The member may reset them at any time. */
export interface ClientLoad {
  /** A principal such as `token:billing`, or `address:…` for a client without one. */
  readonly client: string;
  readonly reads: number;
  readonly writes: number;
  /** The total size of the client's writes, as encoded commands. */
  readonly writtenBytes: number;
  /** The number of watches that the client has opened. */
  readonly watches: number;
}

/** The principal of a client, and the prefixes of the keys that it may use. The empty prefix covers all keys. */
export interface OwnPermissions {
  readonly principal: string | null;
  readonly read: readonly string[];
  readonly write: readonly string[];
  /** The client's quotas, or all quotas if it may read all keys. */
  readonly quotas: readonly Quota[];
}

/** An access rule with `maxBytes`. */
export interface Quota {
  readonly client: string;
  readonly prefix: string;
  readonly maxBytes: number;
}

/** The open watches of one client on one member. */
export interface ClientWatches {
  readonly client: string;
  readonly count: number;
  /** The key ranges of the client's oldest watches, in base64. */
  readonly ranges: readonly { readonly start: string; readonly end: string }[];
}

export interface OpenWatches {
  readonly clients: readonly ClientWatches[];
  /** Whether `clients` is truncated. */
  readonly more: boolean;
}
