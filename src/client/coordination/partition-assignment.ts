/** A worker, as the assignment sees it. */
export interface Candidate<Id> {
  readonly id: Id;
  /** The partitions that the worker can run. Their order does not matter. */
  readonly partitions: readonly string[];
  readonly stayed?: boolean;
}

interface Share<Id> extends Candidate<Id> {
  readonly listed: ReadonlySet<string>;
  /** The worker's partitions. Those that it already runs come first, so rebalancing moves them last. */
  readonly assigned: string[];
}

/**
 * Gives each listed partition to one worker that lists it. The result depends only on the arguments, so workers that
 * read the same revision agree. Ties go by the order of `workers`.
 *
 * A partition leaves its owner only for a worker that has stayed, and has at least two fewer. With equal lists, counts
 * then differ by at most one, and no such assignment moves fewer partitions. A new worker may be dead already, so it
 * gets a free partition only if no worker that has stayed lists it.
 */
export function assign<Id>(
  workers: readonly Candidate<Id>[],
  owners: ReadonlyMap<string, Id | null>,
): Map<Id, string[]> {
  const lists = new Map([...new Set(workers.map(({ partitions }) => partitions))].map((list) => [list, new Set(list)]));
  const shares = workers.map((each): Share<Id> => ({
    ...each,
    listed: lists.get(each.partitions) as Set<string>,
    assigned: [],
  }));
  const free: { readonly partition: string; readonly able: readonly Share<Id>[] }[] = [];
  for (const partition of [...new Set([...lists.keys()].flat())].sort()) {
    const ownerId = owners.get(partition);
    const owner = shares.find(({ id, listed }) => id === ownerId && listed.has(partition));
    if (owner === undefined) {
      const able = shares.filter(({ listed }) => listed.has(partition));
      const stayers = able.filter(({ stayed }) => stayed);
      free.push({ partition, able: stayers.length > 0 ? stayers : able });
    } else owner.assigned.push(partition);
  }
  // Give each free partition to the least loaded worker that lists it, starting with those that the fewest list.
  for (const { partition, able } of free.sort((left, right) => left.able.length - right.able.length))
    able.reduce((least, share) => (surplus(share, least) < 0 ? share : least)).assigned.push(partition);
  // Rebalance. The loop ends, because each move lowers the sum of the workers' squared partition counts.
  while (moveOne(shares));
  return new Map(shares.map(({ id, assigned }) => [id, assigned]));
}

/** Moves a partition from the busiest worker that can hand one over. Returns false if none can. */
function moveOne<Id>(shares: readonly Share<Id>[]): boolean {
  const ascending = shares.toSorted(surplus);
  const takers = ascending.filter(({ stayed }) => stayed);
  for (const giver of ascending.toReversed()) {
    for (const taker of takers) {
      if (surplus(giver, taker) < 2) break;
      const index = giver.assigned.findLastIndex((partition) => taker.listed.has(partition));
      if (index === -1) continue;
      taker.assigned.push(...giver.assigned.splice(index, 1));
      return true;
    }
  }
  return false;
}

function surplus<Id>(share: Share<Id>, other: Share<Id>): number {
  return share.assigned.length - other.assigned.length;
}
