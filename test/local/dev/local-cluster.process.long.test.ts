import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import { LocalCluster, type LocalClusterOptions } from "../../../src/local/local-cluster.ts";
import { requestTo } from "../../../src/console/server/link-token.ts";
import { serveManager } from "../../../src/local/dev/manager-api.ts";
import { clusterFile, isAlive, isListening, Scratch } from "../../harness/program.ts";
import { fakeEntry } from "./fake-entry.ts";

const scratch = new Scratch();
afterEach(() => scratch.clean());

function makeCluster(directory: string, options: Partial<LocalClusterOptions> = {}): LocalCluster {
  const cluster = new LocalCluster({ directory, nodes: 3, entry: fakeEntry, env: { FAKE_LEADER: "n2" }, ...options });
  scratch.onClean(() => cluster.shutdown());
  return cluster;
}

async function running(
  options: Partial<LocalClusterOptions> = {},
  directory = scratch.directory(),
): Promise<LocalCluster> {
  const cluster = makeCluster(directory, options);
  await cluster.startAll();
  return cluster;
}

/** Fires the timers of the shutdown that are due before `ms`, and drops the others. */
function shutDownWithin(cluster: LocalCluster, ms: number): Promise<void> {
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  const done = cluster.shutdown();
  vi.advanceTimersByTime(ms - 1).useRealTimers();
  return done;
}

const pidOf = (cluster: LocalCluster, name: string): number =>
  cluster.list().find((node) => node.name === name)?.pid ?? -1;
const stateOf = (cluster: LocalCluster, name: string): string | undefined =>
  cluster.list().find((node) => node.name === name)?.state;
const processState = (pid: number): string | undefined =>
  /^\d+ \(.*\) (\w)/s.exec(readFileSync(`/proc/${pid}/stat`, "utf8"))?.[1];

