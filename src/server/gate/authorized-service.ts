import { isAddressFlow } from "../../base/fair-shares.ts";
import type { ResetOptions } from "../../api/types.ts";
import { atLimit } from "../../base/limit-reached.ts";
import type { Fork } from "../../engine/state/commands.ts";
import { type AdmittedClient, revokedError } from "./access-control.ts";
import type {
  Backup,
  Consistency,
  LeaderInfo,
  MemberIdentity,
  PeerAddress,
  Query,
  QueryResult,
  Health,
  Service,
  ServiceEvent,
  Status,
  UnreachablePeer,
  WriteOutcome,
} from "../../api/service.ts";
import type { Watch, WatchReader, WatchRequest } from "../../store/watch-types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { MemberId } from "../../paxos/ids.ts";
import type { Job } from "../../net/scheduler/job.ts";
import { COMMANDS, hasIdempotencyKey, traitsOf } from "../../store/command-table.ts";
import { decodeCommand } from "../../store/commands.ts";
import { oneKey } from "../../store/key-range.ts";
import { encodeAuthor } from "../../store/owners/author.ts";
import { encodeOwner } from "../../store/owners/owner.ts";
import { withoutEtcdPrincipal, withPrefixes } from "../../store/etcd-users/etcd-principal.ts";
import type { Transaction } from "../../store/transactions/transaction.ts";
import type { BootstrapRecord } from "../../engine/storage/interface.ts";
import { type Denial, authorizeCommand, authorizeQuery, authorizeRange } from "./authorize.ts";
import { type EtcdLogins, loginRequired } from "./anonymous.ts";
import { explainQuota, putsOf, reserveFor } from "./quotas.ts";
import type { LoadTable } from "./load-table.ts";
import type { WatchTable } from "./watch-table.ts";
import type { KeySet, Permissions } from "./permissions.ts";
import type { Membership } from "../../engine/cluster/membership-interface.ts";
import type { Archiving } from "../../api/archiving.ts";

/** What `AuthorizedService` needs to know about its client. */
export interface Authority extends Omit<AdmittedClient, "service" | "principalName"> {
  /** The permissions at this moment. */
  readonly permissions: Permissions;
  /** Set if the client loses all permissions as soon as the member learns that etcd's authentication is enabled. */
  readonly logins?: EtcdLogins | null;
  /**
   * How often the client has lost a permission. A watch that began at a lower count delivers no more changes, because
   * closing all watches can take a while.
   */
  readonly revocations: number;
  /** The name under which this client owns leases, sessions and idempotency keys. Null if it has none. */
  readonly scope: string | null;
  /** The name that the client's writes record. */
  readonly author: string;
  readonly watches: WatchTable;
  /** The client's request counters, which `synod usage` shows. */
  readonly counters: ReturnType<LoadTable["of"]>;
  /** Logs a denial and returns its error. */
  deny(denial: Denial): SynodError;
  /** Logs a privileged action that was allowed. */
  record(action: string): void;
}

const EXPORT = "export all keys";
const FOREIGN_LEASE: Denial = { action: "use a lease that another client has granted" };
const FOREIGN_KEYS: Denial = { action: "read a lease that has keys outside its prefixes, or too many to list" };

/**
 * The member's `Service`, restricted to one client's permissions. Every API calls this, so no route has to check keys
 * itself. An anonymous client can lose its permissions while a call waits, which `AnonymousService` checks.
 */
export class AuthorizedService implements Service {
  readonly #service: Service;
  readonly #client: Authority;
  #owner: { readonly permissions: Permissions; readonly reserve: number; readonly bytes: Uint8Array } | undefined;
  /** The client's author, encoded without and with `yieldsToLogins`. */
  readonly #authors: Uint8Array[] = [];

  constructor(service: Service, client: Authority) {
    this.#service = service;
    this.#client = client;
  }

