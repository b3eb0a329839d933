import type { SynodError } from "../../base/errors/synod-error.ts";
import { EitherSignal } from "../../base/time/abort-signals.ts";
import type { WithLeaseId } from "../option-checks.ts";
import type { LockOptions } from "../options.ts";
import { endOfWork, type Scope } from "../scope.ts";
import { type LockHandle, lockHandle } from "./handles.ts";
import { withLock } from "./with-lock.ts";
import type { Work } from "./locked-task.ts";

/** Several locks that this process holds. If one is lost, the signal is aborted and the state is `lost`. */
export interface LocksHandle<Name extends string = string> extends Pick<LockHandle, "signal" | "state" | "confirm"> {
  /** The fencing token of each lock. */
  readonly tokens: Readonly<Record<Name, number>>;
  /** The guard of each lock, for `client.fenced`. */
  readonly guards: Readonly<Record<Name, LockHandle["guard"]>>;
}

type Taken = readonly (readonly [name: string, handle: LockHandle])[];

/**
 * Takes locks one inside the other, on the lease of the first. Every caller takes them in the order of their names, so
 * no callers can wait for each other in a circle.
 */
export async function withLocks<V, T>(
  scope: Scope<V>,
  names: readonly string[],
  work: (locks: LocksHandle, fenced: Scope<V>) => T | Promise<T>,
  options: WithLeaseId<LockOptions>,
): Promise<T> {
  const { clock } = scope.raw.calls;
  const sorted = names.toSorted();
  const endMs = clock.nowMs() + (options.waitMs ?? Infinity);
  // Ends the waits for the second and later locks when the caller aborts or the client closes. They are nested in the
  // first lock, and asking a lock's function to stop does not end its nested waits.
  using stop = new EitherSignal(endOfWork(scope), options.signal);
  let hasStarted = false;
  const takeNext = (outer: Scope<V>, taken: Taken, borrowed: Pick<typeof options, "lease"> = {}): T | Promise<T> => {
    const name = sorted[taken.length];
    if (name === undefined) {
      hasStarted = true;
      return work(locksHandle(taken, outer.ended), outer);
    }
    const inside: Work<V, T> = (lock, fenced) =>
      takeNext(fenced, [...taken, [name, lockHandle(lock, fenced)]], { lease: lock.lease.id });
    const wait = endMs === Infinity ? {} : { waitMs: Math.max(0, endMs - clock.nowMs()) };
    return withLock(outer, name, inside, { ...options, ...borrowed, ...wait, signal: stop.signal });
  };
  for (;;) {
    try {
      return await takeNext(scope, []);
    } catch (error) {
      if (hasStarted) throw error;
      stop.signal.throwIfAborted();
      // If one lock was lost while we waited for the others, start over on a new lease. Throw instead if the caller
      // supplied the lease, because we cannot replace it.
      if (options.lease !== undefined || (error as SynodError).code !== "SYNOD_ERR_LOCK_LOST") throw error;
    }
  }
}

function locksHandle(taken: Taken, signal: AbortSignal): LocksHandle {
  const handles = taken.map(([, handle]) => handle);
  return {
    signal,
    get state() {
      return handles.some(({ state }) => state === "lost") ? "lost" : (handles.at(-1) as LockHandle).state;
    },
    tokens: Object.fromEntries(taken.map(([name, { token }]) => [name, token])),
    guards: Object.fromEntries(taken.map(([name, { guard }]) => [name, guard])),
    confirm: async () => void (await Promise.all(handles.map((handle) => handle.confirm()))),
  };
}
