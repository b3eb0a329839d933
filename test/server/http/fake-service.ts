import { RecentEvents } from "../../../src/server/service/recent-events.ts";
import { forVersion } from "../../../src/store/owners/author.ts";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { SEED } from "../../harness/seed.ts";
import { backupBytes } from "../../../src/api/backup-format.ts";
import type {
  Backup,
  Consistency,
  MemberIdentity,
  LeaderInfo,
  Members,
  PeerAddress,
  Query,
  Health,
  QueryResult,
  Service,
  ServiceEvent,
  Status,
  UnreachablePeer,
  WriteOutcome,
} from "../../../src/api/service.ts";
import type { Watch, WatchReader, WatchRequest } from "../../../src/store/watch-types.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { memberId } from "../../../src/paxos/ids.ts";
import { type Command, encodeCommand } from "../../../src/store/commands.ts";
import { oneKey } from "../../../src/store/key-range.ts";
import { NO_LEASE } from "../../../src/store/records.ts";
import { StoreState } from "../../../src/store/store-state.ts";
import { LockHub } from "../../../src/store/member/locks/lock-hub.ts";
import type { Operation } from "../../../src/store/transactions/transaction.ts";
import type { BootstrapRecord } from "../../../src/engine/storage/interface.ts";
import { factsOf } from "../../backup/files/facts.ts";
import type { Membership } from "../../../src/engine/cluster/membership-interface.ts";
import type { Archiving } from "../../../src/api/archiving.ts";
import type { AccessControl, AdmittedClient } from "../../../src/server/gate/access-control.ts";

export const MEMBER_ID = memberId("0123456789abcdef0123456789abcdef");

type Outcome = WriteOutcome | QueryResult;

/** Records its calls. Answers with one voter, or throws `failure` if that is set. */
class FakeMembership implements Membership {
  readonly calls: unknown[] = [];
  failure: SynodError | null = null;

  members = (): Promise<Members> => this.#answer("members");
  add = async (...asked: Parameters<Membership["add"]>): Promise<Members & { added: string }> => ({
    ...(await this.#answer("add", ...asked)),
    added: "b".repeat(32),
  });
  promote = (...asked: Parameters<Membership["promote"]>): Promise<Members> => this.#answer("promote", ...asked);
  remove = (...asked: Parameters<Membership["remove"]>): Promise<Members> => this.#answer("remove", ...asked);
  transferLeadership = (id: string): Promise<Members> => this.#answer("transferLeadership", id);

  async #answer(...call: readonly unknown[]): Promise<Members> {
    this.calls.push(call);
    if (this.failure !== null) throw this.failure;
    const entry = {
      id: "a".repeat(32),
      name: "node-1",
      address: "h:1",
      role: "voter",
      leader: true,
      behind: 0,
      heardMs: 0,
      caughtUp: true,
      health: { live: true, ready: true, reason: "ok" },
    } as const;
    return { configuration: 7, pending: false, members: [entry], removed: [] };
  }
}

/**
 * A member of a cluster of one, without disk or peers: a real state machine, whose answers a test may hold back or
 * replace.
 */
export class FakeService implements Service {
  readonly membership = new FakeMembership();
  readonly recentEvents = new RecentEvents("m1", () => 1_700_000_000_000, 8);
  resets = 0;
  /** The number of backups that the API no longer needs. */
  releasedBackups = 0;
  /** The number of requests so far. */
  requests = 0;
  /** While true, answers wait for `release`. */
  holding = false;
  /** Returns an error for the request with this number to fail it without executing it. */
  refuse: (request: number) => SynodError | null = () => null;
  /** Returns an error for the request with this number to execute it but lose its result. */
  mislay: (request: number) => SynodError | null = () => null;
  ready: Health = { live: true, ready: true, reason: "ok" };
  cluster: string | null = null;
  thrown: Error | null = null;
  /** Two services with the same state are two members of a cluster that never lag. */
  state = new StoreState();
  readonly #random = new SeededRandom(SEED);
  readonly watches = new LockHub({
    nowMs: () => performance.now(),
    random: () => this.#random.next(),
    defer: (task) => void setImmediate(task),
    source: () => this.state,
    ended: () => {},
  });
  readonly #held: (() => void)[] = [];
  #listeners = 0;

  get heldCount(): number {
    return this.#held.length;
  }

  get listenerCount(): number {
    return this.#listeners;
  }

  get sessionCount(): number {
    return this.state.counts.sessions;
  }

