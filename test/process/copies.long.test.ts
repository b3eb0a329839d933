import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { Status } from "../../src/api/types.ts";
import { NodeFileSystem } from "../../src/engine/storage/disk/file-system.ts";
import { readFence } from "../../src/engine/storage/directory/fence-file.ts";
import { until, withCluster } from "../harness/process/cluster.ts";
import { call, get, put } from "../harness/process/http.ts";
import { withSettings } from "../harness/process/member-hook.ts";
import { SeparateMembers } from "../harness/process/separate-members.ts";

const statusOf = async (url: string): Promise<Status> => JSON.parse((await call(`${url}/v1/status`)).body) as Status;

async function untilFenced(url: string): Promise<Status> {
  await until(`${url} is fenced`, async () => ((await statusOf(url)).fence === null ? "not fenced" : null));
  return statusOf(url);
}

it("a process on a copy of a running member's directory is fenced, and stays fenced; the member keeps working", () =>
  withCluster({ nodes: 3, disk: "real", keyed: true }, async (cluster) => {
    const { name: leader, url } = await cluster.leader();
    const [copied = ""] = cluster.names.filter((name) => name !== leader);
    expect((await put(url, "k", "v")).status).toBe(200);
    await cluster.kill(copied);
    const outside = await SeparateMembers.create();
    onTestFinished(() => outside.remove());
    await cp(cluster.dataDir(copied), outside.dataDir(copied), { recursive: true });
    const flags = ["--peers-file", join(cluster.directory, "peers.json"), "--key-dir", join(cluster.directory, "key")];
    await cluster.start(copied);
    await cluster.untilServing(copied);
    await cluster.untilLinked(copied);
    for (let boot = 0; boot < 2; boot++) {
      const copy = await outside.add(copied, flags, withSettings({ storage: { segmentBytes: 128 * 1024 } }));
      const { fence, role } = await untilFenced(copy.url);
      expect(role).toBe("fenced");
      expect(fence?.reason).toMatch(/copied or restored volume/);
      expect((await call(`${copy.url}/metrics`)).body).toContain('synod_fenced{reason="copied"} 1');
      await expect.poll(() => outside.logOf(copied)).toMatch(/SYNOD_ERR_FENCED.*copied or restored volume/);
      expect(await put(copy.url, "k", "w")).toMatchObject({ status: 503, code: "SYNOD_ERR_FENCED" });
      await copy.kill();
    }
    expect((await put(cluster.node(copied).url, "k", "x")).status).toBe(200);
    expect(await cluster.status(copied)).toMatchObject({ fence: null });
  }));

it("a member whose directory was restored from a backup is fenced, and the others keep working", () =>
  withCluster({ nodes: 3, disk: "real", keyed: true }, async (cluster) => {
    const { name: leader, url } = await cluster.leader();
    const [restored = ""] = cluster.names.filter((name) => name !== leader);
    await cluster.kill(restored);
    const backup = join(cluster.directory, "backup");
    await cp(cluster.dataDir(restored), backup, { recursive: true });
    await cluster.start(restored);
    await cluster.untilServing(restored);
    for (let number = 0; number < 10; number++)
      expect((await put(cluster.node(restored).url, "k", `${number}`)).status).toBe(200);
    // After a restart it tells its peers at once how many records it has.
    await cluster.kill(restored);
    await cluster.start(restored);
    await cluster.untilServing(restored);
    await cluster.kill(restored);
    await rm(cluster.dataDir(restored), { recursive: true });
    await cp(backup, cluster.dataDir(restored), { recursive: true });
    await cluster.start(restored);
    expect((await untilFenced(cluster.node(restored).url)).fence?.reason).toMatch(
      /copied or restored volume: it ends with record \d+, and had record \d+/,
    );
    expect((await put(url, "k", "after")).status).toBe(200);
    // The member stops voting first, and then saves its fence. After a crash in between, only a peer could tell it.
    await until("the fence is saved", async () =>
      (await readFence(new NodeFileSystem(), cluster.dataDir(restored))) === null ? "no file" : null,
    );
    // It does not vote after a restart either: with one more member down there is no quorum.
    await cluster.kill(restored);
    await cluster.start(restored);
    expect(await statusOf(cluster.node(restored).url)).toMatchObject({ role: "fenced" });
    const [third = ""] = cluster.names.filter((name) => name !== leader && name !== restored);
    await cluster.kill(third);
    expect((await put(url, "k", "no quorum")).status).toBeGreaterThanOrEqual(500);
    await cluster.start(third);
    await cluster.untilServing(third);
    expect((await get(cluster.node(third).url, "k")).status).toBe(200);
  }));
