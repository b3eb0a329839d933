import { refusalError } from "../api/refusal.ts";
import type { LeaseId } from "../store/records.ts";
import { chargedWatch } from "../server/http/charged-watch.ts";
import type { Consistency, Query, QueryResult, Service, WriteOutcome } from "../api/service.ts";
import type { Watch, WatchReader, WatchRequest } from "../store/watch-types.ts";
import { hasCode, SynodError } from "../base/errors/synod-error.ts";
import { type Call, Code } from "../net/grpc/call.ts";
import type { Account } from "../net/memory-accounting/accounting.ts";
import { Job } from "../net/scheduler/job.ts";
import { taskQueueOf } from "../net/scheduler/task-queue.ts";
import type { COMMANDS } from "../store/command-table.ts";
import { type Command, encodeCommand, NO_RETRY } from "../store/commands.ts";
import { refused, type Result } from "../store/results.ts";
import type { Transaction } from "../store/transactions/transaction.ts";
import { type EtcdPrincipal, withEtcdPrincipal } from "../store/etcd-users/etcd-principal.ts";
import { AuthError } from "./users/auth-error.ts";
import { CallAuth } from "./users/call-auth.ts";
import { EtcdError } from "./errors.ts";
import type { EtcdMember } from "./etcd-member.ts";
import { exceedsQuota, refuseOverQuota } from "./quota.ts";

type ResultOf<C extends Command> = Extract<Result, { type: (typeof COMMANDS)[C["type"]]["result"] }>;
type AnswerTo<Q extends Query> = Extract<QueryResult, { type: Q["type"] }>;

/**
 * One call's view of the replicated state, restricted to its permissions. Its methods fail with a `SynodError` or an
 * `EtcdError`.
 */
export class CallContext {
  readonly member: EtcdMember;
  /** This service enforces the access rules for the call's connection. */
  readonly service: Service;
  readonly call: Call;
  readonly callAuth: CallAuth;
  /** All reads and other long work of the call run in this job's time slices. */
  readonly job: Job;
  readonly #admit: () => Service;
  #requests = 0;
  #ending: AbortController | null = null;
  #closed = false;
  #reservedBytes = 0;
  #endHold: (() => void) | undefined;

  /** `admit` passes one request through the gate, which throws if the connection has no access. */
  constructor(member: EtcdMember, admit: () => Service, call: Call) {
    this.member = member;
    this.#admit = admit;
    this.service = admit();
    this.call = call;
    this.callAuth = new CallAuth(member, call);
    this.job = new Job(taskQueueOf(call.socket).forResponses);
  }

