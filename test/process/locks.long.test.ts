import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Program } from "../harness/program.ts";
import { type Cluster, startCluster } from "../../src/local/testing/index.ts";
import { until } from "../harness/process/cluster.ts";
import { MAIN } from "../harness/paths.ts";

const TTL = "5";

let cluster: Cluster;

beforeAll(async () => {
  cluster = await startCluster({ members: 3 });
});
afterAll(() => cluster.close());

function synod(args: readonly string[], env: Record<string, string> = {}): Program {
  return new Program([process.execPath, MAIN, ...args], { SYNOD_ENDPOINT: cluster.endpoints.join(","), ...env });
}

describe("synod lock", () => {
  it("passes on the exit code, and has codes of its own for a lock that is held", async () => {
    expect(await synod(["lock", "codes", "--", "sh", "-c", "exit 7"]).ended).toBe(7);
    const holder = synod(["lock", "codes", "--", "sh", "-c", "echo held; read line; exit 0"]);
    await holder.says(/held/);
    const [noWait, wait] = [
      synod(["lock", "--no-wait", "codes", "--", "echo", "ran"]),
      // The wait includes connecting and joining the queue. If it ends before that, the code is 125.
      synod(["lock", "--wait", "5", "codes", "--", "echo", "ran"]),
    ];
    expect([await noWait.ended, await wait.ended]).toEqual([113, 114]);
    expect(noWait.output + wait.output).not.toMatch(/ran/);
    holder.child.stdin?.end("\n");
    expect(await holder.ended).toBe(0);
  });

  it("runs a job once with --once-in, although three processes start it", async () => {
    const args = ["lock", "--once-in", "60", "nightly", "--", "echo", "backup done"];
    const programs = [synod(args), synod(args), synod(args)];
    expect(await Promise.all(programs.map(({ ended }) => ended))).toEqual([0, 0, 0]);
    expect(programs.filter(({ output }) => output.includes("backup done")).length).toBe(1);
  });

  it("keeps the lock when the leader of the cluster is killed", async () => {
    const holder = synod(["lock", "--ttl", "60", "failover", "--", "sh", "-c", "echo held; read line; exit 3"]);
    await holder.says(/held/);
    const name = await cluster.leader();
    await cluster.kill(name);
    await cluster.leader();
    expect(await synod(["lock", "--no-wait", "failover", "--", "true"]).ended).toBe(113);
    holder.child.stdin?.end("\n");
    expect(await holder.ended).toBe(3);
    await cluster.restart(name);
  });
});

it("synod kv writes under a lock only while that is held", async () => {
  const write = ["sh", "-c", `"${process.execPath}" "${MAIN}" kv put report "$SYNOD_FENCING_TOKEN"; env`];
  const first = synod(["lock", "report", "--", ...write]);
  expect(await first.ended).toBe(0);
  expect(first.output).toMatch(/^revision \d+$/m);
  const [, key = ""] = /^SYNOD_LOCK_KEY=(.*)$/m.exec(first.output) ?? [];
  const [, token = ""] = /^SYNOD_FENCING_TOKEN=(.*)$/m.exec(first.output) ?? [];
  const late = synod(["kv", "put", "report", "late"], { SYNOD_LOCK_KEY: key, SYNOD_FENCING_TOKEN: token });
  expect(await late.ended).toBe(21);
  expect(late.output).toMatch(/^SYNOD_ERR_LOCK_LOST/);
  expect(await synod(["kv", "get", "report"]).ended).toBe(0);
});

it("synod elect runs the worker on one process, and moves it when that one dies", async () => {
  const elect = (): Program =>
    synod(["elect", "--ttl", TTL, "billing", "--", "sh", "-c", "echo leads; read line; exit 4"]);
  const first = elect();
  await first.says(/leads/);
  const second = elect();
  first.child.kill("SIGKILL");
  await second.says(/leads/);
  second.child.stdin?.end("\n");
  expect(await second.ended).toBe(4);
});

it("synod register shows a key while its command runs", async () => {
  const server = synod(["register", "pods/1", "10.0.0.1:80", "--", "sh", "-c", "read line; exit 6"]);
  const listed = async (): Promise<string> => {
    const list = synod(["kv", "list", "pods/"]);
    await list.ended;
    return list.output;
  };
  await until("the key exists", async () => ((await listed()).includes("pods/1") ? null : "no key"));
  server.child.stdin?.end("\n");
  expect(await server.ended).toBe(6);
  expect(await listed()).not.toMatch(/pods/);
});
