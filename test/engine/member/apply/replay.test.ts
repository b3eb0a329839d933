import { expect, it } from "vitest";
import { replay } from "../../../../src/engine/member/apply/replay.ts";
import { readDirectory } from "../../../../src/engine/member/disk/read-directory.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import type { WalRecord } from "../../../../src/paxos/records.ts";
import { encodeValue } from "../../../../src/paxos/value.ts";
import { SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";
import { STORE } from "../../../../src/store/store-state.ts";
import { put } from "../../../store/helpers.ts";
import { ballot, Boot, DIRECTORY } from "../../storage/fixtures.ts";

const CLOCK = { nowMs: () => 0, defer: setImmediate };

function accepted(at: number, round: number, puts: number): WalRecord {
  const commands = Array.from({ length: puts }, () => put(`k${at}`, "v".repeat(500)));
  const value = encodeValue({ kind: "commands", origin: ballot(round), commands });
  return { type: "accepted", slot: slot(at), ballot: ballot(round), value };
}

/** A log of 100 slots, of which 97 are chosen. A higher ballot has replaced each first value with a single put. */
async function writeLog() {
  const disk = new SimulatedDisk();
  const boot = await Boot.start(disk);
  for (let at = 1; at <= 100; at++) {
    await boot.keep(accepted(at, at, 2));
    await boot.keep(accepted(at, at + 1, 1), { type: "chosen", through: slot(Math.min(at, 97)) });
  }
  disk.kill();
  return { disk, stats: boot.storage.stats() };
}

it("a start keeps only the unchosen entries in memory, and applies the last value of each chosen slot", async () => {
  const { storage } = await Boot.start((await writeLog()).disk);
  expect(storage.recovered.entries.map((entry) => entry.slot)).toEqual([98, 99, 100]);
  for (const { value } of storage.recovered.entries) expect(value.buffer.byteLength).toBe(value.length);
  const { slot: applied, state, positions } = await replay(storage, STORE, CLOCK);
  expect([applied, state.revision, positions.at(50)?.revision, positions.at(98)]).toEqual([97, 98, 51, null]);
});

it("a stop does not wait for the replay", async () => {
  const { storage } = await Boot.start((await writeLog()).disk);
  await expect(replay(storage, STORE, CLOCK, AbortSignal.abort())).rejects.toMatchObject({
    code: "SYNOD_ERR_STOPPING",
  });
});

it("restarts do not put off the next snapshot", async () => {
  const { disk, stats } = await writeLog();
  for (let boots = 0; boots < 3; boots++, disk.kill()) {
    const { recordsSinceSnapshot, bytesSinceSnapshot } = (await Boot.start(disk)).storage.stats();
    expect(recordsSinceSnapshot).toBe(300);
    expect(bytesSinceSnapshot).toBeGreaterThanOrEqual(stats.bytesSinceSnapshot);
  }
});

it.each([0, 1, 2, 3, 4])(
  "a recovery applies the unchosen entries too, although read %i of a segment fails",
  async (nth) => {
    const { disk } = await writeLog();
    let reads = 0;
    disk.fail = ({ kind, path }) => kind === "read" && path.endsWith("05.wal") && ++reads === nth;
    const { state, knownChosen, missing } = await readDirectory(disk.fileSystem(), DIRECTORY, STORE);
    expect(reads).toBeGreaterThan(nth);
    expect([state.revision, knownChosen, missing]).toEqual([101, 97, []]);
  },
);
