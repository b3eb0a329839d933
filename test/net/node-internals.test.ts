import { once } from "node:events";
import { createServer as createHttpServer, type IncomingMessage } from "node:http";
import { type AddressInfo, connect, type Server, type Socket } from "node:net";
import { connect as connectTls, createServer } from "node:tls";
import { expect, it, onTestFinished } from "vitest";
import { socketBelow, takeListener, takeParser } from "../../src/net/node-internals.ts";
import { server as leaf } from "../support/chain.ts";

const REQUEST = "GET /sent HTTP/1.1\r\nHost: a\r\n\r\n";
const IDENTITY = { cert: leaf.cert, key: leaf.key };

/** Connects a client, and returns the server's end of the connection. */
async function accepted(server: Server, dial: (port: number, host: string) => Socket): Promise<Socket> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  const client = dial((server.address() as AddressInfo).port, "127.0.0.1").on("error", () => {});
  onTestFinished(() => {
    client.destroy();
    server.close();
  });
  return (await once(server, "connection"))[0];
}

const sendRequest = (port: number, host: string): Socket => connect(port, host).end(REQUEST);
const shakeHands = (port: number, host: string): Socket =>
  connectTls({ port, host, ...IDENTITY, rejectUnauthorized: false });

it("an HTTP server reads a connection only once `takeListener` hands it over", async () => {
  const server = createHttpServer();
  const handOver = takeListener(server);
  const socket = await accepted(server, sendRequest);
  await once(socket, "readable");
  expect(socket.readableLength).toBe(REQUEST.length);
  handOver(socket);
  expect((await once(server, "request"))[0].url).toBe("/sent");
});

it("the parser sees only the bytes that `takeParser` passes on, and has made the request when it returns", async () => {
  const requests: IncomingMessage[] = [];
  const server = createHttpServer((request) => requests.push(request));
  const { promise, resolve } = Promise.withResolvers<void>();
  server.on("connection", (socket) => {
    const parse = takeParser(socket, (bytes) => {
      parse(Buffer.from(String(bytes).replace("sent", "passed")));
      resolve(expect(requests.map(({ url, complete }) => [url, complete])).toEqual([["/passed", true]]));
    });
  });
  await accepted(server, sendRequest);
  await promise;
});

it("`socketBelow` finds the connection of a TLS socket", async () => {
  const server = createServer(IDENTITY);
  const socket = await accepted(server, shakeHands);
  expect(socketBelow((await once(server, "secureConnection"))[0])).toBe(socket);
});
