import { hasCode } from "../base/errors/synod-error.ts";
import Long from "long";
import type { Health } from "../api/types.ts";
import type { Call } from "../net/grpc/call.ts";
import type { Alarm } from "../store/alarms.ts";
import type { MemberAttributes } from "./members/attributes.ts";
import type { MemberRules } from "./members/checks.ts";
import { catchUp } from "./read-barrier.ts";
import { type AuthState, NO_USERS } from "./users/call-auth.ts";
import type { Logins } from "./users/login-options.ts";
import type { Passwords } from "./users/passwords.ts";
import { type AppliedPassword, RootPassword } from "./users/root-password.ts";
import type { Tokens } from "./users/tokens.ts";
import { WatchGuard } from "./users/watch-guard.ts";
import { EtcdMetrics, type EtcdSample } from "./metrics/etcd-metrics.ts";
import { shareScrapes } from "../server/metrics/shared-scrapes.ts";
import { LeaderMonitor } from "./leader-monitor.ts";
import { shortId } from "./proto/integers.ts";
import type { RequestLimits } from "./request-limits.ts";
import { WriteSession } from "./write-session.ts";
import { sampleStore } from "../server/metrics/store-metrics.ts";
import type { StoreService } from "../server/service/store-service.ts";

/** What etcd's API needs from the member's process. */
export interface EtcdHost {
  /** This service does not check access rules. Data requests must go through their call's `CallContext`. */
  readonly service: StoreService;
  /** The revision that this member has applied. */
  revision(): number;
  /** Whether this member has yet to restore its snapshot or replay its WAL. */
  replaying(): boolean;
  /** The oldest revision that this member can read. */
  compactRevision(): number;
  alarms(): readonly Alarm[];
  /** The size of all keys and of their history after the last compaction, which is what etcd keeps. */
  storedBytes(): number;
  /** The limit that the user has set for `storedBytes`. */
  readonly quotaBytes: number | undefined;
  memory(): { readonly usedBytes: number; readonly quotaBytes: number };
  /** The URLs at which this member serves etcd's API. */
  clientUrls(): readonly string[];
  readonly attributes: MemberAttributes;
  /** Null unless this member runs under `synod etcd`. */
  readonly memberRules: MemberRules | null;
  /**
   * Whether this member still lacks its cluster's state, or the etcd id or vote that `member add` reserved for it. It
   * refuses clients meanwhile, so that they never see an empty store without users, or this member under another id.
   */
  joining(): boolean;
  readonly logins: Logins;
  readonly appliedPassword: AppliedPassword;
  /** Whether this call is refused unless it has a user, because it comes from another machine without a certificate. */
  isTooRemote(call: Call): boolean;
  /** Logs and counts such a refusal. */
  refusedRemote(call: Call): void;
  warn(message: string): void;
  /** Reports a bug. */
  onFault(error: unknown, method: string): void;
  /** How often idle watches get a progress notification, in milliseconds. */
  readonly progressMs: number;
  readonly limits: RequestLimits;
  /** How long an ordinary election may take now, in milliseconds. */
  electionMs(): number;
  /** Replaces the default for the shortest TTL of a lease, in seconds. */
  readonly minLeaseTtl?: number | undefined;
}

export interface ResponseHeader {
  readonly cluster_id: Long;
  readonly member_id: Long;
  readonly revision: number;
  readonly raft_term: number;
}

