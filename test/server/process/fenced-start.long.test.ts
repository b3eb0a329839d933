import { expect, it, onTestFinished } from "vitest";
import { startNode } from "../../../src/etcd/process/start-node.ts";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { DIRECTORY } from "../../engine/storage/fixtures.ts";
import { call, get, put } from "../../harness/process/http.ts";
import { bootstrapAlone } from "../../support/bootstrap-alone.ts";

async function start(disk: SimulatedDisk, name = "one") {
  const node = await startNode({
    name,
    data: DIRECTORY,
    listen: "127.0.0.1:0",
    logLevel: "silent",
    fileSystem: disk.fileSystem(),
    storage: { segmentBytes: 16_384 },
  });
  onTestFinished(() => node.stop());
  return node;
}

async function directoryOfOne(): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const node = await start(disk);
  await bootstrapAlone(node);
  expect((await put(node.url, "k", "v")).status).toBe(200);
  await node.stop();
  return disk;
}

const statusOf = async (url: string) => JSON.parse((await call(`${url}/v1/status`)).body) as Record<string, unknown>;

it("a member with a corrupt WAL starts and reports why it does not serve, and stays fenced after the corruption is gone", async () => {
  const disk = await directoryOfOne();
  const wal = `${DIRECTORY}/wal/0000000001.wal`;
  const right = disk.contents(wal);
  disk.plant(wal, right.with(600, (right[600] as number) ^ 4));
  for (let boot = 0; boot < 2; boot++) {
    const node = await start(disk);
    expect(await statusOf(node.url)).toMatchObject({
      name: "one",
      cluster: "c".repeat(32),
      role: "fenced",
      fence: { reason: expect.stringContaining(wal) },
    });
    expect(await put(node.url, "k", "w")).toMatchObject({ status: 503, code: "SYNOD_ERR_FENCED" });
    expect(await get(node.url, "k")).toMatchObject({ code: "SYNOD_ERR_FENCED" });
    expect(await call(`${node.url}/v1/kv/k?consistency=local`)).toMatchObject({ code: "SYNOD_ERR_FENCED" });
    expect((await call(`${node.url}/readyz`)).status).toBe(503);
    expect((await call(`${node.url}/healthz`)).status).toBe(200);
    expect((await call(`${node.url}/metrics`)).body).toContain('synod_fenced{reason="corrupt"} 1');
    await node.stop();
    disk.plant(wal, right);
  }
});

it("a member with an unreadable identity starts fenced, without a member id", async () => {
  const disk = await directoryOfOne();
  disk.plant(`${DIRECTORY}/identity.json`, new Uint8Array(20));
  const node = await start(disk);
  expect(await statusOf(node.url)).toMatchObject({ name: "one", id: "0".repeat(32), role: "fenced" });
});

it("a corrupt fence file still fences the member", async () => {
  const disk = await directoryOfOne();
  disk.plant(`${DIRECTORY}/fenced.json`, new Uint8Array(20));
  const node = await start(disk);
  expect(await statusOf(node.url)).toMatchObject({
    role: "fenced",
    fence: { reason: expect.stringContaining("fenced.json") },
  });
});

it.each(["EIO", "EROFS"] as const)(
  "a member whose disk fails while it runs (%s) is fenced until it restarts on a working disk",
  async (code) => {
    const disk = await directoryOfOne();
    const node = await start(disk);
    await expect.poll(() => put(node.url, "k", "before")).toMatchObject({ status: 200 });
    disk.failCode = code;
    disk.fail = ({ kind }) => kind === "write" || kind === "datasync";
    expect(await put(node.url, "k", "lost")).toMatchObject({ code: expect.stringMatching(/OUTCOME_UNKNOWN|FENCED/) });
    expect(await statusOf(node.url)).toMatchObject({
      role: "fenced",
      fence: { reason: expect.stringContaining(code) },
    });
    expect((await call(`${node.url}/metrics`)).body).toContain('synod_fenced{reason="disk"} 1');
    expect(await node.restart).toBe("disk");
    expect(disk.paths()).not.toContain(`${DIRECTORY}/fenced.json`);
    await node.stop();
    disk.fail = () => false;
    const again = await start(disk);
    await expect.poll(() => put(again.url, "k", "after")).toMatchObject({ status: 200 });
  },
);

it("a corrupt sole member is reset only by force and under its own id, and comes back as a new member", async () => {
  const disk = await directoryOfOne();
  const wal = `${DIRECTORY}/wal/0000000001.wal`;
  const right = disk.contents(wal);
  disk.plant(wal, right.with(600, (right[600] as number) ^ 4));
  const node = await start(disk);
  const { id: memberId, fence } = await statusOf(node.url);
  expect(fence).toMatchObject({ kind: "corrupt", reason: expect.stringContaining(wal) });
  const reset = (named: unknown, force = false) =>
    call(`${node.url}/v1/reset`, {
      method: "POST",
      body: JSON.stringify({ memberId: named, force }),
      headers: { "content-type": "application/json" },
    });
  expect(await reset("a".repeat(32))).toMatchObject({ status: 409, code: "SYNOD_ERR_WRONG_MEMBER_ID" });
  expect(await reset("this one")).toMatchObject({ status: 400 });
  expect(await reset(memberId)).toMatchObject({ status: 409, code: "SYNOD_ERR_MEMBER_NEEDED" });
  expect(JSON.parse((await reset(memberId, true)).body)).toEqual({ name: "one", reset: memberId });
  expect(await node.restart).toBe("reset");
  await node.stop();
  const again = await start(disk);
  const born = await statusOf(again.url);
  expect(born).toMatchObject({ cluster: null, fence: null, role: "learner" });
  expect(born["id"]).not.toBe(memberId);
});

it("a member that votes cannot be reset and keeps its data", async () => {
  const disk = await directoryOfOne();
  const node = await start(disk);
  const { id: memberId } = await statusOf(node.url);
  const refused = await call(`${node.url}/v1/reset`, {
    method: "POST",
    body: JSON.stringify({ memberId }),
    headers: { "content-type": "application/json" },
  });
  expect(refused).toMatchObject({ status: 409, code: "SYNOD_ERR_MEMBER_NEEDED" });
  await node.stop();
  const again = await start(disk);
  expect(await statusOf(again.url)).toMatchObject({ id: memberId, cluster: "c".repeat(32) });
});

it("a corrupt initial member asks the members that joined later, and is reset only while they have a quorum", async () => {
  const disk = new SimulatedDisk();
  const [one, two, three] = [
    await start(disk),
    await start(new SimulatedDisk(), "two"),
    await start(new SimulatedDisk(), "three"),
  ];
  const patience = { timeout: 20_000 };
  await bootstrapAlone(one);
  await expect.poll(() => one.service.health().ready, patience).toBe(true);
  for (const { url } of [two, three]) {
    const { added } = await one.service.membership.add({ address: new URL(url).host }, {});
    await expect.poll(() => one.service.membership.promote(added, {}), patience).toMatchObject({ pending: false });
  }
  await one.stop();
  disk.plant(`${DIRECTORY}/bootstrap.json`, new Uint8Array(20));
  const { service } = await start(disk);
  expect(service.fence?.kind).toBe("corrupt");
  await expect.poll(() => service.checkUnneeded().then(() => true), patience).toBe(true);
  await three.stop();
  await expect(service.checkUnneeded()).rejects.toThrow("last copy");
});