describe("the local cluster", () => {
  it("starts every node on its own port and lists the addresses", async () => {
    const cluster = await running();
    const nodes = cluster.list();
    expect(nodes.map((node) => [node.name, node.state])).toEqual([
      ["n1", "running"],
      ["n2", "running"],
      ["n3", "running"],
    ]);
    expect(new Set(nodes.map((node) => node.url)).size).toBe(3);
    for (const node of nodes) expect(await isListening(node.url)).toBe(true);
    expect(clusterFile(cluster.directory).nodes).toEqual(nodes);
  });

  it("tells the nodes each other's addresses and bootstraps one cluster", async () => {
    const cluster = await running();
    const peers = JSON.parse(readFileSync(join(cluster.directory, "peers.json"), "utf8")) as Record<string, string>;
    expect(Object.entries(peers).map(([name, address]) => [name, `http://${address}`])).toEqual(
      cluster.list().map((node) => [node.name, node.url]),
    );
    const bootstrapped = await Promise.all(
      cluster.list().map(async ({ url }) => (await (await fetch(`${url}/v1/bootstrap`)).json()) as { cluster: string }),
    );
    expect(new Set(bootstrapped.map((answer) => answer.cluster)).size).toBe(1);
    expect(bootstrapped[0]?.cluster).toMatch(/^[0-9a-f]{32}$/);
  });

  it("finds the leader", async () => {
    const cluster = await running();
    expect(await cluster.waitForLeader(5_000)).toEqual({ name: "n2", url: cluster.list()[1]?.url });
  });

  it("finds a leader that starts during the wait", async () => {
    const cluster = await running();
    await cluster.stop("n2");
    const leader = cluster.waitForLeader(5_000);
    await cluster.start("n2");
    expect((await leader).name).toBe("n2");
  });

  it("reports that no node became the leader in time", async () => {
    const cluster = await running({ env: {} });
    await expect(cluster.waitForLeader(50)).rejects.toMatchObject({ code: "SYNOD_ERR_NO_LEADER" });
  });

  it("stops a node gracefully and restarts it at the same address", async () => {
    const cluster = await running();
    const [before] = cluster.list();
    const row = await cluster.stop("n1");
    expect(row).toEqual({ name: "n1", pid: null, url: before?.url, state: "stopped" });
    expect(isAlive(before?.pid ?? -1)).toBe(false);
    const after = await cluster.start("n1");
    expect(after).toMatchObject({ url: before?.url, state: "running" });
    expect(after.pid).not.toBe(before?.pid);
  });

  it("kills a node", async () => {
    const cluster = await running();
    const pid = pidOf(cluster, "n3");
    expect(await cluster.kill("n3")).toMatchObject({ pid: null, state: "killed" });
    expect(isAlive(pid)).toBe(false);
    expect(clusterFile(cluster.directory).nodes[2]).toMatchObject({ pid: null, state: "killed" });
  });

  it("pauses and resumes a node", async () => {
    const cluster = await running();
    expect(await cluster.pause("n1")).toMatchObject({ state: "paused" });
    // Signals are asynchronous: a process keeps running until the kernel has delivered the signal to its threads.
    await expect.poll(() => processState(pidOf(cluster, "n1"))).toBe("T");
    expect(await cluster.resume("n1")).toMatchObject({ state: "running" });
    await expect.poll(() => processState(pidOf(cluster, "n1"))).not.toBe("T");
  });

  it("stops and kills paused nodes", async () => {
    const cluster = await running();
    await Promise.all([cluster.pause("n1"), cluster.pause("n2")]);
    expect(await cluster.stop("n1")).toMatchObject({ state: "stopped" });
    expect(await cluster.kill("n2")).toMatchObject({ state: "killed" });
  });

  it("shows a node that exited on its own as crashed, and does not restart it", async () => {
    const cluster = await running();
    const crashed = new Promise<void>((resolve) =>
      cluster.on("change", () => void (stateOf(cluster, "n1") === "crashed" && resolve())),
    );
    process.kill(pidOf(cluster, "n1"), "SIGKILL");
    await crashed;
    expect(clusterFile(cluster.directory).nodes[0]).toMatchObject({ pid: null, state: "crashed" });
    expect(await cluster.start("n1")).toMatchObject({ state: "running" });
  });

  it("refuses actions that do not fit the node's state, and unknown names", async () => {
    const cluster = await running();
    await expect(cluster.start("n1")).rejects.toMatchObject({ code: "SYNOD_ERR_NODE_STATE" });
    await expect(cluster.resume("n1")).rejects.toMatchObject({ code: "SYNOD_ERR_NODE_STATE" });
    await expect(cluster.pause("n4")).rejects.toMatchObject({ code: "SYNOD_ERR_NO_SUCH_MEMBER" });
    await cluster.stop("n1");
    for (const act of ["stop", "kill", "pause"] as const) {
      await expect(cluster[act]("n1")).rejects.toMatchObject({ code: "SYNOD_ERR_NODE_STATE" });
    }
  });

  it("quotes the output of a node that fails to start, and leaves no process", async () => {
    const cluster = makeCluster(scratch.directory(), { env: { FAKE_CRASH: "n2" } });
    await expect(cluster.startAll()).rejects.toThrow(
      /n2 ended \(exit code 3\) before it started listening.*I was told to crash/s,
    );
    expect(cluster.list().every((node) => node.pid === null)).toBe(true);
  });

  it("shuts down within 2 s whatever its nodes do, and frees every process and port", async () => {
    const cluster = await running({ nodes: 4, env: { FAKE_DEAF: "n3" } });
    const nodes = cluster.list();
    await cluster.pause("n1");
    await cluster.kill("n2");
    await shutDownWithin(cluster, 2_000);
    for (const { pid, url } of nodes) {
      expect(isAlive(pid ?? -1)).toBe(false);
      expect(await isListening(url)).toBe(false);
    }
    expect(clusterFile(cluster.directory).manager).toBeNull();
    await expect(cluster.start("n2")).rejects.toMatchObject({ code: "SYNOD_ERR_STOPPING" });
  });

  it("can be shut down while it is starting", async () => {
    const cluster = makeCluster(scratch.directory());
    const starting = cluster.startAll();
    const opened = new Promise<void>((resolve) => cluster.once("change", resolve));
    await opened;
    await cluster.shutdown();
    await expect(starting).rejects.toThrow();
    expect(cluster.list().every((node) => node.pid === null)).toBe(true);
    await running({}, cluster.directory);
  });
});

const names = (cluster: LocalCluster): string[] => cluster.list().map((node) => node.name);

/** The names in the fake list of members. */
const membersIn = (directory: string): string[] =>
  readdirSync(directory)
    .filter((file) => file.startsWith("member-"))
    .map((file) => file.slice("member-".length))
    .sort();

