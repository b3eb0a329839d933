import { describe, expect, it } from "vitest";
import { LARGE_MEMORY } from "../../../../src/engine/member/memory-plan.ts";
import { encodeCommand, NO_RETRY } from "../../../../src/store/commands.ts";
import type { StoreMember } from "../../../../src/store/member/store-member.ts";
import { put } from "../../../store/helpers.ts";
import { outcomeOf, SlowCluster } from "../slow-cluster.ts";

const RUN_MS = 20_000;
const RENEWAL = encodeCommand({ type: "renewLease", id: 7n });

/** Sends `command` to each member ten times a second. Returns all outcomes, and all problems that any member had. */
async function flood(cluster: SlowCluster, command: Uint8Array): Promise<{ outcomes: string[]; problems: unknown[] }> {
  const outcomes = new Set<string>();
  const problems = new Set<unknown>();
  const write = (member: StoreMember): void =>
    member.writes.submit(command, (outcome) => outcomes.add(outcomeOf(outcome)));
  for (let ms = 0; ms < RUN_MS; ms += 100) {
    for (const member of cluster.members) cluster.call(member, () => write(member));
    await cluster.pass(100);
    for (const { problem } of cluster.members) if (problem !== null) problems.add(problem);
  }
  return { outcomes: [...outcomes], problems: [...problems] };
}

describe("all members stay ready", () => {
  it.each(["mbit=20", "rtt=300,mbit=20", "rtt=300,sync=1000,mbit=20"])(
    "with %s, while clients write twice as much as the links carry",
    async (profile) => {
      const cluster = await SlowCluster.start(profile);
      expect(await flood(cluster, put("key", "v".repeat(170_000)))).toEqual({
        outcomes: expect.arrayContaining(["written", "SYNOD_ERR_BUSY"]),
        problems: [],
      });
    },
  );

  it("at the memory quota", async () => {
    const cluster = await SlowCluster.start("rtt=2", { memory: { ...LARGE_MEMORY, quotaBytes: 100_000 } });
    await cluster.write(cluster.leader, put("large", "v".repeat(200_000)));
    expect(await flood(cluster, put("key", "v"))).toEqual({ outcomes: ["SYNOD_ERR_NO_SPACE"], problems: [] });
  });
});

describe.each(["the leader", "a follower"])("24 MB of writes arrive at %s, with 300 ms and 20 Mbit/s", (role) => {
  it.each([4_000, 60_000, 1_000_000])(
    "values of %i bytes are written or refused, and a renewal passes",
    async (bytes) => {
      const cluster = await SlowCluster.start("rtt=300,mbit=20");
      const member = role === "the leader" ? cluster.leader : cluster.followers[0];
      await cluster.write(
        member,
        encodeCommand({ type: "grantLease", id: 7n, ttlMs: 10_000, nonce: 1, retry: NO_RETRY }),
      );
      const command = put("key", "v".repeat(bytes));
      const outcomes = new Set<string>();
      for (let sent = 0; sent < 24e6; sent += bytes)
        cluster.call(member, () => member.writes.submit(command, (outcome) => outcomes.add(outcomeOf(outcome))));
      await cluster.pass(100);
      const renewal = await cluster.write(member, RENEWAL);
      await cluster.pass(6_000);
      expect([...outcomes].toSorted()).toEqual(["SYNOD_ERR_BUSY", "written"]);
      expect(renewal.outcome).not.toMatch(/SYNOD_ERR/);
      expect(renewal.ms).toBeLessThan(3_300);
    },
  );
});
