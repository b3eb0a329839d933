import { expect, it, vi } from "vitest";
import { problemsOf, readCatalog } from "../../../src/backup/archive/catalog.ts";
import { prune } from "../../../src/backup/archive/prune.ts";
import { ArchivedCluster, HOUR_MS, namesIn } from "./archived-cluster.ts";

const YEAR_MS = 365 * 24 * HOUR_MS;
/** Full backups at the hours 1, 4, 7 and 10 have the revisions 1, 5, 9 and 13. */
const TWELVE_HOURS = "BssBssBssBss";

function keep({ store, cluster, nowMs }: ArchivedCluster, hours: number): Promise<number> {
  return prune(store, { cluster, nowMs, retentionMs: hours * HOUR_MS });
}

/** Restores every revision that the archive offers, and returns the oldest. */
async function oldest(a: ArchivedCluster): Promise<number> {
  const { histories } = await readCatalog(a.store);
  expect(histories.flatMap(problemsOf)).toEqual([]);
  const first = histories.find(({ cluster }) => cluster === a.cluster)?.chains[0]?.start?.revision ?? 0;
  for (let revision = first; revision <= a.state.revision; revision++) await a.read({ revision, cluster: a.cluster });
  return first;
}

it("keeps the full backup and the log that the oldest point needs, and all other files", async () => {
  const a = new ArchivedCluster();
  await a.archive(TWELVE_HOURS);
  await a.store.put("by-hand.backup", new Uint8Array());
  expect([await keep(a, 12), await oldest(a)]).toEqual([0, 1]);
  expect([await keep(a, 6), await oldest(a)]).toEqual([3, 5]);
  expect([await keep(a, 0), await oldest(a)]).toEqual([6, 13]);
  expect(await namesIn(a.store)).toContain("by-hand.backup");
});

it.each([0, 1, 2, 3, 4, 5])("leaves a sound archive when delete %i fails, and two more runs finish", async (step) => {
  const a = new ArchivedCluster();
  await a.archive(TWELVE_HOURS);
  const remove = a.store.remove.bind(a.store);
  const begun: Promise<void>[] = [];
  vi.spyOn(a.store, "remove").mockImplementation((name) => {
    begun.push(begun.length === step ? Promise.reject(new Error("killed")) : remove(name));
    return begun.at(-1) as Promise<void>;
  });
  await expect(keep(a, 3)).rejects.toThrow("killed");
  await Promise.allSettled(begun);
  expect(await oldest(a)).toBeLessThanOrEqual(9);
  await Promise.all([keep(a, 3), keep(a, 3), a.read()]);
  expect([await oldest(a), (await namesIn(a.store)).length]).toEqual([9, 6]);
});

it.each([YEAR_MS, -YEAR_MS])("expires nothing early when the clock jumps by %i ms and back", async (jumpMs) => {
  const a = new ArchivedCluster();
  await a.archive("BssBss");
  for (const stepMs of [jumpMs, -jumpMs]) {
    a.nowMs += stepMs;
    await a.archive("Bss");
    expect(await keep(a, 9)).toBe(0);
  }
  expect([await keep(a, 1), await oldest(a)]).toEqual([9, 13]);
});

it("deletes nothing in favor of a damaged backup", async () => {
  const a = new ArchivedCluster();
  const path = a.damage((await a.archive(TWELVE_HOURS))[3]);
  await expect(keep(a, 6)).rejects.toThrow(path);
  expect(await oldest(a)).toBe(1);
});

it("keeps the end of an ancestor, and everything of a successor or a stranger", async () => {
  const a = new ArchivedCluster();
  await a.archive("BsBs");
  const b = await a.successor("b", 5);
  const c = new ArchivedCluster(a.store, "c");
  for (const each of [b, c]) await each.archive(TWELVE_HOURS);
  const d = await b.successor("d", b.state.revision);
  const [first] = await d.archive(TWELVE_HOURS);
  b.nowMs = d.nowMs;
  await keep(b, 0);
  expect([await oldest(a), await oldest(c), await oldest(d)]).toEqual([3, 1, first?.revision]);
});
