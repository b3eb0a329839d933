import { randomBytes } from "node:crypto";
import { gzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { Code } from "../../../src/net/grpc/call.ts";
import { BUDGET, expectEcho, message, MIB, open, response, TestServer, until } from "./test-server.ts";

const GZIP = { "grpc-encoding": "gzip" };

const flagged = (bytes: Buffer): Buffer => message(bytes).fill(1, 0, 1);
const compressed = (bytes: Buffer): Buffer => flagged(gzipSync(bytes));

it("inflates messages, and keeps their order among plain ones", async () => {
  const session = (await TestServer.start()).connect();
  const bodies = [Buffer.alloc(MIB), randomBytes(1), randomBytes(100_000), randomBytes(2), Buffer.alloc(0)];
  const request = Buffer.concat(bodies.map((each, index) => (index % 2 === 0 ? compressed(each) : message(each))));
  const { code, body } = await response(open(session, "/echo", GZIP).end(request));
  expect(code).toBe(Code.ok);
  expect(body.equals(Buffer.concat(bodies.map((each) => message(each))))).toBe(true);
});

it.each([
  ["inflates beyond the limit", compressed(Buffer.alloc(MIB + 1)), Code.resourceExhausted],
  ["is not gzip", flagged(Buffer.from("plain text")), Code.internal],
])("refuses a message that %s, and keeps the connection", async (_, bytes, code) => {
  const session = (await TestServer.start()).connect();
  expect(await response(open(session, "/echo", GZIP).end(bytes))).toMatchObject({ code });
  await expectEcho(session);
});

it("keeps inflated messages within the memory budget", async () => {
  const server = await TestServer.start();
  const session = server.connect();
  const bomb = compressed(Buffer.alloc(MIB));
  const responses = Array.from({ length: 20 }, () => response(open(session, "/held", GZIP).end(bomb)));
  // Which calls get the memory varies, because one that waits for a time slice can be overtaken.
  expect(await Promise.race(responses)).toMatchObject({ code: Code.unavailable });
  await until(() => server.calls.filter(({ events }) => events.length > 0).length === responses.length);
  const served = server.calls.map(({ events }) => events).filter((events) => !events.includes("closed"));
  expect(served).toEqual(Array.from({ length: 5 }, () => [`${MIB} bytes`, "halfClosed"]));
  expect(server.accounting.used).toBeLessThan(BUDGET);
});
