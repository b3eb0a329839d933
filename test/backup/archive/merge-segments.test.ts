import { truncateSync } from "node:fs";
import { expect, it, vi } from "vitest";
import { choosePoint } from "../../../src/backup/archive/choose-point.ts";
import { Scrubber } from "../../../src/backup/archive/corruption.ts";
import { replay } from "../../../src/backup/archive/replay.ts";
import { SILENT } from "../../../src/base/text/progress.ts";
import { put } from "../../store/helpers.ts";
import { ArchivedCluster, hour, namesIn } from "./archived-cluster.ts";

const FORTY = `B${"s".repeat(40)}`;

it("merges small segments, and keeps every revision and time", async () => {
  const a = new ArchivedCluster();
  await a.archive(`Bsss${FORTY}`);
  await a.merge();
  expect([(await namesIn(a.store)).length, await a.problems()]).toEqual([4, []]);
  for (let revision = 1; revision <= 87; revision++) expect(await a.read({ revision })).toMatchObject({ revision });
  expect((await a.read(hour(6.5))).revision).toBe(9);
});

it("merges nothing across a lost segment", async () => {
  const a = new ArchivedCluster();
  await a.store.remove((await a.archive("BsssssBs"))[3]?.name ?? "");
  await a.merge();
  expect(await a.problems()).toEqual([expect.stringContaining("lacks the files for slots 5 to 6")]);
});

it("lets a restore list again when its files were merged", async () => {
  const a = new ArchivedCluster();
  await a.archive(FORTY);
  const [catalog] = await a.listed();
  await a.merge();
  expect((await replay(catalog, await choosePoint(catalog, {}), SILENT)).state.checksum).toBe(a.state.checksum);
});

it("deletes no part for a file that the store has corrupted", async () => {
  const a = new ArchivedCluster();
  await a.archive(FORTY);
  const add = a.store.put.bind(a.store);
  vi.spyOn(a.store, "put").mockImplementationOnce((name, bytes) => add(name, bytes.toReversed()));
  await a.merge();
  await a.merge();
  expect((await a.read()).revision).toBe(81);
});

it("adds one copy at most while it may not delete", async () => {
  const a = new ArchivedCluster();
  await a.archive(FORTY);
  vi.spyOn(a.store, "remove").mockRejectedValue(new Error("denied"));
  for (let round = 0; round < 3; round++) {
    await expect(a.merge()).rejects.toThrow("denied");
    await a.archive("s");
  }
  expect(await namesIn(a.store)).toHaveLength(45);
});

it.each([1, 2, 3])("marks the segments of a copy that forked for %i slots, and deletes none", async (slots) => {
  const a = new ArchivedCluster();
  await a.archive("Bs");
  await new ArchivedCluster(a.store)
    .apply(put("n", "fork"))
    .write(slots - 1)
    .segment();
  await a.merge();
  expect(await a.problems()).toEqual(Array(2).fill(expect.stringContaining("marked as corrupt")));
});

it.each([0, 1, 2, 3, 4, 5])("finds corruption of file %i by its size, and by its contents", async (index) => {
  const a = new ArchivedCluster();
  const files = await a.archive("BssBss");
  const path = a.corrupt(files[index]);
  const scrubber = new Scrubber();
  for (let step = 0; step < 3; step++) await scrubber.step(a.store, files, a, step * 10_000);
  expect(await a.problems()).toContain(`${path} is marked as corrupt.`);
  truncateSync(path, (files[index]?.bytes ?? 0) - 1);
  expect((await a.problems())[0]).toContain(`${path} is corrupt: it has`);
  if (index < 4) expect((await a.read()).revision).toBe(9);
  else await expect(a.read()).rejects.toThrow(path);
});

it("finds corruption at a merge", async () => {
  const a = new ArchivedCluster();
  const path = a.corrupt((await a.archive(FORTY))[7]);
  await a.merge();
  expect(await a.problems()).toContain(`${path} is marked as corrupt.`);
});

it("pauses the scrubber for the bytes that it has read", async () => {
  const a = new ArchivedCluster();
  const files = [await a.apply(put("n", "x".repeat(100_000))).backup()];
  const [scrubber, { mock }] = [new Scrubber(), vi.spyOn(a.store, "read")];
  for (let seconds = 0; seconds < 60; seconds++) await scrubber.step(a.store, files, a, seconds * 1_000);
  expect(mock.calls).toHaveLength(3);
});