describe("adding and removing nodes", () => {
  it("starts a new node and makes it a voter; removes a member before its process and data", async () => {
    const cluster = await running();
    const added = await cluster.add();
    expect(added).toMatchObject({ name: "n4", state: "running" });
    expect(JSON.parse(readFileSync(join(cluster.directory, "member-n4"), "utf8"))).toMatchObject({
      role: "voter",
      address: new URL(added.url).host,
    });
    expect(clusterFile(cluster.directory).nodes).toEqual(cluster.list());
    const pid = pidOf(cluster, "n2");
    expect((await cluster.remove("n2")).map((node) => node.name)).toEqual(["n1", "n3", "n4"]);
    expect(membersIn(cluster.directory)).toEqual(["n1", "n3", "n4"]);
    expect([
      isAlive(pid),
      existsSync(join(cluster.directory, "n2")),
      existsSync(join(cluster.directory, "n2.log")),
    ]).toEqual([false, false, true]);
    expect(clusterFile(cluster.directory).nodes).toEqual(cluster.list());
    expect(Object.keys(JSON.parse(readFileSync(join(cluster.directory, "peers.json"), "utf8")) as object)).toEqual([
      "n1",
      "n3",
      "n4",
    ]);
  });

  it("never reuses a name", async () => {
    const cluster = await running();
    await cluster.remove("n3");
    await cluster.add();
    await cluster.remove("n4");
    expect((await cluster.add()).name).toBe("n5");
    expect(names(cluster)).toEqual(["n1", "n2", "n5"]);
  });

  it("keeps the nodes and their addresses for the next run", async () => {
    const first = await running();
    await first.add();
    await first.remove("n1");
    const before = first.list().map(({ name, url }) => [name, url]);
    await first.shutdown();
    const second = await running({ nodes: undefined }, first.directory);
    expect(second.list().map(({ name, url }) => [name, url])).toEqual(before);
    expect((await second.add()).name).toBe("n5");
  });

  it("removes nodes in any state", async () => {
    const cluster = await running({ nodes: 4 });
    await cluster.kill("n1");
    await cluster.pause("n2");
    await cluster.stop("n3");
    for (const name of ["n1", "n2", "n3"]) await cluster.remove(name);
    expect([names(cluster), membersIn(cluster.directory)]).toEqual([["n4"], ["n4"]]);
  });

  it("leaves nothing of a node that fails to start", async () => {
    const cluster = await running({ env: { FAKE_LEADER: "n2", FAKE_CRASH: "n4" } });
    await expect(cluster.add()).rejects.toThrow(/n4 ended \(exit code 3\) before it started listening/);
    expect([names(cluster), membersIn(cluster.directory), existsSync(join(cluster.directory, "n4"))]).toEqual([
      ["n1", "n2", "n3"],
      ["n1", "n2", "n3"],
      false,
    ]);
  });

  it("changes nothing when the cluster refuses, and completes the add later", async () => {
    const cluster = await running();
    writeFileSync(join(cluster.directory, "refusal"), "SYNOD_ERR_NO_LIVE_QUORUM");
    await expect(cluster.remove("n2")).rejects.toMatchObject({
      code: "SYNOD_ERR_NO_LIVE_QUORUM",
      message: "refused by a fake",
    });
    expect(stateOf(cluster, "n2")).toBe("running");
    await expect(cluster.add()).rejects.toMatchObject({
      code: "SYNOD_ERR_NO_LIVE_QUORUM",
      message: expect.stringMatching(
        /^n4 is running but has not joined the cluster\. refused by a fake\. To complete it: `synod dev add n4`/,
      ) as string,
    });
    expect([names(cluster), membersIn(cluster.directory)]).toEqual([
      ["n1", "n2", "n3", "n4"],
      ["n1", "n2", "n3"],
    ]);
    rmSync(join(cluster.directory, "refusal"));
    expect(await cluster.join("n4")).toMatchObject({ name: "n4", state: "running" });
    expect(membersIn(cluster.directory)).toEqual(["n1", "n2", "n3", "n4"]);
  });

  it("reports an incomplete add as an unknown outcome, safe to repeat only when the node is named", async () => {
    const cluster = await running();
    writeFileSync(join(cluster.directory, "refusal"), "SYNOD_ERR_LEARNER_LAGS");
    await expect(cluster.add()).rejects.toMatchObject({ code: "SYNOD_ERR_OUTCOME_UNKNOWN" });
    await expect(cluster.join("n4")).rejects.toMatchObject({ code: "SYNOD_ERR_CHANGE_UNKNOWN" });
  });

  it("adds or removes one node at a time", async () => {
    const cluster = await running();
    const adding = cluster.add();
    for (const other of [cluster.add(), cluster.remove("n1"), cluster.join("n1")]) {
      await expect(other).rejects.toMatchObject({
        code: "SYNOD_ERR_CHANGE_PENDING",
        message: expect.stringContaining("n4 is being added") as string,
      });
    }
    await adding;
    await cluster.remove("n1");
    expect(names(cluster)).toEqual(["n2", "n3", "n4"]);
  });

  it("refuses a tenth node, an unknown name, and a change without a running node", async () => {
    const cluster = await running({ nodes: 9 });
    await expect(cluster.add()).rejects.toMatchObject({ code: "SYNOD_ERR_TOO_MANY_MEMBERS" });
    await expect(cluster.remove("n10")).rejects.toMatchObject({ code: "SYNOD_ERR_NO_SUCH_MEMBER" });
    await cluster.remove("n9");
    await Promise.all(names(cluster).map((name) => cluster.stop(name)));
    await expect(cluster.add()).rejects.toMatchObject({ code: "SYNOD_ERR_NODE_STATE" });
    await expect(cluster.join("n1")).rejects.toMatchObject({ code: "SYNOD_ERR_NODE_STATE" });
  });

  it("shuts down within 2 s while a node is being added", async () => {
    const cluster = await running();
    writeFileSync(join(cluster.directory, "refusal"), "SYNOD_ERR_CHANGE_PENDING");
    const adding = cluster.add();
    adding.catch(() => {});
    await new Promise<void>((resolve) =>
      cluster.on("change", () => void (stateOf(cluster, "n4") === "running" && resolve())),
    );
    await shutDownWithin(cluster, 2_000);
    await expect(adding).rejects.toMatchObject({ code: expect.stringMatching(/STOPPING|NODE_STATE/) as string });
    expect(cluster.list().every((node) => node.pid === null)).toBe(true);
  });
});

