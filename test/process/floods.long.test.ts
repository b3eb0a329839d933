import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { FrameType, PREFACE } from "../harness/http2-frames.ts";
import { FILES, SecureCluster } from "../security/access/secure-cluster.ts";
import { frame, repeat, request } from "../net/grpc/raw-client.ts";
import { PROTOCOL_LINE } from "../support/client-socket.ts";

const MEMORY_MIB = 320;
const HOST = "HTTP/1.1\r\nHost: localhost\r\n";
const UPGRADE = `${HOST}${PROTOCOL_LINE}Connection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${"A".repeat(22)}==\r\n\r\n`;
const HALF_HELLO = "\x16\x03\x01\x02\x00\x01\x00\x01\x7c\x03\x03";
const PINGS = "\x89\x80\0\0\0\0".repeat(100_000);
const TINY_CHUNKS = `${HOST}Transfer-Encoding: chunked\r\n\r\n${"1\r\n \r\n".repeat(100_000)}`;
const H2_CALLS = Buffer.concat([PREFACE, frame(FrameType.settings, 0, 0), repeat(2_000, (id) => [request(id)])]);

/** The bytes that each connection sends, and how many send them. No connection reads or has credentials. */
const FLOODS: readonly (readonly [what: string, connections: number, bytes: string])[] = [
  ["pipelined requests for the page", 200, `GET / ${HOST}\r\n`.repeat(2_400)],
  ["pipelined requests for metrics", 50, `GET /metrics ${HOST}\r\n`.repeat(1_400)],
  ["pipelined requests for events", 50, `GET /v1/events ${HOST}\r\n`.repeat(1_400)],
  ["pipelined requests that Node answers itself", 50, `GET / ${HOST}Expect: x\r\n\r\n`.repeat(1_400)],
  ["values in tiny chunks", 20, `PUT /v1/kv/a ${TINY_CHUNKS}`],
  ["pings on the path for clients", 10, `GET /v1/client ${UPGRADE}${PINGS}`],
  ["pings on the path for peers", 10, `GET /v1/peer ${UPGRADE}${PINGS}`],
  ["calls over HTTP/2", 20, H2_CALLS.toString("latin1")],
];

/** Resolves once the member has closed the connection, or the kernel has taken all bytes. */
function sendOnly(port: number, tls: boolean, bytes: Buffer): Promise<Socket> {
  const address = { host: "127.0.0.1", port };
  const ALPNProtocols = bytes.subarray(0, PREFACE.length).equals(PREFACE) ? ["h2", "http/1.1"] : ["http/1.1"];
  const socket = tls ? connectTls({ ...address, ALPNProtocols, rejectUnauthorized: false }) : connect(address);
  onTestFinished(() => void socket.destroy());
  return new Promise((resolve) => {
    socket.on("error", () => {}).once("close", () => resolve(socket));
    socket.once(tls ? "secureConnect" : "connect", () => socket.pause().write(bytes, () => resolve(socket)));
  });
}

describe.each([
  ["an open member", {}, false],
  ["a member that requires credentials", { "tls.pem": FILES["tls.pem"], "access.json": FILES["access.json"] }, true],
])("%s stays within its memory, and answers probes", (_member, files, secure) => {
  let cluster: SecureCluster;
  let listeners: (readonly [port: number, tls: boolean])[];

  beforeAll(async () => {
    cluster = await SecureCluster.create(files);
    const flags = ["--key-dir", cluster.keyDir, "--etcd-listen", "127.0.0.1:0", "--memory-mib", `${MEMORY_MIB}`];
    await cluster.members.start(["a"], { flags });
    await cluster.bootstrap();
    const port = Number(new URL(cluster.url).port);
    const etcdPort = Number(new URL((await cluster.admin().status()).etcd ?? "").port);
    listeners = [
      [port, secure],
      [etcdPort, secure],
    ];
    if (secure) listeners.push([port, false]);
  });
  afterAll(() => cluster.members.remove());

  async function flood(port: number, tls: boolean, connections: number, text: string): Promise<void> {
    const bytes = Buffer.from(text, "latin1");
    const sockets = await Promise.all(Array.from({ length: connections }, () => sendOnly(port, tls, bytes)));
    for (let probe = 0; probe < 3; probe++) expect((await cluster.admin().status()).role).toBe("leader");
    expect((await fetch(`${cluster.url}/readyz`, { headers: { connection: "close" } })).status).toBe(200);
    for (const socket of sockets) socket.destroy();
    expect(cluster.members.peakMibOf("a")).toBeLessThan(MEMORY_MIB);
  }

  it.each(FLOODS)("while all its ports get %s", async (_what, connections, text) => {
    for (const [port, tls] of listeners) await flood(port, tls, connections, text);
  });

  it("while all its ports get TLS handshakes that never end", async () => {
    for (const port of new Set(listeners.map(([port]) => port))) await flood(port, false, 500, HALF_HELLO);
  });
});
