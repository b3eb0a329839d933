import { defaultCredentials } from "../../src/security/credentials/credentials.ts";
import { endpointUrl } from "../../src/client/open-socket.ts";
import { openSocket } from "../../src/client/open-socket.ts";
import {
  MAX_RANGE_LIMIT,
  writeReadRequest,
  writeStatusRequest,
  writeWatchRequest,
  writeWriteRequest,
} from "../../src/api/client-protocol.ts";
import { readReply } from "../../src/api/replies.ts";
import { buildTransaction, type RawRequest } from "../../src/api/transaction-request.ts";
import { ByteReader } from "../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../src/base/codec/byte-writer.ts";
import { type Command, encodeCommand } from "../../src/store/commands.ts";
import type { Query } from "../../src/store/queries.ts";
import type { Protocol, Prepared, Visit } from "./protocol.ts";
import { endOf, nest, prefixOf, type Request, valueOf } from "./grammar.ts";
import { pipelined } from "./pipeline.ts";
import { FIRST_LEASE, keyAt, middleOf, type Revisions } from "./states.ts";

const LEASE = BigInt(FIRST_LEASE);
const MESSAGE_BYTES = 256 * 1024;

export const http: Protocol = (request, revisions) => {
  const { kind, nesting, details, past, only, limit } = request;
  const lease = LEASE.toString(16);
  const call = (line: string, query: object = {}, body = "") => {
    const given = Object.entries(query).filter(([, value]) => value !== null);
    return pipelined("url", given.length === 0 ? line : `${line}?${new URLSearchParams(given).toString()}`, body);
  };
  const post = (path: string, body: object) => call(`POST /v1/${path}`, {}, JSON.stringify(body));
  const prefix = prefixOf(request);
  if (kind === "range" && nesting === null)
    return call("GET /v1/kv", { prefix, only, limit: limit || null, revision: past ? middleOf(revisions) : null });
  if (kind === "put" && nesting === null)
    return call(`PUT /v1/kv/${keyAt(0)}`, { lease: request.leased ? lease : null }, valueOf(request));
  const transaction = () => post("transactions", transactionOf({ ...request, sortBy: null }, revisions, lease));
  return {
    range: transaction,
    put: transaction,
    delete: transaction,
    watch: () => call("GET /v1/watch", { prefix, previous: details, from: past ? revisions.first + 1 : null }),
    grant: () => post("leases", { ttlMs: 5_000 }),
    renew: () => call(`POST /v1/leases/${lease}/renew`),
    revoke: () => call(`DELETE /v1/leases/${lease}`),
    lease: () => call(`GET /v1/leases/${lease}`),
    leases: () => call("GET /v1/leases"),
    compact: () => post("compactions", { revision: revisions.last }),
    status: () => call(`GET ${{ one: "/v1/status", some: "/metrics", all: "/" }[request.keys]}`),
  }[kind]();
};

export const websocket: Protocol = (request, revisions) =>
  packed(request.kind === "watch" ? request.watches : 1, writerOf(request, revisions));

/** So many requests of synod's own protocol, packed into as few messages as possible. */
export function packed(perCopy: number, write: Write): Prepared {
  const sample = new ByteWriter();
  write(sample, 1);
  const send = (visit: Visit) => sendMessages(visit, visit.copies * perCopy, write);
  return { bytes: sample.length * perCopy, send };
}

type Write = (writer: ByteWriter, id: number) => void;

