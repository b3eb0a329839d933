import { describe, expect, it } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { slot } from "../../../src/paxos/ids.ts";
import { corrupt } from "../../../src/engine/storage/errors.ts";
import type { Storage } from "../../../src/engine/storage/interface.ts";
import { encodeValue } from "../../../src/paxos/value.ts";
import { del } from "../../store/helpers.ts";
import { LEADER, LoneMember } from "./lone-member.ts";

const REQUEST = { type: "snapshotRequest", minSlot: slot(0), slot: slot(0), offset: 0, length: 0 } as const;

async function prepareIsAnswered(lone: LoneMember): Promise<boolean> {
  await lone.receive({
    type: "paxos",
    message: { type: "prepare", ballot: { round: 9, memberId: LEADER }, fromSlot: slot(1) },
  });
  return lone.records.some(({ type }) => type === "promised");
}

describe("a running member", () => {
  it("that is fenced neither votes nor serves, and keeps the first reason", async () => {
    const lone = new LoneMember();
    lone.member.fence({ kind: "corrupt", reason: "7.snap at byte 12" });
    lone.member.fence({ kind: "copied", reason: "later" });
    expect(lone.fences).toEqual([{ kind: "corrupt", reason: expect.stringContaining("7.snap at byte 12") }]);
    const answers: unknown[] = [];
    lone.member.writes.submit(del("k"), (outcome) => answers.push(outcome));
    lone.member.read((error) => answers.push(error));
    expect(answers).toMatchObject([{ code: "SYNOD_ERR_FENCED" }, { code: "SYNOD_ERR_FENCED" }]);
    expect(await prepareIsAnswered(lone)).toBe(false);
  });

  it("answers a waiting read when it is fenced", async () => {
    const lone = new LoneMember();
    const answers: unknown[] = [];
    lone.member.read((error) => answers.push(error));
    await lone.receive(REQUEST);
    expect(answers).toEqual([]);
    lone.member.fence({ kind: "disk", reason: "the disk failed" });
    expect(answers).toMatchObject([{ code: "SYNOD_ERR_FENCED" }]);
  });

  it("answers a waiting write when it is fenced", () => {
    const { member } = new LoneMember();
    const answers: unknown[] = [];
    member.writes.submit(del("k"), (outcome) => answers.push(outcome));
    member.fence({ kind: "disk", reason: "the disk failed" });
    expect(answers).toMatchObject([{ code: "SYNOD_ERR_STOPPING" }]);
  });

  it("does not report its fence again when it stops", async () => {
    const lone = new LoneMember();
    lone.member.syncFailed(new Error("EIO"));
    await lone.member.stop();
    expect([lone.fences.length, lone.asksForRestart]).toEqual([1, true]);
  });

  it("is not fenced when a snapshot cannot be read for another reason", async () => {
    const lone = new LoneMember({ openSnapshot: () => Promise.reject(new SynodError("SYNOD_ERR_DISK")) });
    await lone.receive(REQUEST);
    expect(lone.fences).toEqual([]);
    expect(await prepareIsAnswered(lone)).toBe(true);
  });
});

describe("a member that cannot read its WAL for a peer", () => {
  async function failsToRead(reason: Error): Promise<{ lone: LoneMember; snapshots: number[] }> {
    const snapshots: number[] = [];
    const storage: Partial<Storage> = {
      readValues: () => Promise.reject(reason),
      writeSnapshot: async (handle) => void snapshots.push(handle.slot),
    };
    const lone = new LoneMember(storage, { limits: { maxChosenBytes: 0 } });
    const ballot = { round: 1, memberId: LEADER };
    const values = [encodeValue({ kind: "barrier", ballot })];
    await lone.receive({
      type: "paxos",
      message: { type: "accept", ballot, firstSlot: slot(1), values, chosenThrough: slot(1) },
    });
    lone.member.durable(lone.records.length);
    await lone.receive({ type: "paxos", message: { type: "catchUp", fromSlot: slot(1), gap: false } });
    await lone.passes(50);
    return { lone, snapshots };
  }

  it("writes a new snapshot if the log is corrupt", async () => {
    const { lone, snapshots } = await failsToRead(corrupt("3.wal", 512, "wrong"));
    expect([lone.fences, snapshots]).toEqual([[], [1]]);
  });

  it("takes a snapshot for that peer after any other error", async () => {
    const { lone, snapshots } = await failsToRead(new Error("EIO"));
    expect([lone.fences, snapshots]).toEqual([[], [1]]);
  });
});
