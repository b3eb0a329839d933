import { expect, it } from "vitest";
import { collectGarbage } from "../../../../src/server/process/process-memory.ts";
import { ZERO_BALLOT } from "../../../../src/paxos/ballot.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import type { SnapshotHandle } from "../../../../src/paxos/records.ts";
import { scenarioConfiguration } from "../../../../src/simulation/scenario/names.ts";
import type { StoreState } from "../../../../src/store/store-state.ts";
import { corrupt } from "../../../../src/engine/storage/errors.ts";
import type { Storage } from "../../../../src/engine/storage/interface.ts";
import { bytesOfSnapshot, del, Machine, put } from "../../../store/helpers.ts";
import { startLeader } from "../lone-leader.ts";
import { LEADER, LoneMember } from "../lone-member.ts";

const machine = new Machine();
machine.apply(put("k", "new"));
const BYTES = bytesOfSnapshot(machine.state.snapshot());
const HANDLE: SnapshotHandle = {
  slot: slot(10),
  configuration: scenarioConfiguration(3),
  configurationSlot: slot(0),
  leaderBallot: ZERO_BALLOT,
  leaderChanges: 0,
  epochs: [],
  promised: ZERO_BALLOT,
  cluster: "c".repeat(32),
  checksum: machine.state.checksum,
};

/** A member that lags and gets a snapshot. Its disk answers when the test calls `readable`. */
async function replacing(start = async (disk: Partial<Storage>) => new LoneMember(disk)): Promise<{
  lone: LoneMember;
  old: WeakRef<StoreState>;
  readable: (error?: Error) => Promise<void>;
}> {
  const read = Promise.withResolvers<Uint8Array>();
  const reader = { handle: HANDLE, size: BYTES.length, read: () => read.promise, close: async () => {} };
  const lone = await start({
    openSnapshot: async () => reader,
    writeSnapshot: async (_handle, chunks) => {
      for await (const _ of chunks);
    },
  });
  const old = new WeakRef(lone.member.state);
  await lone.receive({ type: "paxos", message: { type: "needsSnapshot", snapshotSlot: slot(10) } });
  expect(lone.sent).toContainEqual(expect.objectContaining({ type: "snapshotRequest" }));
  await lone.receive({ type: "snapshotChunk", handle: HANDLE, size: BYTES.length, offset: 0, bytes: BYTES });
  const readable = async (error?: Error): Promise<void> => {
    if (error === undefined) read.resolve(BYTES);
    else read.reject(error);
    await lone.passes(0);
  };
  return { lone, old, readable };
}

it("a member discards its state before it restores a snapshot, and serves again once that is done", async () => {
  const { lone, readable } = await replacing();
  const answers: unknown[] = [];
  lone.member.read((error) => answers.push(error));
  lone.member.writes.submit(del("k"), (outcome) => answers.push(outcome));
  expect(answers).toMatchObject([{ code: "SYNOD_ERR_STARTING" }, { code: "SYNOD_ERR_STARTING" }]);
  expect([lone.member.status.refusal?.code, lone.member.state.counts.keys]).toEqual(["SYNOD_ERR_STARTING", 0]);
  await readable();
  expect([lone.member.status.refusal, lone.member.appliedSlot, lone.member.state.counts.keys]).toEqual([null, 10, 1]);
});

it("nothing keeps the old state in memory while its successor is restored", async () => {
  const { old } = await replacing();
  collectGarbage();
  expect(old.deref()).toBeUndefined();
});

it("a member votes while it restores a snapshot", async () => {
  const { lone } = await replacing();
  const ballot = { round: 9, memberId: LEADER };
  await lone.receive({ type: "paxos", message: { type: "prepare", ballot, fromSlot: slot(1) } });
  expect(lone.records).toContainEqual(expect.objectContaining({ type: "promised" }));
});

it("a member whose snapshot cannot be read back is fenced, because it has no state any more", async () => {
  const { lone, readable } = await replacing();
  await readable(corrupt("10.snap", 5, "wrong"));
  expect(lone.fences).toMatchObject([{ kind: "corrupt" }]);
});

it("a member that stops while it restores a snapshot leaves its log as it is", async () => {
  const { lone, readable } = await replacing();
  await lone.member.stop();
  await readable();
  expect(lone.warnings).toEqual([]);
});

it("a proposal that is chosen while a snapshot loads gets its outcome, although the snapshot covers its entry", async () => {
  const answers: unknown[] = [];
  const { lone, readable } = await replacing(async (disk) => {
    const leader = await startLeader({}, disk);
    leader.member.writes.submit(put("k", "v"), (outcome) => answers.push(outcome));
    await leader.passes(0);
    const ballot = { round: 9, memberId: LEADER };
    await leader.receive({ type: "paxos", message: { type: "heartbeat", ballot, chosenThrough: slot(10), nonce: 1 } });
    return leader;
  });
  // A peer that still has the log says that the member's own entry was chosen. Slot 1 holds its barrier.
  const values = lone.sent.flatMap((sent) =>
    sent.type === "paxos" && sent.message.type === "accept" ? sent.message.values : [],
  );
  const chosen = { promised: ZERO_BALLOT, fromSlot: slot(2), values: values.slice(-1), chosenThrough: slot(10) };
  await lone.receive({ type: "paxos", message: { type: "chosenEntries", ...chosen } });
  expect([answers, lone.member.queues()]).toMatchObject([[], { proposals: 1, apply: 1 }]);
  await readable();
  expect(answers).toMatchObject([{ code: "SYNOD_ERR_OUTCOME_UNKNOWN" }]);
  expect(lone.member.queues()).toMatchObject({ proposals: 0, writeBatches: 0, apply: 0 });
});
