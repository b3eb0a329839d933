import { mkdirSync } from "node:fs";
import { describe, expect, it, vi } from "vitest";
import { isEmptyArchive, readBackup } from "../../../src/backup/archive/backup-location.ts";
import { problemsOf, readCatalog } from "../../../src/backup/archive/catalog.ts";
import { ArchivedCluster, hour, HOUR_MS, namesIn, START_MS, TestDirectory } from "./archived-cluster.ts";

const refusal = (message: RegExp | string, code = "SYNOD_ERR_NO_RESTORE_POINT") => ({
  code,
  message: expect.stringMatching(message),
});

async function archived(script: string): Promise<ArchivedCluster> {
  const cluster = new ArchivedCluster();
  await cluster.archive(script);
  return cluster;
}

describe("the points of one cluster", () => {
  it.each([
    [{ revision: 2 }, /restore: revision 3 \S+ Nothing/],
    [hour(0.5), /restore: revision 3 \S+ Nothing/],
    [{ revision: 6 }, /revision 5 .* and revision 7 /],
    [hour(2.5), /revision 5 .* and revision 7 /],
    [hour(99), /restore: revision 9 /],
    [{ revision: 10 }, /restore: revision 9 /],
  ])("refuses %j outside the ranges, and names the nearest", async (point, nearest) => {
    await expect((await archived("-Bs-Bs")).read(point)).rejects.toMatchObject(refusal(nearest));
  });

  it("chooses the last state that was logged by a time", async () => {
    const a = await archived("-Bs-Bs");
    const found = await Promise.all([1, 1.9, 2, 3, 4].map((hours) => a.read(hour(hours))));
    expect(found.map(({ revision }) => revision)).toEqual([3, 3, 5, 7, 9]);
  });

  it("finds the time of a first full backup that came after the first segment", async () => {
    expect((await (await archived("ss-Bs")).read(hour(3.5))).revision).toBe(7);
    const a = await archived("s-B");
    await a.write().segment(2);
    expect((await a.read(hour(2.5))).revision).toBe(5);
  });

  it("orders by slot when the clock jumps back, and refuses a time that occurs twice", async () => {
    const a = await archived("Bsss");
    a.nowMs -= 3 * HOUR_MS;
    await a.archive("s");
    expect([(await a.read()).revision, (await a.read(hour(1.5))).revision]).toEqual([9, 1]);
    await expect(a.read(hour(2.5))).rejects.toMatchObject(refusal("may mean revision 3 or 9"));
  });

  it("refuses a time after which the clock went back for good", async () => {
    const a = await archived("B");
    a.write().nowMs -= 1_000;
    await a.write().segment();
    await expect(a.read(hour(2))).rejects.toMatchObject(refusal("does not cover the time"));
  });

  it("finds each millisecond inside one segment, however late that was stored", async () => {
    const a = await archived("B");
    for (let done = 0; done < 22; done++) a.write().nowMs += 2;
    await a.segment();
    for (let ms = 0; ms <= 42; ms++)
      expect((await a.read({ timeMs: START_MS + 2 * HOUR_MS + ms })).revision).toBe(2 + Math.floor(ms / 2));
  });

  it.each([
    ["Bsss", 2, 7, "the files for slots 3 to 4"],
    ["BssBs", 2, 4, "the files for slots 3 to 4"],
    ["Bss-Bs", 2, 4, "the files for slots 3 to 4"],
    ["Bs-Bs", 2, 7, "the files for slots 3 to 4"],
    ["Bss", 0, 5, "the full backup before slot 1"],
  ])("tells a gap in %s from the loss of file %i", async (script, lost, revision, missing) => {
    const a = new ArchivedCluster();
    const files = await a.archive(script);
    const problems = async () => (await readCatalog(a.store)).timelines.flatMap(problemsOf);
    expect(await problems()).toEqual([]);
    await a.store.remove(files[lost]?.name ?? "");
    expect(await problems()).toEqual([expect.stringContaining(missing)]);
    await expect(a.read({ revision })).rejects.toMatchObject(refusal(missing, "SYNOD_ERR_BAD_BACKUP"));
  });

  it("never ends early at a lost file", async () => {
    const a = new ArchivedCluster();
    const [, , lost] = await a.archive("Bsss");
    await a.store.remove(lost?.name ?? "");
    await expect(a.read()).rejects.toMatchObject(refusal("can restore: revision 3 ", "SYNOD_ERR_BAD_BACKUP"));
  });

  it("reports no loss when one listing overlooks a file", async () => {
    const a = new ArchivedCluster();
    const overlooked = new Set([(await a.archive("Bsss"))[2]?.name]);
    const list = a.store.list.bind(a.store);
    vi.spyOn(a.store, "list").mockImplementation(
      async (directory) => new Map([...(await list(directory))].filter(([name]) => !overlooked.delete(name))),
    );
    expect(await a.problems()).toEqual([]);
  });

  it("gives an early point the newest access rules", async () => {
    const a = new ArchivedCluster();
    const rules = [{ token: "new", may: "read" }];
    await a.backup({ rules: [{ token: "revoked", may: "read" }] });
    await a.archive("s");
    await a.backup({ rules });
    expect((await a.read({ revision: 2 })).facts.rules).toEqual(rules);
  });

  it("lets members agree on a revision while the archive grows", async () => {
    const a = await archived("Bs");
    const { digest, revision } = await a.read();
    await a.archive("Bs");
    expect((await a.read({ revision })).digest).toBe(digest);
    expect((await a.read()).digest).not.toBe(digest);
  });

  it("refuses another point of a single backup", async () => {
    const a = new ArchivedCluster();
    const file = a.store.locate((await a.write(2).backup()).name);
    await readBackup(file, { revision: 3, cluster: a.cluster });
    for (const point of [{ revision: 2 }, hour(9)])
      await expect(readBackup(file, point)).rejects.toMatchObject(refusal("only revision 3"));
    await expect(readBackup(file, { cluster: "b".repeat(32) })).rejects.toMatchObject(
      refusal("nothing of cluster b+. Choose one with --cluster: a"),
    );
  });
});

