import { expect, it } from "vitest";
import type { Member } from "../../../src/engine/member/member.ts";
import { drain, handOver, shutdownMs } from "../../../src/engine/member/graceful-shutdown.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import { put } from "../../store/helpers.ts";
import { fake } from "./fake.ts";
import { outcomeOf, SlowCluster } from "./slow-cluster.ts";

it("a handover ends only when the successor serves, which may need the old leader's vote", async () => {
  const cluster = await SlowCluster.start("rtt=20,sync=50", { size: 2 });
  const { leader, followers } = cluster;
  let hasEnded = false;
  cluster.call(leader, () => void handOver(leader).then(() => (hasEnded = true)));
  const ms = await cluster.until(() => hasEnded);
  expect(followers[0].core.status().ready).toBe(true);
  expect(ms).toBeLessThan(leader.waitMs("handOver"));
});

const REQUESTS = {
  write: (member: StoreMember, done: (answer: object | null) => void) => member.writes.submit(put("k", "v"), done),
  read: (member: StoreMember, done: (answer: object | null) => void) => member.read(done),
};

it.each([
  ["write", "written"],
  ["read", "ok"],
] as const)("a member that stops waits for the answer to its open %s", async (kind, outcome) => {
  const cluster = await SlowCluster.start("rtt=50");
  const [member] = cluster.followers;
  const order: string[] = [];
  cluster.call(member, () => {
    REQUESTS[kind](member, (answer) => order.push(outcomeOf(answer)));
    void drain(member).then(() => order.push("drained"));
  });
  await cluster.until(() => order.length === 2);
  expect(order).toEqual([outcome, "drained"]);
});

it.each([
  ["a user's machine gets time for its last snapshot", true, 60_000],
  ["the store gets no more time", false, 10_000],
])("in a shutdown with a state of 100 MB, %s", (_, runsUserCode, expectedMs) => {
  const state = { machine: { runsUserCode }, memory: { heap: 100e6 } };
  const member = fake<Member>(() => ({ waitMs: () => 10_000, state }));
  expect(shutdownMs(member)).toBe(expectedMs);
});
