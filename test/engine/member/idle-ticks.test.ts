import { expect, it } from "vitest";
import { slot } from "../../../src/paxos/ids.ts";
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
