import { constants } from "node:http2";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { SeparateMembers } from "../harness/process/separate-members.ts";
import { EtcdProcess, findEtcd } from "./etcd-process.ts";
import { GrpcClient, type OpenCall, type Reply } from "../harness/etcd/grpc-client.ts";
import { untilHealthy } from "./until-healthy.ts";

/** This leaves clients 32 MiB, so no copy of the large range fits. */
const FLAGS = ["--memory-mib", "320"];
const VALUE = "x".repeat(50_000);
const KEYS = Array.from({ length: 800 }, (_, index) => `large/${1_000 + index}`);

const bytes = (text: string): Buffer => Buffer.from(text);
const under = (directory: string) => ({ key: bytes(`${directory}/`), range_end: bytes(`${directory}0`) });
const LARGE = under("large");
const LARGE_JSON = { key: btoa("large/"), range_end: btoa("large0") };

let members: SeparateMembers;
let url: string;
let client: GrpcClient;

beforeAll(async () => {
  members = await SeparateMembers.create();
  url = (await members.addWithEtcd("a", FLAGS)).etcd;
  await members.bootstrap();
  await untilHealthy(url);
  client = new GrpcClient(url);
});

afterAll(async () => {
  client.close();
  await members.remove();
});

function open(request: object, server = client, metadata = {}): OpenCall {
  const call = server.open("KV/RangeStream", metadata);
  call.send(request);
  call.halfClose();
  return call;
}

async function chunksOf(call: OpenCall): Promise<Reply[]> {
  const chunks = [];
  for (let next = await call.next(); next !== undefined; next = await call.next()) chunks.push(next.range_response);
  return chunks;
}