  write(command: Uint8Array, done: (outcome: WriteOutcome) => void): void {
    this.#answer(() => {
      const result = this.state.apply(this.state.slot + 1, forVersion(command, this.state.version));
      this.watches.changed();
      return result;
    }, done);
  }

  /** Writes keys in one transaction, as another client could. An empty value deletes them. */
  change(keys: readonly string[], value = "v"): void {
    const success = keys.map((text): Operation => {
      const key = Buffer.from(text);
      if (value === "") return { type: "delete", ...oneKey(key), returnPrevious: false };
      return { type: "put", key, value: Buffer.from(value), lease: NO_LEASE, returnPrevious: false };
    });
    this.execute({ type: "transaction", transaction: { compares: [], success, failure: [] }, retry: { kind: "none" } });
  }

  execute(command: Command): void {
    const { type } = this.state.apply(this.state.slot + 1, encodeCommand(command));
    if (type === "refused") throw new Error(`the state refuses the command ${command.type}`);
    this.watches.changed();
  }

  read(query: Query, _consistency: Consistency, done: (outcome: QueryResult | SynodError) => void): void {
    this.#answer<QueryResult>(() => this.state.answer(query), done);
  }

  holdHistory(): () => void {
    return () => {};
  }

  archiving(): Archiving {
    const { slot, revision, checksum } = this.state;
    const page = {
      cluster: "",
      to: { slot, revision, checksum },
      askedMs: 0,
      usersSlot: 0,
      rules: "",
      entries: [],
    };
    return {
      readLog: async () => ({ ...page, watermarks: [], outcome: "gap" }),
      report: async () => ({ leaderMs: 0 }),
    };
  }

  async backup(): Promise<Backup> {
    const snapshot = this.state.snapshot();
    return {
      bytes: backupBytes(factsOf(this.state), snapshot.chunks(true)),
      keyspace: this.state.freezeKeyspace(),
      checkMemory: () => {},
      release: () => void (this.releasedBackups += 1),
    };
  }

  watch(request: WatchRequest, reader: WatchReader): Watch {
    return this.watches.watch(request, reader);
  }

  release(): void {
    this.holding = false;
    for (const answer of this.#held.splice(0)) answer();
  }

  status(): Status {
    if (this.thrown !== null) throw this.thrown;
    const { revision } = this.state;
    const member = { name: "m1", id: MEMBER_ID, address: "127.0.0.1:1" };
    return {
      name: "m1",
      id: MEMBER_ID,
      cluster: this.cluster,
      role: "leader",
      leader: "m1",
      ballot: { round: 1, memberName: "m1", memberId: MEMBER_ID },
      chosen: this.state.slot,
      leaderChanges: 1,
      applied: this.state.slot,
      revision,
      health: this.ready,
      configuration: { voters: [member], learners: [] },
      peers: [],
      fence: null,
      keys: [],
      security: {
        clients: "Open",
        access: null,
        tls: null,
        ca: null,
        certificateExpiresMs: null,
        lastPlainRequestMs: null,
        problems: [],
      },
      diskFull: false,
      refusals: [],
      cpuThrottled: 0,
      version: "0.0.1",
      stateVersion: 2,
      machine: "store",
      newestStateVersion: 2,
    };
  }

  identity(): MemberIdentity {
    return { name: "m1", id: MEMBER_ID, cluster: this.cluster, machine: "store", newestStateVersion: 2 };
  }

  async bootstrap(bootstrap: BootstrapRecord, named: string): Promise<void> {
    if (named !== MEMBER_ID) throw new SynodError("SYNOD_ERR_WRONG_MEMBER_ID");
    if (this.cluster !== null && this.cluster !== bootstrap.cluster)
      throw new SynodError("SYNOD_ERR_ALREADY_BOOTSTRAPPED");
    this.cluster = bootstrap.cluster;
  }

  async probePeers(peers: readonly PeerAddress[]): Promise<readonly UnreachablePeer[]> {
    return peers.filter(({ id }) => id !== MEMBER_ID).map((peer) => ({ ...peer, problem: "it is down" }));
  }

  async clearForks(): Promise<[]> {
    return [];
  }

  async reset(named: string): Promise<void> {
    if (named !== MEMBER_ID) throw new SynodError("SYNOD_ERR_WRONG_MEMBER_ID");
    this.resets += 1;
  }

  health(): Health {
    return this.ready;
  }

  leaderNews(): LeaderInfo {
    const { cluster, leader, ballot } = this.status();
    return { cluster, leader, leaderId: MEMBER_ID, address: "127.0.0.1:1", ballot };
  }

  events(listener: (event: ServiceEvent) => void, afterId?: number): () => void {
    this.#listeners += 1;
    const stop = this.recentEvents.follow(listener, afterId);
    let stopped = false;
    return () => {
      if (!stopped) this.#listeners -= 1;
      stopped = true;
      stop();
    };
  }

  async metrics(): Promise<{ contentType: string; text: string }> {
    return { contentType: "text/plain; version=0.0.4; charset=utf-8", text: "synod_is_leader 1\n" };
  }

  #answer<T extends Outcome>(execute: () => T, done: (outcome: T | SynodError) => void): void {
    this.requests += 1;
    const { requests } = this;
    const answer = (): void => {
      const refusal = this.refuse(requests);
      if (refusal !== null) return done(refusal);
      const outcome = execute();
      done(this.mislay(requests) ?? outcome);
    };
    if (this.holding) this.#held.push(answer);
    else answer();
  }
}

/** Lets everybody do everything. */
export function openGate(service: Service): AccessControl {
  const client: AdmittedClient = {
    service,
    principalName: null,
    flow: "anonymous",
    require: () => {},
    load: () => [],
    openWatches: () => ({ clients: [], more: false }),
    ownPermissions: () => ({ principal: null, read: [""], write: [""], quotas: [] }),
    onRevoked: () => () => {},
  };
  return {
    certificate: null,
    admit: () => client,
    proveKey: () => {
      throw new SynodError("SYNOD_ERR_UNTRUSTED");
    },
    hasKey: () => false,
  };
}
