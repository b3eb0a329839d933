import { Agent } from "node:https";
import { expect, it, onTestFinished } from "vitest";
import type { SynodClient } from "../../src/index.ts";
import { atOnce, type ChartMember, inParallel, limitsReachedBy, podToken, type Workload } from "./chart-member.ts";

const KB = "x".repeat(1_000);

async function startPod(member: ChartMember, pod: number): Promise<SynodClient> {
  const client = member.client(await podToken(pod));
  await client.mirror("config/");
  await client.register(`pods/${pod}`, "ready");
  return client;
}

const WORKLOADS: Record<string, Workload> = {
  "300 HTTPS puts arrive at the same moment": (member) => atOnce(300, (key) => member.call(`PUT /v1/kv/${key}`, KB)),

  "a Deployment of 300 pods restarts behind one address": async (member) => {
    const old: SynodClient[] = [];
    await inParallel(20, 300, async (pod) => old.push(await startPod(member, pod)));
    await atOnce(300, (pod) => Promise.all([old[pod]?.close(), startPod(member, 300 + pod)]));
  },

  "a service opens and closes a client for each of 1,000 requests": (member) =>
    inParallel(20, 1_000, async (key) => {
      const client = member.client();
      await client.put(`${key}`, KB);
      await client.close();
    }),

  "1,200 HTTP clients each leave an idle connection": (member) =>
    inParallel(50, 1_200, (key) => {
      const agent = new Agent({ keepAlive: true });
      onTestFinished(() => agent.destroy());
      return member.call(`PUT /v1/kv/${key}`, KB, agent);
    }),

  "198 clients each write 1,000 keys at once and rest, and one more writes": async (member) => {
    await inParallel(4, 198, () => {
      const client = member.client();
      return atOnce(1_000, (key) => client.put(`${key}`, "x"));
    });
    await member.client().put("last", "x");
  },

  "Promise.all writes and reads 20,000 small keys, writes 300 of 100 KB and reads 150, and watches 5,000": async (
    member,
  ) => {
    const client = member.client();
    await atOnce(20_000, (key) => client.put(`small/${key}`, "x"));
    await atOnce(20_000, (key) => client.get(`small/${key}`));
    await atOnce(300, (key) => client.put(`large/${key}`, KB.repeat(100)));
    // Only half: 15 MB stay under the limit `linkUnsentBytes` of 16 MiB, however slowly the client reads.
    await atOnce(150, (key) => client.get(`large/${key}`));
    await atOnce(5_000, (key) => client.watch({ key: `small/${key}` }).begun);
  },
};

it.each(Object.keys(WORKLOADS))("no call fails and no limit is reached when %s", async (name) => {
  expect(await limitsReachedBy(WORKLOADS[name] as Workload)).toEqual([]);
});
