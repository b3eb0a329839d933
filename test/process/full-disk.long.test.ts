import { rm } from "node:fs/promises";
import { describe, expect, it } from "vitest";
import { TestCluster, until } from "../harness/process/cluster.ts";
import { type Answer, call, get, put } from "../harness/process/http.ts";
import { mountable, SmallDisk } from "./small-disk.ts";
import { memberProgram } from "../harness/process/separate-members.ts";

const MIB = 1024 * 1024;
const del = (url: string, key: string): Promise<Answer> => call(`${url}/v1/kv/${key}`, { method: "DELETE" });
const valueOf = (number: number): string => `value ${number} `.padEnd(4_000, "v");

/** Runs `body` on a bootstrapped cluster in which each member has its own small file system. */
async function onSmallDisks(
  nodes: number,
  mount: (directory: string) => Promise<SmallDisk>,
  body: (cluster: TestCluster, diskOf: (name: string) => SmallDisk) => Promise<void>,
): Promise<void> {
  const cluster = new TestCluster({ nodes, disk: "real", segmentBytes: 65_536, snapshotBytes: 128 * 1024 });
  const disks = new Map<string, SmallDisk>();
  try {
    await cluster.open();
    for (const name of cluster.names) disks.set(name, await mount(cluster.dataDir(name)));
    await cluster.startAll();
    await cluster.leader();
    await body(cluster, (name) => disks.get(name) as SmallDisk);
  } finally {
    await cluster.shutdown();
    for (const disk of disks.values()) await disk.remove();
  }
  await rm(cluster.directory, { recursive: true, force: true });
}

/** Resolves once `holds` returns true. */
const untilTrue = (what: string, holds: () => Promise<boolean>): Promise<void> =>
  until(what, async () => ((await holds()) ? null : "not yet"));

/** Overwrites twenty keys until a write is refused, and returns that response. */
async function writeUntilRefused(url: string): Promise<Answer> {
  for (let number = 0; number < 2_000; number++) {
    const answer = await put(url, `k${number % 20}`, valueOf(number));
    if (answer.status !== 200) return answer;
  }
  throw new Error("no write was refused");
}

const tmpfs = (directory: string): Promise<SmallDisk> => SmallDisk.tmpfs(directory, 2 * MIB);
const ext4 = (directory: string): Promise<SmallDisk> => SmallDisk.ext4(directory, 16 * MIB);

