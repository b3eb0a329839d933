import { renameSync, symlinkSync } from "node:fs";
import { expect, it, vi } from "vitest";
import { readBackup } from "../../../src/backup/archive/backup-location.ts";
import { readCatalog } from "../../../src/backup/archive/catalog.ts";
import { readSegment } from "../../../src/backup/archive/log-segment.ts";
import { encodeCommand, NO_RETRY } from "../../../src/store/commands.ts";
import { put } from "../../store/helpers.ts";
import { addNextVersion, NEXT_VERSION } from "../../support/next-release/next-version.ts";
import { ArchivedCluster, hour, HOUR_MS, START_MS } from "./archived-cluster.ts";

/** Like a change of etcd's users, it has no revision. */
const grant = (id: bigint) => encodeCommand({ type: "grantLease", id, ttlMs: 5_000, nonce: 1, retry: NO_RETRY });

it("a time leaves out the later writes that have no revision, in a segment and in a full backup", async () => {
  const a = new ArchivedCluster();
  await a.backup();
  for (const id of [1n, 2n, 3n]) a.apply(grant(id)).nowMs += HOUR_MS;
  await a.segment();
  await a.backup();
  for (const leases of [0, 1, 2]) expect((await a.read(hour(1.5 + leases))).state.counts.leases).toBe(leases);
});

it.each(["corrupt", "of a later version"])(
  "a last write without a revision is not left out if it is %s",
  async (fault) => {
    const a = new ArchivedCluster();
    await a.archive("Bs");
    const rollBack = addNextVersion();
    if (fault !== "corrupt") a.apply(encodeCommand({ type: "upgradeStateVersion", version: NEXT_VERSION }));
    const last = await a.apply(grant(1n)).segment().finally(rollBack);
    if (fault === "corrupt") a.corrupt(last);
    await expect(a.read()).rejects.toThrow("revision 3");
  },
);

it("segments that overlap give each time its revision, and a merge keeps each entry once", async () => {
  const a = new ArchivedCluster();
  await a.backup();
  for (const after of [0, 1, 2, 0, 3]) await a.write().segment(after);
  for (const revision of [2, 3, 4, 5]) expect((await a.read(hour(revision + 0.5))).revision).toBe(revision);
  await a.merge();
  await a.merge();
  const [, { end }] = await a.listed();
  expect((await readSegment(a.store, end)).map(({ slot }) => slot)).toEqual([1, 2, 3, 4, 5]);
});

it("a full backup in the middle of a segment hides no time before it", async () => {
  const a = new ArchivedCluster();
  await a.backup();
  for (let done = 0; done < 2; done++) a.write().nowMs += HOUR_MS;
  await a.write().backup();
  await a.write().segment(0);
  expect((await a.read(hour(2.5))).revision).toBe(2);
});

it("a segment spans all of its times, although the clock went back", async () => {
  const a = new ArchivedCluster();
  for (const ms of [5, 1, 9, 3]) Object.assign(a, { nowMs: START_MS - HOUR_MS + ms }).write();
  expect(await a.segment()).toMatchObject({ earliestMs: START_MS + 1, latestMs: START_MS + 9 });
});

it("a full backup under the name of another is refused", async () => {
  const [a, fork] = [new ArchivedCluster(), new ArchivedCluster()];
  const path = a.store.locate((await a.apply(put("n", "1")).backup()).name);
  renameSync(fork.store.locate((await fork.apply(put("n", "2")).backup()).name), path);
  await expect(readBackup(path)).rejects.toThrow("the name of another backup");
});

it("two full backups of one slot that differ are a problem", async () => {
  const a = new ArchivedCluster();
  for (const value of ["1", "2"]) await new ArchivedCluster(a.store).apply(put("n", value)).backup();
  expect(await a.problems()).toEqual([expect.stringContaining("contradicts")]);
});

it("a catalog includes a directory that appears during the listing", async () => {
  const a = new ArchivedCluster();
  await a.archive("BsB");
  const before = await a.store.list();
  await a.archive("s");
  vi.spyOn(a.store, "list").mockResolvedValueOnce(before);
  expect((await readCatalog(a.store)).timelines[0]?.end.revision).toBe(5);
});

it("a directory that cannot be listed is not taken for an empty one", async () => {
  const { store } = new ArchivedCluster();
  symlinkSync("loop", store.locate("loop"));
  await expect(store.list("loop/")).rejects.toThrow("ELOOP");
});

it("a listing includes the merged segment if one of its parts vanishes", async () => {
  const { store } = new ArchivedCluster();
  await store.put("log/part", Uint8Array.of(1));
  const locate = store.locate.bind(store);
  vi.spyOn(store, "locate").mockImplementation((name) => {
    if (name === "log/part") renameSync(locate(name), locate("log/merged"));
    return locate(name);
  });
  expect([...(await store.list("log/")).keys()]).toEqual(["log/merged"]);
});
