import { randomUUID } from "node:crypto";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemberClient } from "../../src/engine/calls/member-client.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { Audit } from "../../src/chaos/audit.ts";
import { addClients, connector } from "../../src/chaos/clients.ts";
import { chooseFaults, type Fault } from "../../src/chaos/faults.ts";
import { Load } from "../../src/chaos/load.ts";
import type { Result } from "../../src/chaos/result.ts";
import { Run } from "../../src/chaos/run.ts";
import { ASK_MS, fullStrength, type Target } from "../../src/chaos/target.ts";
import { Screen } from "../../src/local/dev/screen.ts";
import { type Cluster, startCluster } from "../../src/local/testing/index.ts";

const LOST = new SynodError("SYNOD_ERR_KUBERNETES", "The API server is gone.");
const STOP: Fault = { method: "stop", whom: "a follower" };

let cluster: Cluster;
beforeAll(async () => void (cluster = await startCluster({ members: 3 })));
afterAll(() => cluster.close());

/** Real members on a platform that accepts each fault, and does only what the test says. */
class Platform implements Target {
  readonly description = "a test cluster";
  readonly load = new Load({ restMs: 200 });
  readonly processes = new Map(cluster.members.map((name) => [name, "first"]));
  tunnelled = true;
  brokenTunnels: readonly string[] = [];
  nameFault = (method: string, whom: string) => `${method} ${whom}`;
  boots = async () => new Map(this.processes);
  findings = async (): Promise<string[]> => [];
  takeDown = async (_member: string) => {};
  nodes = () =>
    cluster.members.map((name, index) => {
      const url = this.brokenTunnels.includes(name) ? "http://127.0.0.1:2" : (cluster.endpoints[index] as string);
      return { name, url, pid: null, state: "running" as const };
    });
  [Symbol.dispose](): void {}
}

type Effect = (platform: Platform, member: string) => unknown;

/** Injects one fault. The cluster then has `timeout` seconds. */
async function resultOf(fault: Fault, effect: Effect, timeout = 60): Promise<Result> {
  const [target, keyPrefix, connect] = [new Platform(), `${randomUUID()}/`, connector(() => cluster.endpoints)];
  const [{ load }, flags] = [target, { timeout: 60, keyPrefix }];
  target.takeDown = async (member) => {
    flags.timeout = timeout;
    await effect(target, member);
  };
  const audit = new Audit(load, connect(0), keyPrefix);
  const status = await new MemberClient(cluster.endpoints[0] as string, { timeoutMs: ASK_MS }).status();
  const [screen, interrupt] = [new Screen({ write() {} }), new AbortController().signal];
  addClients(load, connect, keyPrefix, await audit.start());
  const run = new Run({ flags, target, load, audit, screen, status, interrupt });
  return run.complete([fault]).finally(() => audit.close());
}

describe.concurrent("a fault", () => {
  it.each(chooseFaults({ outage: true, drain: true, deleteVolumes: true }, 3))(
    "does not count if nothing happens: $method $whom",
    async (fault) => {
      const reason = expect.stringContaining("did not see n");
      expect(await resultOf(fault, () => {})).toMatchObject({ verdict: "undecided", faults: [], reason });
    },
  );

  it("does not count if the platform is lost with the request", async () => {
    const result = await resultOf(STOP, (it) => (it.boots = () => Promise.reject(LOST))());
    expect(result).toMatchObject({ verdict: "undecided", faults: [], reason: expect.stringContaining(LOST.message) });
  });

  it("names only the members that went down", async () => {
    const result = await resultOf({ method: "kill", whom: "all members" }, (it) => it.processes.set("n2", "second"));
    expect(result).toMatchObject({ verdict: "undecided", faults: [{ name: "kill n2", members: ["n2"] }] });
  });
});

describe.concurrent("a run that does not see full strength again", () => {
  it.each<[string, string, Effect]>([
    ["undecided", "all tunnels fail", (it) => (it.brokenTunnels = cluster.members)],
    ["undecided", "one tunnel fails", (it) => (it.brokenTunnels = ["n1"])],
    ["undecided", "the platform is lost", (it) => (it.findings = () => Promise.reject(LOST))],
    ["undecided", "its own clients stand still", (it) => it.load.stop().then(() => it.load.acknowledgedNs.splice(1))],
    ["failed", "the platform misses a member", (it) => (it.findings = async () => ["n1 is not ready."])],
    ["failed", "a local member is silent", (it) => Object.assign(it, { tunnelled: false, brokenTunnels: ["n1"] })],
  ])("is %s if %s", async (verdict, _, effect) => {
    const result = await resultOf(STOP, (it, member) => (it.processes.delete(member), effect(it, member)), 2);
    expect(result).toMatchObject({ verdict, faults: [{ recoveredAtMs: null }] });
    expect(result.blindMs > 0).toBe(verdict === "undecided");
  });
});

it("counts a deleted volume as a restart if the member still has its data", async () => {
  const restart: Effect = (it, member) => (it.processes.set(member, "second"), cluster.restart(member));
  expect(await resultOf({ method: "wipe", whom: "a follower" }, restart)).toMatchObject({
    verdict: "undecided",
    reason: expect.stringContaining("still has its data"),
    faults: [{ name: "stop a follower" }],
  });
});

it("blames the cluster for a silent member that the others miss too", async () => {
  await cluster.kill("n1");
  await expect.poll(() => fullStrength(new Platform()), { timeout: 30_000 }).toMatch(/has no link to n1/);
});
