import { once } from "node:events";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import WebSocket from "ws";
import {
  MAX_MESSAGE_BYTES,
  MAX_OUTSTANDING,
  writeReadRequest,
  writeStatusRequest,
  writeWriteRequest,
} from "../../../src/api/client-protocol.ts";
import { readReply, type Reply } from "../../../src/api/replies.ts";
import { ByteReader } from "../../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../../src/base/codec/byte-writer.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import { connectionsTo, eventually, startApi } from "./fixture.ts";
import { keysWithPrefix } from "../../../src/store/key-range.ts";
import { getQuery } from "../../../src/store/queries.ts";
import { TIME_BALLOT } from "../../store/helpers.ts";
import { clientSocket } from "../../support/client-socket.ts";

const text = new TextEncoder();

class RawClient {
  readonly socket: WebSocket;
  readonly replies: Reply[] = [];
  messages = 0;
  #closed: Promise<unknown[]>;

  constructor(endpoint: string) {
    this.socket = clientSocket(endpoint, { perMessageDeflate: false });
    this.socket.on("message", (data: Buffer) => {
      this.messages += 1;
      const reader = new ByteReader(new Uint8Array(data));
      while (reader.remaining > 0) this.replies.push(readReply(reader));
    });
    this.socket.on("error", () => {});
    this.#closed = once(this.socket, "close");
    onTestFinished(() => this.socket.terminate());
  }

  static async open(endpoint: string): Promise<RawClient> {
    const client = new RawClient(endpoint);
    await once(client.socket, "open");
    return client;
  }

