import { hasCode, SynodError } from "../../base/errors/synod-error.ts";
import { ERRORS, type ErrorCode } from "../../base/errors/table.ts";
import { badRequest, boolean } from "../../base/input/checks.ts";
import { atMost, pause } from "../../base/time/clock.ts";
import { isDenial } from "../open-socket.ts";
import { KeyMonitor } from "./key-monitor.ts";
import { Contender } from "./lock-waiter.ts";
import { EitherSignal, orAborted } from "../../base/time/abort-signals.ts";
import { END_TIMEOUT_MS, KeptLease, type LeaseContext } from "./lease-keep-alive.ts";
import type { LeaseOptions, LockOptions } from "../options.ts";
import { MAX_CALLS } from "../send-and-retry.ts";
import { untilSuccess, type RetryOptions } from "../until-success.ts";

/** Pause before a contender that lost its place rejoins the queue, in milliseconds. */
const AGAIN_MS = 100;
/** How long to wait for the cluster when the caller does not wait for the lock, in milliseconds. */
const ANSWER_MS = 10_000;
/** How long an abandoned `acquire` waits for `cancelGrant`, and how long that keeps retrying in the background. */
const CANCEL_WAIT_MS = 1_000;
const CANCEL_RETRY_MS = 30_000;

export interface AcquireOptions extends Omit<LockOptions, "lease"> {
  readonly lease?: KeptLease;
  /** How many contenders may hold the name at once. Default: 1. */
  readonly limit?: number;
}

/** The position at the head of the queue for a lock or an election. */
export interface Place {
  readonly lease: KeptLease;
  readonly contender: Contender;
  /** Whether the caller supplied the lease. Such a lease is not revoked when the lock is released. */
  readonly shared: boolean;
}

/**
 * Queues a contender for a name, and resolves once it is first in line. Waits out any cluster outage: a contender whose
 * lease ended in the meantime rejoins at the back of the queue.
 */
export async function acquire(
  context: LeaseContext,
  name: string,
  { value = "", limit = 1, ...options }: AcquireOptions,
): Promise<Place> {
  // With an empty name, every key that begins with a slash would count as another contender.
  if (name === "")
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", "The name of a lock or an election must not be empty.");
  const { client, clock } = context;
  using wait = new Wait(context, options);
  const shared = options.lease !== undefined;
  const untilWanted = renewWhileGate(context, shared ? {} : options);
  for (;;) {
    const lease = options.lease ?? new KeptLease(context, options);
    const contender = new Contender(client, { name, limit, value, lease, shared, onlyIfFree: options.waitMs === 0 });
    const place = { lease, contender, shared };
    try {
      await untilFirst(context, place, wait, untilWanted);
      return place;
    } catch (error) {
      await giveUp(context, place);
      wait.signal.throwIfAborted();
      if (!isLoss(error) || (shared && !lease.held)) throw error;
    }
    await pause(clock, AGAIN_MS, wait.signal);
  }
}

/** Gives up a place, so that the next contender can have it. Never rejects. */
export async function giveUp(context: LeaseContext, place: Place): Promise<void> {
  const { clock } = context;
  const { lease, contender, shared } = place;
  if (!shared && contender.revision === 0) return atMost(clock, CANCEL_WAIT_MS, cancelGrant(context, place));
  // A lost lease is revoked too, because it may still exist and block the waiters. The caller does not wait for that,
  // because the cluster is probably unreachable.
  if (!shared && lease.keys.isEmpty) return lease.lost.aborted ? void lease.end() : lease.end();
  // If other locks have borrowed this lock's lease, `close` keeps it alive until the last of them is released.
  if (!shared) void lease.close();
  const leave = (): Promise<void> => contender.leave();
  const left = untilSuccess({ clock, signal: lease.lost }, leave)
    .catch(() => untilSuccess({ clock, signal: lease.closing, despiteDenials: true }, leave))
    .catch(() => lease.keys.free(contender.key))
    .then(() => void (lease.closing.aborted && lease.close()));
  // Wait only briefly for the lock's key to be deleted. The retries continue in the background, because the key would
  // otherwise block the lock for as long as the lease lives.
  await atMost(clock, END_TIMEOUT_MS, left);
}

/**
 * Revokes the lease of an abandoned attempt to take a lock, whose grant may still be in flight. A revocation could
 * overtake that grant and leave the lock taken for its TTL, so a second one follows once the grant cannot execute.
 */
async function cancelGrant({ client }: LeaseContext, { lease, contender }: Place): Promise<void> {
  lease.lose("The wait for the lock has ended.");
  if (!(await contender.mayHaveJoined)) return;
  void lease.end();
  await client
    .settleWrites({ timeoutMs: CANCEL_RETRY_MS })
    .then(() => lease.revoke())
    .catch(() => {});
}