/** This member as etcd's clients see it. All calls share it. */
export class EtcdMember {
  readonly host: EtcdHost;
  readonly passwords: Passwords;
  readonly tokens: Tokens;
  /** Null unless the member's settings have a root password. */
  readonly rootPassword: RootPassword | null;
  readonly watches: WatchGuard = new WatchGuard(this);
  readonly leaderMonitor: LeaderMonitor;
  readonly metrics = new EtcdMetrics();
  readonly scrape = shareScrapes(() => this.metrics.scrape(this.#sample()));
  readonly #unfollow: () => void;
  /** The number of snapshots and hashes in progress. */
  exports = 0;
  /** Whether `catchUp` has succeeded since the member started. Until then, its state can be hours old. */
  hasCaughtUp = false;
  #id: Long | null = null;
  #cluster = Long.UZERO;
  #term = 0;
  #hasLeader = false;
  #stale = true;
  #session: WriteSession | null = null;
  #reportedRevision = 0;
  #header: ResponseHeader | null = null;

  constructor(host: EtcdHost) {
    this.host = host;
    const { passwords, tokens, rootPassword } = host.logins;
    this.passwords = passwords;
    this.tokens = tokens;
    this.rootPassword = rootPassword === null ? null : new RootPassword(this, rootPassword);
    host.service.memberMetrics.listener = this.metrics;
    this.leaderMonitor = new LeaderMonitor(this, () => host.electionMs());
    this.#unfollow = host.service.events(() => (this.#stale = true));
  }

  close(): void {
    this.#unfollow();
    this.rootPassword?.close();
    this.watches.close();
    this.leaderMonitor.close();
  }

  /** This member's etcd id. It is cached, because the table of member attributes forgets a removed member. */
  get id(): Long {
    const id = this.#id ?? this.idOf(this.host.service.identity().id);
    if (this.#id === null && !this.host.joining() && !this.host.replaying()) this.#id = id;
    return id;
  }

  /** The id that etcd's clients see for a member. */
  idOf(memberId: string): Long {
    return shortId(this.host.attributes.etcdIdOf(memberId));
  }

  get auth(): AuthState {
    return this.host.service.member?.state ?? NO_USERS;
  }

  /** The health of the etcd port. synod's own API does not wait for the root password, so it can be ready earlier. */
  health(): Health {
    const health = this.host.service.health();
    if (!health.ready || this.rootPassword?.isPending !== true) return health;
    return { ...health, ready: false, reason: "the root password is not set yet" };
  }

  get hasLeader(): boolean {
    this.#refresh();
    return this.#hasLeader;
  }

  /** The newest revision that this member has applied or reported to a client. */
  get revision(): number {
    return Math.max(this.#reportedRevision, this.host.revision());
  }

  /**
   * Whether this member has told a client of a revision that it has not applied yet. That happens because a follower
   * acknowledges a write as soon as the leader does. etcd's clients expect their next read to see that revision.
   */
  get lagsOwnResponses(): boolean {
    return this.#reportedRevision > this.host.revision();
  }

  /** The header of a response that reports `revision` to a client. The object is reused until a field changes. */
  header(revision = this.revision): ResponseHeader {
    this.#refresh();
    if (revision > this.#reportedRevision) this.#reportedRevision = revision;
    if (this.#header?.revision !== revision)
      this.#header = { cluster_id: this.#cluster, member_id: this.id, revision, raft_term: this.#term };
    return this.#header;
  }

  /** Resolves once this member has applied every write acknowledged before this call. Fails the same way as a read. */
  async catchUp(): Promise<void> {
    await catchUp(this.host.service);
    this.hasCaughtUp = true;
  }

  /** Resolves once this member has replayed its WAL. Fails the same way as a local read. */
  async replayed(): Promise<void> {
    await this.host.service.awaitReplay();
    return catchUp(this.host.service, "local");
  }

  /** Like `catchUp`, but a member without a quorum makes do with the state that it has. */
  async catchUpIfPossible(): Promise<void> {
    if (this.leaderMonitor.isCutOff) return;
    try {
      await this.catchUp();
    } catch (error) {
      if (!hasCode(error, "SYNOD_ERR_NO_LEADER") && !hasCode(error, "SYNOD_ERR_TIMEOUT")) throw error;
    }
  }

  /**
   * Waits until this member may serve a read. A serializable read needs no quorum. But if there is a leader, it waits
   * to see every write that this member has acknowledged. That includes writes from before a restart, because the WAL
   * does not say whether its last entries were chosen.
   */
  async catchUpFor(serializable: boolean): Promise<void> {
    if (!serializable) return this.catchUp();
    const isStarting = !this.hasCaughtUp && this.leaderMonitor.isStarting;
    if (isStarting && !this.hasLeader) await this.leaderMonitor.firstElection;
    if ((isStarting || this.lagsOwnResponses) && this.hasLeader) await this.catchUp().catch(() => {});
  }

  /** The session for the next write. */
  session(): WriteSession {
    if (this.#session === null || this.#session.retired) this.#session = new WriteSession(this.host.service);
    return this.#session;
  }

  #sample(): EtcdSample {
    const { host, hasLeader } = this;
    return {
      ...host.service.memberMetrics.sample(),
      ...sampleStore(host.service.member),
      hasLeader,
      database: databaseSize(host),
      keyWrites: host.service.member?.state.keyWrites ?? { puts: 0, deletes: 0 },
    };
  }

  #refresh(): void {
    if (!this.#stale) return;
    const { cluster, leader, ballot } = this.host.service.leaderNews();
    this.#header = null;
    this.#hasLeader = leader !== null;
    this.#stale = !this.#hasLeader;
    if (cluster !== null) this.#cluster = shortId(cluster);
    // Report a ballot as etcd's Raft term only once it has a leader. A failed campaign would put this member's term
    // above the others', and clients distrust members that report a lower term than another did.
    if (!this.#hasLeader || ballot.round <= this.#term) return;
    this.#term = ballot.round;
    this.metrics.leadersSeen.inc();
  }
}

/** The size and quota that etcd's clients see: of `--quota-backend-bytes` or of memory, whichever is fuller. */
export function databaseSize(host: EtcdHost): ReturnType<EtcdHost["memory"]> {
  const memory = host.memory();
  if (host.quotaBytes === undefined) return memory;
  const stored = { usedBytes: host.storedBytes(), quotaBytes: host.quotaBytes };
  return stored.usedBytes / stored.quotaBytes > memory.usedBytes / memory.quotaBytes ? stored : memory;
}