  write(command: Uint8Array, done: (outcome: WriteOutcome) => void): void {
    const caughtUp = this.#client.logins?.catchUp();
    if (caughtUp) void caughtUp.then(() => this.#write(command, done), done);
    else this.#write(command, done);
  }

  #write(command: Uint8Array, done: (outcome: WriteOutcome) => void): void {
    const { permissions, counters, logins } = this.#client;
    counters.writes += 1;
    counters.writtenBytes += command.length;
    const isLimited = !permissions.write.isAll || permissions.quotas.length > 0;
    if (!isLimited && !logins) return this.#service.write(this.#prefixed(command, 0), done);
    const decoded = isLimited ? decodeCommand(withoutEtcdPrincipal(command)) : null;
    const denial = decoded === null || permissions.write.isAll ? null : authorizeCommand(permissions, decoded);
    if (denial !== null) return done(this.#client.deny(denial));
    const puts = decoded === null || permissions.quotas.length === 0 ? [] : putsOf(decoded);
    this.#service.write(this.#prefixed(command, reserveFor(puts)), (outcome) => {
      if (outcome instanceof SynodError) return done(outcome);
      if (logins && outcome.type === "denied") return done(loginRequired());
      if (outcome.type !== "refused") return done(outcome);
      if (outcome.limit === "ruleBytes") return explainQuota(this.#service, permissions.quotas, puts, done);
      done(outcome.code === "SYNOD_ERR_FORBIDDEN" ? this.#client.deny(FOREIGN_LEASE) : outcome);
    });
  }

  /** Prefixes a command with its author if it is a client's change to the store, and with its owner. */
  #prefixed(command: Uint8Array, reserve: number): Uint8Array {
    const owner = this.#ownerOf(command, reserve);
    if (traitsOf(command)?.repeatable !== "withToken") return owner === null ? command : withPrefixes(owner, command);
    const yields = Boolean(this.#client.logins);
    const author = (this.#authors[Number(yields)] ??= encodeAuthor(this.#client.author, yields));
    return owner === null ? withPrefixes(author, command) : withPrefixes(author, owner, command);
  }

  /**
   * The owner of a command: the client's name and the limits of its access rules, with `reserve` added to each quota.
   * Null if it cannot affect the command.
   */
  #ownerOf(command: Uint8Array, reserve: number): Uint8Array | null {
    const { scope, flow, permissions } = this.#client;
    const { write, maxLeases, quotas } = permissions;
    const traits = traitsOf(command);
    const creates = traits === COMMANDS.openSession || hasIdempotencyKey(command);
    // A transaction always names its owner, because the leader shares its capacity for expensive writes among owners.
    const needsOwner =
      creates || traits === COMMANDS.grantLease || traits === COMMANDS.transaction || !write.isAll || quotas.length > 0;
    const name = scope ?? (creates && isAddressFlow(flow) ? flow : null);
    if (name === null || !needsOwner) return null;
    if (this.#owner?.permissions !== permissions || this.#owner.reserve !== reserve) {
      const raised = quotas.map(({ prefix, maxBytes }) => ({
        prefix,
        maxBytes: Math.min(maxBytes + reserve, Number.MAX_SAFE_INTEGER),
      }));
      const bytes = encodeOwner({ name, confined: !write.isAll, maxLeases, quotas: raised });
      this.#owner = { permissions, reserve, bytes };
    }
    return this.#owner.bytes;
  }

  read(query: Query, consistency: Consistency, done: (outcome: QueryResult | SynodError) => void, job?: Job): void {
    const { permissions, counters } = this.#client;
    counters.reads += 1;
    const denial = permissions.write.isAll ? null : authorizeQuery(permissions, query);
    if (denial !== null) return done(this.#client.deny(denial));
    if (query.type !== "lease" || permissions.read.isAll) return this.#service.read(query, consistency, done, job);
    const deliver: typeof done = (outcome) => {
      const isForeign = !(outcome instanceof SynodError) && hasForeignKeys(outcome, permissions.read);
      done(isForeign ? this.#client.deny(FOREIGN_KEYS) : outcome);
    };
    this.#service.read(query, consistency, deliver, job);
  }

  holdHistory(transaction: Transaction): () => void {
    return this.#service.holdHistory(transaction);
  }

  watch(request: WatchRequest, reader: WatchReader): Watch {
    const denial = authorizeRange(this.#client.permissions, "read", request);
    if (denial !== null) throw this.#client.deny(denial);
    const { flow, permissions, watches, counters, revocations } = this.#client;
    counters.watches += 1;
    if (permissions.maxWatches !== null && watches.count(flow) >= permissions.maxWatches) {
      const message = `This client has reached the maxWatches of its access rule, which is ${permissions.maxWatches}. Close a watch, or raise maxWatches.`;
      throw atLimit("ruleWatches", new SynodError("SYNOD_ERR_QUOTA", message));
    }
    const watch = this.#service.watch(request, {
      take: (batch) => this.#client.revocations === revocations && reader.take(batch),
      ended: (error) => {
        forget();
        reader.ended(error);
      },
    });
    const range = { start: request.start, end: request.end };
    watches.add(flow, range);
    const unsubscribe = this.#client.onRevoked(() => {
      close();
      reader.ended(revokedError());
    });
    const forget = (): void => {
      watches.delete(flow, range);
      unsubscribe();
    };
    const close = (): void => {
      forget();
      watch.close();
    };
    return { from: watch.from, position: () => watch.position(), resume: () => watch.resume(), close };
  }

