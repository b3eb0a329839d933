import { setTimeout as pause } from "node:timers/promises";
import type { StateMachine } from "../../engine/state-machine.ts";
import { encodeEngineCommand, type Fork } from "../../engine/state/commands.ts";
import type { ReplicatedState, ResultOf } from "../../engine/state/replicated-state.ts";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { LIMITS } from "../../base/limits.ts";
import { DiskGauge } from "./disk-gauge.ts";
import { RecentEvents } from "./recent-events.ts";
import type {
  Backup,
  Consistency,
  MemberIdentity,
  LeaderInfo,
  Members,
  PeerAddress,
  Query,
  QueryResult,
  Service,
  ServiceEvent,
  Status,
  UnreachablePeer,
  WriteOutcome,
} from "../../api/service.ts";
import type { Transaction } from "../../store/transactions/transaction.ts";
import type { Watch, WatchReader, WatchRequest } from "../../store/watch-types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Fetch } from "../../engine/calls/http-call.ts";
import type { Health, ResetOptions } from "../../api/types.ts";
import { MemberMetrics, type MemberSample } from "../metrics/metrics.ts";
import { shareScrapes } from "../metrics/shared-scrapes.ts";
import { ZERO_BALLOT } from "../../paxos/ballot.ts";
import { allMembers, type Configuration, type MemberInfo } from "../../paxos/configuration.ts";
import type { MemberId } from "../../paxos/ids.ts";
import type { PaxosEvent } from "../../paxos/interface.ts";
import { type Fence, fenceError } from "../../engine/storage/directory/fence-file.ts";
import type { BootstrapRecord, FileSystem, MemberDirectory } from "../../engine/storage/interface.ts";
import { isNoSpace } from "../../engine/storage/errors.ts";
import type { LinkStatus } from "../../engine/transport/link-status.ts";
import { leaderNews, memberName, nameBallot, nameEvent } from "./event-names.ts";
import { checkNamed } from "../../engine/member/admin/bootstrap-check.ts";
import { readDirectory } from "../../engine/member/disk/read-directory.ts";
import { findUnreachable } from "../../engine/membership/probe-peers.ts";
import { MembershipService } from "../../engine/membership/membership-service.ts";
import type { WriteDone } from "../../engine/member/writes/write.ts";
import { Member } from "../../engine/member/member.ts";
import { explainLostVoters } from "../../engine/cluster/lost-voters.ts";
import type { MemoryAccounting } from "../../net/memory-accounting/accounting.ts";
import type { CpuThrottling } from "../metrics/cpu-throttling.ts";
import { Outages } from "../metrics/outages.ts";
import { WritePause } from "../metrics/write-pause.ts";
import { PeerClocks } from "./peer-clocks.ts";
import { sampleMember } from "../metrics/member-sample.ts";
import { healthOf, type Problem } from "../../engine/member/status.ts";
import { checkReset } from "../../engine/membership/reset.ts";
import type { SecurityStatus } from "../../security/access/security-status.ts";
import type { MemberParts } from "../../engine/member/member-parts.ts";
import type { LimitReports } from "../metrics/limit-reports.ts";
import type { Archiving } from "../../api/archiving.ts";

const NO_MEMBERS: Configuration = { voters: [], learners: [], removed: [] };

export interface ServiceParts {
  readonly machine: StateMachine<ReplicatedState>;
  readonly storage: MemberDirectory;
  /** Where the storage keeps its files. */
  readonly files: { readonly fileSystem: FileSystem; readonly directory: string };
  readonly version: string;
  /** The newest state version that this member understands. */
  readonly newestStateVersion: number;
  /** The cluster's keys; null when it has none. */
  readonly keys: KeyRing | null;
  security(): SecurityStatus;
  /** As `SecurityFiles.rulesForBackups`. */
  accessRules(): readonly unknown[] | "unknown" | undefined;
  readonly cpu: Pick<CpuThrottling, "share">;
  readonly accounting: MemoryAccounting;
  /** Sends an HTTP request to another member. */
  readonly fetch: Fetch;
  readonly limits: Pick<LimitReports, "within">;
  pluginStatus(): Partial<Status> | undefined;
  /** The status fields of a member with a list of peers. */
  joining?(): Pick<Status, "bootstrap" | "restoring" | "waiting" | "mismatch"> | undefined;
  /** Asks another member for the list of members; null when it does not respond. */
  askMembers(member: MemberInfo): Promise<Members | null>;
  /** Dials `member` at a different address from the one in the configuration. */
  movePeer(member: MemberInfo, address: string): void;
  /** Marks the directory's data for deletion and requests a process restart. */
  reset(): Promise<void>;
  /** Creates the member, once it has its bootstrap record. */
  begin(bootstrap: BootstrapRecord): Promise<{ member: Member; links(): LinkStatus[] }>;
}

