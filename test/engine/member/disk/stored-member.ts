import { slot } from "../../../../src/paxos/ids.ts";
import { encodeValue } from "../../../../src/paxos/value.ts";
import { readDirectory } from "../../../../src/engine/member/disk/read-directory.ts";
import { SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";
import type { Storage } from "../../../../src/engine/storage/interface.ts";
import { STORE } from "../../../../src/store/store-state.ts";
import { put } from "../../../store/helpers.ts";
import { Boot, DIRECTORY } from "../../storage/fixtures.ts";
import { LEADER, LoneMember, SELF } from "../lone-member.ts";

export const SNAPSHOT_REQUEST = {
  type: "snapshotRequest",
  minSlot: slot(1),
  slot: slot(0),
  offset: 0,
  length: 9_999,
} as const;
const ballot = { round: 3, memberId: LEADER };

/** A follower on the real storage. It has a snapshot of slot 2, chosen slots up to `chosen`, and votes up to slot 9. */
export async function storedMember(chosen = 7) {
  const disk = new SimulatedDisk();
  const { storage, recorder, clock } = await Boot.start(disk, { segmentBytes: 4096, drawMemberId: () => SELF });
  const lone = new LoneMember(bound(storage), { limits: { maxChosenBytes: 0, retainedLogBytes: 0 } });
  recorder.onDurable = (record) => lone.member.durable(record);
  const accept = (at: number, through: number): Promise<void> => {
    const values = [encodeValue({ kind: "commands", origin: ballot, commands: [put(`k${at}`, "v".repeat(900))] })];
    const message = { type: "accept", ballot, firstSlot: slot(at), values, chosenThrough: slot(through) } as const;
    return lone.receive({ type: "paxos", message });
  };
  const pass = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      clock.advance(1_000);
      await lone.passes(1_000);
    }
  };
  for (const at of [1, 2]) await accept(at, at);
  await lone.receive(SNAPSHOT_REQUEST);
  await pass(1);
  for (let at = 3; at <= 9; at++) await accept(at, Math.min(at, chosen));
  await pass(5);
  return { disk, storage, lone, accept, pass };
}

function bound(storage: Storage): Partial<Storage> {
  const names = [
    "append",
    "readValues",
    "writeSnapshot",
    "openSnapshot",
    "stats",
    "scrub",
    "beginRepair",
    "rewriteWal",
  ] as const;
  return {
    ...Object.fromEntries(names.map((name) => [name, storage[name].bind(storage)])),
    progress: storage.progress,
  };
}

/** Cuts the power, and returns what the member then remembers. Throws if it is fenced. */
export async function remembered(disk: SimulatedDisk) {
  disk.losePower();
  const { recovered, identity } = (await Boot.start(disk)).storage;
  const votes = recovered.entries
    .filter((entry) => entry.slot > 7)
    .map((entry) => `${entry.slot}@${entry.ballot.round}`);
  const { state } = await readDirectory(disk.fileSystem(), DIRECTORY, STORE);
  return { id: identity.id, promised: recovered.promised, votes, keys: state.counts.keys };
}

export const EVERYTHING = { id: SELF, promised: ballot, votes: ["8@3", "9@3"], keys: 9 };