  /** Every admitted client may follow the events, because they are about members and leaders, and contain no keys. */
  events(listener: (event: ServiceEvent) => void, afterId?: number): () => void {
    const stop = this.#service.events(listener, afterId);
    const forget = this.#client.onRevoked(stop);
    return () => {
      forget();
      stop();
    };
  }

  async backup(only?: "keyspace", consistency?: Consistency): Promise<Backup> {
    if (only === "keyspace") return this.#export(consistency);
    // `require` also writes to the audit log, where the route has put an allowed request already.
    if (!this.#client.permissions.backup) this.#client.require("backup", "take a backup");
    return this.#service.backup(only, consistency);
  }

  archiving(): Archiving {
    if (!this.#client.permissions.backup) this.#client.require("archiver", "archive the log");
    return this.#service.archiving();
  }

  /** An export can take minutes, so the permissions are checked again before each part. */
  async #export(consistency: Consistency | undefined): Promise<Backup> {
    const client = this.#client;
    if (client.permissions.read.isAll) client.record(EXPORT);
    else client.require("backup", EXPORT);
    const backup = await this.#service.backup("keyspace", consistency);
    const checkMemory = (): void => {
      if (!client.permissions.read.isAll && !client.permissions.backup) throw client.deny({ action: EXPORT });
      backup.checkMemory();
    };
    // Hide etcd's users and password hashes from a client that may only read. With etcd's authentication enabled they
    // stay, because only its root role can then export.
    const { auth } = backup.keyspace;
    const seesUsers = auth.enabled || client.permissions.backup || client.permissions.write.isAll;
    const keyspace = { ...backup.keyspace, auth: seesUsers ? auth : { ...auth, users: [], roles: [] } };
    // Leave out the raw bytes of the backup, because they also contain the access rules.
    return { ...backup, keyspace, bytes: [], checkMemory };
  }

  get membership(): Membership {
    return {
      members: () => this.#service.membership.members(),
      add: async (newMember, plan) => this.#withKey("add a member").membership.add(newMember, plan),
      promote: async (id, plan) => this.#withKey("promote a member").membership.promote(id, plan),
      remove: async (id, plan) => this.#withKey("remove a member").membership.remove(id, plan),
      transferLeadership: async (id) => this.#withKey("transfer leadership").membership.transferLeadership(id),
    };
  }

  async bootstrap(bootstrap: BootstrapRecord, memberId: MemberId): Promise<void> {
    return this.#withKey("bootstrap a member").bootstrap(bootstrap, memberId);
  }

  async probePeers(peers: readonly PeerAddress[]): Promise<readonly UnreachablePeer[]> {
    return this.#withKey("move peers").probePeers(peers);
  }

  async reset(memberId: MemberId, options?: ResetOptions): Promise<void> {
    return this.#withKey("reset a member").reset(memberId, options);
  }

  async clearForks(): Promise<readonly Fork[]> {
    return this.#withKey("clear an alarm").clearForks();
  }

  #withKey(action: string): Service {
    this.#client.require("clusterKey", action);
    return this.#service;
  }

  status(): Status {
    return this.#service.status();
  }

  identity(): MemberIdentity {
    return this.#service.identity();
  }

  health(): Health {
    return this.#service.health();
  }

  leaderNews(): LeaderInfo {
    return this.#service.leaderNews();
  }

  metrics(): ReturnType<Service["metrics"]> {
    return this.#service.metrics();
  }
}

function hasForeignKeys(result: QueryResult, own: KeySet): boolean {
  return result.type !== "lease" || result.more || !result.keys.every((key) => own.covers(oneKey(key)));
}