describe("the directory of an earlier run", () => {
  it("keeps the addresses, members and cluster", async () => {
    const first = await running();
    const before = first.list().map((node) => node.url);
    const bootstrap = readFileSync(join(first.directory, "n1", "identity.json"), "utf8");
    await first.shutdown();
    const second = await running({ nodes: undefined }, first.directory);
    expect(second.list().map((node) => node.url)).toEqual(before);
    expect(readFileSync(join(first.directory, "n1", "identity.json"), "utf8")).toBe(bootstrap);
  });

  it("assigns a new port if the old one is taken, and tells the other nodes", async () => {
    const cluster = await running();
    const [node] = cluster.list();
    await cluster.stop("n1");
    const thief = createServer().listen(Number(new URL(node?.url ?? "").port), "127.0.0.1");
    await new Promise((resolve) => thief.once("listening", resolve));
    scratch.onClean(() => new Promise((resolve) => thief.close(resolve)));
    const moved = await cluster.start("n1");
    expect(moved.url).not.toBe(node?.url);
    const peers = JSON.parse(readFileSync(join(cluster.directory, "peers.json"), "utf8")) as Record<string, string>;
    expect(`http://${peers["n1"]}`).toBe(moved.url);
  });

  it("refuses a different number of nodes and suggests --fresh", async () => {
    const first = await running();
    await first.shutdown();
    const second = makeCluster(first.directory, { nodes: 5 });
    await expect(second.startAll()).rejects.toMatchObject({
      code: "SYNOD_ERR_NODES_DIFFER",
      message: expect.stringContaining("--fresh") as string,
    });
  });

  it("is replaced with `fresh`, which deletes no other files", async () => {
    const first = await running();
    await first.shutdown();
    writeFileSync(join(first.directory, "mine.txt"), "keep");
    const bootstrap = readFileSync(join(first.directory, "n1", "identity.json"), "utf8");
    const second = await running({ nodes: 2, fresh: true }, first.directory);
    expect(readFileSync(join(first.directory, "n1", "identity.json"), "utf8")).not.toBe(bootstrap);
    expect(existsSync(join(first.directory, "n3"))).toBe(false);
    expect(existsSync(join(first.directory, "mine.txt"))).toBe(true);
    expect(second.list()).toHaveLength(2);
  });

  it("keeps files that the cluster did not create, in every directory that it deletes", async () => {
    const first = await running();
    await first.shutdown();
    const mine = ["n1/notes.txt", "n1/wal/app.log", "n7/notes.txt", "n7.log"].map((file) =>
      join(first.directory, file),
    );
    for (const file of mine) {
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, "keep");
    }
    const second = await running({ fresh: true }, first.directory);
    await second.remove("n1");
    expect(mine.map((file) => readFileSync(file, "utf8"))).toEqual(mine.map(() => "keep"));
  });

  it.each(["n1/identity.json", "n2.log", "cluster.json", "dev.json"])(
    "refuses a directory where somebody else has %s, and leaves it as it is, even for `fresh`",
    async (name) => {
      const directory = scratch.directory();
      const file = join(directory, name);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, "keep");
      for (const fresh of [false, true]) {
        await expect(makeCluster(directory, { fresh }).startAll()).rejects.toMatchObject({
          code: "SYNOD_ERR_BAD_REQUEST",
          message: expect.stringMatching(/already has .*another directory with --data/) as string,
        });
      }
      expect(readFileSync(file, "utf8")).toBe("keep");
    },
  );

  it("adds no node where somebody else has a file", async () => {
    const cluster = await running();
    writeFileSync(join(cluster.directory, "n4.log"), "keep");
    await expect(cluster.add()).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
    expect([names(cluster), readFileSync(join(cluster.directory, "n4.log"), "utf8")]).toEqual([
      ["n1", "n2", "n3"],
      "keep",
    ]);
  });

  it("is locked while a manager is running, even for `fresh`", async () => {
    const first = await running();
    for (const fresh of [false, true]) {
      const second = makeCluster(first.directory, { fresh });
      await expect(second.startAll()).rejects.toMatchObject({
        code: "SYNOD_ERR_DIRECTORY_LOCKED",
        message: expect.stringContaining("running") as string,
      });
    }
    expect(first.list().every((node) => node.state === "running")).toBe(true);
  });
});