describe("several clusters in one archive", () => {
  it("takes a drill for a successor only until production changes a key", async () => {
    const a = await archived("Bss");
    const drill = await a.successor("b");
    await drill.backup();
    await a.apply().segment();
    expect((await a.read()).timeline).toBe(drill.cluster);
    await a.archive("s");
    await a.apply().segment();
    await a.backup();
    await a.merge();
    await expect(a.read()).rejects.toMatchObject(
      refusal(`${a.cluster} .last write: revision 7 at 2026-01-01T05:00.* ${drill.cluster}`),
    );
    for (const { cluster, state } of [a, drill]) expect((await a.read({ cluster })).revision).toBe(state.revision);
    const highestRevision = drill.state.revision;
    expect(await a.read({ revision: 4, cluster: drill.cluster })).toMatchObject({ revision: 4, highestRevision });
    await expect(a.read({ revision: 6, cluster: drill.cluster })).rejects.toThrow(`has it: --cluster ${a.cluster}`);
  });

  it("takes the second try at a point", async () => {
    const a = await archived("Bss");
    await (await a.successor("b", { revision: 3 })).archive("Bs");
    await (await a.successor("c", { revision: 4 })).archive("B");
    expect((await a.read()).timeline).toBe("c".repeat(32));
  });

  it("hides no timeline behind a choice that was killed halfway", async () => {
    const a = await archived("Bs");
    const [b, c, d] = ["b", "c", "d"].map((digit) => new ArchivedCluster(a.store, digit));
    for (const each of [b, c]) await each?.archive("Bs");
    await a.choose();
    // Now a replaces c, c replaces b, and b replaces a.
    for (const [chosen, other] of [
      [b, a],
      [c, b],
    ]) {
      const killed = vi.spyOn(a.store, "remove").mockRejectedValue(new Error("killed"));
      await expect(chosen?.choose()).rejects.toThrow("killed");
      killed.mockRestore();
      for (const name of await namesIn(a.store))
        if (name.includes(`${chosen?.cluster}.1-replaces`) && !name.includes(`${other?.cluster}`))
          await a.store.remove(name);
    }
    await d?.archive("Bs");
    await expect(a.read()).rejects.toMatchObject(refusal("several timelines"));
  });

  it("does not mistake a timeline of another archive for one of its own", async () => {
    const b = await (await archived("Bsss")).successor("b", 2);
    const copy = await archived("Bs");
    await Object.assign(new ArchivedCluster(copy.store, "b"), { state: b.state, origin: b.origin }).backup();
    await expect(copy.read()).rejects.toMatchObject(refusal("several timelines"));
  });

  it("follows the last choice between idle clusters", async () => {
    const a = await archived("Bs");
    const b = await a.successor("b");
    await b.backup();
    for (const each of [a, b, a, a, b]) {
      await each.choose();
      expect((await a.read()).timeline).toBe(each.cluster);
    }
  });

  it.each<[string, (a: ArchivedCluster) => Promise<ArchivedCluster>]>([
    ["unrelated clusters", async (a) => new ArchivedCluster(a.store, "b")],
    ["timelines of one cluster", async (a) => Object.assign(new ArchivedCluster(a.store), { timelineNumber: 2 })],
    ["siblings", async (a) => a.successor("b", 2).finally(async () => (await a.successor("c", 3)).backup())],
  ])("asks for the id between %s, and only once", async (_, begin) => {
    const a = await archived("Bss");
    const b = await begin(a);
    await b.archive("Bs");
    const cluster = b.timelineNumber === 1 ? b.cluster : `${b.cluster}.2`;
    await expect(a.read()).rejects.toMatchObject(refusal(`--cluster.*${cluster}`));
    expect((await a.read({ cluster })).revision).toBe(b.state.revision);
    await expect(a.read({ cluster: "f".repeat(32) })).rejects.toMatchObject(refusal("nothing of cluster f"));
    const next = await b.successor("d", { cluster });
    await next.archive("Bs");
    expect((await a.read()).timeline).toBe(next.cluster);
    await a.archive("s");
    await expect(a.read()).rejects.toMatchObject(refusal("several timelines"));
  });

  it("does not take a recovery of one timeline for the successor of the chosen one", async () => {
    const a = await archived("Bss");
    const recovered = await a.successor("b");
    const { archive: _, ...origin } = recovered.origin;
    const copy = Object.assign(new ArchivedCluster(a.store), { timelineNumber: 2 });
    await copy.archive("Bs");
    await copy.choose();
    await recovered.backup({ origin });
    await expect(a.read()).rejects.toMatchObject(refusal("several timelines"));
  });

  it("refuses a time after a predecessor's last entry", async () => {
    const a = await archived("Bs");
    a.nowMs += HOUR_MS;
    const b = await a.successor("b", 3);
    await b.archive("Bs");
    expect((await a.read(hour(2))).revision).toBe(3);
    await expect(a.read(hour(2.5))).rejects.toMatchObject(refusal("does not cover the time .* revision 3 "));
  });

  it("lets no empty cluster hide a full one", async () => {
    const a = await archived("Bs");
    await new ArchivedCluster(a.store, "b").backup();
    expect((await a.read()).facts).toMatchObject({ cluster: a.cluster, keys: 1 });
  });

  it("does not fall back to the predecessor of a corrupt cluster", async () => {
    const a = await archived("Bs");
    a.corrupt(await (await a.successor("b", 3)).backup(), 0);
    await expect(a.read()).rejects.toMatchObject(refusal("--cluster"));
  });
});

it("takes only an archive without any entry for empty", async () => {
  const store = new TestDirectory();
  const isEmpty = (path: string) => isEmptyArchive(store.locate(path));
  mkdirSync(store.locate("lost+found"));
  expect([await isEmpty(""), await isEmpty("new"), await isEmpty("lost.backup")]).toEqual([true, true, false]);
  await expect(readBackup(store.locate(""))).rejects.toMatchObject(refusal("is empty"));
  await expect(isEmpty("unmounted/demo")).rejects.toThrow("Cannot read");
  mkdirSync(store.locate("demo"));
  await store.put("demo/of-another-release.backup", Buffer.from("synod backup 1\n"));
  expect([await isEmpty(""), await isEmpty("demo")]).toEqual([false, false]);
  await expect(readBackup(store.locate("demo"))).rejects.toMatchObject(refusal("of-another-release.backup"));
});
