// The answers of the local server. Keys and values are byte strings, with one character for each byte.
import type { Deletion, Tenure } from "../store/queries.ts";
import type { Stamp } from "../store/records.ts";

/** The answer to `GET /console/api/NAME`, by name. */
export interface Answers {
  viewer: Viewer;
  members: Cluster;
  level: Level & Freshness;
  history: History & Freshness;
  value: { readonly base64: string } & Freshness;
  locks: Locks & Freshness;
  leases: Leases & Freshness;
  lease: LeaseKeys & Freshness;
  space: Space & Freshness;
  watches: Watches & Coverage;
  load: { readonly clients: readonly ClientRates[] } & Coverage;
}

export interface Freshness {
  /** Whether the data may be out of date, because it comes from one member and no quorum has confirmed it. */
  readonly isStale: boolean;
}

export interface Coverage {
  /** The members that did not answer. */
  readonly missing: readonly string[];
}

export interface Viewer {
  readonly cluster: string;
  readonly principal: string | null;
  /** The prefixes that the viewer may read. */
  readonly read: readonly string[];
  /** The start of a shell command that reaches this cluster. */
  readonly synod: string;
}

export interface Cluster {
  /** Null unless a leader is ready. */
  readonly leader: string | null;
  readonly members: readonly Member[];
  /** The cluster's recent leader elections, newest first. */
  readonly elections: readonly Election[];
}

export interface Member {
  readonly name: string;
  readonly role: string | null;
  readonly isReady: boolean;
  readonly health: string;
  /** Slots behind the leader. */
  readonly behind: number | null;
  readonly syncMs: number | null;
  readonly version: string | null;
  readonly links: readonly { readonly to: string; readonly isUp: boolean; readonly roundTripMs: number | null }[];
}

export interface Election {
  readonly ballot: string;
  readonly winner: string;
  readonly timeMs: number;
  /** Why the election began. Null without the winner's report: `timeMs` is then when a member first saw it lead. */
  readonly reason: string | null;
}

/** A key, or a folder: all keys that start with `name`. */
export interface Child {
  readonly name: string;
  readonly isFolder: boolean;
  readonly keys: number;
}

/** Some consecutive children of a prefix. */
export interface Level {
  readonly children: readonly Child[];
  readonly more: boolean;
  /** The number of keys under the prefix. */
  readonly keys: number;
}

export interface Version extends Stamp {
  readonly modRevision: number;
  readonly version: number;
  readonly lease: string | null;
  /** The last revision at which the key had this value. Its `modRevision` may be compacted long before. */
  readonly lastRevision: number;
}

export interface Versions {
  /** The versions of one key, newest first. */
  readonly versions: readonly Version[];
  /** Why the list goes back no further. */
  readonly end: "created" | "compacted" | "limit";
  /** Why there is no version, if the history tells. */
  readonly deletion?: Deletion | undefined;
}

export interface History {
  readonly latest: Versions;
  /** The version at the requested revision, and the one before it. */
  readonly chosen: Versions;
}

export interface Contender extends Tenure, Pick<Stamp, "author"> {
  readonly key: string;
  readonly token: number;
  readonly lease: string;
  /** The start of the contender's value. */
  readonly value: string;
  readonly remainingMs: number;
}

export interface Lock {
  readonly name: string;
  /** The most holders of a semaphore. Null for a plain lock. */
  readonly limit: number | null;
  /** The holders, and the first waiters. `companions` are the other locks on a contender's lease. */
  readonly queue: readonly (Contender & { readonly companions: readonly string[] })[];
  readonly holders: number;
  readonly waiters: number;
}

/** The workers that share the partitions of one name. */
export interface WorkerGroup {
  readonly name: string;
  readonly workers: readonly (Contender & { readonly owned: readonly string[]; readonly awaited: readonly string[] })[];
  /** The partitions that a worker offers to run, and that have no owner. Empty if the search was incomplete. */
  readonly unowned: readonly string[];
}

export interface Locks {
  readonly locks: readonly Lock[];
  readonly groups: readonly WorkerGroup[];
  readonly more: boolean;
}

export interface Lease {
  readonly id: string;
  readonly ttlMs: number;
  readonly remainingMs: number;
}

export interface Leases {
  readonly leases: readonly Lease[];
  readonly more: boolean;
}

export interface LeaseKeys {
  readonly lease: Lease | null;
  readonly keys: readonly string[];
  readonly more: boolean;
}

export interface Size {
  readonly keys: number;
  readonly bytes: number;
  /** Whether `bytes` is extrapolated from the first keys of the prefix, instead of measured for all of them. */
  readonly isEstimate: boolean;
}

export interface Space {
  readonly folders: readonly (Size & { readonly name: string })[];
  /** The size of the keys that lie directly under the prefix, outside all of `folders`. */
  readonly others: Size;
  /** The number of keys that these sizes leave out, because the scan stopped early to spare the cluster. */
  readonly unread: number;
}

export interface WatchedRange {
  readonly kind: "key" | "prefix" | "range";
  readonly start: string;
  /** Null if a range has no end. */
  readonly end: string | null;
}

export interface Watches {
  readonly clients: readonly {
    readonly client: string;
    readonly member: string;
    readonly count: number;
    readonly ranges: readonly WatchedRange[];
  }[];
  readonly more: boolean;
}

/** Each number is per second. */
export interface ClientRates {
  readonly client: string;
  readonly reads: number;
  readonly writes: number;
  readonly writtenBytes: number;
  readonly watches: number;
}