function writerOf(request: Request, revisions: Revisions): Write {
  const retry = { kind: "none" } as const;
  const command = (fields: Command): Write => {
    const bytes = encodeCommand(fields);
    return (writer, id) => writeWriteRequest(writer, id, bytes);
  };
  const read =
    (query: Query): Write =>
    (writer, id) =>
      writeReadRequest(writer, id, query, "linearizable");
  const transaction = () =>
    command({ type: "transaction", transaction: buildTransaction(transactionOf(request, revisions, LEASE)), retry });
  const start = Buffer.from(prefixOf(request));
  const range = {
    start,
    end: Buffer.from(endOf(request)),
    ...selectionOf(request, revisions),
    limit: request.limit || MAX_RANGE_LIMIT,
  };
  const from = request.past ? { revision: revisions.first + 1, skip: 0 } : null;
  const watch: Write = (writer, id) =>
    writeWatchRequest(writer, id, { start, end: Buffer.from(endOf(request, id)), from, previous: request.details });
  const grant: Write = (writer, id) =>
    command({ type: "grantLease", id: 2n * LEASE + BigInt(id), ttlMs: 5_000, nonce: id, retry })(writer, id);
  return {
    range: () => (request.nesting === null ? read({ type: "range", ...range }) : transaction()),
    put: transaction,
    delete: transaction,
    watch: () => watch,
    grant: () => grant,
    renew: () => command({ type: "renewLease", id: LEASE }),
    revoke: () => command({ type: "revokeLease", id: LEASE, retry }),
    lease: () => read({ type: "lease", id: LEASE, keys: request.details }),
    leases: () => read({ type: "leases" }),
    compact: () => command({ type: "compact", revision: revisions.last, retry }),
    status: () => writeStatusRequest,
  }[request.kind]();
}

function sendMessages(visit: Visit, requests: number, write: Write): Promise<void> {
  const socket = openSocket(endpointUrl(visit.member.url), defaultCredentials(), () => socket.terminate(), {
    perMessageDeflate: false,
    handshakeTimeout: 10_000,
  });
  let unanswered = requests;
  socket.on("open", () => {
    if (!visit.reads) socket.pause();
    for (let id = 1; id <= requests;) {
      const writer = new ByteWriter();
      while (id <= requests && writer.length < MESSAGE_BYTES) write(writer, id++);
      socket.send(writer.view());
    }
  });
  socket.on("message", (bytes: Buffer) => {
    visit.received(bytes.length);
    for (const reader = new ByteReader(bytes); reader.remaining > 0;) {
      const reply = readReply(reader);
      if (reply.type !== "changes") visit.answered(reply.type === "error" ? reply.error.code : "ok");
      if (reply.type !== "changes" && reply.type !== "watching" && --unanswered === 0) socket.terminate();
    }
  });
  visit.signal.addEventListener("abort", () => socket.terminate());
  return new Promise((resolve) => socket.on("error", () => {}).on("close", () => resolve()));
}

/** HTTP and the library have the same transactions, but write the id of a lease differently. */
function transactionOf(request: Request, revisions: Revisions, lease: string | bigint): RawRequest {
  const { kind, details: returnPrevious, holds } = request;
  const keys = { prefix: prefixOf(request) };
  const test =
    request.compareBy === "value" ? { value: holds ? { not: "x" } : "x" } : { version: holds ? { greater: 0 } : 0 };
  const step = (index: number): object => {
    if (kind === "range") return { range: keys, ...selectionOf(request, revisions) };
    if (kind === "delete") return { delete: keys, returnPrevious };
    return { put: keyAt(index), value: valueOf(request), returnPrevious, ...(request.leased ? { lease } : {}) };
  };
  if (request.nesting === null) return { then: [step(0)] } as RawRequest;
  const compares = Array.from({ length: request.compares }, () => ({ ...keys, ...test }));
  return nest<object, object>(request, {
    step,
    innermost: (steps) => ({ if: compares, [holds || compares.length === 0 ? "then" : "else"]: steps }),
    outer: (inner) => ({ then: inner.map((transaction) => ({ transaction })) }),
  });
}

function selectionOf({ past, limit, only, sortBy }: Request, revisions: Revisions) {
  const order = sortBy === null ? {} : { order: { by: sortBy, descending: true } };
  return { revision: past ? middleOf(revisions) : 0, limit, ...(only === null ? {} : { only }), ...order };
}
