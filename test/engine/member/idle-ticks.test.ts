import { expect, it } from "vitest";
import { slot } from "../../../src/paxos/ids.ts";
import { put } from "../../store/helpers.ts";
import { follow, startLeader } from "./lone-leader.ts";
import { LEADER, LoneMember } from "./lone-member.ts";

const HEARTBEAT = { type: "heartbeat", ballot: { round: 1, memberId: LEADER }, chosenThrough: slot(0) } as const;

/** A follower hears its leader for two seconds, and then nothing for two. Its process stands still for `pauseMs`. */
async function failover(passesIdleTicks: boolean, pauseMs: number) {
  const lone = new LoneMember({}, { passesIdleTicks });
  const sent: { atMs: number; type: string }[] = [];
  let durable = 0;
  for (let tick = 0; tick < 400; tick++) {
    if (tick < 200 && tick % 8 === 0) await lone.receive({ type: "paxos", message: { ...HEARTBEAT, nonce: tick + 1 } });
    if (lone.records.length > durable) lone.member.durable((durable = lone.records.length));
    await lone.passes(tick === 203 ? 10 + pauseMs : 10);
    for (const each of lone.sent.splice(0))
      sent.push({ atMs: lone.nowMs, type: each.type === "paxos" ? each.message.type : each.type });
  }
  return { sent, turns: lone.turns };
}

const timeOf = (type: string, { sent }: Awaited<ReturnType<typeof failover>>): number =>
  sent.find((each) => each.type === type)?.atMs ?? Number.NaN;

it("a member that rests between ticks does the same in far fewer turns", async () => {
  const [resting, plain] = [await failover(true, 0), await failover(false, 0)];
  const types = ({ sent }: typeof plain) => new Set(sent.map(({ type }) => type));
  expect(types(resting)).toEqual(types(plain));
  // Its timer is a millisecond late, and this clock moves in steps of 10 ms.
  expect(timeOf("preVote", resting) - timeOf("preVote", plain)).toBeOneOf([0, 10]);
  expect(resting.turns).toBeLessThan(plain.turns / 5);
});

it.each([100, 5_000])("a pause of %i ms counts toward the election timeout as one rest at most", async (pauseMs) => {
  const [resting, plain] = [await failover(true, pauseMs), await failover(false, pauseMs)];
  expect(Math.abs(timeOf("preVote", plain) - timeOf("preVote", resting))).toBeLessThanOrEqual(120);
});

it("a pause between a tick and its turn does not count as awake time", async () => {
  const lone = new LoneMember({}, { passesIdleTicks: true });
  await lone.receive({ type: "paxos", message: { ...HEARTBEAT, nonce: 1 } });
  const turn = lone.passes(120);
  lone.nowMs += 5_000;
  await turn;
  await lone.passes(10);
  expect(lone.member.awakeMs).toBeLessThan(300);
  expect(lone.member.status().leader).toBe(LEADER);
});

const INPUTS: Record<string, (lone: LoneMember) => unknown> = {
  "a message": (lone) => lone.receive({ type: "paxos", message: { ...HEARTBEAT, nonce: 2 } }),
  "a sync": ({ member, records }) => member.durable(records.length),
  "a closed link": ({ member }) => member.linkDown(LEADER),
  "a handover": ({ member }) => member.transferLeadership(null),
  "a membership request": ({ member }) => member.requestMembers({ type: "transfer", target: LEADER }, () => {}),
};

it.each(Object.entries(INPUTS))("%s that ends a rest gets the present time", async (_, input) => {
  const lone = new LoneMember({}, { passesIdleTicks: true });
  await lone.receive({ type: "paxos", message: { ...HEARTBEAT, nonce: 1 } });
  await lone.passes(10);
  await lone.passes(95);
  expect(lone.member.awakeMs).toBe(10);
  input(lone);
  expect(lone.member.awakeMs).toBe(100);
});

it("a leader that is short of room does not rest until it compacts", async () => {
  const lone = await startLeader({ passesIdleTicks: true, disk: { usableBytes: 300_000 } });
  for (let round = 0; round < 5; round++) {
    const before = lone.member.state.compactRevision;
    for (let count = 0; count < 5; count++) lone.member.write(put("key", "v".repeat(30_000)), () => {});
    for (let tick = 0; tick < 8; tick++) {
      await lone.passes(tick === 0 ? 0 : 10);
      await follow(lone);
    }
    expect(lone.member.state.compactRevision, `round ${round}`).toBeGreaterThan(before);
  }
});
