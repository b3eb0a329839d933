import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from "node:http2";
import type { Method } from "../../src/etcd/method.ts";
import { METHODS } from "../../src/etcd/router.ts";
import { encode } from "../../src/etcd/proto/schema.ts";
import { frame } from "../harness/etcd/grpc-client.ts";
import type { Protocol, Prepared, Visit } from "./protocol.ts";
import { etcdTls } from "./etcd-tls.ts";
import { endOf, nest, prefixOf, type Request, valueOf } from "./grammar.ts";
import { pipelined } from "./pipeline.ts";
import { FIRST_LEASE, keyAt, middleOf, type Revisions } from "./states.ts";

export const gateway: Protocol = (request, revisions) => {
  const { method, messages } = callOf(request, revisions);
  return pipelined("etcd", `POST /v3/${method.gatewayPath}`, messages.map((each) => JSON.stringify(each)).join(""));
};

export const gatewayH2: Protocol = (request, revisions) => {
  const { method, messages } = callOf(request, revisions);
  const body = Buffer.from(messages.map((each) => JSON.stringify(each)).join(""));
  return overH2({ ":path": `/v3/${method.gatewayPath}`, "content-length": `${body.length}` }, body);
};

export const grpc: Protocol = (request, revisions) => {
  const { method, messages } = callOf(request, revisions);
  const streams = method.gatewayPath === "kv/range" && request.details && request.sortBy === null;
  return grpcCall(streams ? "KV/RangeStream" : method.path, messages);
};

/** `name` is the end of the method's path, such as `KV/Range`. */
export function grpcCall(name: string, messages: readonly object[]): Prepared {
  const method = METHODS.find(({ path }) => path.endsWith(name)) as Method;
  const body = Buffer.concat(messages.map((message) => frame(encode(method.request, message))));
  return overH2({ ":path": method.path, "content-type": "application/grpc", te: "trailers" }, body);
}

function overH2(headers: Record<string, string>, body: Buffer): Prepared {
  const send = async (visit: Visit): Promise<void> => {
    const url = new URL(visit.member.etcd ?? "");
    const session = connect(url, { maxSessionMemory: 1_024, ...etcdTls(url) }).on("error", () => {});
    visit.signal.addEventListener("abort", () => session.destroy());
    const closed = new Promise((resolve) => session.once("close", resolve));
    // Until the settings arrive, the client does not know how many calls it may open.
    await Promise.race([closed, new Promise((resolve) => session.once("remoteSettings", resolve))]);
    if (session.closed || session.destroyed) return;
    await Promise.race([
      closed,
      Promise.all(Array.from({ length: visit.copies }, () => call(session, headers, body, visit))),
    ]);
    session.destroy();
  };
  return { bytes: body.length, send };
}

function call(session: ClientHttp2Session, headers: Record<string, string>, body: Buffer, visit: Visit): Promise<void> {
  const stream = session.request({
    ":method": "POST",
    ...headers,
  });
  const report = ({ "grpc-status": status, "grpc-message": message }: IncomingHttpHeaders): void => {
    if (status !== undefined) visit.answered(status === "0" ? "ok" : decodeURIComponent(String(message)).slice(0, 80));
  };
  if (headers["te"] === undefined)
    stream.on("response", ({ ":status": status }) => visit.answered(status === 200 ? "ok" : `status ${status}`));
  stream.on("response", report).on("trailers", report).end(body);
  if (visit.reads) stream.on("data", (bytes: Buffer) => visit.received(bytes.length));
  return new Promise((resolve) => stream.on("error", () => {}).on("close", resolve));
}

/** The messages have their bytes in base64, which both JSON and protobufjs take. */
function callOf(request: Request, revisions: Revisions): { readonly method: Method; readonly messages: object[] } {
  const { kind, nesting, details } = request;
  const to = (path: string, ...messages: object[]) => ({
    method: METHODS.find(({ gatewayPath }) => gatewayPath === path) as Method,
    messages,
  });
  const kv = (path: string) => () =>
    nesting === null ? to(path, stepOf(request, revisions, 0)) : to("kv/txn", transactionOf(request, revisions));
  const watch = (_: unknown, index: number) => ({
    create_request: {
      ...keysOf(request, index),
      prev_kv: details,
      start_revision: request.past ? revisions.first + 1 : 0,
    },
  });
  return {
    range: kv("kv/range"),
    put: kv("kv/put"),
    delete: kv("kv/deleterange"),
    watch: () => to("watch", ...Array.from({ length: request.watches }, watch)),
    grant: () => to("lease/grant", { TTL: 5 }),
    renew: () => to("lease/keepalive", ...Array.from({ length: request.steps || 1 }, () => ({ ID: FIRST_LEASE }))),
    revoke: () => to("lease/revoke", { ID: FIRST_LEASE }),
    lease: () => to("lease/timetolive", { ID: FIRST_LEASE, keys: details }),
    leases: () => to("lease/leases", {}),
    compact: () => to("kv/compaction", { revision: revisions.last, physical: details }),
    status: () => to(`maintenance/${{ one: "status", some: "hashkv", all: "snapshot" }[request.keys]}`, {}),
  }[kind]();
}

const SORT_TARGETS = { key: 0, modRevision: 3, value: 4 };
const DESCEND = 2;

function stepOf(request: Request, revisions: Revisions, index: number): object {
  const { kind, details, sortBy, only } = request;
  if (kind === "delete") return { ...keysOf(request), prev_kv: details };
  if (kind === "put") {
    const value = request.keepsValue ? { ignore_value: true } : { value: btoa(valueOf(request)) };
    return { key: btoa(keyAt(index)), ...value, prev_kv: details, lease: request.leased ? FIRST_LEASE : 0 };
  }
  return {
    ...keysOf(request),
    limit: request.limit,
    revision: request.past ? middleOf(revisions) : 0,
    ...(only === null ? {} : { [`${only}_only`]: true }),
    ...(sortBy === null ? {} : { sort_order: DESCEND, sort_target: SORT_TARGETS[sortBy] }),
  };
}

const [EQUAL, NOT_EQUAL] = [0, 3];
const VALUE = 3;

function transactionOf(request: Request, revisions: Revisions): object {
  const field = `request_${request.kind === "delete" ? "delete_range" : request.kind}`;
  const operand = request.compareBy === "value" ? { target: VALUE, value: btoa("x") } : { version: 0 };
  const test = { ...keysOf(request), ...operand, result: request.holds ? NOT_EQUAL : EQUAL };
  const compare = Array.from({ length: request.compares }, () => test);
  return nest<object, object>(request, {
    step: (index) => ({ [field]: stepOf(request, revisions, index) }),
    innermost: (steps) => ({ compare, [request.holds || compare.length === 0 ? "success" : "failure"]: steps }),
    outer: (inner) => ({ success: inner.map((transaction) => ({ request_txn: transaction })) }),
  });
}

function keysOf(request: Request, watch?: number): object {
  return { key: btoa(prefixOf(request)), range_end: btoa(endOf(request, watch)) };
}