describe("the manager's HTTP API", () => {
  const withManager = async (): Promise<{
    cluster: LocalCluster;
    ask: (path: string, init?: RequestInit) => Promise<Response>;
  }> => {
    const cluster = await running();
    scratch.onClean(await serveManager(cluster));
    const link = clusterFile(cluster.directory).manager ?? "";
    const ask = (path: string, init: RequestInit = {}): Promise<Response> => {
      const { url, headers } = requestTo(link, path);
      return fetch(url, { ...init, headers: { ...headers, ...(init.headers as Record<string, string>) } });
    };
    return { cluster, ask };
  };

  it("lists the nodes and runs each action on them", async () => {
    const { cluster, ask } = await withManager();
    expect(await (await ask("/nodes")).json()).toEqual({ nodes: cluster.list() });
    const states: Record<string, string> = {
      pause: "paused",
      resume: "running",
      kill: "killed",
      start: "running",
      stop: "stopped",
    };
    for (const [action, state] of Object.entries(states)) {
      const answer = await ask(`/nodes/n1/${action}`, { method: "POST" });
      expect([action, answer.status, await answer.json()]).toEqual([action, 200, cluster.list()[0]]);
      expect(stateOf(cluster, "n1")).toBe(state);
    }
  });

  it("adds a node and removes it", async () => {
    const { cluster, ask } = await withManager();
    const added = await ask("/nodes", { method: "POST" });
    expect([added.status, await added.json()]).toEqual([200, cluster.list()[3]]);
    const joined = await ask("/nodes/n4/join", { method: "POST" });
    expect([joined.status, await joined.json()]).toEqual([200, cluster.list()[3]]);
    const removed = await ask("/nodes/n4?force=true", { method: "DELETE" });
    expect([removed.status, await removed.json()]).toEqual([200, { nodes: cluster.list() }]);
    expect(names(cluster)).toEqual(["n1", "n2", "n3"]);
  });

  it("answers errors with their code", async () => {
    const { ask } = await withManager();
    const codeOf = async (path: string, init: RequestInit): Promise<unknown> =>
      ((await (await ask(path, init)).json()) as { code: unknown }).code;
    expect(await codeOf("/nodes/n9/kill", { method: "POST" })).toBe("SYNOD_ERR_NO_SUCH_MEMBER");
    expect(await codeOf("/nodes/n1/resume", { method: "POST" })).toBe("SYNOD_ERR_NODE_STATE");
    expect(await codeOf("/nodes/n1/shutdown", { method: "POST" })).toBe("SYNOD_ERR_NO_ROUTE");
    expect(await codeOf("/nodes/n9", { method: "DELETE" })).toBe("SYNOD_ERR_NO_SUCH_MEMBER");
    expect(await codeOf("/nodes/n9/join", { method: "POST" })).toBe("SYNOD_ERR_NO_SUCH_MEMBER");
    expect(await codeOf("/elsewhere", {})).toBe("SYNOD_ERR_NO_ROUTE");
    expect(await codeOf("/nodes/n1/kill", { method: "POST", headers: { origin: "http://evil.example" } })).toBe(
      "SYNOD_ERR_BAD_REQUEST",
    );
  });
});
