// The requests that are known to be costly. The benchmarks of neighbours and of time limits send them.
import { writeReadRequest, writeStatusRequest, writeWatchRequest } from "../../src/api/client-protocol.ts";
import { keysWithPrefix } from "../../src/store/key-range.ts";
import { getQuery, type Query } from "../../src/store/queries.ts";
import { Gateway } from "../harness/etcd/gateway.ts";
import { type Burst, type Effect, sendBurst } from "./attack.ts";
import { GATEWAY_BODIES, HTTP_BODIES } from "./costly-bodies.ts";
import type { Prepared } from "./protocol.ts";
import { grpcCall } from "./etcd-protocols.ts";
import { packed } from "./own-protocols.ts";
import { pipelined } from "./pipeline.ts";

export interface Costly extends Partial<Burst> {
  /** etcd has only the etcd port. */
  readonly port: "etcd" | "own";
  readonly mayBeRefused?: true;
  prepare(): Prepared;
}

const SMALL_KEYS = Number(process.env["SYNOD_TURNS_KEYS"] ?? 20_000);
/** A write to this key reaches every watch of the catalogue. */
export const WATCHED_KEY = "neighbour";

const bytes = (text: string): Buffer => Buffer.from(text);
const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));

/** Writes what the requests expect: many small keys on lease 1, and some large values. */
export async function fillForCatalogue(etcdUrl: string): Promise<void> {
  const gateway = new Gateway(etcdUrl);
  const put = (key: string, value: string, lease = 0): object => ({ key: btoa(key), value: btoa(value), lease });
  await gateway.call("lease/grant", { ID: 1, TTL: 3_600 });
  const small = (index: number) => ({ request_put: put(`m/${index}`, `${(index * 7_919) % SMALL_KEYS}`, 1) });
  for (let first = 0; first < SMALL_KEYS; first += 100)
    await gateway.call("kv/txn", { success: times(100, (index) => small(first + index)) });
  for (let index = 0; index < 40; index++) await gateway.call("kv/put", put(`large/${index}`, "x".repeat(300_000)));
  await gateway.call("kv/put", put("largest", "x".repeat(1_000 * 1024)));
}

/** Resolves when all is answered, or the attacker has hung up. */
export function sendCostly(costly: Costly, url: string): Promise<Effect> {
  const burst = { connections: 1, copies: 1, reads: true, hangUpMs: 600_000, ...costly };
  return sendBurst(costly.prepare(), burst, [{ name: url, url, etcd: url }]);
}

function grpc(copies: number, method: string, request: object): Costly {
  return { port: "etcd", copies, prepare: () => grpcCall(method, [request]) };
}

function watches(count: number, end: (index: number) => string): Costly {
  const create = (index: number) => ({ create_request: { key: bytes("n"), range_end: bytes(end(index)) } });
  return { port: "etcd", hangUpMs: count * 0.4, prepare: () => grpcCall("Watch/Watch", times(count, create)) };
}

function reads(count: number, query: Query): Costly {
  return { port: "own", prepare: () => packed(count, (writer, id) => writeReadRequest(writer, id, query, "local")) };
}

function post(port: Costly["port"], path: string, body: string): Costly {
  return { port, prepare: () => pipelined(port === "own" ? "url" : "etcd", `POST ${path}`, body) };
}

const refusable = (costly: Costly): Costly => ({ ...costly, mayBeRefused: true });

function posts(port: Costly["port"], path: string, bodies: Record<string, string>): Record<string, Costly> {
  const entries = Object.entries(bodies).map(([name, body]) => [`${path}: ${name}`, refusable(post(port, path, body))]);
  return Object.fromEntries(entries) as Record<string, Costly>;
}

const SMALL = { key: bytes("m/"), range_end: bytes("m0") };
const LARGE = { key: bytes("large/"), range_end: bytes("large0") };
const SMALL_PAGE = { type: "range", ...keysWithPrefix(bytes("m/")), revision: 0, limit: 10_000 } as const;
const ALL_EXIST = { ...SMALL, target: 0, result: 1, version: 0 };
const ATTACKER = { key: bytes("attacker") };
const SORT_TARGETS = ["key", "version", "create", "mod", "value"];
const descending = (target: string) => ({ sort_order: 2, sort_target: SORT_TARGETS.indexOf(target) });
const inJson = (key: string, end: string) => ({ key: btoa(key), range_end: btoa(end) });

