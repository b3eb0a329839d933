import type { Archiving } from "../../api/archiving.ts";
import type {
  Backup,
  Consistency,
  Health,
  LeaderInfo,
  MemberIdentity,
  Query,
  QueryResult,
  Service,
  ServiceEvent,
  Status,
  WriteOutcome,
} from "../../api/service.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Membership } from "../../engine/cluster/membership-interface.ts";
import type { Job } from "../../net/scheduler/job.ts";
import type { Transaction } from "../../store/transactions/transaction.ts";
import type { Watch, WatchReader, WatchRequest } from "../../store/watch-types.ts";
import type { EtcdLogins } from "./anonymous.ts";
import type { Denial } from "./authorize.ts";

interface AnonymousClient {
  readonly logins: EtcdLogins | null;
  deny(denial: Denial): SynodError;
}

/**
 * The member's `Service` for an anonymous client of synod's own API. It delivers no stored data once etcd's
 * authentication is enabled. A lagging member can admit a request, and learn of `auth enable` only while that request
 * waits. So this class checks at the moment of delivery, for each result and each batch.
 */
export class AnonymousService implements Service {
  readonly #service: Service;
  readonly #client: AnonymousClient;

  constructor(service: Service, client: AnonymousClient) {
    this.#service = service;
    this.#client = client;
  }

  get #isLockedOut(): boolean {
    return this.#client.logins?.areRequired === true;
  }

  /** The result of a call that only reads, or the client's denial. `release` frees a result that is withheld. */
  async #afterRead<T>(action: string, call: Promise<T>, release?: (result: T) => void): Promise<T> {
    const result = await call;
    if (!this.#isLockedOut) return result;
    release?.(result);
    throw this.#client.deny({ action });
  }

  /** The result of a change. A denial would claim that nothing was changed, so the outcome is unknown instead. */
  async #afterChange<T>(call: Promise<T>): Promise<T> {
    const result = await call;
    if (this.#isLockedOut) throw new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN");
    return result;
  }

  /** Of all results of writes, only that of a transaction has keys and values. */
  write(command: Uint8Array, done: (outcome: WriteOutcome) => void): void {
    this.#service.write(command, (outcome) => {
      const isWithheld = this.#isLockedOut && !(outcome instanceof SynodError) && outcome.type === "transaction";
      done(isWithheld ? new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN") : outcome);
    });
  }

  read(query: Query, consistency: Consistency, done: (outcome: QueryResult | SynodError) => void, job?: Job): void {
    const deliver: typeof done = (outcome) => done(this.#isLockedOut ? this.#client.deny({ action: "read" }) : outcome);
    this.#service.read(query, consistency, deliver, job);
  }

  /** The gate closes the watch soon after this has refused a batch. */
  watch(request: WatchRequest, reader: WatchReader): Watch {
    return this.#service.watch(request, {
      take: (batch) => !this.#isLockedOut && reader.take(batch),
      ended: (error) => reader.ended(error),
    });
  }

  events(listener: (event: ServiceEvent) => void, afterId?: number): () => void {
    return this.#service.events((event) => {
      if (!this.#isLockedOut) listener(event);
    }, afterId);
  }

  backup(only?: "keyspace", consistency?: Consistency): Promise<Backup> {
    return this.#afterRead("take a backup", this.#service.backup(only, consistency), (backup) => backup.release());
  }

  archiving(): Archiving {
    const archiving = this.#service.archiving();
    return {
      readLog: (after) => this.#afterRead("archive the log", archiving.readLog(after)),
      report: (report) => this.#afterChange(archiving.report(report)),
    };
  }

  get membership(): Membership {
    const { membership } = this.#service;
    return {
      members: () => this.#afterRead("list the members", membership.members()),
      add: (newMember, plan) => this.#afterChange(membership.add(newMember, plan)),
      promote: (id, plan) => this.#afterChange(membership.promote(id, plan)),
      remove: (id, plan) => this.#afterChange(membership.remove(id, plan)),
      transferLeadership: (id) => this.#afterChange(membership.transferLeadership(id)),
    };
  }

  bootstrap(...args: Parameters<Service["bootstrap"]>): ReturnType<Service["bootstrap"]> {
    return this.#afterChange(this.#service.bootstrap(...args));
  }

  probePeers(...args: Parameters<Service["probePeers"]>): ReturnType<Service["probePeers"]> {
    return this.#afterChange(this.#service.probePeers(...args));
  }

  reset(...args: Parameters<Service["reset"]>): ReturnType<Service["reset"]> {
    return this.#afterChange(this.#service.reset(...args));
  }

  clearForks(): ReturnType<Service["clearForks"]> {
    return this.#afterChange(this.#service.clearForks());
  }

  metrics(): ReturnType<Service["metrics"]> {
    return this.#afterRead("read the metrics", this.#service.metrics());
  }

  // The remaining methods answer at once.

  holdHistory(transaction: Transaction): () => void {
    return this.#service.holdHistory(transaction);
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
}
