import { expect, it } from "vitest";
import { slot } from "../../../src/paxos/ids.ts";
import { DEFAULT_TIMINGS } from "../../../src/paxos/interface.ts";
import { put } from "../../store/helpers.ts";
import { follow, startLeader } from "./lone-leader.ts";
import { LEADER, LoneMember } from "./lone-member.ts";

const HEARTBEAT = { type: "heartbeat", ballot: { round: 1, memberId: LEADER }, chosenThrough: slot(0) } as const;

/** A follower hears its leader for two seconds, and then nothing for two. Its process stands still for `pauseMs`. */
async function failover(pauseMs: number) {
  const lone = new LoneMember();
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

/** The last heartbeat arrives at 1,920 ms, and the random part of the election timeout is one half. */
const TIMEOUT_AT_MS = 1_920 + 1.5 * DEFAULT_TIMINGS.electionTimeoutMs;

it("a member that rests between ticks campaigns on time, and needs far fewer turns than ticks", async () => {
  const resting = await failover(0);
  // Its timer is a millisecond late, and this clock moves in steps of 10 ms.
  expect(timeOf("preVote", resting) - TIMEOUT_AT_MS).toBeOneOf([0, 10]);
  expect(resting.turns).toBeLessThan(400 / 4);
});

it.each([100, 5_000])("a pause of %i ms counts toward the election timeout as one rest at most", async (pauseMs) => {
  const resting = await failover(pauseMs);
  expect(Math.abs(timeOf("preVote", resting) - pauseMs - TIMEOUT_AT_MS)).toBeLessThanOrEqual(120);
});

it("a pause between a tick and its turn does not count as awake time", async () => {
  const lone = new LoneMember();
  await lone.receive({ type: "paxos", message: { ...HEARTBEAT, nonce: 1 } });
  const turn = lone.passes(120);
  lone.nowMs += 5_000;
  await turn;
  await lone.passes(10);
  expect(lone.member.awakeMs).toBeLessThan(300);
  expect(lone.member.core.status().leader).toBe(LEADER);
});

const INPUTS: Record<string, (lone: LoneMember) => unknown> = {
  "a message": (lone) => lone.receive({ type: "paxos", message: { ...HEARTBEAT, nonce: 2 } }),
  "a sync": ({ member, records }) => member.durable(records.length),
  "a closed link": ({ member }) => member.linkDown(LEADER),
  "a handover": ({ member }) => member.transferLeadership(null),
  "a membership request": ({ member }) => member.requestMembers({ type: "transfer", target: LEADER }, () => {}),
};

it.each(Object.entries(INPUTS))("%s that ends a rest gets the present time", async (_, input) => {
  const lone = new LoneMember();
  await lone.receive({ type: "paxos", message: { ...HEARTBEAT, nonce: 1 } });
  await lone.passes(10);
  await lone.passes(95);
  expect(lone.member.awakeMs).toBe(10);
  input(lone);
  expect(lone.member.awakeMs).toBe(100);
});

it("a leader that is short of room does not rest until it compacts", async () => {
  const lone = await startLeader({ disk: { usableBytes: 300_000 } });
  for (let round = 0; round < 5; round++) {
    const before = lone.member.state.compactRevision;
    for (let count = 0; count < 5; count++) lone.member.writes.submit(put("key", "v".repeat(30_000)), () => {});
    for (let tick = 0; tick < 8; tick++) {
      await lone.passes(tick === 0 ? 0 : 10);
      await follow(lone);
    }
    expect(lone.member.state.compactRevision, `round ${round}`).toBeGreaterThan(before);
  }
});
