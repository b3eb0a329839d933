import { createHash } from "node:crypto";
import { constants } from "node:http2";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { SynodClient } from "../../src/client/client.ts";
import { GrpcClient, type OpenCall, type Reply } from "../harness/etcd/grpc-client.ts";
import { metric } from "../harness/process/http.ts";
import { SeparateMembers } from "../harness/process/separate-members.ts";
import { EtcdProcess, findEtcd } from "./etcd-process.ts";
import { untilHealthy } from "./until-healthy.ts";

type Member = Awaited<ReturnType<SeparateMembers["addWithEtcd"]>>;

/** Together they take 30 % of the quota, and more than the memory for clients. */
const KEYS = 7_000;
const VALUE = "v".repeat(10_000);
const PATIENT = { timeout: 120_000 };

const bytes = (text: string): Buffer => Buffer.from(text);
const under = (directory: string) => ({ key: bytes(`${directory}/`), range_end: bytes(`${directory}0`) });
const put = (key: string, value = "", more = {}) => ({
  request_put: { key: bytes(key), value: bytes(value), ...more },
});

let members: SeparateMembers;
let all: Member[];
let leader: Member;
let follower: Member;

beforeAll(async () => {
  members = await SeparateMembers.create();
  all = [];
  for (const name of ["a", "b", "c"])
    all.push(await members.addWithEtcd(name, ["--memory-mib", "512", "--election-timeout-ms", "5000"]));
  await members.bootstrap();
  for (const { etcd } of all) await untilHealthy(etcd);
  for (const member of all) {
    if ((await member.status()).role === "leader") leader = member;
    else follower = member;
  }
}, PATIENT.timeout);

afterAll(() => members.remove());

function connect(url: string): GrpcClient {
  const client = new GrpcClient(url);
  onTestFinished(() => client.close());
  return client;
}

/** Returns the revision of the last write. */
async function fill(client: GrpcClient, directory: string, lease = 0): Promise<number> {
  let revision = 0;
  for (let first = 0; first < KEYS; first += 100) {
    const success = Array.from({ length: 100 }, (_, at) => put(`${directory}/${first + at}`, VALUE, { lease }));
    ({ revision } = (await client.call("KV/Txn", { success })).header);
  }
  return revision;
}

async function compactAll(client: GrpcClient): Promise<void> {
  const { revision } = (await client.call("KV/Put", { key: bytes("other") })).header;
  await client.call("KV/Compact", { revision });
}

async function watch({ etcd }: Member, create_request: object): Promise<OpenCall> {
  const call = connect(etcd).open("Watch/Watch");
  call.send({ create_request });
  expect((await call.next()).created).toBe(true);
  return call;
}

/** Counts a mark in a response until it has come `KEYS` times, or the response has ended. */
async function countIn({ body }: Response, mark: string): Promise<number> {
  let [count, rest] = [0, ""];
  for await (const piece of (body as ReadableStream).pipeThrough(new TextDecoderStream())) {
    const text = rest + piece;
    if ((count += text.split(mark).length - 1) >= KEYS || text.includes("compact_revision")) break;
    rest = text.slice(1 - mark.length);
  }
  return count;
}

/** Without the ids of the server, and with short values. */
function comparable(reply: Reply): unknown {
  return JSON.parse(JSON.stringify(reply), (name, value) => {
    if (name === "header") return value.revision;
    return name === "value" ? createHash("sha1").update(value).digest("hex") : value;
  });
}

test.skipIf(findEtcd() === null)("large results of writes equal etcd's (needs etcd)", PATIENT, async () => {
  const process = await EtcdProcess.start();
  onTestFinished(() => process.stop());
  const range = (more = {}) => ({ request_range: { ...under("p"), ...more } });
  const remove = (keys: object) => ({ request_delete_range: { ...keys, prev_kv: true } });
  const ranges = [
    ...[0, 1, 2, 3, 4, 5].map((limit) => range({ limit })),
    ...[0, 1, 2, 3].map((sort_target) => range({ sort_target, sort_order: 2, limit: 3 })),
    ...[{ keys_only: true }, { count_only: true }, { revision: 3 }, { max_create_revision: 3 }].map(range),
  ];
  const cases = [
    [put("p/2"), ...ranges, put("p/4")],
    [put("p/3"), { request_txn: { success: [remove({ key: bytes("p/2") }), range()] } }, put("p/5"), range()],
    ["p/1", "p/3", "p/5", "p/new"].map((key) => put(key, "", { prev_kv: true })),
    [remove({ key: bytes("p/2"), range_end: bytes("p/4") }), range(), remove(under("p")), range()],
  ];
  async function answers(url: string): Promise<unknown[]> {
    const client = connect(url);
    const viaGateway = async (request: object): Promise<unknown> => {
      const body = JSON.stringify(request, (_, value) =>
        value?.type === "Buffer" ? Buffer.from(value).toString("base64") : value,
      );
      return (await fetch(`${url}/v3/kv/txn`, { method: "POST", body })).json();
    };
    const replies = [];
    for (const send of [(request: object) => client.call("KV/Txn", request), viaGateway]) {
      for (const success of cases) {
        for (const name of "135") await client.call("KV/Txn", { success: [put(`p/${name}`, name.repeat(600_000))] });
        replies.push(comparable(await send({ success })));
      }
    }
    return replies;
  }
  expect(await answers(follower.etcd)).toEqual(await answers(process.url));
});

