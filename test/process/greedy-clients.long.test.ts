import { connect, type Socket } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { writeReadRequest } from "../../src/api/client-protocol.ts";
import { ByteWriter } from "../../src/base/codec/byte-writer.ts";
import { getQuery } from "../../src/store/queries.ts";
import { withCluster } from "../harness/process/cluster.ts";
import { put } from "../harness/process/http.ts";
import { peakMib } from "../harness/program.ts";
import { clientSocket } from "../support/client-socket.ts";

const MEMORY_MIB = 256;
const LARGE = 1_500_000;

/** Opens a connection that sends `text` and reads nothing. */
function sendOnly(url: string, text: string | Buffer): Socket {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname, () => socket.write(text));
  onTestFinished(() => void socket.destroy());
  return socket.on("error", () => {}).pause();
}

/** Asks 200 times for a large value and reads nothing. */
function askWithoutReading(url: string): void {
  const socket = clientSocket(url);
  onTestFinished(() => socket.terminate());
  socket.on("error", () => {});
  socket.on("open", () => {
    socket.pause();
    const requests = new ByteWriter();
    for (let id = 1; id <= 200; id++) writeReadRequest(requests, id, getQuery(Buffer.from("large")), "linearizable");
    socket.send(requests.finish());
  });
}

/** The first bytes of a TLS handshake. */
const HALF_HELLO = "\x16\x03\x01\x02\x00\x01\x00\x01\x7c\x03\x03";

const HEADERS = "HTTP/1.1\r\nHost: x\r\n";

/** All clients share these bytes. Copying them 300 times would block the test, and delay its own requests. */
const UNFINISHED = Buffer.from(`PUT /v1/kv/a ${HEADERS}Content-Length: ${LARGE}\r\n\r\n${"x".repeat(LARGE - 1)}`);

it.each([
  ["ask for large values over WebSockets", 60, askWithoutReading],
  ["ask for large pages", 20, (url: string) => sendOnly(url, `GET /v1/kv?prefix=l ${HEADERS}\r\n`.repeat(60))],
  ["begin TLS handshakes without end", 2_000, (url: string) => sendOnly(url, HALF_HELLO)],
  ["never finish large requests", 300, (url: string) => sendOnly(url, UNFINISHED)],
])("a member stays within its memory and serves others while clients read nothing and %s", (_what, clients, attack) =>
  withCluster({ nodes: 1, disk: "real", memoryMib: MEMORY_MIB }, async (cluster) => {
    const { url, pid } = cluster.node("n1");
    expect((await put(url, "large", "x".repeat(LARGE))).status).toBe(200);
    for (let client = 0; client < clients; client++) attack(url);
    for (let write = 0; write < 50; write++) expect((await put(url, "small", "x")).status).toBe(200);
    expect(cluster.node("n1")).toMatchObject({ pid, state: "running" });
    expect(peakMib(pid)).toBeLessThan(MEMORY_MIB);
  }),
);
