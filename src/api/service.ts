import type { Fork } from "../engine/state/commands.ts";
import type {
  Consistency,
  Health,
  MemberIdentity,
  NamedBallot,
  PeerAddress,
  Query,
  QueryResult,
  Status,
  UnreachablePeer,
  ResetOptions,
} from "./types.ts";
import type { Watch, WatchReader, WatchRequest } from "../store/watch-types.ts";
import type { SynodError } from "../base/errors/synod-error.ts";
import type { MemberId } from "../paxos/ids.ts";
import type { Job } from "../net/scheduler/job.ts";
import type { FrozenKeyspace } from "../store/keyspace.ts";
import type { Result } from "../store/results.ts";
import type { Transaction } from "../store/transactions/transaction.ts";
import type { BootstrapRecord } from "../engine/storage/interface.ts";
import type { Membership } from "../engine/cluster/membership-interface.ts";
import type { Archiving } from "./archiving.ts";

export type {
  Consistency,
  Health,
  MemberIdentity,
  Members,
  NamedBallot,
  PeerAddress,
  PeerStatus,
  Query,
  QueryResult,
  Status,
  UnreachablePeer,
} from "./types.ts";

/** The result of a write, or an error. If the error has `outcomeUnknown`, the write may have taken effect. */
export type WriteOutcome = Result | SynodError;

/** An event in the life of a member, for people and tools that follow it. `type` determines the other fields. */
export interface ServiceEvent {
  /** Increases by one with each event. After a restart it continues with a higher number. */
  readonly id: number;
  /** Wall clock, milliseconds since 1970. */
  readonly timeMs: number;
  /** The member that published the event. */
  readonly memberName: string;
  readonly type: string;
  readonly [field: string]: unknown;
}

/**
 * The leader that a member follows. If two members of a cluster disagree, the one with the higher ballot (round, then
 * member id) is up to date. Without a leader, the ballot is the highest one that the member has promised.
 */
export interface LeaderInfo {
  readonly cluster: string | null;
  /** Name, id and address of the leader. All three are null if the member knows none. */
  readonly leader: string | null;
  readonly leaderId: string | null;
  readonly address: string | null;
  readonly ballot: NamedBallot;
}

/** See src/api/backup-format.ts for the format. Each chunk is valid only until the iterator advances. */
export interface Backup {
  readonly bytes: Iterable<Uint8Array>;
  /** The backup's keys and leases, for export in other formats. Call `checkMemory` periodically while you read them. */
  readonly keyspace: FrozenKeyspace;
  /**
   * Throws `SYNOD_ERR_BUSY` if the member needs to reclaim the memory that this state holds, and `SYNOD_ERR_FORBIDDEN`
   * if the caller has lost permission to read it.
   */
  readonly checkMemory: () => void;
  readonly release: () => void;
}

/**
 * The member as the API sees it. Each callback is called exactly once, within a bounded time, and possibly before the
 * method returns. Callbacks must not throw. Neither side may change a byte array after passing it to the other.
 */
export interface Service {
  /**
   * Takes a backup that includes every write acknowledged before this call. Rejects with the same errors as a read. The
   * member keeps this state in memory until `release` is called, even if not all of it was read.
   *
   * A caller that asks only for the `keyspace` may get no `bytes`. The permission to read all keys is enough for that.
   * A `local` backup needs no quorum, and has only the writes that this member has applied.
   */
  backup(only?: "keyspace", consistency?: Consistency): Promise<Backup>;

  /** The API for archivers, which copy the log. Throws a `SynodError` if this member has no store, or none yet. */
  archiving(): Archiving;

  /** `command` comes from `encodeCommand` and has passed `validateCommand`. It can be a view into a larger buffer. */
  write(command: Uint8Array, done: (outcome: WriteOutcome) => void): void;

  /**
   * Runs a query in the time slices of `job`. A client's read must pass a job; other reads share the member's own task
   * queue.
   */
  read(query: Query, consistency: Consistency, done: (outcome: QueryResult | SynodError) => void, job?: Job): void;

  /**
   * Lets queries with `readsHeld` read what a transaction will see, until the returned function is called. Call it
   * before the write, because a compaction can share its slot.
   */
  holdHistory(transaction: Transaction): () => void;

  /**
   * Begins a watch. Throws a `SynodError` if this member cannot serve it, and `SYNOD_ERR_COMPACTED` if the history does
   * not go back that far. The reader is not called before this method has returned.
   */
  watch(request: WatchRequest, reader: WatchReader): Watch;

  status(): Status;

  identity(): MemberIdentity;

  /**
   * Makes this member part of a cluster. Resolves once the bootstrap record is durable. Rejects with
   * `SYNOD_ERR_WRONG_MEMBER_ID` if `memberId` is not this member's, and with `SYNOD_ERR_ALREADY_BOOTSTRAPPED` if it has
   * a different record.
   */
  bootstrap(bootstrap: BootstrapRecord, memberId: MemberId): Promise<void>;

  /**
   * Checks whether this member can reach its peers at these addresses, and returns the unreachable ones. From then on,
   * it dials the reachable peers at these addresses, regardless of the configuration.
   */
  probePeers(peers: readonly PeerAddress[]): Promise<readonly UnreachablePeer[]>;

  /**
   * Deletes this member's data. Its process then exits, and starts as a new member the next time. Resolves once the
   * deletion is durable. Rejects with `SYNOD_ERR_WRONG_MEMBER_ID`, `SYNOD_ERR_MEMBER_NEEDED` or
   * `SYNOD_ERR_CHANGE_PENDING`.
   */
  reset(memberId: MemberId, options?: ResetOptions): Promise<void>;

  /** Clears the alarms about forks, and returns them. */
  clearForks(): Promise<readonly Fork[]>;

  health(): Health;

  /**
   * Follows this member's events, starting after the event `afterId` if that is given. Missed events that are still
   * stored are passed to `listener` before this method returns. Returns a function that unsubscribes. `RecentEvents`
   * implements this.
   */
  events(listener: (event: ServiceEvent) => void, afterId?: number): () => void;

  /** The leader that this member follows now. Each `leaderChanged` event has the same fields. */
  leaderNews(): LeaderInfo;

  readonly membership: Membership;

  /** The metrics in Prometheus' text format. */
  metrics(): Promise<{ readonly contentType: string; readonly text: string }>;
}
