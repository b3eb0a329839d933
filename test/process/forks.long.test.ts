import { execFile } from "node:child_process";
import { cp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { MAIN } from "../harness/paths.ts";
import { STEP_TIMEOUT_MS, type TestCluster, withCluster } from "../harness/process/cluster.ts";
import { call, get, put } from "../harness/process/http.ts";

const PATIENCE = { timeout: STEP_TIMEOUT_MS };

async function synod(...line: string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [MAIN, ...line])).stdout;
}

async function write(cluster: TestCluster, name: string, prefix: string, count: number, value = "v"): Promise<void> {
  await cluster.untilServing(name);
  for (let index = 0; index < count; index++)
    expect((await put(cluster.node(name).url, `${prefix}${index}`, value)).status).toBe(200);
}

/** A and B acknowledge 11 keys while C is down. Then B's directory goes back in time, and A ends. */
async function rollBack(cluster: TestCluster, end: "stop" | "kill" | "pause") {
  const [a = "", b = "", c = ""] = cluster.names;
  const copy = join(cluster.directory, "copy");
  await write(cluster, a, "common", 1);
  await cluster.stop(c);
  await cluster.stop(b);
  await cp(cluster.dataDir(b), copy, { recursive: true });
  await cluster.start(b);
  await write(cluster, a, "lost", 11);
  await cluster.stop(b);
  await cluster[end](a);
  await rm(cluster.dataDir(b), { recursive: true });
  await cp(copy, cluster.dataDir(b), { recursive: true });
  return { a, b, c, url: (name: string) => cluster.node(name).url };
}

function untilFenced(cluster: TestCluster, name: string, kind: string): Promise<void> {
  return expect.poll(async () => (await cluster.status(name)).fence?.kind, PATIENCE).toBe(kind);
}

async function etcd(cluster: TestCluster, name: string, path: string, body: object): Promise<{ alarms?: object[] }> {
  const answer = await call(`${(await cluster.status(name)).etcd}/v3/${path}`, {
    method: "POST",
    body: JSON.stringify(body),
  });
  expect(answer).toMatchObject({ status: 200 });
  return JSON.parse(answer.body) as object;
}

it("the last copy of acknowledged writes is kept until a person has saved it", () =>
  withCluster({ nodes: 3, disk: "real", etcd: true }, async (cluster) => {
    const { a, b, c, url } = await rollBack(cluster, "stop");
    await Promise.all([cluster.start(b), cluster.start(c)]);
    await write(cluster, b, "new", 2);
    await cluster.start(a);
    expect((await get(url(a), "lost0")).status).toBe(503);
    await untilFenced(cluster, a, "forked");
    for (const name of cluster.names) await cluster.stop(name);
    await Promise.all(cluster.names.map((name) => cluster.start(name)));
    await write(cluster, b, "later", 1);
    await cluster.untilServing(c);

    const { id } = await cluster.status(a);
    for (const name of cluster.names) {
      expect((await cluster.status(name)).forks).toEqual([{ id, name: a }]);
      expect((await call(`${url(name)}/metrics`)).body).toContain("\nsynod_forked 1");
      expect((await etcd(cluster, name, "maintenance/alarm", {})).alarms).toMatchObject([{ alarm: "CORRUPT" }]);
    }
    expect(await synod("status", "--endpoint", url(b))).toContain(`ALARM: the log has forked. ${a} (${id})`);
    await etcd(cluster, b, "kv/put", { key: btoa("etcd") });
    expect((await call(`${(await cluster.status(b)).etcd}/readyz`)).status).toBe(200);
    expect((await get(url(c), "lost10")).status).toBe(404);

    const reset = ["member", "reset", id, "--endpoint", url(a)];
    await expect(synod(...reset)).rejects.toThrow(/keeps one side of a fork/);
    await expect(cluster.remove(a)).rejects.toThrow(/keeps one side of a fork/);
    const file = join(cluster.directory, "kept.jsonl");
    await writeFile(file, await synod("fork", "export", "--data", cluster.dataDir(a)));
    await synod("kv", "import", file, "--endpoint", url(b));
    for (let index = 0; index < 11; index++) expect((await get(url(c), `lost${index}`)).body).toBe("v");
    expect(await synod(...reset, "--discard-fork")).toContain("is deleting its data");
    expect(await synod("fork", "clear", "--endpoint", url(b))).toBe(`Cleared the alarm about ${a}.\n`);
    expect((await cluster.status(b)).forks).toBeUndefined();
  }));

it.each(["kill", "pause"] as const)(
  "a member that was removed and left far behind after a %s keeps its directory",
  (end) =>
    withCluster({ nodes: 3, disk: "real", etcd: true }, async (cluster) => {
      const { a, b, c, url } = await rollBack(cluster, end);
      await Promise.all([cluster.start(b), cluster.start(c)]);
      await write(cluster, b, "new", 40, "v".repeat(10_000));
      await synod("member", "remove", a, "--endpoint", url(b));
      for (const name of [b, c]) await cluster.stop(name);
      await Promise.all([cluster.start(b), cluster.start(c)]);
      await (end === "kill" ? cluster.start(a) : cluster.resume(a));
      await untilFenced(cluster, a, "forked");
      expect((await synod("fork", "export", "--data", cluster.dataDir(a))).match(/lost\d+/g)).toHaveLength(11);

      const { alarms = [] } = await etcd(cluster, b, "maintenance/alarm", {});
      expect(alarms).toHaveLength(1);
      await etcd(cluster, b, "maintenance/alarm", { ...alarms[0], action: "DEACTIVATE" });
      expect((await cluster.status(b)).forks).toBeUndefined();
      expect((await cluster.status(a)).forks).toHaveLength(1);
    }),
);

it.each([true, false])("only the old copy is fenced if the witness returns in time (with a key: %s)", (keyed) =>
  withCluster({ nodes: 3, disk: "real", keyed }, async (cluster) => {
    const { a, b, c, url } = await rollBack(cluster, "stop");
    await Promise.all([cluster.start(a), cluster.start(b)]);
    await untilFenced(cluster, b, "copied");
    await cluster.start(c);
    await cluster.untilServing(c);
    expect((await get(url(c), "lost10")).body).toBe("v");
    for (const name of cluster.names) expect((await cluster.status(name)).forks).toBeUndefined();
  }),
);
