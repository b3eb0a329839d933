// Turns the answers to a query of the type `locks` into locks, for `synod locks`, the console and the HTTP API.
import { lockNameOf } from "../store/locks/lock-keys.ts";
import { limitOf, partOf } from "../store/locks/recipe-names.ts";
import type { ListedContender } from "../store/queries.ts";
import type { LeaseId } from "../store/records.ts";

/** How many other locks on the same lease are listed for one lock. Thousands of locks can share a lease. */
const MAX_COMPANIONS = 10;
const inNaturalOrder = new Intl.Collator("en", { numeric: true }).compare;

export interface ListedLock {
  /**
   * The lock's internal name, as it appears in its keys. For a semaphore or a partition, it differs from `title.name`.
   */
  readonly lock: string;
  /** The name and kind that users know. A semaphore has a `limit`. */
  readonly title: {
    readonly name: string;
    readonly kind: "lock" | "semaphore" | "partition" | "worker";
    readonly limit?: number;
    readonly partition?: string;
  };
  readonly holders: readonly ListedContender[];
  readonly waiters: readonly ListedContender[];
  /** The number of contenders, including those that were not listed. */
  readonly count: number;
}

/** Groups the contenders from one or more pages by their locks. */
export function locksOf(contenders: readonly ListedContender[]): ListedLock[] {
  return [...Map.groupBy(contenders, ({ key }) => lockNameOf(key) as string)].map(([lock, queue]) => {
    const [{ name = lock, kind = "lock", id = "" } = {}, limit] = [partOf(lock) ?? undefined, limitOf(lock)];
    return {
      lock,
      title:
        kind === "limit"
          ? { name, kind: "semaphore", limit }
          : { name, kind, ...(kind === "partition" && { partition: id }) },
      holders: queue.filter(({ place }) => place < limit),
      waiters: queue.filter(({ place }) => place >= limit),
      count: queue[0]?.count ?? 0,
    };
  });
}

export function byName(left: ListedLock, right: ListedLock): number {
  return inNaturalOrder(left.lock, right.lock);
}

/** Returns a function that lists up to `MAX_COMPANIONS` other plain locks on a lease, as `withLocks` takes them. */
export function companionsIn(all: readonly ListedLock[]): (lock: string, lease: LeaseId) => string[] {
  const locks = new Map<LeaseId, Set<string>>();
  for (const { lock, holders, waiters } of all.filter(({ title }) => title.kind === "lock")) {
    for (const { lease } of [...holders, ...waiters]) {
      const names = locks.get(lease) ?? new Set();
      if (names.size <= MAX_COMPANIONS) locks.set(lease, names.add(lock));
    }
  }
  return (lock, lease) => [...(locks.get(lease) ?? [])].filter((other) => other !== lock).slice(0, MAX_COMPANIONS);
}
