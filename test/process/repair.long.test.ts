import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { until, withCluster } from "../harness/process/cluster.ts";
import { flipBit } from "./corruption.ts";
import { call, get, put } from "../harness/process/http.ts";
import { synod } from "../harness/process/separate-members.ts";

it("a leader repairs its snapshot, and a member that lost its disk then gets it", () =>
  withCluster({ nodes: 3, disk: "real" }, async (cluster) => {
    const { name, url } = await cluster.leader();
    const [lost = ""] = cluster.names.filter((other) => other !== name);
    const directory = cluster.dataDir(name);
    const value = "v".repeat(100_000);
    expect((await put(url, "k", value)).status).toBe(200);
    const snapshot = async () => (await readdir(join(directory, "snapshots"))).find((file) => file.endsWith(".snap"));
    await until("the leader has a snapshot", async () => ((await snapshot()) === undefined ? "it has none" : null));
    await flipBit(directory, { file: `snapshots/${await snapshot()}`, at: 90_000 });
    await cluster.kill(lost);
    await rm(cluster.dataDir(lost), { recursive: true });
    await cluster.start(lost);
    const replace = ["member", "replace", lost, new URL(cluster.node(lost).url).host, "--endpoint", url];
    expect(await synod(replace)).toMatchObject({ code: 0 });
    await cluster.untilServing(lost);
    expect((await get(cluster.node(lost).url, "k")).body === value).toBe(true);
    await cluster.untilLogged(name, /the data directory is repaired/);
    expect((await call(`${url}/metrics`)).body).toContain("\nsynod_disk_repairs_total 1\n");
    await cluster.kill(name);
    await cluster.start(name);
    await cluster.untilServing(name);
  }));

it("a lone member finds that its log is deleted, and writes it again", () =>
  withCluster({ nodes: 1, disk: "real" }, async (cluster) => {
    expect((await put(cluster.node("n1").url, "k", "v")).status).toBe(200);
    await rm(join(cluster.dataDir("n1"), "wal"), { recursive: true });
    await cluster.untilLogged("n1", /the data directory is repaired/);
    await cluster.kill("n1");
    await cluster.start("n1");
    await cluster.untilServing("n1");
    expect(await get(cluster.node("n1").url, "k")).toMatchObject({ body: "v" });
  }));

it("`synod recover` salvages a fenced directory, says what is missing and keeps the old files", () =>
  withCluster({ nodes: 1, disk: "real" }, async (cluster) => {
    const keys = ["before", "corrupt", "after"];
    for (const key of keys) expect((await put(cluster.node("n1").url, key, "v")).status).toBe(200);
    await cluster.kill("n1");
    const [directory, file] = [cluster.dataDir("n1"), "wal/0000000001.wal"];
    await flipBit(directory, { file, at: (await readFile(join(directory, file))).indexOf("corrupt") });
    const old = await readFile(join(directory, file));
    await cluster.start("n1");
    const { role, id } = await cluster.status("n1");
    expect(role).toBe("fenced");
    await cluster.kill("n1");
    expect(await synod(["recover", "--data", directory, "--yes"])).toEqual({
      code: 0,
      output: expect.stringMatching(/holds 2 keys.*is fenced \(corrupt\).*Only the intact parts.*lacks \d slot/s),
    });
    expect(old.equals(await readFile(join(directory, `replaced-${id.slice(0, 8)}`, file)))).toBe(true);
    await cluster.start("n1");
    await cluster.untilServing("n1");
    const answers = await Promise.all(keys.map((key) => get(cluster.node("n1").url, key)));
    expect(answers.map(({ status }) => status)).toEqual([200, 404, 200]);
  }));
