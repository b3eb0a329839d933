import { leaseToText } from "../store/leases/lease-text.ts";
import type { LeaseStatus as RawLeaseStatus, Status } from "../api/types.ts";
import { aFunction, integer, refuseSurplus } from "../base/input/checks.ts";
import { type Lease, leaseHandle } from "./coordination/handles.ts";
import type { ClientEvents } from "./events.ts";
import * as check from "./option-checks.ts";
import type { CallOptions, ClientOptions, CloseOptions, LeaseOptions, OwnKeysOption, ReadOptions } from "./options.ts";
import { isOwnKey } from "../store/own-keys.ts";
import { RawClient } from "./raw-client.ts";
import { closeScope, rootScope, type Scope } from "./scope.ts";
import { Client } from "./scoped-client.ts";
import { onAbort } from "../base/time/abort-signals.ts";
import { inSpan, traceCall } from "./error-context.ts";
import { keyText } from "./values/key-text.ts";

export type { ClientOptions } from "./options.ts";

/** A lease, and the time until it ends unless it is renewed. */
export interface LeaseStatus {
  /** 64 bits in hexadecimal, as in the CLI and the HTTP API. */
  readonly id: string;
  readonly ttlMs: number;
  readonly remainingMs: number;
}

/**
 * A connection to a synod cluster, and a `Client` whose values are text. Create one for your process. It talks to one
 * member, and fails over to the next. It keeps the process alive only while a call, watch, mirror or lease is open.
 *
 * A call is retried until it times out, and a retried write is executed exactly once. Errors are `SynodError`s.
 */
export class SynodClient extends Client<string> implements AsyncDisposable {
  readonly #scope: Scope<string>;
  #closed: Promise<void> | null = null;

  /**
   * Does not wait for a connection. If the cluster is unreachable, the calls report that.
   *
   * @example
   *   const client = new SynodClient({ endpoints: ["10.0.0.1:7400", "10.0.0.2:7400", "10.0.0.3:7400"] });
   *
   * @throws `SYNOD_ERR_BAD_REQUEST` if an option is wrong, or neither the options nor the environment name an endpoint.
   */
  constructor(options: ClientOptions = {}) {
    refuseSurplus(arguments, 1);
    const checked = check.client(options, "options");
    const scope = rootScope(new RawClient(checked), checked.tracer);
    super(scope);
    this.#scope = scope;
  }

  /** Calls `listener` for each such event. Returns a function that stops this. */
  on<Name extends keyof ClientEvents>(event: Name, listener: (event: ClientEvents[Name]) => void): () => void {
    refuseSurplus(arguments, 2);
    check.event(event, "event");
    return this.#scope.raw.calls.events.on(event, aFunction(listener, "listener"));
  }

