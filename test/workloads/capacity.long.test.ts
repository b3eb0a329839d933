import { Agent } from "node:https";
import { expect, it, onTestFinished } from "vitest";
import { Program } from "../harness/program.ts";
import { ca } from "../security/access/secure-cluster.ts";
import { atOnce, ChartMember, inParallel, limitsReachedBy, type Workload } from "./chart-member.ts";

const KB = "x".repeat(1_000);

/** One process stands for 300 scripts, because starting Node.js would take most of the time. */
const SCRIPTS = `
  import { SynodClient } from ${JSON.stringify(new URL("../../src/index.ts", import.meta.url))};
  for (let run = 0; run < 300; run++) await new SynodClient(JSON.parse(process.env.OPTIONS)).put("runs", "x");
`;

/** The larger workloads. Several check a number under "Connections and watches" in docs/reference/limits.md. */
const WORKLOADS: Record<string, Workload> = {
  "850 HTTPS puts arrive at the same moment": (member) => atOnce(850, (key) => member.call(`PUT /v1/kv/${key}`, KB)),

  "250 addresses connect at the same moment": (member) =>
    atOnce(250, (pod) => member.call(`PUT /v1/kv/${pod}`, KB, new Agent({ localAddress: `127.0.1.${pod + 1}` }))),

  "900 scripts write a key and exit without close()": async ({ url, token }) => {
    const OPTIONS = JSON.stringify({ endpoints: [url], credentials: { ca: ca.cert, token }, timeoutMs: 60_000 });
    await inParallel(2, 3, async () => {
      const scripts = new Program([process.execPath, "--input-type=module", "--eval", SCRIPTS], { OPTIONS });
      expect(await scripts.ended, scripts.output).toBe(0);
    });
  },

  "800 watches are open over HTTP": (member) =>
    inParallel(50, 800, async () => {
      const response = await member.open("GET /v1/watch");
      onTestFinished(() => void response.destroy());
    }),

  "one client watches 10,000 keys": (member) => {
    const client = member.client();
    return atOnce(10_000, (key) => client.watch({ key: `${key}` }).begun);
  },

  "750 pods each have a mirror and a registration": (member) =>
    inParallel(20, 750, (pod) => {
      const client = member.client();
      return Promise.all([client.mirror("config/"), client.register(`pods/${pod}`, "ready")]);
    }),

  "300 pods each load a mirror of 1 MB": async (member) => {
    const client = member.client();
    await atOnce(1_000, (key) => client.put(`config/${key}`, KB));
    await atOnce(300, () => member.client().mirror("config/"));
  },

  "50 clients each write 1,000 keys at the same moment": (member) =>
    atOnce(50, () => {
      const client = member.client();
      return atOnce(1_000, (key) => client.put(`${key}`, "x"));
    }),
};

it.each(Object.keys(WORKLOADS))("no call fails and no limit is reached when %s", async (name) => {
  expect(await limitsReachedBy(WORKLOADS[name] as Workload)).toEqual([]);
});

it("a service that never closes its clients gets 870 of them, and then learns the limit and the cure", async () => {
  const member = await ChartMember.start();
  await inParallel(20, 870, (key) => member.client().put(`${key}`, KB));
  expect(await member.reachedLimits()).toEqual([]);
  const more = inParallel(1, 50, (key) => member.client().put(`${key}`, KB, { timeoutMs: 2_000 }));
  await expect(more).rejects.toThrow(/"Memory for clients".*Reuse one client/);
});