test("a delete of 70 MB reaches its watcher, and can be undone", PATIENT, async () => {
  const client = connect(leader.etcd);
  const revision = await fill(client, "kept");
  const watcher = await watch(follower, { ...under("kept"), prev_kv: true });
  await client.call("KV/DeleteRange", under("kept"));
  for (let count = 0; count < 50; count++) await client.call("KV/Put", { key: bytes("other") });
  expect((await watcher.next()).events).toHaveLength(KEYS);
  expect((await client.call("KV/Range", { ...under("kept"), revision, count_only: true })).count).toBe(KEYS);
  expect(await metric(leader.url, "synod_history_cuts_total")).toBe(0);
});

test("a delete returns 70 MB and reaches every kind of watch, although a compaction follows", PATIENT, async () => {
  const client = connect(leader.etcd);
  await compactAll(client);
  const start_revision = (await fill(client, "gone")) + 1;
  const native = new SynodClient({ endpoints: [follower.url], timeoutMs: PATIENT.timeout });
  onTestFinished(() => native.close());
  const mirror = await native.mirror({ prefix: "gone/" });
  const idle = await Promise.all(all.map((member) => watch(member, under("idle"))));
  const grpc = await watch(follower, { ...under("gone"), start_revision, prev_kv: true });
  const create_request = { key: btoa("gone/"), range_end: btoa("gone0"), start_revision };
  const gateway = await fetch(`${leader.etcd}/v3/watch`, { method: "POST", body: JSON.stringify({ create_request }) });
  const http = await fetch(`${leader.url}/v1/watch?prefix=gone/&previous=true`);

  const removal = connect(follower.etcd).open("KV/DeleteRange");
  removal.send({ ...under("gone"), prev_kv: true });
  const events = grpc.next();
  expect(await countIn(gateway, '"DELETE"')).toBe(KEYS);
  await compactAll(client);

  expect((await removal.next()).prev_kvs.filter(({ value }: Reply) => value === VALUE)).toHaveLength(KEYS);
  expect((await events).events).toHaveLength(KEYS);
  expect(await countIn(http, '"delete"')).toBe(KEYS);
  await expect.poll(() => mirror.size, PATIENT).toBe(0);
  await client.call("KV/Put", { key: bytes("idle/key") });
  for (const call of idle) expect((await call.next()).events).toHaveLength(1);
  for (const { url } of all) await expect.poll(() => metric(url, "synod_history_bytes"), PATIENT).toBeLessThan(1e6);
});

test(
  "stuck readers stop no writes, and the members say that they cut history short",
  { timeout: 300_000 },
  async () => {
    const client = connect(leader.etcd);
    const stuck = await Promise.all(all.map((member) => watch(member, under("churn"))));
    const idle = await Promise.all(all.map((member) => watch(member, under("idle"))));
    await fill(client, "churn");
    const removal = connect(leader.etcd).open("KV/DeleteRange");
    removal.send({ ...under("churn"), prev_kv: true });
    await removal.responded;
    for (let round = 0; round < 6; round++) await fill(client, "churn");

    await client.call("KV/Put", { key: bytes("idle/key") });
    for (const call of idle) expect((await call.next()).events).toHaveLength(1);
    for (const call of stuck) while ((await call.next()).compact_revision === undefined);
    // gRPC would repeat the delete after REFUSED_STREAM.
    await expect(removal.next()).rejects.toThrow();
    expect(removal.resetCode()).toBe(constants.NGHTTP2_INTERNAL_ERROR);
    const warnings = members.logOf(leader.name).split("before its retention ended").length - 1;
    expect(warnings).toBeGreaterThan(0);
    expect(await metric(leader.url, "synod_history_cuts_total")).toBeGreaterThan(warnings);
    for (const { name } of all) expect(members.peakMibOf(name)).toBeLessThan(512);
  },
);
