import { renameSync } from "node:fs";
import { expect, it, vi } from "vitest";
import { SILENT } from "../../../src/base/text/progress.ts";
import { readCatalog } from "../../../src/backup/archive/catalog.ts";
import { choosePoint } from "../../../src/backup/archive/choose-point.ts";
import { replay } from "../../../src/backup/archive/replay.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import { keyFromText } from "../../../src/store/key.ts";
import { addNextVersion, NEXT_VERSION } from "../../support/next-release/next-version.ts";
import { put, TIME_BALLOT, transaction } from "../../store/helpers.ts";
import { ArchivedCluster } from "./archived-cluster.ts";

it("stops between the commands of one slot, and between the leases that one command ends", async () => {
  const a = new ArchivedCluster();
  await a.backup();
  const ids = [1n, 2n, 3n];
  a.apply(
    ...ids.map((id) => encodeCommand({ type: "grantLease", id, ttlMs: 5_000, nonce: 1, retry: { kind: "none" } })),
    ...ids.map((lease) => transaction({ then: [{ put: keyFromText(`k${lease}`), value: keyFromText(""), lease }] })),
    encodeCommand({ type: "advanceTime", timeMs: 9_000, ballot: TIME_BALLOT }),
    encodeCommand({ type: "compact", revision: 7, retry: { kind: "none" } }),
  );
  await a.segment();
  const found = [];
  for (let revision = 1; revision <= 7; revision++) {
    const { state } = await a.read({ revision });
    state.checkForeign();
    found.push(state.counts.keys);
  }
  expect(found).toEqual([0, 1, 2, 3, 2, 1, 0]);
});

it("replays segments that overlap each other and a full backup", async () => {
  const a = new ArchivedCluster();
  await a.archive("Bs-B");
  for (const after of [1, 5, 3]) await a.write(2).segment(after);
  for (let revision = 1; revision <= 11; revision++) expect(await a.read({ revision })).toMatchObject({ revision });
  expect((await a.read()).state.checksum).toBe(a.state.checksum);
});

it("names a corrupt segment, and goes on only if another has its slots", async () => {
  const a = new ArchivedCluster();
  const path = a.corrupt((await a.archive("Bsss"))[2]);
  await expect(a.read()).rejects.toThrow(new RegExp(`${path}.*can restore revision 3`));
  expect(await a.read({ revision: 3 })).toMatchObject({
    revision: 3,
    warnings: expect.stringContaining("does not need it"),
  });
  await a.segment(2);
  expect(await a.read()).toMatchObject({ revision: 7, warnings: expect.stringContaining(path) });
});

it.each([0, -1])("names a full backup with corruption at byte %i, and uses the one before it", async (at) => {
  const a = new ArchivedCluster();
  const [first, , second] = await a.archive("BsBs");
  const path = a.corrupt(second, at);
  expect(await a.read()).toMatchObject({ revision: 5, warnings: expect.stringContaining(path) });
  const older = a.corrupt(first, at);
  await expect(a.read()).rejects.toThrow(older);
});

it.each(["s", "sBs"])("refuses the files %s of a later state version, and restores those before", async (script) => {
  const a = new ArchivedCluster();
  await a.archive("Bs");
  const rollBack = addNextVersion();
  a.apply(encodeCommand({ type: "upgradeStateVersion", version: NEXT_VERSION }));
  await a.archive(script).finally(rollBack);
  await expect(a.read()).rejects.toMatchObject({
    code: "SYNOD_ERR_VERSION",
    message: expect.stringContaining("After revision 3"),
  });
  expect(await a.read({ revision: 3 })).toMatchObject({ revision: 3 });
});

it("refuses a segment that was renamed into another cluster", async () => {
  const a = new ArchivedCluster();
  await a.backup();
  const b = new ArchivedCluster(a.store, "b");
  const { name } = await b.write().segment();
  renameSync(a.store.locate(name), a.store.locate(name.replace(`/${b.cluster}`, `/${a.cluster}`)));
  await expect(a.read()).rejects.toThrow("its bytes or its name were changed");
});

it.each([
  ["overlaps the log", 0, 2],
  ["continues the log", 4, 5],
])("names a segment of a fork that %s", async (_, after, writes) => {
  const a = new ArchivedCluster();
  await a.archive("Bss");
  const { name } = await new ArchivedCluster(a.store).apply(put("n", "fork")).write(writes).segment(after);
  await expect(a.read()).rejects.toThrow(new RegExp(`${name} contradicts|contradicts ${name}`));
});

it.each([
  [100, 1, 32],
  [12, 1_000_000, 9],
])("reads each of %i segments of %i bytes once, and %i at a time", async (segments, bytes, atOnce) => {
  const a = new ArchivedCluster();
  await a.backup();
  for (let done = 0; done < segments; done++) await a.apply(put("n", "x".repeat(bytes))).segment();
  const { mock } = vi.spyOn(a.store, "read");
  const catalog = await readCatalog(a.store);
  const goal = await choosePoint(catalog, {});
  expect(mock.calls).toHaveLength(1);
  const ahead: number[] = [];
  const note = (state: string | null) =>
    state?.endsWith("revisions") && ahead.push(mock.calls.length - 2 - ahead.length);
  await replay(catalog, goal, { ...SILENT, progress: async (_, work) => work(note) });
  expect([Math.max(...ahead), mock.calls.length]).toEqual([atOnce, segments + 2]);
});
