import { expect, it } from "vitest";
import { candidatesOf, standingOf } from "../../../src/backup/archive/choose-timeline.ts";
import { ArchivedCluster, hour, HOUR_MS, START_MS } from "./archived-cluster.ts";

async function archived(script: string, beside?: ArchivedCluster, digit?: string): Promise<ArchivedCluster> {
  const cluster = new ArchivedCluster(beside?.store, digit);
  await cluster.archive(script);
  return cluster;
}

const candidates = async (one: ArchivedCluster) => candidatesOf((await one.listed())[0]).map(({ id }) => id[0]);
const areDefault = (...all: ArchivedCluster[]) =>
  Promise.all(all.map(async (each) => standingOf(...(await each.listed())).isChosen));

it("restores an empty cluster instead of a full one only after a person's choice, and both know it", async () => {
  const full = await archived("Bs");
  const empty = await archived("B", full, "b");
  expect(await areDefault(full, empty)).toEqual([true, false]);
  await empty.choose();
  expect([await candidates(full), await areDefault(full, empty)]).toEqual([["b"], [false, true]]);
});

it("forgets a choice whose timeline is gone", async () => {
  const a = await archived("Bs");
  const b = new ArchivedCluster(a.store, "b");
  const files = await b.archive("Bs");
  await b.choose();
  for (const { name } of files) await a.store.remove(name);
  await archived("Bs", a, "c");
  expect(await candidates(a)).toEqual(["a", "c"]);
});

it("prunes no timeline that a person has replaced with a third one", async () => {
  const a = await archived("BsBs");
  await (await archived("Bs", a, "b")).choose();
  const c = await archived("Bs", a, "c");
  c.nowMs += 99 * HOUR_MS;
  expect(await c.keep(0)).toBe(0);
});

it("takes an end in another archive for no end here, although an unrelated cluster has its revision", async () => {
  const b = await (await archived("Bsss")).successor("b", 2);
  const copy = await archived("Bs");
  await archived("Bsss", copy, "c");
  await Object.assign(new ArchivedCluster(copy.store, "b"), { state: b.state, origin: b.origin }).backup();
  expect(await candidates(copy)).toEqual(["a", "c", "b"]);
});

it("lets a recovery succeed its ancestor, unless that has two timelines", async () => {
  const a = await archived("Bss");
  const recovered = await a.successor("b");
  const { archive: _, ...origin } = recovered.origin;
  await recovered.backup({ origin });
  await archived("Bss", a, "0");
  expect(await candidates(a)).toEqual(["0", "b"]);
  expect((await a.read({ cluster: recovered.cluster, revision: 3 })).timeline).toBe(a.cluster);
  await Object.assign(new ArchivedCluster(a.store), { timelineNumber: 2 }).archive("Bs");
  expect(await candidates(a)).toEqual(["0", "a", "a", "b"]);
});

it("asks for the id if a cluster and its ancestor both have a time", async () => {
  const a = await archived("Bsss");
  a.nowMs = START_MS + 2.5 * HOUR_MS;
  const b = await a.successor("b", 3);
  await b.archive("Bs");
  await expect(a.read(hour(3.2))).rejects.toThrow("Several timelines have that point");
  for (const { cluster } of [a, b]) expect((await a.read({ ...hour(3.2), cluster })).timeline).toBe(cluster);
  expect((await a.read({ ...hour(2.2), cluster: b.cluster })).timeline).toBe(a.cluster);
});

it.each([[[{ token: "new", may: "read" }]], [undefined]])(
  "gives a point of an ancestor the rules %j of its successor, or else its own",
  async (rules) => {
    const [a, old] = [new ArchivedCluster(), [{ token: "old", may: "read" }]];
    await a.write().backup({ rules: old });
    await (await a.successor("b")).backup({ rules });
    expect((await a.read({ revision: 2 })).facts.rules).toEqual(rules ?? old);
  },
);