  async closeCode(): Promise<number> {
    return (await this.#closed)[0] as number;
  }

  async until(count: number): Promise<void> {
    await eventually(() => this.replies.length >= count, `${count} replies`);
  }
}

function put(key: string, value = new Uint8Array(1)): Uint8Array {
  return encodeCommand({ type: "put", key: text.encode(key), value, prevRevision: null, retry: { kind: "none" } });
}

describe("a client connection", () => {
  it("answers all requests of one message in one message", async () => {
    const { endpoint, service } = await startApi();
    const client = await RawClient.open(endpoint);
    const writer = new ByteWriter();
    writeWriteRequest(writer, 7, put("a", text.encode("v")));
    writeReadRequest(writer, 8, getQuery(text.encode("a")), "linearizable");
    writeReadRequest(writer, 9, { type: "range", ...keysWithPrefix(text.encode("")), revision: 0, limit: 10 }, "local");
    writeStatusRequest(writer, 10);
    client.socket.send(writer.finish());
    await client.until(4);
    const record = { value: text.encode("v"), createRevision: 2, modRevision: 2, version: 1, lease: 0n };
    const items = [{ key: text.encode("a"), ...record }];
    const result = { type: "range", revision: 2, items, more: false, count: 1 };
    expect(client.messages).toBe(1);
    expect(client.replies).toEqual([
      { type: "result", id: 7, result: { type: "written", revision: 2 } },
      { type: "read", id: 8, result },
      { type: "read", id: 9, result },
      { type: "status", id: 10, status: service.status() },
    ]);
  });

  it("passes a command on without changing its bytes", async () => {
    const { endpoint, service } = await startApi();
    const client = await RawClient.open(endpoint);
    const seen: Uint8Array[] = [];
    const original = service.write.bind(service);
    service.write = (command, done) => {
      seen.push(command.slice());
      original(command, done);
    };
    const writer = new ByteWriter();
    writeWriteRequest(writer, 1, put("key", text.encode("value")));
    client.socket.send(writer.finish());
    await client.until(1);
    expect(seen).toEqual([put("key", text.encode("value"))]);
  });

  it.each([
    ["a command that is none", Uint8Array.of(99), "SYNOD_ERR_BAD_REQUEST"],
    ["a key that is too large", put("x".repeat(8193)), "SYNOD_ERR_KEY_LENGTH"],
    ["a value that is too large", put("a", new Uint8Array(1536 * 1024 + 1)), "SYNOD_ERR_VALUE_TOO_LARGE"],
    ["a forged timestamp", encodeCommand({ type: "timestamp", wallMs: 1 }), "SYNOD_ERR_BAD_REQUEST"],
    [
      "the leader's own command",
      encodeCommand({ type: "advanceTime", timeMs: 1, ballot: TIME_BALLOT }),
      "SYNOD_ERR_BAD_REQUEST",
    ],
  ])("refuses %s, and stays open", async (_what, command, code) => {
    const { endpoint, service } = await startApi();
    const client = await RawClient.open(endpoint);
    const writer = new ByteWriter();
    writeWriteRequest(writer, 1, command);
    writeWriteRequest(writer, 2, put("a"));
    client.socket.send(writer.finish());
    await client.until(2);
    expect(client.replies[0]).toMatchObject({ type: "error", id: 1, error: { code } });
    expect(client.replies[1]).toMatchObject({ type: "result", id: 2 });
    expect(service.requests).toBe(1);
  });

  it("refuses queries that are out of bounds, and stays open", async () => {
    const { endpoint } = await startApi();
    const client = await RawClient.open(endpoint);
    const writer = new ByteWriter();
    writeReadRequest(writer, 1, getQuery(new Uint8Array(0)), "local");
    writeReadRequest(
      writer,
      2,
      { type: "range", ...keysWithPrefix(new Uint8Array(0)), revision: 0, limit: 0 },
      "local",
    );
    writeStatusRequest(writer, 3);
    client.socket.send(writer.finish());
    await client.until(3);
    expect(client.replies).toMatchObject([
      { type: "error", id: 1, error: { code: "SYNOD_ERR_KEY_LENGTH" } },
      { type: "error", id: 2, error: { code: "SYNOD_ERR_BAD_REQUEST" } },
      { type: "status", id: 3 },
    ]);
  });

  it("refuses too many outstanding requests as busy, and accepts more after some are answered", async () => {
    const { endpoint, service } = await startApi();
    service.holding = true;
    const client = await RawClient.open(endpoint);
    const writer = new ByteWriter();
    for (let id = 1; id <= MAX_OUTSTANDING + 5; id++) writeWriteRequest(writer, id, put("a"));
    client.socket.send(writer.finish());
    await client.until(5);
    expect(client.replies.map((reply) => reply.id)).toEqual([1, 2, 3, 4, 5].map((beyond) => MAX_OUTSTANDING + beyond));
    expect(client.replies[0]).toMatchObject({ type: "error", error: { code: "SYNOD_ERR_BUSY" } });
    service.release();
    await client.until(MAX_OUTSTANDING + 5);
    client.socket.send(new Uint8Array(0));
    const more = new ByteWriter();
    writeWriteRequest(more, 1, put("a"));
    client.socket.send(more.finish());
    await client.until(MAX_OUTSTANDING + 6);
    expect(client.replies.at(-1)).toMatchObject({ type: "result", id: 1 });
  });

  it("closes if the client floods it with requests", async () => {
    const { endpoint, service } = await startApi();
    service.holding = true;
    const client = await RawClient.open(endpoint);
    const writer = new ByteWriter();
    for (let id = 1; id <= MAX_OUTSTANDING * 3; id++) writeReadRequest(writer, id, getQuery(text.encode("a")), "local");
    client.socket.send(writer.finish());
    expect(await client.closeCode()).toBe(1002);
    service.release();
  });

  it("stops reading from a client that does not read its replies, and resumes later", async () => {
    const { endpoint, service } = await startApi();
    service.write(put("big", new Uint8Array(1024 * 1024)), () => {});
    const client = await RawClient.open(endpoint);
    client.socket.pause();
    const writer = new ByteWriter();
    const rounds = 100;
    for (let round = 0; round < rounds; round++) {
      writer.reset();
      writeReadRequest(writer, round * 2 + 1, getQuery(text.encode("big")), "local");
      writeWriteRequest(writer, round * 2 + 2, put("filler", new Uint8Array(64 * 1024)));
      client.socket.send(writer.finish());
    }
    const other = await RawClient.open(endpoint);
    for (let round = 0; round < 20; round++) {
      writer.reset();
      writeStatusRequest(writer, round + 1);
      other.socket.send(writer.finish());
      await other.until(round + 1);
    }
    expect(service.requests).toBeLessThan(rounds);
    client.socket.resume();
    await client.until(rounds * 2);
    expect(client.replies.filter((reply) => reply.type === "error")).toEqual([]);
  });

  it("refuses reads as busy while too many bytes of replies are unsent", async () => {
    const { endpoint, service } = await startApi();
    service.write(put("big", new Uint8Array(1024 * 1024)), () => {});
    const client = await RawClient.open(endpoint);
    const writer = new ByteWriter();
    for (let id = 1; id <= 100; id++) writeReadRequest(writer, id, getQuery(text.encode("big")), "local");
    client.socket.send(writer.finish());
    await client.until(100);
    const busy = client.replies.filter((reply) => reply.type === "error");
    expect(busy.length).toBeGreaterThan(50);
    expect(busy.length).toBeLessThan(95);
    expect(busy[0]).toMatchObject({ error: { code: "SYNOD_ERR_BUSY" } });
  });

  it("sends a pong while a large request arrives, because the client's ping is behind it", async () => {
    const { endpoint } = await startApi();
    const { socket } = await RawClient.open(endpoint);
    let pongs = 0;
    socket.on("pong", () => (pongs += 1));
    socket.send(Buffer.alloc(16 * 1024), { fin: false });
    await eventually(() => pongs > 0, "a pong");
    expect(socket.readyState).toBe(WebSocket.OPEN);
  });

  it("closes if the client does not answer pings", async () => {
    // The test sends the probes, because a busy machine can delay the responsive client's pong beyond any interval.
    vi.useFakeTimers({ toFake: ["setInterval"] });
    onTestFinished(() => void vi.useRealTimers());
    const { endpoint, port } = await startApi({ clientProbeMs: 20 });
    const silent = clientSocket(endpoint, { autoPong: false });
    silent.on("error", () => {});
    await once(silent, "open");
    const lively = await RawClient.open(endpoint);
    vi.advanceTimersByTime(20);
    await once(lively.socket, "ping");
    // After this round trip, the server has the pong.
    lively.socket.ping();
    await once(lively.socket, "pong");
    vi.advanceTimersByTime(20);
    await once(silent, "close");
    expect(lively.socket.readyState).toBe(WebSocket.OPEN);
    // The client sees the end of the connection before the server has closed its own socket.
    await eventually(() => connectionsTo(port).length === 1, "the server notices");
  });

  it("closes after a message that is too large, or text", async () => {
    const { endpoint } = await startApi();
    const large = await RawClient.open(endpoint);
    large.socket.send(new Uint8Array(MAX_MESSAGE_BYTES + 1));
    expect(await large.closeCode()).toBe(1009);
    const chatty = await RawClient.open(endpoint);
    chatty.socket.send("hello");
    expect(await chatty.closeCode()).toBe(1002);
    expect(chatty.replies).toMatchObject([{ type: "error", id: 0, error: { code: "SYNOD_ERR_BAD_REQUEST" } }]);
  });

  it("answers any bytes, or closes with an error", async () => {
    const { endpoint } = await startApi();
    await fc.assert(
      fc.property(
        fc.uint8Array({ minLength: 1, maxLength: 100 }),
        fc.constantFrom(0, 1, 2, 3, 4, 5),
        async (bytes, op) => {
          const message = op === 0 ? bytes : Uint8Array.of(op, ...bytes);
          const client = await RawClient.open(endpoint);
          client.socket.send(message);
          const probe = new ByteWriter();
          writeStatusRequest(probe, 0xfffffffe);
          client.socket.send(probe.finish());
          const ended = client.closeCode().then((code) => expect(code).toBe(1002));
          const answered = eventually(
            () => client.replies.some((reply) => reply.id === 0xfffffffe || reply.id === 0),
            "an answer",
          );
          await Promise.race([ended, answered]);
          client.socket.terminate();
        },
      ),
      { numRuns: 60 },
    );
  });

  it("can be cut off while requests are outstanding", async () => {
    const { endpoint, service, port } = await startApi();
    service.holding = true;
    const client = await RawClient.open(endpoint);
    const writer = new ByteWriter();
    writeWriteRequest(writer, 1, put("a"));
    client.socket.send(writer.finish());
    await eventually(() => service.heldCount === 1, "the request is there");
    client.socket.terminate();
    await eventually(() => connectionsTo(port).length === 0, "the server notices");
    service.release();
  });

  it("answers outstanding requests and refuses new ones while the API closes", async () => {
    const { endpoint, service, api } = await startApi({ closeGraceMs: 60_000 });
    service.holding = true;
    const client = await RawClient.open(endpoint);
    const send = (id: number): void => {
      const writer = new ByteWriter();
      writeWriteRequest(writer, id, put("a"));
      client.socket.send(writer.finish());
    };
    send(1);
    await eventually(() => service.heldCount === 1, "the request is there");
    const closed = api.close();
    send(2);
    await client.until(1);
    expect(client.replies[0]).toMatchObject({ type: "error", id: 2, error: { code: "SYNOD_ERR_STOPPING" } });
    service.release();
    expect(await client.closeCode()).toBe(1001);
    expect(client.replies[1]).toMatchObject({ type: "result", id: 1 });
    expect(client.replies[2]).toMatchObject({ type: "error", id: 0, error: { code: "SYNOD_ERR_STOPPING" } });
    await closed;
  });
});
