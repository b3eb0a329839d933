import { crc32 } from "node:zlib";
import { describe, expect, it } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { replay } from "../../../src/engine/member/apply/replay.ts";
import { saveFence } from "../../../src/engine/storage/directory/fence-file.ts";
import { commitNewContents } from "../../../src/engine/storage/directory/directory-swap.ts";
import { writeIdentity } from "../../../src/engine/storage/directory/identity-file.ts";
import { loadNote, saveNote } from "../../../src/engine/storage/directory/restore-note.ts";
import type { FileSystem } from "../../../src/engine/storage/interface.ts";
import { SECTOR_BYTES } from "../../../src/engine/storage/wal/sector.ts";
import { openStorage } from "../../../src/engine/storage/open.ts";
import { encodeValue } from "../../../src/paxos/value.ts";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { STORE } from "../../../src/store/store-state.ts";
import { put } from "../../store/helpers.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { usedSegments } from "./corruptions.ts";
import { A, accepted, ballot, Boot, chosen, DIRECTORY, Recorder, snapshotHandle, stream } from "./fixtures.ts";

const CLOCK = { nowMs: () => 0, defer: setImmediate };
const SNAPSHOT_SLOT = 3;

type Spoil = (bytes: Uint8Array) => unknown;

const flip = (bytes: Uint8Array, at: number) => bytes.set([(bytes[at] as number) ^ 4], at);
const lastUsed = (bytes: Uint8Array) => Math.max(0, bytes.findLastIndex(Boolean));

/** Zeros in the last used sector of a segment look exactly like a torn write. */
const WRONG_READS: Record<string, Spoil> = {
  "a flipped bit at the start": (bytes) => flip(bytes, 0),
  "a flipped bit at the end": (bytes) => flip(bytes, lastUsed(bytes)),
  "only zeros": (bytes) => bytes.fill(0),
  "zeros in the last used sector": (bytes) => bytes.fill(0, lastUsed(bytes) - (lastUsed(bytes) % SECTOR_BYTES)),
};

/** Passes the bytes of every read to `onRead`, which may change them. The files stay as they are. */
function intercept(fileSystem: FileSystem, onRead: (path: string, bytes: Uint8Array) => void): FileSystem {
  const pass = (path: string, bytes: Uint8Array): Uint8Array => {
    const copy = Uint8Array.from(bytes);
    onRead(path, copy);
    return copy;
  };
  return {
    ...fileSystem,
    readFile: (path) => fileSystem.readFile(path).then((bytes) => bytes && pass(path, bytes)),
    async open(path, mode) {
      const file = await fileSystem.open(path, mode);
      return { ...file, read: async (...range) => pass(path, await file.read(...range)) };
    },
  };
}

/** Reads the directory as a starting member does, and returns all that the member learns. */
async function start(fileSystem: FileSystem) {
  const options = { segmentBytes: 8192, timers: new ManualClock() };
  const storage = await openStorage({
    fileSystem,
    directory: DIRECTORY,
    memberName: "one",
    listener: new Recorder(),
    options,
  });
  try {
    const { identity, bootstrap, recovered, progress } = storage;
    const note = await loadNote(fileSystem, DIRECTORY, storage);
    const { slot, state } = await replay(storage, STORE, CLOCK);
    return { identity, bootstrap, recovered, peers: progress.peers, note, slot, checksum: state.checksum };
  } finally {
    await storage.close();
  }
}

/** Starts on a copy of the disk, and spoils the read with the index `wrong`. */
async function outcomeOf(original: SimulatedDisk, wrong = -1, spoil: Spoil = () => {}) {
  const disk = original.clone();
  const reads: string[] = [];
  const fileSystem = intercept(disk.fileSystem(), (path, bytes) => reads.push(path) - 1 === wrong && spoil(bytes));
  const result = await start(fileSystem).catch((error: unknown) => {
    if (!(error instanceof SynodError)) throw error;
    return { code: error.code, kind: error.details?.["kind"] };
  });
  // A fence file gives the reason of the last attempt, which may be the wrong read.
  const files = disk.paths().map((path) => [path, path.endsWith("fenced.json") || crc32(disk.contents(path))]);
  return { reads, result, files };
}

