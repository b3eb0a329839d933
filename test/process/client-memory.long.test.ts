import { connect } from "node:http2";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { SynodClient } from "../../src/client/client.ts";
import { encode, messageType } from "../../src/etcd/proto/schema.ts";
import { Gateway } from "../harness/etcd/gateway.ts";
import { GrpcClient } from "../harness/etcd/grpc-client.ts";
import { message, open } from "../net/grpc/test-server.ts";
import { until } from "../harness/process/cluster.ts";
import { call, metric, put } from "../harness/process/http.ts";
import { SeparateMembers } from "../harness/process/separate-members.ts";

const KIB = 1024;
const MIB = 1024 * KIB;
const MEMORY_MIB = 512;

let members: SeparateMembers;
let url = "";
let etcdUrl = "";

beforeAll(async () => {
  members = await SeparateMembers.create();
  ({ url, etcd: etcdUrl } = await members.addWithEtcd("a", ["--memory-mib", `${MEMORY_MIB}`]));
  await members.bootstrap();
  await until("the member is ready", async () => ((await call(`${url}/readyz`)).status === 200 ? null : "not yet"));
});
afterAll(() => members.remove());

const limits = (): Promise<number> => metric(url, 'synod_limits_reached_total\\{limit="memory"\\}');

function library(): SynodClient {
  const client = new SynodClient({ endpoints: [url], timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  return client;
}

function grpc(): GrpcClient {
  const client = new GrpcClient(etcdUrl);
  onTestFinished(() => client.close());
  return client;
}

const operations = (bytes: (text: string) => unknown): object => ({
  success: [{ request_put: { key: bytes("other") } }, { request_range: { key: bytes("large") } }],
});
const then = [{ put: "other", value: "" }, { get: "large" }];

/** For each protocol, a function that runs a transaction with a large result, and rejects if that fails. */
const PROTOCOLS: Readonly<Record<string, () => () => Promise<unknown>>> = {
  HTTP: () => async () => {
    const answer = await call(`${url}/v1/transactions`, { method: "POST", body: JSON.stringify({ then }) });
    expect(answer.status).toBe(200);
  },
  WebSocket: () => {
    const client = library();
    return () => client.transaction({ then });
  },
  gRPC: () => {
    const client = grpc();
    const request = operations((text) => Buffer.from(text));
    return () => client.call("KV/Txn", request);
  },
  gateway: () => () => new Gateway(etcdUrl).call("kv/txn", operations(btoa)),
};

describe.each(Object.entries(PROTOCOLS))("a burst over %s", (_protocol, sender) => {
  it.each([
    [24, 1_000],
    [250, 100],
  ])("of %i transactions that each answer %i KiB reaches no limit", async (count, kib) => {
    await put(url, "large", "x".repeat(kib * KIB));
    const before = await limits();
    await Promise.all(Array.from({ length: count }, sender()));
    expect((await limits()) - before).toBe(0);
  });
});

/** Each function opens watches on ranges of their own until one is refused, and resolves with their number. */
const WATCHERS: Readonly<Record<string, (keyBytes: number) => Promise<number>>> = {
  async gRPC(keyBytes) {
    const stream = grpc().open("Watch/Watch");
    for (let number = 0; ; number++) {
      const key = `${number}`.padEnd(keyBytes - 1);
      stream.send({ create_request: { key: Buffer.from(`${key}a`), range_end: Buffer.from(`${key}b`) } });
      if (number % 100 < 99) continue;
      const answers = await Promise.all(Array.from({ length: 100 }, () => stream.next()));
      if (answers.some(({ cancel_reason }) => /too many requests/.test(cancel_reason))) return number;
    }
  },
  async WebSocket(keyBytes) {
    for (let number = 0; ;) {
      const client = library();
      const watches = Array.from({ length: 1_000 }, () => client.watch(`${number++}`.padEnd(keyBytes)));
      const before = await limits();
      for (const { begun } of watches) begun.catch(() => {});
      await client.get("other");
      if ((await limits()) > before) return number;
    }
  },
};

describe.each(Object.entries(WATCHERS))("watches over %s", (_protocol, watchUntilRefused) => {
  it.each([
    [16, 10_000],
    [1_000, 4_000],
  ])("with keys of %i bytes fill only their share of the memory for clients", async (keyBytes, atLeast) => {
    await expect.poll(() => metric(url, "synod_watches")).toBe(0);
    expect(await watchUntilRefused(keyBytes)).toBeGreaterThan(atLeast);
    expect(await metric(url, "synod_client_kept_bytes")).toBeLessThanOrEqual(48 * MIB);
    expect((await put(url, "large", "x".repeat(MIB))).status).toBe(200);
    await library().watch("of a modest client").begun;
    expect(members.peakMibOf("a")).toBeLessThan(MEMORY_MIB);
  });
});

it("a watch gets a revision that is larger than the memory for clients, and then all memory is released", async () => {
  const values = 66;
  for (let number = 0; number < values; number++) await put(url, `huge/${number}`, "x".repeat(MIB));
  const range = { key: Buffer.from("huge/"), range_end: Buffer.from("huge0") };
  const session = connect(etcdUrl);
  const watch = open(session, "/etcdserverpb.Watch/Watch");
  let received = 0;
  watch.on("data", (bytes: Buffer) => (received += bytes.length));
  watch.write(
    message(Buffer.from(encode(messageType("WatchRequest"), { create_request: { ...range, prev_kv: true } }))),
  );
  await expect.poll(() => received).toBeGreaterThan(0);
  await grpc().call("KV/DeleteRange", range);
  await expect.poll(() => received).toBeGreaterThan(values * MIB);
  session.destroy();
  const transient = async (): Promise<number> =>
    (await metric(url, "synod_client_bytes")) - (await metric(url, "synod_client_kept_bytes"));
  await expect.poll(transient).toBeLessThan(MIB);
  expect(members.peakMibOf("a")).toBeLessThan(MEMORY_MIB);
});

it("a connection without an etcd user stays unauthenticated once authentication is enabled", async () => {
  const root = grpc();
  await root.call("Auth/UserAdd", { name: "root", password: "secret" });
  await root.call("Auth/UserGrantRole", { user: "root", role: "root" });
  await root.call("Auth/AuthEnable");
  const { token } = await root.call("Auth/Authenticate", { name: "root", password: "secret" });
  const unauthenticatedBytes = async (metadata: Record<string, string>): Promise<number> => {
    const client = grpc();
    await client.call("Auth/AuthStatus", {}, metadata);
    for (let stream = 0; stream < 1_000; stream++) client.open("Watch/Watch", metadata);
    await client.call("Auth/AuthStatus", {}, metadata);
    return metric(url, "synod_client_unauthenticated_bytes");
  };
  expect(await unauthenticatedBytes({ token })).toBeLessThan(MIB);
  expect(await unauthenticatedBytes({})).toBeGreaterThan(MIB);
});
