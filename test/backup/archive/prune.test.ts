import { expect, it, vi } from "vitest";
import { problemsOf, readCatalog } from "../../../src/backup/archive/catalog.ts";
import { ArchivedCluster, HOUR_MS, namesIn } from "./archived-cluster.ts";

const YEAR_MS = 365 * 24 * HOUR_MS;
/** Full backups at the hours 1, 4, 7 and 10 have the revisions 1, 5, 9 and 13. */
const TWELVE_HOURS = "BssBssBssBss";

/** Restores every revision that the archive offers, and returns the oldest. */
async function oldest(a: ArchivedCluster): Promise<number> {
  const { timelines } = await readCatalog(a.store);
  expect(timelines.flatMap(problemsOf)).toEqual([]);
  const first = timelines.find(({ cluster }) => cluster === a.cluster)?.ranges[0]?.start?.revision ?? 0;
  for (let revision = first; revision <= a.state.revision; revision++) await a.read({ revision, cluster: a.cluster });
  return first;
}

it("keeps the full backup and the log that the oldest point needs, and all other files", async () => {
  const a = new ArchivedCluster();
  await a.archive(TWELVE_HOURS);
  await a.store.put("by-hand.backup", new Uint8Array());
  expect([await a.keep(12), await oldest(a)]).toEqual([0, 1]);
  expect([await a.keep(6), await oldest(a)]).toEqual([3, 5]);
  expect([await a.keep(0), await oldest(a)]).toEqual([6, 13]);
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
  await expect(a.keep(3)).rejects.toThrow("killed");
  await Promise.allSettled(begun);
  expect(await oldest(a)).toBeLessThanOrEqual(9);
  await Promise.all([a.keep(3), a.keep(3), a.read()]);
  expect([await oldest(a), (await namesIn(a.store)).length]).toEqual([9, 6]);
});

const JUMPS = ["leader", "archiver"].flatMap((clock) => [YEAR_MS, -YEAR_MS].map((ms) => [clock, ms] as const));

it.each(JUMPS)("expires nothing early when the %s's clock jumps by %i ms and back", async (clock, jumpMs) => {
  const a = new ArchivedCluster();
  await a.archive("BssBss");
  for (const stepMs of [jumpMs, -jumpMs]) {
    if (clock === "leader") a.nowMs += stepMs;
    a.skewMs += clock === "leader" ? -stepMs : stepMs;
    await a.archive("sBs");
    expect(await a.keep(10)).toBe(0);
  }
  expect([await a.keep(1), await oldest(a)]).toEqual([10, 15]);
});

it("prunes after a long outage, and writes nothing for that", async () => {
  const a = new ArchivedCluster();
  await a.archive(TWELVE_HOURS);
  a.nowMs += 48 * HOUR_MS;
  vi.spyOn(a.store, "put").mockRejectedValue(new Error("full"));
  expect([await a.keep(12), await oldest(a), (await a.store.list()).size]).toEqual([9, 13, 2]);
});

it("keeps the newest intact backup with its log", async () => {
  const a = new ArchivedCluster();
  a.corrupt((await a.archive(TWELVE_HOURS))[9]);
  expect([await a.keep(0), await oldest(a)]).toEqual([6, 9]);
});

it("prunes another timeline only while a person's choice holds, and never its end", async () => {
  const a = new ArchivedCluster();
  await a.archive("BsBs");
  const b = await a.successor("b", 5);
  await b.archive(TWELVE_HOURS);
  await b.keep(0);
  expect(await oldest(a)).toBe(1);
  await b.choose();
  await a.archive("s");
  expect(await b.keep(0)).toBe(0);
  await b.choose();
  await a.choose();
  expect(await b.keep(0)).toBe(0);
  await b.choose();
  expect([await b.keep(0), await oldest(a)]).toEqual([2, 3]);
});