  /**
   * Grants a lease, and renews it until it is closed. Its `signal` is aborted before the lease can expire. A lost lease
   * does not come back.
   *
   * @example
   *   await using lease = await client.keepLease({ ttlMs: 10_000 });
   *   await client.put("workers/a", "busy", { lease: lease.id });
   *
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the grant was sent, but no response came. Such a lease expires with its TTL.
   * @throws `SYNOD_ERR_UNREACHABLE` or another `retryable` error, if the call timed out and nothing was changed.
   * @throws `SYNOD_ERR_CLOSED` once `close` was called.
   */
  keepLease(options: LeaseOptions = {}): Promise<Lease> {
    return traceCall(this.#scope, "keepLease", arguments, 1, async ({ coordination, ended, tracer }) => {
      const checked = check.kept(options, "options");
      ended.throwIfAborted();
      const lease = await coordination.keepLease(checked);
      if (checked.signal !== undefined)
        onAbort(
          lease.closing,
          onAbort(checked.signal, () => void lease.close()),
        );
      return leaseHandle(lease, tracer);
    });
  }

  /** The ids of the leases that this client renews, also those of its locks and registrations. */
  get keptLeases(): readonly string[] {
    return this.#scope.coordination.leases.map(({ id }) => leaseToText(id));
  }

  /**
   * Grants a lease that nobody renews for you. Keys that are put with its id are deleted when it ends, which is no
   * sooner than `ttlMs` after the last renewal. `ttlMs` must be from 1 second to 30 days.
   *
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the grant was sent, but no response came. Such a lease expires with its TTL.
   * @throws `SYNOD_ERR_UNREACHABLE` or another `retryable` error, if the call timed out and nothing was changed.
   * @throws `SYNOD_ERR_LEASE_EXISTS` if another lease has the given `id`.
   */
  grantLease(lease: { readonly ttlMs: number; readonly id?: string }, options: CallOptions = {}): Promise<LeaseStatus> {
    return traceCall(this.#scope, "grantLease", arguments, 2, async ({ raw }) =>
      statusOf(await raw.grantLease(check.grant(lease, "lease"), check.call(options, "options"))),
    );
  }

  /**
   * Resets a lease to its full TTL. Count that TTL from the start of the call. A renewal is always safe to repeat.
   *
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the write got no response. It may take effect, even later.
   * @throws `SYNOD_ERR_UNREACHABLE` or another `retryable` error, if the call timed out and nothing was changed.
   * @throws `SYNOD_ERR_NO_SUCH_LEASE` if the lease has ended.
   * @throws `SYNOD_ERR_LEASE_INHERITED` if the lease is from before a restore. Grant a new one.
   */
  renewLease(id: string, options: CallOptions = {}): Promise<{ readonly id: string; readonly ttlMs: number }> {
    return traceCall(this.#scope, "renewLease", arguments, 2, async ({ raw }) => {
      const { ttlMs } = await raw.renewLease(check.leaseId(id, "id"), check.call(options, "options"));
      return { id, ttlMs };
    });
  }

  /**
   * Ends a lease, and deletes all its keys in one revision.
   *
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the write got no response. It may take effect, even later.
   * @throws `SYNOD_ERR_UNREACHABLE` or another `retryable` error, if the call timed out and nothing was changed.
   * @throws `SYNOD_ERR_NO_SUCH_LEASE` if the lease has already ended.
   */
  revokeLease(id: string, options: CallOptions = {}): Promise<{ readonly revision: number; readonly deleted: number }> {
    return traceCall(this.#scope, "revokeLease", arguments, 2, async ({ raw }) => {
      const { revision, deleted } = await raw.revokeLease(check.leaseId(id, "id"), check.call(options, "options"));
      return { revision, deleted };
    });
  }

  /**
   * Returns a lease and its remaining time; `lease` is null if it has ended. With `keys`, also returns up to 10,000 of
   * its keys, and at most 1 MiB. `more` says that it has more.
   *
   * @throws `SYNOD_ERR_TIMEOUT` if the cluster does not answer in time.
   */
  lease(
    id: string,
    options: Omit<ReadOptions, "revision"> & OwnKeysOption & { readonly keys?: boolean } = {},
  ): Promise<{ readonly lease: LeaseStatus | null; readonly keys: readonly string[]; readonly more: boolean }> {
    return traceCall(this.#scope, "lease", arguments, 2, async ({ raw }) => {
      const { keys = false, ...checked } = check.lease(options, "options");
      const answer = await raw.read({ type: "lease", id: check.leaseId(id, "id"), keys }, checked);
      const shown = answer.keys.filter((key) => checked.ownKeys === true || !isOwnKey(key));
      return { lease: answer.lease && statusOf(answer.lease), keys: shown.map(keyText), more: answer.more };
    });
  }

  /**
   * Up to 10,000 leases that have not ended. `more` says that there are more.
   *
   * @throws `SYNOD_ERR_TIMEOUT` if the cluster does not answer in time.
   */
  leases(
    options: Omit<ReadOptions, "revision"> = {},
  ): Promise<{ readonly leases: readonly LeaseStatus[]; readonly more: boolean }> {
    return traceCall(this.#scope, "leases", arguments, 1, async ({ raw }) => {
      const { leases, more } = await raw.read({ type: "leases" }, check.leases(options, "options"));
      return { leases: leases.map(statusOf), more };
    });
  }

  /**
   * Deletes the history before `revision`, to free memory. That revision itself can still be read.
   *
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the write got no response. It may take effect, even later.
   * @throws `SYNOD_ERR_UNREACHABLE` or another `retryable` error, if the call timed out and nothing was changed.
   * @throws `SYNOD_ERR_COMPACTED` if the history is already compacted up to `revision`.
   * @throws `SYNOD_ERR_FUTURE_REVISION` if the store has not reached `revision`.
   */
  compact(revision: number, options: CallOptions = {}): Promise<void> {
    return traceCall(this.#scope, "compact", arguments, 2, async ({ raw }) => {
      const write = { type: "compact", revision: integer(revision, "revision") } as const;
      await raw.write(write, "compacted", check.call(options, "options"));
    });
  }

  /**
   * The status of the member that this client is connected to. It needs no quorum, so it can be stale.
   *
   * @throws `SYNOD_ERR_TIMEOUT` if the cluster does not answer in time.
   */
  status(options: CallOptions = {}): Promise<Status> {
    return traceCall(
      this.#scope,
      "status",
      arguments,
      1,
      ({ raw }) => raw.calls.run({ op: "status" }, check.call(options, "options")) as Promise<Status>,
    );
  }

  /**
   * Drains the client, and then closes it. It takes no new locks, ends its watches and registrations, and aborts the
   * signals of locks and leaders. A running tick may finish. It waits until all those functions have returned, or for
   * `timeoutMs`. Their locks and fenced clients work until then. Closing then takes at most 3 s, and fails open calls.
   *
   * Inside such a function, write `void close()`. With `await`, the function would wait for itself.
   *
   * An outage never rejects the call: the locks then expire with their TTL.
   *
   * @example
   *   process.on("SIGTERM", () => void client.close({ timeoutMs: 25_000 }));
   */
  async close(options: CloseOptions = {}): Promise<void> {
    refuseSurplus(arguments, 1);
    const { timeoutMs } = check.close(options, "options");
    if (timeoutMs !== undefined) this.#scope.coordination.lifeCycles.limitDrain(timeoutMs);
    await (this.#closed ??= inSpan(this.#scope, "close", undefined, () => closeScope(this.#scope)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function statusOf({ id, ttlMs, remainingMs }: RawLeaseStatus): LeaseStatus {
  return { id: leaseToText(id), ttlMs, remainingMs };
}
