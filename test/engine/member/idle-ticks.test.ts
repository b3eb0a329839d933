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

it.each([0, 100, 5_000])(
  "a member that passes idle ticks acts at the same times in far fewer turns, with a pause of %i ms",
  async (pauseMs) => {
    const [passing, plain] = [await failover(true, pauseMs), await failover(false, pauseMs)];
    expect(plain.sent.map(({ type }) => type)).toContain("preVote");
    expect(passing.sent).toEqual(plain.sent);
    expect(passing.turns).toBeLessThan(plain.turns / 3);
  },
);