  /** Passes a stream's later requests, such as lease renewals, through the gate too, which counts the anonymous ones. */
  admitRequest(): void {
    if (this.#requests++ > 0) this.#admit();
  }

  get account(): Account {
    return this.call.account;
  }

  /** Aborted when the call is over. */
  get signal(): AbortSignal {
    this.#ending ??= new AbortController();
    if (this.#closed) this.#ending.abort(canceled());
    return this.#ending.signal;
  }

  /** Executes a valid command. Its retry token, if any, is replaced with one from the member's session. */
  write<C extends Command>(command: C, principal: EtcdPrincipal = this.callAuth.principal): Promise<ResultOf<C>> {
    const session = "retry" in command ? this.member.session() : null;
    const retry = session?.begin(command) ?? NO_RETRY;
    const bytes = encodeCommand(retry === NO_RETRY ? command : ({ ...command, retry } as C));
    if (exceedsQuota(this.member.host, bytes)) {
      session?.end(retry, refused("SYNOD_ERR_NO_SPACE"));
      return refuseOverQuota(this.member);
    }
    return this.#send<C>(withEtcdPrincipal(principal, bytes), (outcome) => session?.end(retry, outcome)).catch(
      (error: unknown) => {
        // The cluster evicted the member's session before it executed the write. The next attempt gets a new session.
        if (hasCode(error, "SYNOD_ERR_SESSION_EXPIRED")) return this.write(command, principal);
        throw error;
      },
    );
  }

  /**
   * Renews a lease. While authentication is off, the command names no etcd principal (user), because the leader can
   * batch only such renewals. That is safe even in a race with `auth enable`, as a renewal changes no key. A lease
   * inherited through a restore or recovery needs a principal, so its renewal is sent again with one.
   */
  renew(id: LeaseId): Promise<{ readonly ttlMs: number }> {
    const command = { type: "renewLease", id } as const;
    if (this.member.auth.users.enabled) return this.write(command);
    return this.#send<typeof command>(encodeCommand(command)).catch((error: unknown) => {
      if (hasCode(error, "SYNOD_ERR_LEASE_INHERITED")) return this.write(command);
      throw error;
    });
  }

  #send<C extends Command>(bytes: Uint8Array, onOutcome?: (outcome: WriteOutcome) => void): Promise<ResultOf<C>> {
    return new Promise((resolve, reject) => {
      // Stop waiting for the write when the call ends, so that the caller drops the data for which it reserved memory.
      // That reservation ends with the call.
      if (this.#reservedBytes > 0) this.signal.addEventListener("abort", () => reject(this.signal.reason));
      this.service.write(bytes, (outcome) => {
        onOutcome?.(outcome);
        if (outcome instanceof SynodError && outcome.kind.status >= 500) this.member.metrics.failedWrites.inc();
        if (outcome instanceof SynodError) reject(outcome);
        else if (outcome.type === "refused") reject(refusalError(outcome));
        else if (outcome.type === "denied") reject(new AuthError(outcome.reason));
        else resolve(outcome as ResultOf<C>);
      });
    });
  }

  read<Q extends Query>(query: Q, consistency: Consistency = "linearizable"): Promise<AnswerTo<Q>> {
    if (this.callAuth.checkQuery(query) === null) return this.readAndConvert(query, consistency, unchanged);
    // Before denying the read, catch up and check again: this member may not have applied a new permission yet.
    const caughtUp = consistency === "local" ? Promise.resolve() : this.member.catchUp();
    return caughtUp.then(() => {
      const reason = this.callAuth.checkQuery(query);
      if (reason !== null) throw new AuthError(reason);
      return this.readAndConvert(query, consistency, unchanged);
    });
  }

  /**
   * Runs a read, and passes its result through `convert`, which must not throw. Permissions are checked after the read,
   * because they may have been revoked while it waited. `convert` runs at once, in the read's time slice, so the
   * scheduler counts its time and no unconverted result waits in memory.
   */
  readAndConvert<Q extends Query, T>(
    query: Q,
    consistency: Consistency,
    convert: (answer: AnswerTo<Q>) => T,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const done = (outcome: QueryResult | SynodError): void => {
        if (outcome instanceof SynodError) return reject(outcome);
        const reason = this.callAuth.checkResult(query, outcome);
        if (reason === null) resolve(convert(outcome as AnswerTo<Q>));
        else reject(new AuthError(reason));
      };
      this.service.read(query, consistency, done, this.job);
    });
  }

  watch(request: WatchRequest, reader: WatchReader): Watch {
    const guarded: Pick<Service, "watch"> = {
      watch: (...watch) => this.member.watches.watch(this.service, this.callAuth, ...watch),
    };
    return chargedWatch(this.call.account, guarded, request, reader);
  }

  /** Reserves memory until the response is sent. Throws the result of `refusal` if there is none left. */
  reserve(bytes: number, refusal: () => EtcdError = responseTooLarge): void {
    if (this.#closed) throw canceled();
    if (!this.call.account.admits(bytes)) throw refusal();
    this.#reservedBytes += bytes;
    this.call.account.charge(bytes);
  }

  /** Releases what `reserve` took. */
  release(): void {
    this.call.account.charge(-this.#reservedBytes);
    this.#reservedBytes = 0;
  }

  /** Holds the history that a transaction reads, until `releaseHistory` or the end of the call. */
  holdHistory(transaction: Transaction): void {
    this.releaseHistory();
    if (!this.#closed) this.#endHold = this.service.holdHistory(transaction);
  }

  releaseHistory(): void {
    this.#endHold?.();
  }

  close(): void {
    this.releaseHistory();
    this.#closed = true;
    this.job.end();
    this.release();
    this.#ending?.abort(canceled());
  }
}

function unchanged<T>(value: T): T {
  return value;
}

function canceled(): EtcdError {
  return new EtcdError(Code.canceled, "context canceled");
}

function responseTooLarge(): EtcdError {
  return new EtcdError(
    Code.resourceExhausted,
    "The member has no memory left for a response of this size. Read the range unsorted and in pages, or give the member more memory.",
  );
}
