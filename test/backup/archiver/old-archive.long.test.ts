// A real archiver writes the end of the archive, and the 30 days before that repeat its entries. Those days have true
// sizes and digests, but no restore could replay them.
import { randomInt } from "node:crypto";
import { rm } from "node:fs/promises";
import { dirname } from "node:path";
import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { type LogEntry, writeEntry } from "../../../src/api/archiving.ts";
import { openStore } from "../../../src/backup/archive/backup-location.ts";
import { type Timeline, readCatalog } from "../../../src/backup/archive/catalog.ts";
import { MERGED_BYTES, mergeSegments } from "../../../src/backup/archive/merge-segments.ts";
import { isBackup, isSegment, logBytesOf, type ArchiveFile } from "../../../src/backup/archive/archive-file.ts";
import { addSegment, readSegment } from "../../../src/backup/archive/log-segment.ts";
import type { BackupStore } from "../../../src/backup/files/backup-store.ts";
import { ByteWriter } from "../../../src/base/codec/byte-writer.ts";
import { timestampCommand } from "../../../src/engine/state/commands.ts";
import { ZERO_BALLOT } from "../../../src/paxos/ballot.ts";
import { encodeValue } from "../../../src/paxos/value.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { peakMib } from "../../harness/program.ts";
import { ArchivedCluster, namesIn, TestDirectory } from "../archive/archived-cluster.ts";
import { MINIO } from "../files/s3-server.ts";
import { type Archiving, end, withArchiving } from "./archiving.ts";

const DAYS = 30;
const DAY_SECONDS = 86_400;
const RETENTION = ["--retention", `${DAYS}d`];
/** Prints the listings and the new files of a directory. TypeScript's loader would add to the memory. */
const HOOK = `
  import files from "node:fs/promises";
  import { syncBuiltinESMExports } from "node:module";
  const { readdir, rename } = files;
  files.readdir = (...args) => readdir(...args).finally(() => console.log("LIST"));
  files.rename = (...args) => rename(...args).finally(() => console.log("PUT"));
  syncBuiltinESMExports();`;

/** Leaves room for the past below the cluster's slots. */
async function skipSlots({ cluster }: Archiving): Promise<void> {
  const { name, url } = await cluster.leader();
  const source = new ArchivedCluster();
  source.state.applySlot(10 * DAYS * DAY_SECONDS, [timestampCommand(0)]);
  await source.write().backup();
  await cluster.stop(name);
  await rm(cluster.dataDir(name), { recursive: true });
  const member = ["--data", cluster.dataDir(name), "--name", name, "--address", new URL(url).host];
  expect(await synod(["backup", "restore", source.store.locate(""), ...member])).toMatchObject({ code: 0 });
  await cluster.start(name);
}

function repeated(second: readonly LogEntry[], seconds: number, afterSlot: number): LogEntry[] {
  return Array.from({ length: seconds }, () => second)
    .flat()
    .map(({ value }, at) => ({ value, slot: afterSlot + at + 1, revision: 1, checksum: randomInt(2 ** 32) }));
}

function inMemory(): BackupStore {
  const files = new Map<string, Uint8Array>();
  return Object.assign(new TestDirectory(), {
    list: async () => new Map([...files].map(([name, { length }]) => [name, length])),
    read: (name, consume) => consume(Readable.from([files.get(name)])),
    put: async (name, bytes) => void files.set(name, bytes),
    remove: async (name) => void files.delete(name),
  } satisfies Partial<BackupStore>);
}

/** Adds a segment for each second, and merges as often as an old archive is inspected, until one file is finished. */
async function sampleRhythm(second: readonly LogEntry[]) {
  const sample = new ArchivedCluster(inMemory());
  const { store, cluster, timelineNumber } = sample;
  await sample.backup();
  for (let seconds = 0, mostFiles = 0; ;) {
    const add = (): Promise<ArchiveFile> => {
      const afterSlot = seconds++ * second.length;
      return addSegment(store, {
        cluster,
        timelineNumber,
        afterSlot,
        backupSlot: 0,
        entries: repeated(second, 1, afterSlot),
      });
    };
    await Promise.all(Array.from({ length: DAYS }, add));
    const [, timeline] = await sample.listed();
    mostFiles = Math.max(mostFiles, timeline.files.length);
    expect(mostFiles).toBeLessThan(100);
    await mergeSegments(store, timeline);
    if (logBytesOf(timeline.files) <= MERGED_BYTES) continue;
    const first = (await sample.listed())[1].files.find(isSegment) as ArchiveFile;
    return { mostFiles, fileSeconds: first.slot / second.length };
  }
}

