import { randomBytes } from "node:crypto";
import { expect, it, vi } from "vitest";
import { Code } from "../../../src/net/grpc/call.ts";
import { FrameReader } from "../../../src/net/grpc/http2/frame-reader.ts";
import { ErrorCode, Flag, FrameType, MAX_WINDOW, PREFACE, Setting } from "../../../src/net/grpc/http2/frames.ts";
import { encodeSetting } from "../../../src/net/grpc/http2/settings.ts";
import { frame, RawClient, repeat, request, requestBlock, uint32 } from "./raw-client.ts";
import { expectEcho, message, MIB, open, response, TestServer, until } from "./test-server.ts";

it.each([{}, { headerTableSize: 0, initialWindowSize: 10_001 }])(
  "echoes messages of any size with settings %j",
  async (settings) => {
    const session = (await TestServer.start()).connect(settings);
    const messages = [0, 1, 16_379, 16_380, 65_530, 65_531, MIB, 3].map((size) => message(randomBytes(size)));
    await Promise.all([...messages, Buffer.concat(messages)].map((each) => expectEcho(session, each)));
  },
);

it("decodes every character of a header, while the header table turns over", async () => {
  const server = await TestServer.start();
  const session = server.connect();
  // The zeros have short codes, so the client chooses Huffman coding.
  const tokens = Array.from(
    { length: 190 },
    (_, index) => `0${String.fromCharCode(32 + (index >> 1))}${"0".repeat(150)}`,
  );
  await Promise.all(tokens.map((token) => response(open(session, "/echo", { token }).end())));
  expect(server.calls.map(({ call }) => call.metadata("token"))).toEqual(tokens);
});

it("reads frames however the network splits them", () => {
  const bytes = Buffer.concat([
    PREFACE,
    frame(FrameType.settings, 0, 0),
    frame(FrameType.headers, 0, 1, Buffer.from("ab")),
    frame(FrameType.continuation, Flag.endHeaders, 1, Buffer.from("c")),
    frame(FrameType.data, Flag.padded, 1, Buffer.from("\x02def\0\0")),
  ]);
  for (let size = 1; size <= bytes.length; size++) {
    const payloads: string[] = [];
    const reader = new FrameReader((each) => payloads.push(each.bytes.toString("latin1", each.start, each.end)));
    for (let at = 0; at < bytes.length; at += size) reader.read(bytes.subarray(at, at + size));
    expect(payloads).toEqual(["", "abc", "def"]);
  }
});

it("percent-encodes the status message", async () => {
  const { headers } = await response(open((await TestServer.start()).connect(), "/refuse").end());
  expect(headers).toMatchObject({ "grpc-status": "5", "grpc-message": "%20100%25 gr%C3%B6%C3%9Fer%0A" });
});

it.each([
  ["too large", message("", MIB + 1), Code.resourceExhausted],
  ["compressed in an unknown way", Buffer.of(1, 0, 0, 0, 0), Code.unimplemented],
  ["truncated", message("a", 2), Code.internal],
])("refuses a message that is %s, and keeps the connection", async (_, bytes, code) => {
  const session = (await TestServer.start()).connect();
  expect(await response(open(session, "/echo").end(bytes))).toMatchObject({ code });
  await expectEcho(session);
});

it("passes other requests to their own handler", async () => {
  const { headers, body } = await response((await TestServer.start()).connect().request({ ":path": "/health" }));
  expect(headers[":status"]).toBe(200);
  expect(String(body)).toBe("GET /health");
});

it("accepts any authority", async () => {
  const client = new RawClient((await TestServer.start()).port);
  await client.exchange(request(1, requestBlock("/echo")), frame(FrameType.data, Flag.endStream, 1, message("a")));
  expect(client.received(FrameType.data)).toEqual([{ streamId: 1, payload: message("a") }]);
});

it("writes all responses of a turn at once", async () => {
  const server = await TestServer.start();
  const client = new RawClient(server.port);
  await client.exchange(repeat(100, (id) => [request(id)]));
  const write = vi.spyOn((await server.call(0)).call.socket, "write");
  for (const { call } of server.calls) {
    call.send(Buffer.of(1));
    call.end(Code.ok);
  }
  await until(() => client.received(FrameType.data).length === 100);
  expect(write).toHaveBeenCalledOnce();
});

it("holds back messages and window updates while a call is paused", async () => {
  const server = await TestServer.start();
  const client = new RawClient(server.port);
  client.send(request(1));
  const { call, events } = await server.call(0);
  call.pause();
  await client.exchange(
    repeat(3, () => [frame(FrameType.data, 0, 1, message(Buffer.alloc(16_000)))]),
    frame(FrameType.data, Flag.endStream, 1),
  );
  expect(events).toEqual([]);
  expect(client.received(FrameType.windowUpdate).map(({ streamId }) => streamId)).toEqual([0]);
  call.resume();
  expect(events).toEqual(["16000 bytes", "16000 bytes", "16000 bytes", "halfClosed"]);
});

it("lets a small message pass a large one, and reports congestion", async () => {
  const server = await TestServer.start();
  const client = new RawClient(server.port);
  await client.exchange(
    frame(FrameType.settings, 0, 0, encodeSetting(Setting.initialWindowSize, MAX_WINDOW)),
    request(1),
    request(3),
  );
  const [list, watch] = [await server.call(0), await server.call(1)];
  list.call.send(Buffer.alloc(MIB));
  watch.call.send(Buffer.of(1));
  await until(() => client.received(FrameType.data).length >= 3);
  expect(
    client
      .received(FrameType.data)
      .slice(0, 3)
      .map(({ streamId }) => streamId),
  ).toEqual([1, 3, 1]);
  expect([list.call.congested, watch.call.congested]).toEqual([true, false]);
  client.send(frame(FrameType.windowUpdate, 0, 0, uint32(MIB)));
  await until(() => !list.call.congested);
  expect(list.events).toEqual(["drained"]);
});

it("ends calls with UNAVAILABLE and sends GOAWAY when it closes", async () => {
  const server = await TestServer.start();
  const idle = new RawClient(server.port);
  const ended = response(open(server.connect(), "/held").end());
  await Promise.all([idle.exchange(), server.call(0)]);
  await server.grpc.close();
  expect(await ended).toMatchObject({ code: Code.unavailable });
  expect(await idle.closed()).toBe(ErrorCode.none);
});

it("finishes open calls and refuses new ones while it drains", async () => {
  const server = await TestServer.start();
  const client = new RawClient(server.port);
  await client.exchange(request(1, requestBlock("/echo")));
  server.grpc.drain();
  await client.exchange(request(3), frame(FrameType.data, Flag.endStream, 1, message("hello")));
  await server.grpc.close();
  await client.closed();
  expect(client.received(FrameType.data)).toEqual([{ streamId: 1, payload: message("hello") }]);
  expect(client.received(FrameType.reset)).toEqual([{ streamId: 3, payload: uint32(ErrorCode.refusedStream) }]);
  expect(client.received(FrameType.goAway).map(({ payload }) => payload.readUInt32BE(0))).toEqual([1, 1]);
});
