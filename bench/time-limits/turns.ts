import assert from "node:assert/strict";
import { once } from "node:events";
import { WebSocket } from "ws";
import { CLIENT_PATH, writeReadRequest, writeStatusRequest, writeWatchRequest } from "../../src/api/protocol.ts";
import { ByteWriter } from "../../src/base/codec/byte-writer.ts";
import { keysWithPrefix } from "../../src/state/key-range.ts";
import { getQuery } from "../../src/state/queries.ts";
import { Gateway } from "../../test/server/etcd/gateway.ts";
import { GrpcClient, type Reply } from "../../test/server/etcd/grpc-client.ts";
import { GATEWAY_BODIES, HTTP_BODIES } from "../../test/process/costly-bodies.ts";
import { SeparateMembers } from "../../test/process/separate-members.ts";
import { until } from "../../test/process/cluster.ts";
import type { Timed } from "./timed.ts";

const KEYS = Number(process.env["SYNOD_TURNS_KEYS"] ?? 20_000);
/** The goal is 50 ms of CPU time. The rest allows for garbage collection, and for cores that others use too. */
const MAX_TURN_MS = 150;

const bytes = (text: string): Buffer => Buffer.from(text);
const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));
const SMALL = { key: bytes("m/"), range_end: bytes("m0") };
const LARGE = { key: bytes("large/"), range_end: bytes("large0") };
const DESCEND = 2;

let members: SeparateMembers;
let url: string;
let client: GrpcClient;

async function startFilled(): Promise<void> {
  url = (await members.addWithEtcd("a", [], { NODE_OPTIONS: `--import ${import.meta.resolve("./turn-meter.ts")}` }))
    .etcd;
  await members.bootstrap();
  client = new GrpcClient(url);
  const lease = (await client.call("Lease/LeaseGrant", { ID: 1, TTL: 3_600 })).ID;
  for (let first = 0; first < KEYS; first += 100) {
    const put = (index: number): object => ({
      key: bytes(`m/${index}`),
      value: bytes(`${(index * 7_919) % KEYS}`),
      lease,
    });
    await client.call("KV/Txn", { success: times(100, (index) => ({ request_put: put(first + index) })) });
  }
  for (let index = 0; index < 40; index++)
    await client.call("KV/Put", { key: bytes(`large/${index}`), value: Buffer.alloc(300_000, "x") });
}

/** Sends a request many times at once, on a connection of its own. */
async function burst(count: number, method: string, request: object): Promise<Reply[]> {
  const other = new GrpcClient(url);
  return Promise.all(times(count, () => other.call(method, request))).finally(() => other.close());
}

/** Sends one WebSocket message with many requests, and closes the connection when the last has been started. */
async function packed(count: number, write: (writer: ByteWriter, id: number) => void): Promise<void> {
  const socket = new WebSocket(`${members.urls[0]}${CLIENT_PATH}`);
  await once(socket, "open");
  const writer = new ByteWriter();
  for (let id = 1; id <= count; id++) write(writer, id);
  socket.send(writer.finish());
  // The member answers a text message by closing the connection.
  await once(socket, "message");
  socket.send("end");
  await once(socket, "close");
}

async function manyWatches(rangeEnd: (index: number) => string): Promise<void> {
  const other = new GrpcClient(url);
  const watch = other.open("Watch/Watch");
  const count = 10_000;
  for (let index = 0; index < count; index++)
    watch.send({ create_request: { key: bytes("w"), range_end: bytes(rangeEnd(index)) } });
  for (let index = 0; index < count; index++) assert.equal((await watch.next()).canceled, undefined);
  await client.call("KV/Put", { key: bytes("w1") });
  for (let index = 0; index < count; index++) assert.equal((await watch.next()).events.length, 1);
  other.close();
  await until("the watches have ended", async () => {
    const metrics = await (await fetch(`${members.urls[0]}/metrics`)).text();
    return /^synod_watches(\{.*\})? 0$/m.test(metrics) ? null : "some are open";
  });
}

/** One kind of work for each body. The member may refuse it. */
function posts(door: string, target: () => string, bodies: Record<string, string>): typeof WORK {
  const post = (body: string) => async () => (await fetch(target(), { method: "POST", body })).text();
  return Object.fromEntries(Object.entries(bodies).map(([name, body]) => [`${door} with ${name}`, post(body)]));
}

/** The member may refuse the request. */
async function firstReply(method: string, request: object): Promise<void> {
  const call = client.open(method);
  call.send(request);
  await call.next().catch(() => {});
  call.cancel();
}

const SORT_TARGETS = ["key", "version", "create", "mod", "value"];
const compare = { ...SMALL, target: 0, result: 1, version: 0 };

