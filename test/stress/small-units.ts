import { CLIENT_PATH } from "../../src/api/client-protocol.ts";
import { PEER_PATH } from "../../src/engine/transport/address.ts";
import { Flag, FrameType, PREFACE } from "../harness/http2-frames.ts";
import { PROTOCOL_LINE } from "../support/client-socket.ts";

/** A connection sends `opening`, and then `unit` without end. Each character is a byte. */
export interface Units {
  readonly port: "url" | "etcd";
  readonly opening?: string;
  /** A function gets the id of a new HTTP/2 stream. */
  readonly unit: string | ((id: number) => string);
  /** The units travel within TLS, each in a record of this type. */
  readonly record?: number;
  /** A connection sends under 1 KiB at a time. */
  readonly drips?: true;
  readonly connections?: number;
  /** How many TLS records all connections send together. */
  readonly records?: number;
}

const HEAD = "HTTP/1.1\r\nHost: localhost\r\n";
const CHUNKED = `${HEAD}Transfer-Encoding: chunked\r\n\r\n`;
const upgrade = (path: string): string =>
  `GET ${path} ${HEAD}${PROTOCOL_LINE}Connection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${"A".repeat(22)}==\r\n\r\n`;
const [CLIENT, PEER] = [upgrade(CLIENT_PATH), upgrade(PEER_PATH)];

const bytes = String.fromCharCode;
const ws = (first: number, payload = ""): string => `${bytes(first, 0x80 | payload.length)}\0\0\0\0${payload}`;
const STATUS = ws(0x82, "\x04\x01\0\0\x01");

const h2 = (type: number, id: number, payload = "", flags = 0): string =>
  bytes(0, 0, payload.length, type, flags, id >> 24, (id >> 16) & 255, (id >> 8) & 255, id & 255) + payload;
const H2 = PREFACE.toString("latin1") + h2(FrameType.settings, 0);
const call = (id: number, path = "/etcdserverpb.Watch/Watch"): string =>
  h2(FrameType.headers, id, `\x83\x86\x04${bytes(path.length)}${path}\x0f\x10\x10application/grpc`, Flag.endHeaders);

const [HANDSHAKE, DATA] = [22, 23];
const KEY_UPDATE = "\x18\0\0\x01\0";

/** The smallest units of each protocol. Most never become a request. */
export const SMALL_UNITS: Readonly<Record<string, Units>> = {
  "blank lines": { port: "url", unit: "\n\r\n", connections: 1_000 },
  "blank lines for the gateway": { port: "etcd", unit: "\n\r\n" },
  "pipelined probes": { port: "url", unit: `GET /readyz ${HEAD}\r\n` },
  "pipelined probes of a crowd": { port: "url", unit: `GET /readyz ${HEAD}\r\n`, connections: 200 },
  "pipelined scrapes": { port: "etcd", unit: `GET /metrics ${HEAD}\r\n` },
  "chunks of one byte": { port: "url", opening: `PUT /v1/kv/stress/chunks ${CHUNKED}`, unit: "1\r\na\r\n" },
  "empty requests for the gateway": { port: "etcd", opening: `POST /v3/watch ${CHUNKED}`, unit: "2\r\n{}\r\n" },
  "status requests": { port: "url", opening: CLIENT, unit: STATUS },
  "status requests of a quiet crowd": { port: "url", opening: CLIENT, unit: STATUS, drips: true, connections: 1_000 },
  "empty messages": { port: "url", opening: CLIENT, unit: ws(0x82) },
  "empty fragments": { port: "url", opening: CLIENT, unit: ws(0x02) + ws(0).repeat(60) + ws(0x80) },
  "WebSocket pings": { port: "url", opening: CLIENT, unit: ws(0x89) },
  "WebSocket pongs": { port: "url", opening: CLIENT, unit: ws(0x8a) },
  "pings of an unproven peer": { port: "url", opening: PEER, unit: ws(0x89) },
  "HTTP/2 pings": { port: "etcd", opening: H2, unit: h2(FrameType.ping, 0, "12345678") },
  "HTTP/2 settings": { port: "etcd", opening: H2, unit: h2(FrameType.settings, 0) },
  "unknown HTTP/2 frames": { port: "etcd", opening: H2, unit: h2(99, 0) },
  "empty DATA frames": { port: "etcd", opening: H2 + call(1), unit: h2(FrameType.data, 1) },
  "empty gRPC messages": { port: "etcd", opening: H2 + call(1), unit: h2(FrameType.data, 1, "\0\0\0\0\0") },
  "cancelled calls": { port: "etcd", opening: H2, unit: (id) => call(id) + h2(FrameType.reset, id, "\0\0\0\x08") },
  "open calls of a crowd": { port: "etcd", opening: H2, unit: call, connections: 200 },
  "a TLS hello in records of one byte": {
    port: "url",
    opening: "\x16\x03\x01\0\x06\x01\x01\xff\xff\x03\x03",
    unit: "\x16\x03\x01\0\x01\0",
  },
  "TLS records of one byte": { port: "url", record: DATA, unit: "\n" },
  "TLS key updates": { port: "url", record: HANDSHAKE, unit: KEY_UPDATE, connections: 4 },
  "100,000 TLS key updates": { port: "url", record: HANDSHAKE, unit: KEY_UPDATE, connections: 40, records: 100_000 },
};