/** Adds a full backup and a log for each day. Returns the parts of one file, which wait for the largest merge. */
async function addPast(store: BackupStore, first: ArchiveFile, second: readonly LogEntry[], fileSeconds: number) {
  const { cluster, timelineNumber, checksum } = first;
  const past = new ArchivedCluster(store);
  const log = new ByteWriter();
  for (const entry of repeated(second, fileSeconds - 1, 0)) writeEntry(log, entry);
  let slot = first.slot - DAYS * DAY_SECONDS * second.length;
  const add = (entries: readonly LogEntry[]): Promise<ArchiveFile> => {
    const place = { cluster, timelineNumber, backupSlot: past.state.slot, afterSlot: slot };
    slot = entries.at(-1)?.slot ?? slot;
    return addSegment(store, { ...place, entries });
  };
  // One entry carries the bytes of thousands, which saves most of the test's time.
  const addMerged = (seconds: number): Promise<ArchiveFile> => {
    const commands = [log.view().subarray(0, (log.length * seconds) / fileSeconds)];
    const value = encodeValue({ kind: "commands", origin: ZERO_BALLOT, commands });
    return add([{ slot: slot + seconds * second.length, revision: 1, checksum, value }]);
  };
  let parts: ArchiveFile[] = [];
  for (let day = DAYS; day > 0; day--) {
    past.nowMs = first.savedMs - day * DAY_SECONDS * 1_000;
    past.state.applySlot(slot, [timestampCommand(past.nowMs)]);
    await past.backup({ cluster, checksum });
    const unmerged = day === 1 ? fileSeconds : 0;
    parts = await Promise.all(split(unmerged, 100).map((seconds) => add(repeated(second, seconds, slot))));
    await Promise.all(split(DAY_SECONDS - unmerged, fileSeconds).map(addMerged));
  }
  return parts;
}

function split(total: number, most: number): number[] {
  return Array.from({ length: Math.ceil(total / most) }, (_, at) => Math.min(most, total - at * most));
}

let rhythm: ReturnType<typeof sampleRhythm> | undefined;

it.for(["directory", "bucket"])(
  "restarts in a %s with 30 days of a write every second",
  async (kind, { annotate, skip }) => {
    skip(kind === "bucket" && !MINIO);
    await withArchiving({}, async (site) => {
      const server = kind === "bucket" ? await site.useBucket() : null;
      const store = await openStore(site.archive);
      await skipSlots(site);
      const young = site.start(RETENTION);
      for (let trip = 0; trip < 4; trip++) await site.roundTrip();
      await end(young, "SIGKILL");
      const timeline = (await readCatalog(store)).timelines[0] as Timeline;
      const second = await readSegment(store, timeline.end);
      const { fileSeconds, mostFiles } = await (rhythm ??= sampleRhythm(second));
      const parts = await addPast(store, timeline.files.find(isBackup) as ArchiveFile, second, fileSeconds);
      const lastPart = parts.at(-1)?.name ?? "";

      await site.write();
      server?.answered.splice(0);
      const old = site.start(RETENTION, { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(HOOK)}` });
      const requests = (): string[] => server?.answered.map(({ method }) => method) ?? old.output.split("\n");
      await expect.poll(() => requests().includes("PUT")).toBe(true);
      const listings = requests()
        .slice(0, requests().indexOf("PUT"))
        .filter((each) => each === "LIST").length;
      await expect
        .poll(async () => (await store.list(`${dirname(lastPart)}/`)).has(lastPart), { interval: 500 })
        .toBe(false);
      await site.roundTrip();
      const [files, mib] = [(await namesIn(store)).length + mostFiles, peakMib(old.child.pid ?? null)];
      await annotate(`${files} files, most for ${fileSeconds} s each; ${listings} listings; ${mib} MiB`);
      expect(old.output).not.toMatch(/Cannot|full backup|corrupt|lacks|contradicts/);
      expect(files).toBeLessThanOrEqual(10_000);
      expect(listings).toBeGreaterThan(0);
      expect(listings).toBeLessThanOrEqual(10);
      expect(mib).toBeLessThan(150);
    });
  },
);
