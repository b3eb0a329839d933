import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { type Cluster, startCluster } from "../../../src/local/testing/index.ts";
import { isListening, Program, Scratch } from "../../harness/program.ts";
import { ROOT } from "../../harness/paths.ts";

describe("a test cluster of three members", () => {
  let cluster: Cluster;
  beforeAll(async () => void (cluster = await startCluster({ members: 3 })));
  afterAll(() => cluster.close());

  const clientOf = (name: string) =>
    cluster.connect({ endpoints: [cluster.endpoints[cluster.members.indexOf(name)] ?? ""], timeoutMs: 60_000 });

  it.each([
    ["kill", "restart"],
    ["pause", "resume"],
    ["partition", "heal"],
  ] as const)("elects another leader after %s, and the old one catches up after %s", async (fault, repair) => {
    const old = await cluster.leader();
    await cluster[fault](old);
    const next = await cluster.leader();
    expect(next).not.toBe(old);
    const { revision } = await clientOf(next).put(fault, "done");
    await cluster[repair](old);
    expect(await clientOf(old).get(fault)).toMatchObject({ modRevision: revision });
  });

  it("keeps a member cut off across its restart, while clients still reach it", async () => {
    await cluster.partition("n1");
    await cluster.restart("n1");
    await clientOf(await cluster.leader()).put("unseen", "by n1");
    const { peers } = await clientOf("n1").status();
    expect(peers.filter(({ link }) => link === "up")).toEqual([]);
    await cluster.heal();
  });

  it("says why there can be no leader", async () => {
    await cluster.partition("n1");
    await cluster.pause("n2");
    await expect(cluster.leader()).rejects.toThrow("n1: running and cut off, n2: paused, n3: running");
    await cluster.resume("n2");
    await cluster.heal();
  });

  it("ends the leases of one client, and of no other", async () => {
    const [one, other] = [clientOf("n1"), clientOf("n2")];
    const [, kept] = await Promise.all([one, other].map((client) => client.keepLease({ ttlMs: 600_000 })));
    await cluster.endLeases(one);
    await cluster.endLeases(one);
    expect((await other.leases()).leases.map(({ id }) => id)).toEqual([kept?.id]);
    await expect(cluster.endLeases(one.json() as never)).rejects.toThrow("not a view");
  });

  it("refuses mistakes", async () => {
    await expect(cluster.kill("n4")).rejects.toMatchObject({ code: "SYNOD_ERR_NO_SUCH_MEMBER" });
    await expect(cluster.resume("n1")).rejects.toThrow("n1 is not paused");
    await expect(cluster.partition(...cluster.members)).rejects.toThrow("one member on each side");
    await expect(startCluster({ members: 0 })).rejects.toThrow("options.members");
    await expect(startCluster({ member: 3 } as never)).rejects.toThrow('unknown field "member"');
  });

  it("shares nothing with another cluster, which frees its port when it closes", async () => {
    const other = await startCluster();
    await other.client.put("only-there", "yes");
    await other.close();
    expect(await clientOf("n1").get("only-there")).toBeNull();
    expect(await isListening(other.endpoints[0] ?? "")).toBe(false);
    await expect(other.leader()).rejects.toThrow("The test cluster is closed.");
  });
});

describe("a test that does not close its cluster", () => {
  const scratch = new Scratch();
  afterEach(() => scratch.clean());

  it.each([
    ["is killed during the start", `startCluster(); process.kill(process.pid, "SIGKILL");`, "SIGKILL"],
    [
      "is killed while a member is paused",
      `await (await startCluster()).pause("n1"); process.kill(process.pid, "SIGKILL");`,
      "SIGKILL",
    ],
    ["just ends", `await (await startCluster()).client.put("a", "b");`, 0],
  ])("leaves no process and no file if it %s", async (_, code, ending) => {
    const directory = scratch.directory();
    const source = `import { startCluster } from ${JSON.stringify(join(ROOT, "src/local/testing/index.ts"))}; ${code}`;
    const test = new Program([process.execPath, "--input-type=module", "-e", source], {
      TMPDIR: directory,
      SYNOD_CREDENTIALS: "/of/another/cluster",
    });
    // The supervisor shares the test's standard error, so this waits for it too.
    expect(await test.ended).toBe(ending);
    expect(test.output).toBe("");
    expect(readdirSync(directory)).toEqual([]);
    expect(execFileSync("ps", ["-Awwo", "args"], { encoding: "utf8" })).not.toContain(directory);
  });
});

it("a second close() leaves the members running until the clients have drained", async () => {
  await using cluster = await startCluster();
  await cluster.client.withLock("l", async () => {
    void cluster.close();
    void cluster.close();
    await new Promise(setImmediate);
    // `connect` throws as soon as the members have been told to stop.
    expect(() => cluster.connect()).not.toThrow();
  });
});