describe.skipIf(!mountable("tmpfs"))("a real file system that fills", () => {
  it("lets a cleanly stopped member restart without a single free block", () =>
    onSmallDisks(1, tmpfs, async (cluster, diskOf) => {
      expect((await put((await cluster.leader()).url, "k", "v")).status).toBe(200);
      await cluster.stop("n1");
      diskOf("n1").fill(2 * MIB);
      await cluster.start("n1");
      await cluster.untilServing("n1");
      expect((await get(cluster.node("n1").url, "k")).body).toBe("v");
    }));

  it("is not filled by the history of one key", () =>
    onSmallDisks(
      1,
      (directory) => SmallDisk.tmpfs(directory, 8 * MIB),
      async (cluster) => {
        const { url } = await cluster.leader();
        for (let number = 0; number < 700; number++)
          expect((await put(url, "k", valueOf(number).repeat(3))).status).toBe(200);
        await cluster.untilLogged("n1", /before its retention ended/);
      },
    ));

  it("lets a single member refuse puts, accept deletes and reads, restart, and recover when there is space", () =>
    onSmallDisks(1, tmpfs, async (cluster, diskOf) => {
      const { url } = await cluster.leader();
      const disk = diskOf("n1");
      for (let number = 0; number < 20; number++)
        expect((await put(url, `k${number}`, valueOf(number))).status).toBe(200);
      disk.fill(2 * MIB);
      expect(await writeUntilRefused(url)).toMatchObject({ status: 507, code: "SYNOD_ERR_NO_SPACE" });
      expect(await cluster.status("n1")).toMatchObject({ diskFull: true, fence: null, role: "leader" });
      expect((await call(`${url}/metrics`)).body).toContain("synod_disk_full 1");
      await cluster.untilLogged("n1", /SYNOD_ERR_NO_SPACE/);
      expect((await get(url, "k3")).status).toBe(200);
      for (let number = 0; number < 5; number++) expect((await del(url, `k${number}`)).status).toBe(200);

      await cluster.kill("n1");
      await cluster.start("n1");
      await cluster.untilServing("n1");
      const again = cluster.node("n1").url;
      expect((await get(again, "k3")).status).toBe(404);
      expect((await get(again, "k7")).status).toBe(200);
      await untilTrue(
        "the restarted member refuses puts, because its disk is full",
        async () => (await put(again, "k7", valueOf(1))).status === 507,
      );
      expect((await del(again, "k7")).status).toBe(200);

      await disk.empty();
      await untilTrue("a put succeeds again", async () => (await put(again, "k1", "back")).status === 200);
      expect(await cluster.status("n1")).toMatchObject({ diskFull: false });
      expect((await call(`${again}/metrics`)).body).toContain("synod_disk_full 0");
    }));

  it("makes the leader transfer leadership to a member with space, and writes continue", () =>
    onSmallDisks(3, tmpfs, async (cluster, diskOf) => {
      const { name: full, url } = await cluster.leader();
      const [other = ""] = cluster.names.filter((name) => name !== full);
      expect((await put(url, "k", valueOf(0))).status).toBe(200);
      diskOf(full).fill(2 * MIB);
      let refused = 0;
      await untilTrue("another member leads", async () => {
        const answer = await put(cluster.node(other).url, "k", valueOf(1));
        if (answer.status !== 200) {
          expect(answer.code).toMatch(/NO_SPACE|NO_LEADER|BUSY|OUTCOME_UNKNOWN/);
          refused += 1;
        }
        return (await cluster.status(other)).leader !== full && (await cluster.status(other)).leader !== null;
      });
      for (let number = 0; number < 60; number++)
        expect((await put(cluster.node(other).url, `k${number % 20}`, valueOf(number))).status).toBe(200);
      expect(await cluster.status(full)).toMatchObject({ diskFull: true, fence: null });
      expect(refused).toBeLessThan(50);
      await diskOf(full).empty();
      await untilTrue("the member reports that its disk has space", async () => !(await cluster.status(full)).diskFull);
      await cluster.untilServing(full);
    }));

  it("makes the leader refuse puts when no quorum has space, and still accept deletes", () =>
    onSmallDisks(3, tmpfs, async (cluster, diskOf) => {
      const { url } = await cluster.leader();
      for (let number = 0; number < 20; number++)
        expect((await put(url, `k${number}`, valueOf(number))).status).toBe(200);
      for (const name of cluster.names) diskOf(name).fill(2 * MIB);
      const anyUrl = (): string => cluster.urls[0] as string;
      await untilTrue(
        "a put is refused",
        async () => (await put(anyUrl(), "k1", valueOf(1))).code === "SYNOD_ERR_NO_SPACE",
      );
      for (let number = 0; number < 10; number++) expect((await del(anyUrl(), `k${number}`)).status).toBe(200);
      expect((await get(anyUrl(), "k15")).status).toBe(200);
      for (const name of cluster.names) await diskOf(name).empty();
      await untilTrue("a put succeeds again", async () => (await put(anyUrl(), "k1", "back")).status === 200);
    }));
});

describe.skipIf(!mountable("ext4"))("a real file system that becomes read-only", () => {
  it("ends the leader, which cannot start until its disk is repaired, and the others keep working", () =>
    onSmallDisks(3, ext4, async (cluster, diskOf) => {
      const { name: broken, url } = await cluster.leader();
      const [other = ""] = cluster.names.filter((name) => name !== broken);
      expect((await put(url, "k", "before")).status).toBe(200);
      const { pid } = cluster.node(broken);
      diskOf(broken).abort();
      await untilTrue("another member leads", async () => {
        const { leader } = await cluster.status(other);
        return leader !== broken && leader !== null;
      });
      await untilTrue("its process has ended", async () => cluster.node(broken).pid !== pid);
      await cluster.untilLogged(broken, /SYNOD_ERR_DISK.*(EROFS|EIO)/);
      expect((await put(cluster.node(other).url, "k", "after")).status).toBe(200);
      await cluster.kill(broken);
      diskOf(broken).repair();
      await cluster.start(broken);
      await cluster.untilServing(broken);
      expect(await get(cluster.node(broken).url, "k")).toMatchObject({ body: "after" });
    }));

  it("makes a start fail with SYNOD_ERR_DISK", () =>
    onSmallDisks(1, ext4, async (cluster, diskOf) => {
      expect((await put((await cluster.leader()).url, "k", "v")).status).toBe(200);
      await cluster.stop("n1");
      diskOf("n1").readOnly(true);
      const node = memberProgram("n1", cluster.dataDir("n1"));
      expect(await node.ended).toBe(1);
      expect(node.output).toContain("SYNOD_ERR_DISK");
      diskOf("n1").readOnly(false);
      await cluster.start("n1");
      await cluster.untilServing("n1");
      expect(await get(cluster.node("n1").url, "k")).toMatchObject({ body: "v" });
    }));
});
