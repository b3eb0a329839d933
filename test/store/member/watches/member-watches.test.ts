import { describe, expect, it } from "vitest";
import type { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import { encodeValue, type Value } from "../../../../src/paxos/value.ts";
import { encodeCommand } from "../../../../src/store/commands.ts";
import { ALL_KEYS } from "../../../../src/store/key-range.ts";
import type { Change } from "../../../../src/store/records.ts";
import { put } from "../../../store/helpers.ts";
import { LEADER, LoneMember } from "../../../engine/member/lone-member.ts";

const BALLOT = { round: 1, memberId: LEADER };

/** The codes with which the watches of a member ended. */
function watch({ member }: LoneMember): string[] {
  const codes: string[] = [];
  member.watch({ ...ALL_KEYS, from: null }, { take: () => true, ended: ({ code }: SynodError) => codes.push(code) });
  return codes;
}

function hear(lone: LoneMember, chosenThrough: number): Promise<void> {
  const heartbeat = { type: "heartbeat", ballot: BALLOT, nonce: 1, chosenThrough: slot(chosenThrough) } as const;
  return lone.receive({ type: "paxos", message: heartbeat });
}

function learn(lone: LoneMember, at: number, value: Value): Promise<void> {
  const entries = { promised: BALLOT, fromSlot: slot(at), values: [encodeValue(value)], chosenThrough: slot(at) };
  return lone.receive({ type: "paxos", message: { type: "chosenEntries", ...entries } });
}

/** A member that has caught up with its leader, whose barrier is in slot 1. */
async function startMember(): Promise<LoneMember> {
  const lone = new LoneMember();
  await hear(lone, 1);
  await learn(lone, 1, { kind: "barrier", ballot: BALLOT });
  return lone;
}

/** Lets time pass in steps that a member counts in full. */
async function passes(lone: LoneMember, ms: number, hearsLeader: boolean, getsPongs = hearsLeader): Promise<void> {
  for (let passed = 0; passed < ms; passed += 25) {
    if (hearsLeader) await hear(lone, 1);
    await lone.passes(25);
    lone.member.durable(lone.records.length);
    const id = lone.sent.findLast((message) => message.type === "ping")?.id ?? 0;
    if (getsPongs) await lone.receive({ type: "pong", id, syncMicroseconds: 0 });
  }
}

it("a member begins no watch with the next change before it has caught up after its start", async () => {
  const lone = new LoneMember();
  const starting = expect.objectContaining({ code: "SYNOD_ERR_STARTING" });
  expect(() => watch(lone)).toThrow(starting);
  await hear(lone, 2);
  await learn(lone, 1, { kind: "barrier", ballot: BALLOT });
  expect(() => watch(lone)).toThrow(starting);
  await learn(lone, 2, { kind: "commands", origin: BALLOT, commands: [put("a", "1")] });
  expect(watch(lone)).toEqual([]);
});

it.each([0, 1_100])("a member that caught up %i ms ago begins its first watch, although it lags now", async (ms) => {
  const lone = await startMember();
  await passes(lone, ms, true);
  await hear(lone, 2);
  expect(watch(lone)).toEqual([]);
});

it("a watch that is up to date survives a compaction of all history", async () => {
  const lone = await startMember();
  const received: Change[] = [];
  const codes: string[] = [];
  lone.member.watch(
    { ...ALL_KEYS, from: null },
    {
      take: ({ changes }) => received.push(...changes) > -1,
      ended: ({ code }) => codes.push(code),
    },
  );
  const commands = [
    put("a", "1"),
    put("b", "2"),
    encodeCommand({ type: "compact", revision: 3, retry: { kind: "none" } }),
    put("c", "3"),
  ];
  await learn(lone, 2, { kind: "commands", origin: BALLOT, commands });
  expect([received.map(({ revision }) => revision), codes]).toEqual([[2, 3, 4], []]);
});

describe("a member ends its watches (rule 24, watches without gaps)", () => {
  it("when it has heard no leader for three election timeouts, and then begins none", async () => {
    const lone = await startMember();
    const codes = watch(lone);
    await passes(lone, 3000, true);
    await passes(lone, 1000, false);
    expect(codes).toEqual([]);
    await passes(lone, 500, false);
    expect(codes).toEqual(["SYNOD_ERR_NO_LEADER"]);
    expect(() => watch(lone)).toThrow(expect.objectContaining({ code: "SYNOD_ERR_NO_LEADER" }));
    await passes(lone, 50, true);
    expect(watch(lone)).toEqual([]);
  });

  it("when its leader's messages arrive 5 s late, and is not ready until they are on time again", async () => {
    const lone = await startMember();
    const codes = watch(lone);
    await passes(lone, 3_500, true, false);
    expect([codes, lone.member.problem]).toEqual([[], null]);
    await passes(lone, 2_000, true, false);
    expect([codes, lone.member.problem]).toEqual([["SYNOD_ERR_STARTING"], "behind"]);
    expect(() => watch(lone)).toThrow(/lags/);
    await passes(lone, 1_100, true);
    expect([watch(lone), lone.member.problem]).toEqual([[], null]);
  });

  it("when it has lacked a chosen entry for 5 s", async () => {
    const lone = await startMember();
    const codes = watch(lone);
    await hear(lone, 2);
    await passes(lone, 4_000, true);
    expect(codes).toEqual([]);
    await passes(lone, 1_500, true);
    expect(codes).toEqual(["SYNOD_ERR_STARTING"]);
    await learn(lone, 2, { kind: "commands", origin: BALLOT, commands: [put("a", "1")] });
    expect(watch(lone)).toEqual([]);
  });

  it("when it is fenced", async () => {
    const lone = await startMember();
    const codes = watch(lone);
    lone.member.fence({ kind: "disk", reason: "the disk failed" });
    expect(codes).toEqual(["SYNOD_ERR_FENCED"]);
  });

  it("when it stops", async () => {
    const lone = await startMember();
    const codes = watch(lone);
    await lone.member.stop();
    expect(codes).toEqual(["SYNOD_ERR_STOPPING"]);
  });
});