const WORK: Record<string, () => Promise<unknown>> = {
  "whole ranges": () => burst(5, "KV/Range", SMALL),
  "ranges of large values": () => burst(8, "KV/Range", { ...LARGE, limit: 4 }),
  ...Object.fromEntries(
    SORT_TARGETS.map((name, sort_target) => [
      `ranges sorted by ${name}`,
      () => burst(2, "KV/Range", { ...SMALL, sort_order: DESCEND, sort_target }),
    ]),
  ),
  "a sort of large, equal values": () =>
    burst(2, "KV/Range", { ...LARGE, sort_order: DESCEND, sort_target: 4, limit: 30, keys_only: true }),
  "filtered ranges": () => burst(50, "KV/Range", { ...SMALL, min_mod_revision: 1e9 }),
  "counts at an old revision": () => burst(200, "KV/Range", { ...SMALL, count_only: true, revision: 50 }),
  "ranges at an old revision": () => burst(200, "KV/Range", { ...SMALL, limit: 1, revision: 1 }),
  "reads of a large value": () => burst(50, "KV/Range", { key: bytes("large/0") }),
  "a transaction with many compares": () => burst(1, "KV/Txn", { compare: times(32, () => compare) }),
  "a transaction with many ranges": () => burst(1, "KV/Txn", { success: times(5, () => ({ request_range: SMALL })) }),
  "lists of a lease's keys": () => burst(20, "Lease/LeaseTimeToLive", { ID: 1, keys: true }),
  hashes: () => burst(2, "Maintenance/HashKV", {}),
  "a large response of the gateway": () =>
    new Gateway(url).call("kv/txn", {
      success: times(5, () => ({ request_range: { key: btoa("m/"), range_end: btoa("m0") } })),
    }),
  "large values through the gateway": () =>
    new Gateway(url).call("kv/range", { key: btoa("large/"), range_end: btoa("large0") }),
  "a body with 20,000 requests for the gateway": async () => {
    const body = '{"ID":1}'.repeat(20_000);
    const text = await (await fetch(`${url}/v3/lease/keepalive`, { method: "POST", body })).text();
    assert.equal(text.match(/"TTL"/g)?.length, 20_000);
  },
  ...posts("a body for the gateway", () => `${url}/v3/kv/txn`, GATEWAY_BODIES),
  ...posts("a body for HTTP", () => `${members.urls[0]}/v1/transactions`, HTTP_BODIES),
  "protobuf with many empty compares": () => firstReply("KV/Txn", { compare: times(32_000, () => ({})) }),
  "protobuf with many small steps": () =>
    firstReply("KV/Txn", { success: times(16_000, () => ({ request_range: {} })) }),
  "protobuf with a million packed numbers": () =>
    firstReply("Watch/Watch", { create_request: { key: bytes("w"), filters: times(1_500_000, () => 2) } }),
  "ranges over HTTP": () =>
    Promise.all(times(20, async () => (await fetch(`${members.urls[0]}/v1/kv?prefix=m/&limit=10000`)).text())),
  "a message with 30,000 status requests": () => packed(30_000, writeStatusRequest),
  "a message with 500 reads": () =>
    packed(500, (writer, id) => writeReadRequest(writer, id, getQuery(bytes("large/0")), "local")),
  "a message with 100 ranges": () =>
    packed(100, (writer, id) => {
      writeReadRequest(
        writer,
        id,
        { type: "range", ...keysWithPrefix(bytes("m/")), revision: 0, limit: 10_000 },
        "local",
      );
    }),
  "a message with 10,000 watches": () =>
    packed(10_000, (writer, id) =>
      writeWatchRequest(writer, id, { start: bytes("w"), end: bytes(`x${id}`), from: null, previous: false }),
    ),
  "watches of one range": () => manyWatches(() => "x"),
  "watches with the same start": () => manyWatches((index) => `x${index}`),
};

/** The CPU time of the longest turn of the event loop, for each kind of expensive request. */
export async function* measureTurns(): AsyncGenerator<Timed> {
  members = await SeparateMembers.create();
  try {
    await startFilled();
    for (const [name, work] of Object.entries(WORK)) {
      const before = members.logOf("a").length;
      await work();
      await client.call("KV/Put", { key: bytes("after") });
      const log = members.logOf("a").slice(before);
      const turns = [...log.matchAll(/"turnMs":(\d+)/g)].map(([, ms]) => Number(ms));
      yield { what: `the longest turn: ${name}`, ms: Math.max(0, ...turns), limitMs: MAX_TURN_MS };
    }
    client.close();
  } finally {
    await members.remove();
  }
}
