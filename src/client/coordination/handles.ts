import { leaseToText } from "../../store/leases/lease-text.ts";
import { refuseSurplus, text } from "../../base/input/checks.ts";
import * as check from "../option-checks.ts";
import type { CallOptions, SignalOption } from "../options.ts";
import { orAborted } from "../../base/time/abort-signals.ts";
import { trace } from "../error-context.ts";
import type { Scope } from "../scope.ts";
import { inCallSpan, type Tracer } from "../tracing.ts";
import type { KeptLease } from "./lease-keep-alive.ts";
import type { HoldState } from "./life-cycle.ts";
import type { Lock } from "./held-lock.ts";
import type { RegisteredKey } from "./registration.ts";
import type { HeldScope } from "./locked-task.ts";

// Callers get locks, leases and registrations as plain objects, which print readably and can be destructured.

/** A lock that this process holds. */
export interface LockHandle {
  /**
   * Aborted when the work must stop: the lock is lost, the call's signal is aborted, or the client closes. A job of
   * `oncePerTick` may finish, so only a lost lock or the timeout of `close` aborts its signal.
   */
  readonly signal: AbortSignal;
  /** The state at this moment. Read it from the handle each time, because destructuring copies it. */
  readonly state: HoldState;
  /** The fencing token. Each later holder has a higher one. Give it to other systems that can refuse a lower one. */
  readonly token: number;
  /** Lets another process write under this lock, with `client.fenced(guard)`. Its key includes any namespace. */
  readonly guard: { readonly key: string; readonly token: number };
  /**
   * Asks the cluster, and resolves if the lock is still held. If the cluster does not answer, it resolves only while
   * the lock's lease cannot have expired. While the client may not read the lock's key, it waits, for one TTL at most.
   * Call it right before an effect that no token can fence, such as sending an e-mail.
   *
   * @throws `SYNOD_ERR_LOCK_LOST` if the lock is lost or released.
   */
  confirm(): Promise<void>;
  /**
   * Changes the value that `leader` returns. The fencing token stays the same.
   *
   * @throws `SYNOD_ERR_LOCK_LOST` if the lock is lost or released.
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the write got no response. It may take effect, even later.
   * @throws `SYNOD_ERR_UNREACHABLE` or another `retryable` error, if the call timed out and nothing was changed.
   */
  proclaim(value: string, options?: CallOptions): Promise<void>;
}

/** Builds the public handle of a lock. Extend it with `Object.assign`, because a spread would freeze `state`. */
export function lockHandle<V>(lock: Lock, { ended, task, tracer }: HeldScope<V>): LockHandle {
  return {
    signal: ended,
    get state() {
      return task.state;
    },
    token: lock.token,
    guard: { key: lock.key, token: lock.token },
    confirm: () => inCallSpan(tracer, "lock.confirm", lock.name, () => lock.verify()),
    async proclaim(value, options = {}) {
      refuseSurplus(arguments, 2);
      await inCallSpan(tracer, "lock.proclaim", lock.name, () =>
        lock.proclaim(text(value, "value"), check.call(options, "options")),
      );
    },
  };
}

/** A lease that this process renews. Keys that are written with its `id` vanish when the process dies. */
export interface Lease extends AsyncDisposable {
  readonly id: string;
  readonly ttlMs: number;
  /**
   * Aborted when the lease is lost or closed, at least a tenth of its TTL before it can expire. If somebody else
   * revokes it, the next renewal finds that out.
   */
  readonly signal: AbortSignal;
  /**
   * Ends the lease and deletes its keys. Never rejects: during an outage, it resolves after 3 s, and the client keeps
   * trying for up to one TTL. If locks share the lease, it only aborts their signals. The lease then ends when their
   * functions have returned.
   */
  close(): Promise<void>;
}

export function leaseHandle(lease: KeptLease, tracer: Tracer | undefined): Lease {
  const id = leaseToText(lease.id);
  const close = (): Promise<void> => inCallSpan(tracer, "lease.close", id, () => lease.close());
  return { id, ttlMs: lease.ttlMs, signal: lease.closing, close, [Symbol.asyncDispose]: close };
}

/**
 * A key that exists while this process lives. It vanishes after its TTL when the process dies or is cut off. It comes
 * back after an outage, and when somebody has deleted it.
 *
 * A later registration of the same key takes it over. This one then warns with `SYNOD_ERR_KEY_TAKEN`, and is `lost`
 * until the other has ended.
 */
export interface Registration<Value = string> extends AsyncDisposable {
  readonly key: string;
  readonly state: HoldState;
  /** Whether the key is known to exist, and to belong to this registration. */
  readonly registered: boolean;
  /**
   * Changes the value. If the key is lost just now, it comes back with the new value.
   *
   * @throws `SYNOD_ERR_CLOSED` if the registration has ended.
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the write got no response. It may take effect, even later.
   * @throws `SYNOD_ERR_UNREACHABLE` or another `retryable` error, if the call timed out and nothing was changed.
   */
  update(value: Value, options?: SignalOption): Promise<void>;
  /** Deletes the key. Never rejects: during an outage, the client keeps trying for up to one TTL. */
  close(): Promise<void>;
}

export function registrationHandle<V>(kept: RegisteredKey, key: string, { format, tracer }: Scope<V>): Registration<V> {
  const close = (): Promise<void> => inCallSpan(tracer, "registration.close", kept.name, () => kept.close());
  return {
    key,
    get state() {
      return kept.state;
    },
    get registered() {
      return kept.registered;
    },
    async update(value, options = {}) {
      try {
        refuseSurplus(arguments, 2);
        const { signal } = check.signalOnly(options, "options");
        signal?.throwIfAborted();
        await inCallSpan(tracer, "registration.update", kept.name, () =>
          orAborted(kept.update(format.encode(value, "value")), signal),
        );
      } catch (error) {
        throw trace(error, key);
      }
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}