const intactKeys = (kvs: Reply[]): string[] => kvs.filter(({ value }) => value === VALUE).map(({ key }) => key);
const decoded = ({ key, value }: Reply): Reply => ({ key: atob(key), value: atob(value) });
const post = (path: string, body: object): Promise<Response> =>
  fetch(`${url}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });

async function clientBytes(): Promise<number> {
  return Number(/^synod_client_bytes (\d+)/m.exec(await (await fetch(`${url}/metrics`)).text())?.[1]);
}

async function compactAll(): Promise<void> {
  const { revision } = (await client.call("KV/Put", { key: bytes("other") })).header;
  await client.call("KV/Compact", { revision });
}

test.skipIf(findEtcd() === null)("RangeStream has etcd's chunks and errors for every field (needs etcd)", async () => {
  const process = await EtcdProcess.start();
  onTestFinished(() => process.stop());
  const etcd = new GrpcClient(process.url);
  onTestFinished(() => etcd.close());
  for (const server of [etcd, client]) {
    for (let at = 99; at > 59; at--) await server.call("KV/Put", { key: bytes(`small/${at}`), value: bytes(`${at}`) });
    await server.call("KV/Compact", { revision: 3 });
  }
  const variants = [
    ...[0, 1, 10, 11, 30, 39, 40, 41].map((limit) => ({ limit })),
    ...[2, 3, 25, 41, 42].map((revision) => ({ revision, limit: 15 })),
    ...["serializable", "keys_only", "count_only"].map((name) => ({ [name]: true, limit: 12 })),
    ...["min_mod", "max_mod", "min_create", "max_create"].map((name) => ({ [`${name}_revision`]: -1 })),
    ...[0, 1, 2, 3].flatMap((sort_order) =>
      [0, 3, 4, 5].map((sort_target) => ({ sort_order, sort_target, revision: 9 })),
    ),
    ...["", "\0", "a", "small/75"].map((end) => ({ key: bytes("small/61"), range_end: bytes(end) })),
    { key: bytes("") },
    under("none"),
  ];
  const outcome = (variant: object, server: GrpcClient): Promise<unknown> =>
    chunksOf(open({ ...under("small"), ...variant }, server)).then(
      (chunks) => chunks.map((chunk) => ({ ...chunk, header: chunk.header?.revision })),
      String,
    );
  for (const variant of variants)
    expect(await outcome(variant, client), JSON.stringify(variant)).toEqual(await outcome(variant, etcd));
});

test("slow readers get smaller chunks when memory is short, and none fails", async () => {
  const keys = Array.from({ length: 70 }, (_, at) => `slow/${10 + at}`);
  const value = Buffer.alloc(6_000);
  await client.call("KV/Txn", { success: keys.map((key) => ({ request_put: { key: bytes(key), value } })) });
  const slow = new GrpcClient(url, { maxSessionMemory: 100, settings: { initialWindowSize: 16_384 } });
  onTestFinished(() => slow.close());
  const calls = Array.from({ length: 120 }, () => open(under("slow"), slow));
  await Promise.all(calls.map(({ responded }) => responded));
  for (const call of calls)
    expect((await chunksOf(call)).flatMap(({ kvs }) => kvs.map(({ key }: Reply) => key))).toEqual(keys);
});

describe("a range that is larger than the memory for clients", () => {
  beforeAll(async () => {
    for (let at = 0; at < KEYS.length; at += 20) {
      const success = KEYS.slice(at, at + 20).map((key) => ({ request_put: { key: bytes(key), value: bytes(VALUE) } }));
      await client.call("KV/Txn", { success });
    }
  });

  test("is streamed at one revision, while other readers stand still", async () => {
    const stalled = Array.from({ length: 8 }, () => new GrpcClient(url));
    onTestFinished(() => stalled.forEach((each) => each.close()));
    await Promise.all(stalled.map((each) => open(LARGE, each).next()));
    const call = open(LARGE);
    const first = (await call.next()).range_response;
    const { revision } = (await client.call("KV/Put", { key: bytes("large/z"), value: bytes(VALUE) })).header;
    const chunks = [first, ...(await chunksOf(call))];
    await client.call("KV/DeleteRange", { key: bytes("large/z") });
    expect(chunks.flatMap(({ kvs }) => intactKeys(kvs))).toEqual(KEYS);
    expect([chunks.at(-1).header.revision, chunks.at(-1).count]).toEqual([revision - 1, KEYS.length]);
  });

  test("keeps its request in the memory accounting for as long as it is streamed", async () => {
    const stalled = new GrpcClient(url, { settings: { initialWindowSize: 0 } });
    onTestFinished(() => stalled.close());
    const call = open({ ...LARGE, range_end: bytes("large0".padEnd(1_500_000)) }, stalled);
    await call.responded;
    const during = await clientBytes();
    call.cancel();
    await expect.poll(clientBytes).toBeLessThan(during - 1_500_000);
  });

  test("arrives in one response, over gRPC and through the gateway", async () => {
    const { kvs, more, count } = await client.call("KV/Range", { ...LARGE, limit: 799, min_mod_revision: 2 });
    expect([intactKeys(kvs), more, count]).toEqual([KEYS.slice(0, 799), true, 800]);
    const json: Reply = await (await post("kv/range", LARGE_JSON)).json();
    expect([intactKeys(json.kvs.map(decoded)), json.more, json.count]).toEqual([KEYS, undefined, "800"]);
  });

  test("never looks complete if a compaction overtakes its reader", async () => {
    const stream = open(LARGE);
    const plain = client.open("KV/Range");
    plain.send(LARGE);
    const [response] = await Promise.all([post("kv/range", LARGE_JSON), stream.next(), plain.responded]);
    await compactAll();
    await expect(chunksOf(stream)).rejects.toThrow("11 etcdserver: mvcc: required revision has been compacted");
    await expect(plain.next()).rejects.toThrow("Premature close");
    expect(plain.resetCode()).toBe(constants.NGHTTP2_REFUSED_STREAM);
    await expect(response.text()).rejects.toThrow("terminated");
  });

  test("is streamed only while the user may read it", async () => {
    const logIn = async (name: string): Promise<Record<string, string>> => ({
      token: (await client.call("Auth/Authenticate", { name, password: name })).token,
    });
    for (const name of ["root", "reader"]) {
      await client.call("Auth/UserAdd", { name, password: name });
      await client.call("Auth/RoleAdd", { name });
      await client.call("Auth/UserGrantRole", { user: name, role: name });
    }
    await client.call("Auth/RoleGrantPermission", { name: "reader", perm: LARGE });
    await client.call("Auth/AuthEnable");
    const [root, reader] = [await logIn("root"), await logIn("reader")];
    onTestFinished(() => client.call("Auth/AuthDisable", {}, root));
    await expect(open(LARGE).next()).rejects.toThrow("user name is empty");
    await expect(open({ ...LARGE, range_end: bytes("m") }, client, reader).next()).rejects.toThrow("permission denied");
    const call = open(LARGE, client, reader);
    await call.next();
    await client.call("Auth/RoleDelete", { role: "reader" }, root);
    await expect(chunksOf(call)).rejects.toThrow("permission denied");
  });

  test("reaches a watch of the gateway as one revision", async () => {
    const response = await post("watch", { create_request: { ...LARGE_JSON, prev_kv: true } });
    await client.call("KV/DeleteRange", LARGE);
    let [text, lines] = ["", 0];
    for await (const piece of (response.body as ReadableStream).pipeThrough(new TextDecoderStream())) {
      text += piece;
      if ((lines += piece.split("\n").length - 1) === 2) break;
    }
    const { events } = JSON.parse(text.split("\n")[1] as string).result;
    expect(intactKeys(events.map(({ prev_kv }: Reply) => decoded(prev_kv)))).toEqual(KEYS);
  });
});
