import type { LeaseId } from "../../api/types.ts";
import { lockNameOf } from "../../store/locks/lock-keys.ts";
import { limitOf, partOf, type RecipePart } from "../../store/locks/recipe-names.ts";

/** How many other locks on the same lease are listed for one lock. Thousands of locks can share a lease. */
const MAX_COMPANIONS = 10;
const inNaturalOrder = new Intl.Collator("en", { numeric: true }).compare;

interface Leased {
  readonly key: Uint8Array | string;
  readonly lease: LeaseId;
  readonly createRevision: number;
}

/** The queue of one lock. */
export interface Queue<T> {
  readonly lock: string;
  /** Set if the lock belongs to a semaphore or to a group of workers. */
  readonly part: RecipePart | null;
  /** How many contenders may hold the lock at once. */
  readonly limit: number;
  /** The holders, and then the waiters. */
  readonly contenders: readonly T[];
  readonly holders: readonly T[];
  readonly waiters: readonly T[];
}

/**
 * Groups lock keys into one queue per lock, sorted by name. Skips a lock unless `isCovered` confirms that `items` has
 * all keys of its prefix, because without the holder's key a waiter would seem to hold the lock.
 */
export function queuesIn<T extends Leased>(items: readonly T[], isCovered: (prefix: string) => boolean): Queue<T>[] {
  const queues = [...Map.groupBy(items, ({ key, lease }) => lockNameOf(key, lease))].flatMap(([lock, contenders]) =>
    lock !== null && isCovered(`${lock}/`) ? queueOf(lock, contenders) : [],
  );
  return queues.sort((a, b) => inNaturalOrder(a.lock, b.lock));
}

/** Splits all contenders of one lock into its holders and its waiters. */
export function queueOf<T extends Leased>(lock: string, items: readonly T[]): Queue<T> {
  const part = partOf(lock);
  const limit = limitOf(lock);
  const contenders = items.toSorted((a, b) => a.createRevision - b.createRevision);
  return { lock, part, limit, contenders, holders: contenders.slice(0, limit), waiters: contenders.slice(limit) };
}

/** Returns a function that lists up to `MAX_COMPANIONS` other plain locks on a lease, as `withLocks` takes them. */
export function companionsIn(queues: readonly Queue<Leased>[]): (lock: string, lease: LeaseId) => string[] {
  const locks = new Map<LeaseId, Set<string>>();
  for (const { lock, contenders } of queues.filter(({ part }) => part === null)) {
    for (const { lease } of contenders) {
      const names = locks.get(lease) ?? new Set();
      if (names.size <= MAX_COMPANIONS) locks.set(lease, names.add(lock));
    }
  }
  return (lock, lease) => [...(locks.get(lease) ?? [])].filter((other) => other !== lock).slice(0, MAX_COMPANIONS);
}