/** The directory of a member that crashed after it had synced slot `last`, which is above the sync watermark. */
async function crashedAfter(last: number): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  const state = STORE.create();
  await saveNote(disk.fileSystem(), DIRECTORY, { source: A, peers: [] });
  for (let at = 1; at <= last; at++) {
    const commands = [put(`k${at}`, "v".repeat(2000))];
    await boot.keep(accepted(at, 1, encodeValue({ kind: "commands", origin: ballot(1), commands })), chosen(at - 1));
    state.applySlot(at, commands);
    if (at !== SNAPSHOT_SLOT) continue;
    const chunks = Array.from(state.snapshot().chunks(), (chunk) => Uint8Array.from(chunk));
    await boot.storage.writeSnapshot({ ...snapshotHandle(at), checksum: state.checksum }, stream(...chunks));
    boot.storage.progress.peers = ["two"];
    await boot.storage.progress.save();
  }
  disk.kill();
  expect(usedSegments(disk).length).toBeGreaterThanOrEqual(3);
  return disk;
}

type Change = (disk: SimulatedDisk) => unknown;

const awaitSwap: Change = async (disk) => {
  for (const path of disk.paths())
    await disk.fileSystem().rename(path, path.replace(DIRECTORY, `${DIRECTORY}/recovered`));
  await commitNewContents(disk.fileSystem(), DIRECTORY);
};
const corruptTail: Change = (disk) => {
  const path = usedSegments(disk).at(-1) as string;
  disk.corrupt(path, Uint8Array.of(1), lastUsed(disk.contents(path)) - 10);
};
const fenceAsCopy: Change = (disk) => saveFence(disk.fileSystem(), DIRECTORY, { kind: "copied", reason: "a copy" });
const giveToOtherMachine: Change = (disk) =>
  writeIdentity(disk.fileSystem(), DIRECTORY, { identity: { name: "one", id: A }, machine: "other", stateVersion: 1 });

const intact = (last: number) => ({ slot: last - 1, peers: ["two"], recovered: { entries: [{ slot: last }] } });

// A segment holds three of these slots, and slot 10 is the first batch of one.
describe.each<[string, number, Change, object]>([
  ["whose newest segment has one batch", 10, () => {}, intact(10)],
  ["whose newest segment has several batches", 11, () => {}, intact(11)],
  ["with a pending swap", 11, awaitSwap, intact(11)],
  ["with a corrupt tail", 11, corruptTail, { code: "SYNOD_ERR_CORRUPT" }],
  ["that is fenced", 11, fenceAsCopy, { code: "SYNOD_ERR_FENCED", kind: "copied" }],
  ["of another state machine", 11, giveToOtherMachine, { code: "SYNOD_ERR_OTHER_MACHINE" }],
])("a start on a directory %s", (_name, last, change, expected) => {
  it.each(Object.entries(WRONG_READS))("has the same result and files if any one read gives %s", async (_, spoil) => {
    const disk = await crashedAfter(last);
    await change(disk);
    const { reads, ...right } = await outcomeOf(disk);
    expect(right.result).toMatchObject(expected);
    for (const [index, path] of reads.entries()) {
      const { result, files } = await outcomeOf(disk, index, spoil);
      expect.soft({ result, files }, `read ${index}, of ${path}`).toEqual(right);
    }
  });
});

it("a start without a wrong read repeats no read to check it", async () => {
  const { reads } = await outcomeOf(await crashedAfter(11));
  const counts = Object.entries(Object.groupBy(reads, (path) => path.slice(DIRECTORY.length + 1)));
  expect(Object.fromEntries(counts.map(([name, all]) => [name, all?.length]))).toMatchInlineSnapshot(`
    {
      "bootstrap.json": 1,
      "identity.json": 2,
      "progress.json": 1,
      "restoring.json": 1,
      "snapshots/3.snap": 3,
      "wal/0000000002.wal": 3,
      "wal/0000000003.wal": 3,
      "wal/0000000004.wal": 3,
      "wal/0000000005.wal": 2,
      "wal/reserve": 1,
    }
  `);
});