/**
 * Implements the API's `Service` for a member of any state machine. Before the member is bootstrapped, or if its
 * directory is fenced, most requests are refused.
 */
export class MemberService<M extends Member = Member> implements Service {
  readonly recentEvents: RecentEvents;
  readonly memberMetrics: MemberMetrics;
  readonly #scrape = shareScrapes(() => this.memberMetrics.scrape());
  readonly membership: MembershipService;
  readonly peerClocks: PeerClocks;
  readonly disk: DiskGauge;
  protected readonly parts: ServiceParts;
  readonly #storage: MemberDirectory;
  readonly #writePause = new WritePause();
  #member: M | null = null;
  #outages: Outages | null = null;
  #fence: Fence | null = null;
  #links: () => LinkStatus[] = () => [];
  #bootstrap: Promise<void> = Promise.resolve();
  #takesBootstraps = true;
  #salvaged: Promise<Configuration | null> | null = null;

  constructor(parts: ServiceParts) {
    this.parts = parts;
    this.#storage = parts.storage;
    this.recentEvents = new RecentEvents(parts.storage.identity.name, () => Date.now());
    this.memberMetrics = new MemberMetrics(() => this.#sample());
    this.disk = new DiskGauge(parts.files.directory, parts.storage);
    this.peerClocks = new PeerClocks(parts.fetch);
    this.membership = new MembershipService({
      machine: parts.machine.name,
      member: () => this.runningMember(),
      record: () => this.record(),
      stateVersion: () => this.#storage.stateVersion,
      requiresAuthentication: () => parts.security().clients === "Require",
      fetch: parts.fetch,
      pause: (ms) => pause(ms),
    });
  }

  createMember(parts: MemberParts<M["state"]>): M {
    return new Member(parts) as Member as M;
  }

  close(): void {
    this.memberMetrics.close();
  }

  get member(): M | null {
    return this.#member;
  }

  /** The member, if it can answer membership requests. Throws a coded error if there is none or it is fenced. */
  protected runningMember(): M {
    const member = this.#member;
    if (member === null) throw this.noMember();
    if (member.status.fence !== null) throw fenceError(member.status.fence);
    return member;
  }

  /** The reason why there is no member yet. */
  protected noMember(): SynodError {
    if (this.#fence !== null) return fenceError(this.#fence);
    const error = new SynodError(
      this.#storage.bootstrap === null ? "SYNOD_ERR_NOT_BOOTSTRAPPED" : "SYNOD_ERR_STARTING",
    );
    const waiting = this.parts.joining?.()?.waiting;
    return waiting === undefined ? error : new SynodError(error.code, `${error.message} ${waiting}`);
  }

  /** Why this member no longer votes; null if it is not fenced. */
  get fence(): Fence | null {
    return this.#member?.status.fence ?? this.#fence;
  }

  /**
   * The members whose logs have forked. A member that is fenced for its own forked log reports itself for as long as it
   * has that data directory.
   */
  get forks(): readonly Fork[] {
    return this.fence?.kind === "forked" ? [this.#storage.identity] : (this.#member?.forks ?? []);
  }

  async clearForks(): Promise<readonly Fork[]> {
    const member = this.runningMember();
    await this.ask((done) => member.read(done));
    const { forks } = member.state;
    for (const fork of forks) {
      const command = encodeEngineCommand({ type: "setForkAlarm", fork, raised: false });
      await this.ask((done) => member.writes.submit(command, done));
    }
    // Wait until this member has applied the change, so that the client's next request for its status shows it.
    await this.ask((done) => member.read(done));
    return forks;
  }

  /** Records and publishes that this member is fenced. */
  noteFence(fence: Fence): void {
    this.#fence ??= fence;
    this.recentEvents.publish("fenced", { ...fence });
  }

  noteDiskSpace(full: boolean): void {
    this.recentEvents.publish(full ? "diskFull" : "diskFree", {});
  }

  /** Starts the member if an earlier boot saved a bootstrap record. */
  beginIfBootstrapped(): Promise<void> {
    return this.#serially(async () => {
      if (this.#storage.bootstrap !== null && this.#member === null) await this.#begin(this.#storage.bootstrap);
    });
  }

  /** Waits for a member that is starting, at most as long as a request may wait. */
  awaitReplay(): Promise<void> {
    return Promise.race([this.#bootstrap, pause(LIMITS.writeWaitMs.value, undefined, { ref: false })]);
  }

  /**
   * Runs `step` after all earlier ones. A bootstrap request can arrive while `beginIfBootstrapped` runs, and only one
   * of the two may create the member.
   */
  #serially(step: () => Promise<void>): Promise<void> {
    const done = this.#bootstrap.then(step);
    this.#bootstrap = done.catch(() => {});
    return done;
  }

  async #begin(bootstrap: BootstrapRecord): Promise<void> {
    const { member, links } = await this.parts.begin(bootstrap);
    this.#member = member as M;
    this.#links = links;
    void this.disk.measure();
    member.listen({ everySecond: () => void this.disk.measure() });
    const outages = new Outages(member, Date.now);
    member.listen({ everySecond: () => outages.look(), applied: () => outages.applied() });
    this.#outages = outages;
    // Pass on a fence that was recorded while the state was being restored, before `member` existed.
    if (this.#fence !== null) member.fence(this.#fence);
  }

  /** Counts and publishes a core event. */
  observe(event: PaxosEvent): void {
    this.memberMetrics.paxosEvent(event);
    this.#outages?.observe(event);
    const configuration = this.configuration;
    const news =
      event.type === "leaderChanged" ? leaderNews(this.#cluster, configuration, event.leader, event.ballot) : {};
    this.recentEvents.publish(event.type, { ...nameEvent(configuration, event), ...news });
  }

  get #cluster(): string | null {
    return this.#storage.bootstrap?.cluster ?? null;
  }

  protected record(): BootstrapRecord {
    if (this.#storage.bootstrap === null) throw this.noMember();
    return this.#storage.bootstrap;
  }

  leaderNews(): LeaderInfo {
    const core = this.#member?.core.status();
    const leader = this.fence === null ? (core?.leader ?? null) : null;
    return leaderNews(this.#cluster, this.configuration, leader, core?.ballot ?? ZERO_BALLOT);
  }

  /** Submits a command of the member's state machine. `done` is called exactly once. */
  submit(command: Uint8Array, done: WriteDone<ResultOf<M["state"]>>): void {
    const member = this.#member;
    if (member === null) return done(this.noMember());
    this.#writePause.began(performance.now());
    const finish: typeof done = (outcome) => {
      const failed = outcome instanceof SynodError;
      this.#writePause.ended(performance.now(), !failed);
      done(failed ? this.#explain(outcome) : outcome);
    };
    this.parts.limits.within(() => member.writes.submit(command, finish as WriteDone));
  }

  protected ask(request: (done: (outcome: unknown) => void) => void): Promise<void> {
    return new Promise((resolve, reject) =>
      request((outcome) => (outcome instanceof SynodError ? reject(this.#explain(outcome)) : resolve())),
    );
  }

  /** If the error is that there is no leader, adds the missing voters to its message. */
  #explain(error: SynodError): SynodError {
    const lost = error.code === "SYNOD_ERR_NO_LEADER" ? explainLostVoters(this.status()) : null;
    return lost === null ? error : new SynodError(error.code, `${error.message} ${lost}`, error.details);
  }

  /**
   * Calls `done` with null once the member's state is recent enough for such a read. A local read becomes linearizable
   * if `isBehind` says so.
   */
  barrier(consistency: Consistency, done: (error: SynodError | null) => void, isBehind?: () => boolean): void {
    const member = this.#member;
    if (member === null) return done(this.noMember());
    const finish = (error: SynodError | null): void => {
      this.memberMetrics.readsEnded(consistency, error === null ? "ok" : "failed");
      done(error && this.#explain(error));
    };
    this.parts.limits.within(() => {
      if (consistency !== "local" || isBehind?.() === true) member.read(finish);
      else finish(member.status.refusal);
    });
  }

  // Stubs for the calls of the key-value store, which other state machines lack. `StoreService` overrides them.

  write(_command: Uint8Array, done: (outcome: WriteOutcome) => void): void {
    done(this.#noStore());
  }

  read(_query: Query, _consistency: Consistency, done: (outcome: QueryResult | SynodError) => void): void {
    done(this.#noStore());
  }

  holdHistory(_transaction: Transaction): () => void {
    return () => {};
  }

  watch(_request: WatchRequest, _reader: WatchReader): Watch {
    throw this.#noStore();
  }

  backup(): Promise<Backup> {
    return Promise.reject(this.#noStore());
  }

  archiving(): Archiving {
    throw this.#noStore();
  }

  #noStore(): SynodError {
    return new SynodError(
      "SYNOD_ERR_OTHER_MACHINE",
      `This member runs the state machine "${this.parts.machine.name}", so it has no keys, leases, watches or backups. Nothing was changed. Ask its application instead.`,
    );
  }

  status(): Status {
    const core = this.#member?.core.status();
    const configuration = this.configuration;
    return {
      ...this.identity(),
      origin: this.#storage.bootstrap?.origin,
      role: this.fence !== null ? "fenced" : (core?.role ?? "learner"),
      leader: core === undefined || core.leader === null ? null : memberName(configuration, core.leader),
      ballot: nameBallot(configuration, core?.ballot ?? ZERO_BALLOT),
      leaderChanges: this.#member?.applier.leaderChanges ?? 0,
      chosen: core?.chosenThrough ?? 0,
      applied: this.#member?.appliedSlot ?? 0,
      revision: this.replaying ? null : this.revision,
      health: this.health(),
      configuration,
      peers: this.#peers(configuration),
      fence: this.fence,
      ...(this.forks.length === 0 ? {} : { forks: this.forks }),
      keys: this.parts.keys?.fingerprints ?? [],
      security: this.parts.security(),
      diskFull: this.#member?.diskFull ?? false,
      refusals: this.#member?.refusals ?? [],
      cpuThrottled: this.parts.cpu.share,
      ...(this.#member === null ? {} : { timings: timingsOf(this.#member) }),
      ...this.parts.joining?.(),
      ...this.parts.pluginStatus(),
      version: this.parts.version,
      stateVersion: this.#member?.state.version ?? this.#storage.stateVersion,
    };
  }

  /** Null for a state machine without revisions. `StoreService` overrides it. */
  protected get revision(): number | null {
    return null;
  }

  /** This member's view of the cluster's membership. */
  get configuration(): Configuration {
    return this.#member?.core.status().configuration ?? this.#storage.bootstrap?.configuration ?? NO_MEMBERS;
  }

  /** Whether this member has yet to apply the change that added it. */
  get isJoining(): boolean {
    return (
      this.fence === null && (this.#member?.appliedSlot ?? 0) < (this.#storage.bootstrap?.configurationSlot ?? Infinity)
    );
  }

  #peers(configuration: Configuration): Status["peers"] {
    const links = new Map(this.#links().map((link) => [link.peer, link]));
    return allMembers(configuration)
      .filter((peer) => peer.id !== this.#storage.identity.id)
      .map((peer) => {
        const link = links.get(peer.id);
        const { name, id } = peer;
        return {
          name,
          id,
          address: link?.address ?? peer.address,
          link: link?.state ?? "down",
          refused: link?.refused ?? null,
          ...this.#member?.core.timeouts.latencyOf(id),
          ...this.peerClocks.statusOf(id),
        };
      });
  }

  identity(): MemberIdentity {
    const { name, id } = this.#storage.identity;
    const { machine, newestStateVersion } = this.parts;
    return { name, id, machine: machine.name, cluster: this.#cluster, newestStateVersion };
  }

  /** Runs one bootstrap at a time. The storage refuses a second, different record. */
  bootstrap(bootstrap: BootstrapRecord, memberId: MemberId): Promise<void> {
    if (!this.#takesBootstraps) return Promise.reject(new SynodError("SYNOD_ERR_STOPPING"));
    return this.#serially(() => this.#takeBootstrap(bootstrap, memberId));
  }

  /**
   * Refuses further bootstrap requests, and resolves once those in progress have finished. After that, this service
   * starts no member, so the process can shut down.
   */
  endBootstraps(): Promise<void> {
    this.#takesBootstraps = false;
    return this.#bootstrap;
  }

  async #takeBootstrap(bootstrap: BootstrapRecord, memberId: MemberId): Promise<void> {
    const own = this.#storage.identity.id;
    if (this.#fence !== null) throw fenceError(this.#fence);
    if (memberId !== own) throw new SynodError("SYNOD_ERR_WRONG_MEMBER_ID");
    checkNamed(bootstrap, this.#storage.identity);
    await this.#storage.saveBootstrap(bootstrap).catch((error: unknown) => {
      throw isNoSpace(error)
        ? new SynodError(
            "SYNOD_ERR_NO_SPACE",
            "This member's disk is full, so it cannot save the bootstrap record. Free some space, then retry.",
          )
        : error;
    });
    if (this.#member === null) await this.#begin(bootstrap);
  }

  async probePeers(peers: readonly PeerAddress[]): Promise<readonly UnreachablePeer[]> {
    const others = peers.filter(({ id }) => id !== this.#storage.identity.id);
    const unreachable = await findUnreachable(this.parts.fetch, others);
    const missed = new Set(unreachable.map(({ id }) => id));
    for (const { id, address } of others) {
      const known = allMembers(this.configuration).find((member) => member.id === id);
      if (known !== undefined && !missed.has(id)) this.parts.movePeer(known, address);
    }
    return unreachable;
  }

  async reset(memberId: MemberId, options: ResetOptions = {}): Promise<void> {
    await this.checkUnneeded(memberId, options);
    await this.parts.reset();
  }

  /** Throws while the cluster may still need this member's data. */
  async checkUnneeded(memberId = this.#storage.identity.id, options: ResetOptions = {}): Promise<void> {
    await checkReset(memberId, {
      ...options,
      self: this.#storage.identity.id,
      fence: this.fence,
      forked: this.#member?.status.has("forked") ?? false,
      bootstrapped: this.#storage.bootstrap !== null,
      left: this.#member?.status.has("removed") === true ? this.#member.core.status() : null,
      knownMembers: () => this.#knownMembers(),
      askMembers: (member) => this.parts.askMembers(member),
    });
  }

  /**
   * The members that this one knows of. If it was fenced at its start, they are read from its data directory, because
   * it has loaded only its bootstrap record, and the cluster may have changed since.
   */
  async #knownMembers(): Promise<readonly MemberInfo[]> {
    const { fileSystem, directory } = this.parts.files;
    if (this.#member === null)
      this.#salvaged ??= readDirectory(fileSystem, directory, this.parts.machine).then(
        ({ handle }) => handle.configuration,
        () => null,
      );
    return allMembers((await this.#salvaged) ?? this.configuration);
  }

  health(): Health {
    const health = healthOf(this.#problem);
    return this.fence === null ? health : { ...health, reason: this.fence.reason };
  }

  get #problem(): Problem | null {
    if (this.fence !== null) return "fenced";
    if (this.#member !== null) return this.#member.problem;
    return this.#storage.bootstrap === null ? "notBootstrapped" : "loading";
  }

  /** Whether this member has yet to restore its snapshot or replay its WAL (rule 11a, no read before the replay). */
  get replaying(): boolean {
    return this.fence === null && this.#member === null && this.#storage.bootstrap !== null;
  }

  events(listener: (event: ServiceEvent) => void, afterId?: number): () => void {
    return this.recentEvents.follow(listener, afterId);
  }

  metrics(): Promise<{ readonly contentType: string; readonly text: string }> {
    return this.#scrape();
  }

  #sample(): MemberSample {
    return sampleMember({
      outages: this.#outages?.sample() ?? [],
      writePauseMs: this.#writePause.longestMs(performance.now()),
      storage: this.#storage,
      member: this.#member,
      links: this.#links(),
      configuration: this.configuration,
      fence: this.fence,
      forked: this.forks.length > 0,
      problem: this.#problem,
      version: this.parts.version,
      cpuThrottled: this.parts.cpu.share,
      accounting: this.parts.accounting,
    });
  }
}

/** A member's own sync time, and its two main timeouts in force. */
function timingsOf({ core }: Member): NonNullable<Status["timings"]> {
  const { syncMs, diskStallMs } = core.timeouts;
  return { syncMs, electionTimeoutMs: Math.round(core.electionTimeoutMs), diskStallMs: Math.round(diskStallMs) };
}
