import { beforeAll, describe, expect, it, vi } from "vitest";
import { DecodeError } from "../../../src/base/codec/byte-reader.ts";
import { crc32 } from "../../../src/base/codec/crc32.ts";
import { type PeerCodec, peerCodec } from "../../../src/engine/member/peers/peer-codec.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { simulateStore, type SimulationReport } from "../../../src/simulation/simulator/simulation.ts";
import { WriteAdmission } from "../../../src/engine/member/writes/write-admission.ts";
import { COMMANDS } from "../../../src/store/command-table.ts";
import { by } from "../../store/authors/stamped.ts";
import { STORE } from "../../../src/store/store-state.ts";
import { addNextVersion, NEXT_VERSION, useNextPut } from "../../support/next-release/next-version.ts";

const SEEDS = 12;
/** The codec of this release, from before a test adds a version. */
const PEER_CODEC = peerCodec(STORE);
const FIRST_SEED = 4_000;

/** Simulates clusters of different sizes that are updated from one release to the other. */
async function updates(from: PeerCodec, to: PeerCodec): Promise<readonly SimulationReport[]> {
  const reports: SimulationReport[] = [];
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    const overrides = { size: 3 + (seed % 3) };
    reports.push(await simulateStore({ seed, drainPromises, update: { from, to }, overrides }));
  }
  return reports;
}

describe("a rolling update to a release with another message format", () => {
  const LATER = PEER_CODEC.newest + 1;
  const HEAD_BYTES = 5;
  /** Number of messages written and read, by version. */
  const spoken = { written: new Map<number, number>(), read: new Map<number, number>() };

  function count(counts: Map<number, number>, version: number): void {
    counts.set(version, (counts.get(version) ?? 0) + 1);
  }

  /** An invented later release. It adds a mark and a checksum to every message, which this release cannot read. */
  const LATER_CODEC: PeerCodec = {
    oldest: 1,
    newest: LATER,
    encode(message, version) {
      count(spoken.written, version);
      const bytes = PEER_CODEC.encode(message, version);
      if (version < LATER) return bytes;
      const marked = new Uint8Array(HEAD_BYTES + bytes.length);
      marked[0] = 0xff;
      new DataView(marked.buffer).setUint32(1, crc32(bytes));
      marked.set(bytes, HEAD_BYTES);
      return marked;
    },
    decode(bytes, version) {
      count(spoken.read, version);
      if (version < LATER) return PEER_CODEC.decode(bytes, version);
      const inner = bytes.subarray(HEAD_BYTES);
      const sum = new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getUint32(1);
      if (bytes[0] !== 0xff || sum !== crc32(inner)) throw new DecodeError("not written by the later release");
      return PEER_CODEC.decode(inner, version);
    },
  };

  it("keeps the members safe", async () => {
    for (const { acknowledged } of await updates(PEER_CODEC, LATER_CODEC)) expect(acknowledged).toBeGreaterThan(0);
    for (const version of [PEER_CODEC.newest, LATER]) {
      expect(spoken.written.get(version)).toBeGreaterThan(1_000);
      expect(spoken.read.get(version)).toBeGreaterThan(1_000);
    }
  });
});

it("a rolling update from state version 1 keeps the members safe while clients name their authors", async () => {
  const submit = Reflect.get(WriteAdmission.prototype, "submit");
  let writes = 0;
  const spy = vi.spyOn(WriteAdmission.prototype, "submit").mockImplementation(function (
    this: WriteAdmission,
    command,
    done,
  ) {
    submit.call(this, command[0] === COMMANDS.put.code ? by(`token:${writes++ % 7}`, command) : command, done);
  });
  const reports = await updates({ ...PEER_CODEC, newest: 1 }, PEER_CODEC).finally(() => spy.mockRestore());
  expect(reports.filter(({ stateVersion }) => stateVersion === 2).length).toBeGreaterThan(SEEDS / 2);
  expect(writes).toBeGreaterThan(1_000);
});

describe("a rolling update to a release with the next version of the state", () => {
  beforeAll(() => addNextVersion());
  beforeAll(() => useNextPut((key) => key === "k1"));

  it("raises the state once all members understand the next version, and then none can roll back", async () => {
    const reports = await updates(PEER_CODEC, { ...PEER_CODEC, newest: NEXT_VERSION });
    // A member that is gone for good blocks the new state version until it is removed.
    expect(reports.filter(({ stateVersion }) => stateVersion === NEXT_VERSION).length).toBeGreaterThan(SEEDS / 2);
    expect(reports.some(({ reached }) => reached.has("effect refusedDirectory"))).toBe(true);
    expect(reports.some(({ reached }) => reached.has("command upgradeStateVersion"))).toBe(true);
  });
});
