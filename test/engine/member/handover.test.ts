import { describe, expect, it } from "vitest";
import { put } from "../../store/helpers.ts";
import { outcomeOf, SlowCluster } from "./slow-cluster.ts";

/** Stops the leader, and sends a write and a read to every member. Returns how long the slowest one took. */
async function pauseMs(profile: string, size: number): Promise<number> {
  const cluster = await SlowCluster.start(profile, { size });
  const { leader, members } = cluster;
  // After this write, no probe of a disk is due.
  await cluster.write(leader, put("key", "value"));
  await cluster.pass(2_000);
  const outcomes: string[] = [];
  const done = (answer: object | null): void => void outcomes.push(outcomeOf(answer));
  cluster.call(leader, () => leader.transferLeadership(null, { stopping: true }));
  await cluster.until(() => !leader.leads);
  for (const member of members) {
    cluster.call(member, () => member.writes.submit(put("key", "value"), done));
    cluster.call(member, () => member.read(done));
  }
  const ms = await cluster.until(() => outcomes.length === 2 * size);
  expect(new Set(outcomes)).toEqual(new Set(["written", "ok"]));
  return ms;
}

describe.each([2, 3, 4, 5, 7])("when the leader of %i voters stops, requests at every member wait", (size) => {
  it("for no timer", async () => {
    expect(await pauseMs("rtt=0,sync=0", size)).toBeLessThan(5);
  });

  it("for two syncs: that of the ballot, and their own", async () => {
    expect(await pauseMs("sync=100", size)).toBeLessThan(250);
  });
});

const STOPS = [3, 5].flatMap((size) => [0, 2, 7].map((afterMs) => [size, afterMs] as const));

it.each(STOPS)(
  "among %i voters, another soon leads if the successor stops %i ms after the leader",
  async (size, afterMs) => {
    const cluster = await SlowCluster.start("rtt=2,sync=5", { size });
    const { leader, followers } = cluster;
    cluster.call(leader, () => leader.transferLeadership(followers[0].self, { stopping: true }));
    await cluster.until(() => !leader.leads);
    await cluster.pass(afterMs);
    cluster.kill(followers[0]);
    await cluster.pass(5);
    const { outcome, ms } = await cluster.write(followers[1], put("key", "value"));
    expect([outcome, leader.leads]).toEqual(["written", false]);
    expect(ms).toBeLessThan(leader.core.timeouts.electionTimeoutMs);
  },
);
