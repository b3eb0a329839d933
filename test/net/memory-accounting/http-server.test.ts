import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { type AddressInfo, Socket } from "node:net";
import { join } from "node:path";
import { Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";
import { CountedRequest } from "../../../src/net/memory-accounting/http-messages.ts";
import { createCountedServer } from "../../../src/net/memory-accounting/http-server.ts";
import { MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";
import { eventually, rawExchange, rawSocket } from "../../server/http/fixture.ts";

const KIB = 1024;
const HEAD = "GET / HTTP/1.1\r\nHost: x\r\n";

/** The server echoes bodies at `/echo`, each in one piece. The test answers all other requests. */
async function start(
  limit = 1024 * KIB * KIB,
): Promise<{ port: number; accounting: MemoryAccounting; responses: ServerResponse[] }> {
  const accounting = new MemoryAccounting(limit);
  const responses: ServerResponse[] = [];
  const server = createCountedServer(accounting, {}, (request, response) => {
    if (request.url === "/echo") void buffer(request).then((body) => response.end(body));
    else responses.push(response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return { port: (server.address() as AddressInfo).port, accounting, responses };
}

it("every HTTP server in src is a counted one", () => {
  const root = join(import.meta.dirname, "../../../src");
  const uncounted = globSync("**/*.ts", { cwd: root }).filter((file) => {
    const text = readFileSync(join(root, file), "utf8");
    if (/\bfastify\(/i.test(text)) return !text.includes("createCountedServer(");
    return /import [^;]*\bcreate(Secure)?Server\b[^;]*"node:http[s2]?"/.test(text);
  });
  expect(uncounted).toEqual([join("net", "memory-accounting", "http-server.ts")]);
});

it("closes a connection that sends more than 64 unanswered requests", async () => {
  const { port, responses } = await start();
  const socket = await rawSocket(port);
  socket.resume().write(`${HEAD}\r\n`.repeat(2_000));
  await eventually(() => socket.closed, "it is closed");
  expect(responses).toHaveLength(64);
});

it("closes the pipelined responses of a connection that has ended", async () => {
  const { port, responses } = await start();
  const socket = await rawSocket(port);
  socket.write(`${HEAD}\r\n`.repeat(3));
  await eventually(() => responses.length === 3, "the requests");
  let closes = 0;
  for (const response of responses) response.on("close", () => closes++);
  socket.resetAndDestroy();
  await eventually(() => closes === 3, "each response has closed");
  expect(responses.map(({ destroyed }) => destroyed)).toEqual([true, true, true]);
  await new Promise(setImmediate);
  expect(closes).toBe(3);
});

it("parses no buffered bytes of a connection that it has closed", async () => {
  const server = createCountedServer(new MemoryAccounting(1024 * KIB * KIB), {}, () => {});
  // Node answers these requests itself. It pauses a socket whose responses pile up, and asserts that no data follows.
  const socket = new Duplex({ read() {}, write() {}, writableHighWaterMark: 16 * KIB });
  for (let piece = 0; piece < 10; piece++) socket.push(`${HEAD}Expect: x\r\n\r\n`.repeat(100));
  let parsed = 0;
  server.on("checkExpectation", (_, response) => response.writeHead(417, { count: ++parsed }).end());
  server.emit("connection", socket);
  await once(socket, "close");
  // Some versions of Node.js finish the first piece, and others stop within it.
  expect(parsed).toBeLessThanOrEqual(100);
});

it("answers all pipelined requests of many connections in order, whatever their bodies contain", async () => {
  const { port, accounting } = await start();
  const post = "POST /echo HTTP/1.1\r\nHost: x\r\n";
  const numbers = Array.from({ length: 50 }, (_, number) => `<${number}>`);
  const requests = numbers.map((text, index) => {
    const body = `\r\n\r\n${text}`.padEnd(index * 2 * KIB);
    if (index % 2 === 0) return `${post}Content-Length: ${body.length}\r\n\r\n${body}`;
    return `${post}Transfer-Encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`;
  });
  const exchanges = Array.from({ length: 10 }, () =>
    rawExchange(port, `${requests.join("")}${post}Connection: close\r\n\r\n`),
  );
  for (const answers of await Promise.all(exchanges)) expect(answers.match(/<\d+>/g)).toEqual(numbers);
  await eventually(() => accounting.used === 0, "all memory is released");
});

it.each([
  ["unfinished headers", `${HEAD}${"abcde:\r\n".repeat(950)}`, 50 * KIB],
  [
    "unfinished trailers",
    `${HEAD}Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n${"abcde:\r\n".repeat(950)}`,
    50 * KIB,
  ],
])("counts the objects for %s", async (_, text, bytes) => {
  const { port, accounting } = await start();
  (await rawSocket(port)).write(text);
  await eventually(() => accounting.used > bytes, "they count");
});

it("counts the object of each chunk of a body", () => {
  const [accounting, socket] = [new MemoryAccounting(1024 * KIB * KIB), new Socket()];
  const request = Object.assign(new CountedRequest(socket), { account: accounting.of(socket) });
  // Whether Node.js joins the chunks of one read depends on its version, so the test is the parser here.
  for (let chunk = 0; chunk < 1_000; chunk++) request.push(Buffer.of(1));
  expect(accounting.used).toBeGreaterThan(500 * KIB);
});

it("closes a connection whose unread body fills the memory for clients", async () => {
  const socket = (await rawSocket((await start(128 * KIB)).port)).resume();
  socket.write(`${HEAD}Transfer-Encoding: chunked\r\n\r\n${"1\r\na\r\n".repeat(40_000)}`);
  await eventually(() => socket.closed, "it is closed");
});

it.each(["write", "end"] as const)("counts what %s sends until the client has read it", async (method) => {
  const { port, accounting, responses } = await start();
  const socket = (await rawSocket(port)).pause();
  socket.write(`${HEAD}\r\n`);
  await eventually(() => responses.length === 1, "the request arrives");
  // More than the kernel buffers, and less than the share of unauthenticated clients.
  responses[0]?.[method]("x".repeat(12 * 1024 * KIB));
  expect(accounting.used).toBeGreaterThan(12 * 1024 * KIB);
  socket.resume();
  await eventually(() => accounting.used < 32 * KIB, "it is released");
});
