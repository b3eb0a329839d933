import * as fc from "fast-check";
import { expect, it } from "vitest";
import { assign, type Candidate } from "../../../src/client/coordination/partition-assignment.ts";

type Owners = ReadonlyMap<string, number>;

const numbers = (length: number): number[] => Array.from({ length }, (_, index) => index);
const equalWorkers = (ids: number[], count: number): Candidate<number>[] =>
  ids.map((id) => ({ id, partitions: numbers(count).map(String), stayed: true }));
const next = (workers: Candidate<number>[], owners: Owners): Owners =>
  new Map([...assign(workers, owners)].flatMap(([id, share]) => share.map((partition) => [partition, id] as const)));
const moved = (before: Owners, after: Owners): string[] =>
  [...before.keys()].filter((partition) => before.get(partition) !== after.get(partition));
const shareOf = (owners: Owners, id: number): string[] => [...owners.keys()].filter((each) => owners.get(each) === id);

/** Some of these owners are not among the workers. */
const anyOwners = fc
  .array(fc.nat(9), { maxLength: 40, size: "max" })
  .map((ids): Owners => new Map(ids.map((id, partition) => [String(partition), id])));
const anyIds = fc.shuffledSubarray(numbers(8), { minLength: 2 });
const anyCount = fc.integer({ min: 1, max: 40 });
const RUNS = { numRuns: 200 };

it("balances equal lists, and keeps as many owners as any balanced assignment can", async () => {
  const property = fc.property(anyIds, anyCount, anyOwners, (ids, count, owners) => {
    const after = next(equalWorkers(ids, count), owners);
    const least = Math.floor(count / ids.length);
    for (const id of ids) expect([least, least + 1]).toContain(shareOf(after, id).length);
    const mostKept = ids
      .map((id) => shareOf(owners, id).filter((partition) => Number(partition) < count).length)
      .sort((left, right) => right - left)
      .reduce((sum, owned, rank) => sum + Math.min(owned, rank < count % ids.length ? least + 1 : least), 0);
    expect(moved(after, owners)).toHaveLength(count - mostKept);
  });
  await fc.assert(property, RUNS);
});

it.each(["joins", "leaves"])("moves only the share of a worker that %s, also while owners drain", async (event) => {
  const property = fc.property(anyIds, anyCount, anyOwners, fc.gen(), (ids, count, owners, pick) => {
    const id = pick(fc.constantFrom, ...ids) as number;
    const all = equalWorkers(ids, count);
    const others = all.filter((worker) => worker.id !== id);
    const [earlier, later] = event === "joins" ? [others, all] : [all, others];
    const before = next(earlier, owners);
    const after = next(later, before);
    const moving = moved(before, after);
    expect(moving.toSorted()).toEqual(shareOf(event === "joins" ? after : before, id).sort());
    const midway = new Map(before);
    for (const partition of moving) {
      const stage = pick(fc.constantFrom, "draining", "free", "taken");
      if (stage === "free") midway.delete(partition);
      if (stage === "taken") midway.set(partition, after.get(partition) as number);
    }
    expect(moved(midway, next(later, midway))).toEqual(moved(midway, after));
  });
  await fc.assert(property, RUNS);
});

it("gives a new worker only partitions that have no owner, and that no worker that has stayed can take", async () => {
  const property = fc.property(anyIds, anyCount, anyOwners, fc.nat(4), (ids, count, owners, stayers) => {
    const workers = equalWorkers(ids, count).map((worker) => ({ ...worker, stayed: worker.id < stayers }));
    const after = next(workers, owners);
    expect(after.size).toBe(count);
    for (const partition of moved(after, owners)) {
      if (workers.some(({ stayed }) => stayed)) expect(after.get(partition)).toBeLessThan(stayers);
      else expect(ids).not.toContain(owners.get(partition));
    }
  });
  await fc.assert(property, RUNS);
});

it("gives each partition of different lists to one worker that lists it, in any order, and then rests", async () => {
  const anyLists = fc.array(fc.shuffledSubarray(numbers(30).map(String)), { maxLength: 8 });
  const property = fc.property(anyLists, anyOwners, (lists, owners) => {
    const workers = lists.map((partitions, id) => ({ id, partitions, stayed: id % 3 > 0 }));
    const shares = assign(workers, owners);
    expect([...shares.values()].flat().sort()).toEqual([...new Set(lists.flat())].sort());
    for (const [id, share] of shares) expect(lists[id]).toEqual(expect.arrayContaining(share));
    const sorted = workers.map((worker) => ({ ...worker, partitions: worker.partitions.toSorted() }));
    expect(assign(sorted, new Map([...owners].reverse()))).toEqual(shares);
    const after = next(workers, owners);
    expect(moved(after, next(workers, after))).toEqual([]);
  });
  await fc.assert(property, RUNS);
});