async function untilFirst(
  context: LeaseContext,
  { contender, lease }: Place,
  wait: Wait,
  untilWanted: Gate,
): Promise<void> {
  const either = new EitherSignal(wait.signal, lease.lost);
  const { signal } = either;
  const retries = { ...wait.retries, signal };
  try {
    let isFirst = await untilSuccess(retries, async () => {
      await untilWanted(signal);
      return await context.joins.take("locks", MAX_CALLS, signal, () => contender.enter(signal));
    });
    if (!isFirst && wait.isNone) throw new SynodError("SYNOD_ERR_LOCK_HELD");
    if (!isFirst) wait.entered();
    while (!isFirst) {
      try {
        await untilSuccess(retries, () => contender.untilFirst(signal));
        isFirst = true;
      } catch (error) {
        if (!isDenial(error)) throw error;
        // Keep the place through a gap in the access rules, as long as a holder keeps its lock.
        await pause(context.clock, AGAIN_MS, signal);
        await new KeyMonitor(context, contender.key, lease.ttlMs).read(signal, (reading) => contender.seenAt(reading));
      }
    }
  } finally {
    either.end();
  }
  if (!lease.held) await orAborted(lease.confirm(), wait.signal);
}

/**
 * Grants a lease. Waits out any outage, and waits while `renewWhile` says that the lease should not be renewed.
 */
export function grantLease(context: LeaseContext, options: LeaseOptions, retries: RetryOptions): Promise<KeptLease> {
  const { signal } = retries;
  const untilWanted = renewWhileGate(context, options);
  return untilSuccess(retries, async () => {
    await untilWanted(signal);
    const lease = await KeptLease.grant(context, { ...options, signal });
    if (signal.aborted) void lease.end();
    return lease;
  });
}

/** Resolves once a lease may be granted. Rejects with the signal's reason. */
type Gate = (signal: AbortSignal) => Promise<void>;

/** Holds back a grant until `renewWhile` returns true. It warns only once of a `renewWhile` that throws. */
function renewWhileGate(context: LeaseContext, options: LeaseOptions): Gate {
  let hasWarned = false;
  const isWanted = async (): Promise<boolean> => {
    try {
      return options.renewWhile === undefined || boolean(await options.renewWhile(), "Its result");
    } catch (error) {
      if (!hasWarned) context.onRetry(badRequest(`The client waits until renewWhile returns true. ${String(error)}`));
      hasWarned = true;
      return false;
    }
  };
  return async (signal) => {
    while (!(await isWanted()) && !signal.aborted) await pause(context.clock, AGAIN_MS, signal);
    signal.throwIfAborted();
  };
}

/**
 * Whether the error means that a contender has lost its place, and can rejoin the lock's queue. `LEASE_EXISTS` counts:
 * an attempt with an unknown outcome granted the lease, and somebody has deleted the key since.
 */
function isLoss(error: unknown): boolean {
  return hasCode(error, "SYNOD_ERR_LOCK_LOST", "SYNOD_ERR_NO_SUCH_LEASE", "SYNOD_ERR_LEASE_EXISTS");
}

/** The timeout for an acquisition, and the error to throw when it expires. */
class Wait implements Disposable {
  readonly retries: RetryOptions;
  /** Whether the caller takes only a free lock. */
  readonly isNone: boolean;
  readonly #over: EitherSignal;
  readonly #cancelTimeout: () => void;
  /**
   * The error to throw if the wait for the lock times out. Often only a code, because creating an error with its stack
   * trace takes longer than acquiring a free lock.
   */
  #failure: SynodError | ErrorCode = "SYNOD_ERR_TIMEOUT";

  constructor({ client, clock, closed, onRetry }: LeaseContext, { waitMs, signal }: AcquireOptions) {
    this.isNone = waitMs === 0;
    this.#over = new EitherSignal(closed, signal);
    const onTimeout = (): void => {
      const failure = this.#failure;
      if (typeof failure !== "string") return this.#over.abort(failure);
      this.#over.abort(new SynodError(failure, ERRORS[failure].meaning + client.explainDelay()));
    };
    const cancel = waitMs === undefined ? () => {} : clock.schedule(waitMs === 0 ? ANSWER_MS : waitMs, onTimeout);
    this.#cancelTimeout = cancel;
    const waitOut = (error: SynodError): void => {
      this.#failure = error;
      onRetry(error);
    };
    this.retries = { clock, signal: this.#over.signal, onRetry: waitOut };
  }

  /** Aborted when the wait is over. */
  get signal(): AbortSignal {
    return this.retries.signal;
  }

  /** Called once the contender is queued. From now on, a timeout means that somebody else holds the lock. */
  entered(): void {
    this.#failure = "SYNOD_ERR_LOCK_HELD";
  }

  [Symbol.dispose](): void {
    this.#cancelTimeout();
    this.#over.end();
  }
}
