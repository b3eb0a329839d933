import { describe, expect, it } from "vitest";
import { MAX_UNSYNCED_BYTES } from "../../../src/engine/member/health/member-health.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import { put } from "../../store/helpers.ts";
import { SlowCluster } from "./slow-cluster.ts";

const LATENCY_PROFILES = ["0", "300", "300/0", "0/0/300"].flatMap((rtt) =>
  ["0", "1000", "1000/0", "0/1000", "0/250/1000/0", "1000/1000/0"].map((sync) => `rtt=${rtt},sync=${sync}`),
);
/** Each of the first three members hands over to each of the other two. */
const SUCCESSORS = [0, 1, 2, 0, 2, 1, 0];

describe.each([3, 5])("among %i voters, every handover takes one ballot and ends at its target", (size) => {
  it.each(LATENCY_PROFILES)("%s", async (profile) => {
    const cluster = await SlowCluster.start(profile, { size });
    for (const index of SUCCESSORS) {
      const { leader } = cluster;
      const target = cluster.members[index] as StoreMember;
      if (target === leader) continue;
      const ballot = { round: leader.core.status().ballot.round + 1, memberId: target.self };
      await cluster.write(leader, put("key", "value"));
      cluster.call(leader, () => leader.transferLeadership(target.self));
      await cluster.pass(12_000);
      for (const member of cluster.members) expect(member.core.status().ballot).toEqual(ballot);
      expect(target.leads).toBe(true);
    }
  });
});

it.each(["sync=0/1000/0", "sync=0/0/1000", "rtt=0/300/0", "rtt=0/0/300"])(
  "with %s, an idle leader that stops hands over to the fast follower",
  async (profile) => {
    const cluster = await SlowCluster.start(profile);
    const [first] = cluster.members as [StoreMember];
    const { leader } = cluster;
    cluster.call(leader, () => leader.transferLeadership(first.self));
    await cluster.pass(12_000);
    cluster.call(first, () => first.transferLeadership(null, { stopping: true }));
    expect(await cluster.until(() => !first.leads && cluster.serves)).toBeLessThan(50);
  },
);

it.each([1, 2, 3, 4, 5, 6])("a leader that stops does not win against its slow successor (seed %i)", async (seed) => {
  const cluster = await SlowCluster.start("sync=1000/0", { seed });
  const { leader } = cluster;
  cluster.call(leader, () => leader.transferLeadership((cluster.members[0] as StoreMember).self, { stopping: true }));
  await cluster.pass(5_000);
  expect([leader.leads, cluster.serves]).toEqual([false, true]);
});

describe("a leader whose disk alone is slow", () => {
  async function start(): Promise<SlowCluster> {
    const cluster = await SlowCluster.start("sync=250/0");
    const { leader } = cluster;
    cluster.call(leader, () => leader.transferLeadership((cluster.members[0] as StoreMember).self));
    await cluster.pass(5_000);
    return cluster;
  }

  it.each([
    ["stays while its disk keeps up", 100, true],
    ["hands over when its disk falls ever further behind", 100_000, false],
  ])("%s", async (_, bytes, leads) => {
    const cluster = await start();
    const [slow] = cluster.members as [StoreMember];
    for (let count = 0; count < 150 && slow.leads; count++) {
      expect((await cluster.write(slow, put("key", "v".repeat(bytes)))).outcome).toBe("written");
      await cluster.pass(20);
    }
    await cluster.pass(10_000);
    expect([slow.leads, cluster.serves]).toEqual([leads, true]);
  });

  it("takes no more writes than may wait for a disk", async () => {
    const cluster = await start();
    const { leader } = cluster;
    const command = put("key", "v".repeat(1_000_000));
    let taken = 0;
    while (taken < 40 && (await cluster.write(leader, command)).ms < 50) taken += 1;
    expect(taken * command.length).toBeLessThan(MAX_UNSYNCED_BYTES.value + 3 * command.length);
  });
});
