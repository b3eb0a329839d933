import { STORE } from "../../../src/store/store-state.ts";
import { listKeys } from "../../store/helpers.ts";
import { crc32 } from "node:zlib";
import { beforeAll, describe, expect, it, vi } from "vitest";
import { startNode } from "../../../src/etcd/process/start-node.ts";
import { readAllRecovered } from "../../../src/simulation/simulator/checked-storage.ts";
import { restoreState } from "../../../src/engine/member/apply/restore-state.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { decodeValue } from "../../../src/paxos/value.ts";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import { openStorage } from "../../../src/engine/storage/open.ts";
import { FlippedFiles } from "../../support/flipped-files.ts";
import { DIRECTORY } from "./fixtures.ts";
import { bootstrapAlone } from "../../support/bootstrap-alone.ts";

const MEMBER = "one";
const SEGMENT_BYTES = 16 * 1024;
/** Four of these values fill a segment, so that few bytes stay unused. A flip there would have no effect. */
const VALUE_BYTES = 3_800;
const MIN_DIRECTORY_BYTES = 256 * 1024;

/** All flips take minutes of CPU. Each test takes a share, so that only a hang reaches its timeout. */
const SHARES = [...Array(32).keys()];

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

/**
 * The files of a single-member cluster that has handled some writes: a snapshot, several segments and the JSON files.
 */
async function directoryOfRealMember(): Promise<Map<string, Uint8Array>> {
  const disk = new SimulatedDisk();
  disk.traced = false;
  disk.plant(`${DIRECTORY}/lock`, new Uint8Array(0));
  const node = await startNode({
    name: MEMBER,
    data: DIRECTORY,
    listen: "127.0.0.1:0",
    logLevel: "silent",
    fileSystem: disk.fileSystem(),
    storage: { segmentBytes: SEGMENT_BYTES },
    snapshotBytes: 190 * 1024,
  });
  const { service } = node;
  await bootstrapAlone(node);
  const write = async (index: number): Promise<void> => {
    const value = bytesOf(`value ${index} `.padEnd(VALUE_BYTES, "x"));
    const command = encodeCommand({
      type: "put",
      key: bytesOf(`key ${index % 50}`),
      value,
      prevRevision: null,
      retry: { kind: "none" },
    });
    const outcome = await new Promise((resolve) => service.write(command, resolve));
    if (outcome instanceof Error) throw outcome;
  };
  for (let index = 0; index < 52; index++) await write(index);
  await vi.waitUntil(() => disk.paths().some((path) => path.endsWith(".snap")), 120_000);
  for (let index = 52; index < 68; index++) await write(index);
  await node.stop();
  return new Map(disk.paths().map((path) => [path, disk.contents(path)]));
}

/** A digest of everything that a member would continue with: identity, promises, accepted entries and the state. */
async function digestOf(files: FlippedFiles): Promise<string> {
  const storage = await openStorage({
    fileSystem: files.fileSystem(),
    directory: DIRECTORY,
    memberName: MEMBER,
    listener: {
      onDurable: () => {},
      onSyncFailed: (error) => {
        throw error;
      },
    },
    options: { segmentBytes: SEGMENT_BYTES, timers: { nowMs: () => 0, schedule: () => () => {} } },
  });
  try {
    const { identity, bootstrap } = storage;
    const recovered = await readAllRecovered(storage);
    const state = await restoreState(storage, STORE);
    for (const { slot, value } of recovered.entries) {
      const decoded = decodeValue(value);
      if (slot <= recovered.chosenThrough && decoded.kind === "commands") state.applySlot(slot, decoded.commands);
    }
    let sum = 0;
    for (const { slot, ballot, value } of recovered.entries)
      sum = crc32(value, crc32(JSON.stringify([slot, ballot]), sum));
    for (const { key, value } of listKeys(state).items) sum = crc32(value, crc32(key, sum));
    const { promised, ownRound, snapshot, chosenThrough } = recovered;
    return JSON.stringify([
      identity,
      bootstrap,
      promised,
      ownRound,
      snapshot,
      chosenThrough,
      state.revision,
      state.checksum,
      sum,
    ]);
  } finally {
    await storage.close();
  }
}

describe("the data directory of a real member", () => {
  let original: Map<string, Uint8Array>;
  let expected: string;

  beforeAll(async () => {
    original = await directoryOfRealMember();
    expected = await digestOf(new FlippedFiles(original));
  });

  it("is large enough and contains a snapshot and several segments", () => {
    const paths = [...original.keys()];
    const total = [...original.values()].reduce((sum, bytes) => sum + bytes.length, 0);
    expect(total).toBeGreaterThanOrEqual(MIN_DIRECTORY_BYTES);
    expect(paths.filter((path) => path.endsWith(".snap"))).toHaveLength(1);
    expect(paths.filter((path) => path.endsWith(".wal")).length).toBeGreaterThan(3);
  });

  it.each(SHARES)("yields correct data or is reported as corrupt, whichever byte is flipped (%i)", async (share) => {
    const files = new FlippedFiles(original);
    const tally = { correct: 0, corrupt: 0 };
    for (const [path, bytes] of original) {
      for (let at = share; at < bytes.length; at += SHARES.length) {
        const mask = 1 << ((at * 5 + 3) % 8);
        bytes[at] = (bytes[at] as number) ^ mask;
        files.reset();
        try {
          if ((await digestOf(files)) !== expected)
            throw new Error(`wrong data after byte ${at} of ${path} was flipped`);
          tally.correct += 1;
        } catch (error) {
          if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_CORRUPT") throw error;
          tally.corrupt += 1;
        }
        bytes[at] = (bytes[at] as number) ^ mask;
      }
    }
    expect(await digestOf((files.reset(), files))).toBe(expected);
    expect(tally.corrupt).toBeGreaterThan((MIN_DIRECTORY_BYTES * 0.9) / SHARES.length);
  });
});