/** Bursts that keep a member busy. The names are those of `npm run bench -- --neighbour --only NAME`. */
export const FLOODS: Readonly<Record<string, Costly>> = {
  "sorted-ranges": grpc(200, "KV/Range", { ...SMALL, ...descending("value"), limit: 10 }),
  "many-connections": { ...grpc(2, "KV/Range", { ...SMALL, ...descending("value"), limit: 10 }), connections: 100 },
  "whole-ranges": grpc(50, "KV/Range", SMALL),
  "large-reads": grpc(200, "KV/Range", { key: bytes("largest") }),
  "read-compares": refusable(grpc(20, "KV/Txn", { compare: times(128, () => ALL_EXIST) })),
  "write-compares": refusable(
    grpc(20, "KV/Txn", { compare: [ALL_EXIST, ALL_EXIST], success: [{ request_put: ATTACKER }] }),
  ),
  "small-puts": { ...grpc(200, "KV/Put", ATTACKER), connections: 10 },
  "large-puts": grpc(20, "KV/Put", { ...ATTACKER, value: Buffer.alloc(1_000 * 1024) }),
  hashes: refusable(grpc(10, "Maintenance/HashKV", {})),
  watches: watches(5_000, (index) => `o${index}`),
  "packed-ranges": refusable({ ...reads(4_000, SMALL_PAGE), hangUpMs: 2_000 }),
};

/** The floods, and requests that could take one long turn of the event loop. */
export const CATALOGUE: Readonly<Record<string, Costly>> = {
  "ranges of large values": grpc(8, "KV/Range", { ...LARGE, limit: 4 }),
  ...Object.fromEntries(
    SORT_TARGETS.map((name) => [`ranges sorted by ${name}`, grpc(2, "KV/Range", { ...SMALL, ...descending(name) })]),
  ),
  "a sort of large, equal values": grpc(2, "KV/Range", {
    ...LARGE,
    ...descending("value"),
    limit: 30,
    keys_only: true,
  }),
  "filtered ranges": grpc(50, "KV/Range", { ...SMALL, min_mod_revision: 1e9 }),
  "counts at an old revision": grpc(200, "KV/Range", { ...SMALL, count_only: true, revision: 50 }),
  "ranges at an old revision": grpc(200, "KV/Range", { ...SMALL, limit: 1, revision: 1 }),
  "a transaction with many compares": grpc(1, "KV/Txn", { compare: times(32, () => ALL_EXIST) }),
  "a transaction with many ranges": grpc(1, "KV/Txn", { success: times(5, () => ({ request_range: SMALL })) }),
  "lists of a lease's keys": grpc(20, "Lease/LeaseTimeToLive", { ID: 1, keys: true }),
  "two hashes": grpc(2, "Maintenance/HashKV", {}),
  "a large response of the gateway": post(
    "etcd",
    "/v3/kv/txn",
    JSON.stringify({ success: times(5, () => ({ request_range: inJson("m/", "m0") })) }),
  ),
  "large values through the gateway": post("etcd", "/v3/kv/range", JSON.stringify(inJson("large/", "large0"))),
  "a body with 20,000 requests for the gateway": post("etcd", "/v3/lease/keepalive", '{"ID":1}'.repeat(20_000)),
  ...posts("etcd", "/v3/kv/txn", GATEWAY_BODIES),
  ...posts("own", "/v1/transactions", HTTP_BODIES),
  "protobuf with many empty compares": refusable(grpc(1, "KV/Txn", { compare: times(32_000, () => ({})) })),
  "protobuf with many small steps": refusable(
    grpc(1, "KV/Txn", { success: times(16_000, () => ({ request_range: {} })) }),
  ),
  "protobuf with a million packed numbers": refusable({
    ...grpc(1, "Watch/Watch", { create_request: { key: bytes("w"), filters: times(1_500_000, () => 2) } }),
    hangUpMs: 2_000,
  }),
  "ranges over HTTP": {
    port: "own",
    connections: 20,
    prepare: () => pipelined("url", "GET /v1/kv?prefix=m/&limit=10000"),
  },
  "a message with 30,000 status requests": refusable({
    port: "own",
    prepare: () => packed(30_000, writeStatusRequest),
  }),
  "a message with 500 reads": reads(500, getQuery(bytes("large/0"))),
  "a message with 10,000 watches": refusable({
    port: "own",
    hangUpMs: 2_000,
    prepare: () =>
      packed(10_000, (writer, id) =>
        writeWatchRequest(writer, id, { start: bytes("n"), end: bytes(`o${id}`), from: null, previous: false }),
      ),
  }),
  "watches of one range": watches(10_000, () => "o"),
  "watches with the same start": watches(10_000, (index) => `o${index}`),
  ...FLOODS,
};
