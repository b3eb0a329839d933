// The store lists a file but does not deliver it, as with cold storage. Only those who need that file may fail.
import { expect, it } from "vitest";
import { readArchive } from "../../../src/backup/archive/backup-location.ts";
import { Scrubber } from "../../../src/backup/archive/corruption.ts";
import type { ArchiveFile } from "../../../src/backup/archive/archive-file.ts";
import { reading } from "../../../src/backup/files/local-files.ts";
import { SILENT } from "../../../src/base/text/progress.ts";
import { ArchivedCluster, HOUR_MS, TestDirectory } from "./archived-cluster.ts";

class ColdDirectory extends TestDirectory {
  cold: readonly (ArchiveFile | undefined)[] = [];

  override read<T>(name: string, consume: (parts: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T> {
    if (this.cold.every((file) => file?.name !== name)) return super.read(name, consume);
    return reading(name, () => Promise.reject(Object.assign(new Error("cold storage"), { code: "EIO" })));
  }
}

async function deadAndLive() {
  const store = new ColdDirectory();
  const dead = new ArchivedCluster(store);
  const deadFiles = await dead.archive("BsBs");
  const live = await dead.successor("b");
  await live.backup({ rules: [{ token: "revoked", may: "write" }] });
  await live.archive("s");
  const liveFiles = [await live.backup({ rules: [] }), ...(await live.archive("s"))];
  return { store, dead, deadFiles, live, liveFiles };
}

it("restores the live cluster with a warning, but no point of the unreadable one", async () => {
  const { store, dead, deadFiles, live } = await deadAndLive();
  store.cold = deadFiles;
  const warnings: string[] = [];
  const { state } = await readArchive(store, {}, { ...SILENT, warn: (line) => warnings.push(line) });
  expect([state.revision, warnings]).toEqual([live.state.revision, [expect.stringContaining(dead.cluster)]]);
  for (const point of [{ cluster: dead.cluster }, { revision: 3 }])
    await expect(readArchive(store, point)).rejects.toThrow("cold storage");
});

it("never replaces unreadable access rules with those of an older backup", async () => {
  const { store, live, liveFiles } = await deadAndLive();
  store.cold = [liveFiles[0]];
  const point = { cluster: live.cluster, revision: live.state.revision - 3 };
  await expect(readArchive(store, point)).rejects.toThrow("cold storage");
  await expect(readArchive(store, {})).rejects.toThrow(/several timelines.*cold storage/);
});

it.each([
  ["backup", "can bring back revoked permissions", 0],
  ["segment", "lacks its writes", 1],
] as const)("says what it costs to move an unreadable %s away, and then restores", async (kind, cost, lacking) => {
  const store = new ColdDirectory();
  const cluster = new ArchivedCluster(store);
  const file = (await cluster.archive("BsBs")).findLast((each) => each.kind === kind) as ArchiveFile;
  store.cold = [file];
  await expect(readArchive(store, {})).rejects.toThrow(new RegExp(`${file.name}.*${cost}.*move it out of the archive`));
  await store.remove(file.name);
  expect((await readArchive(store, {})).state.revision).toBe(cluster.state.revision - 2 * lacking);
});

it("lists the candidates although their last segments are unreadable", async () => {
  const { store, dead } = await deadAndLive();
  store.cold = await dead.archive("s");
  await expect(readArchive(store, {})).rejects.toThrow(`--cluster: ${dead.cluster} (last write: revision 7 by`);
});

it("prunes the live cluster, and keeps what an unreadable backup would replace", async () => {
  const { store, deadFiles, live } = await deadAndLive();
  await live.choose();
  live.nowMs += 99 * HOUR_MS;
  store.cold = deadFiles;
  expect(await live.keep(0)).toBe(2);
  store.cold = [];
  expect(await live.keep(0)).toBe(2);
});

it("verifies the files beyond an unreadable one of another timeline, and fails for one of its own", async () => {
  const { store, dead, deadFiles, live } = await deadAndLive();
  const path = dead.corrupt(deadFiles[0]);
  store.cold = [deadFiles[3]];
  const scrubber = new Scrubber();
  let nowMs = 0;
  const pass = async (own: ArchivedCluster): Promise<void> => {
    for (const _ of deadFiles) await scrubber.step(store, deadFiles, own, (nowMs += HOUR_MS));
  };
  await pass(live);
  expect(scrubber.warnings).toEqual([expect.stringContaining("cold storage")]);
  expect(await dead.problems()).toContain(`${path} is marked as corrupt.`);
  await expect(pass(dead)).rejects.toThrow("cold storage");
  store.cold = [];
  await pass(live);
  expect(scrubber.warnings).toEqual([]);
});
