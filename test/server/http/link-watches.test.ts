import { Socket } from "node:net";
import { once } from "node:events";
import { describe, expect, it, onTestFinished } from "vitest";
import type WebSocket from "ws";
import { writeUnwatchRequest, writeWatchRequest } from "../../../src/api/client-protocol.ts";
import { readReply, type Reply } from "../../../src/api/replies.ts";
import type { WatchOptions } from "../../../src/api/watch-messages.ts";
import { ByteReader } from "../../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../../src/base/codec/byte-writer.ts";
import { TaskQueue } from "../../../src/net/scheduler/task-queue.ts";
import { ALL_KEYS, ONE_KEY } from "../../../src/store/key-range.ts";
import { MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";
import { LinkWatches } from "../../../src/server/http/link-watches.ts";
import type { WatchReader } from "../../../src/store/watch-types.ts";
import { FakeService } from "./fake-service.ts";
import { eventually, startApi } from "./fixture.ts";
import { clientSocket } from "../../support/client-socket.ts";

const EVERYTHING: WatchOptions = { ...ALL_KEYS, from: null, previous: false };

class RawClient {
  readonly socket: WebSocket;
  readonly replies: Reply[] = [];

  constructor(endpoint: string) {
    this.socket = clientSocket(endpoint, { perMessageDeflate: false });
    this.socket.on("message", (data: Buffer) => {
      const reader = new ByteReader(new Uint8Array(data));
      while (reader.remaining > 0) this.replies.push(readReply(reader));
    });
    onTestFinished(() => this.socket.terminate());
  }

  static async open(endpoint: string): Promise<RawClient> {
    const client = new RawClient(endpoint);
    await once(client.socket, "open");
    return client;
  }

  watch(id: number, options: WatchOptions = EVERYTHING): void {
    const writer = new ByteWriter();
    writeWatchRequest(writer, id, options);
    this.socket.send(writer.finish());
  }

  unwatch(id: number): void {
    const writer = new ByteWriter();
    writeUnwatchRequest(writer, id);
    this.socket.send(writer.finish());
  }

  /** The next `count` replies. */
  async next(count: number): Promise<Reply[]> {
    await eventually(() => this.replies.length >= count, `${count} replies`);
    return this.replies.splice(0, count);
  }
}

describe("watches of one connection", () => {
  it("share a message if they get the same changes", async () => {
    const { endpoint, service } = await startApi();
    const client = await RawClient.open(endpoint);
    for (const id of [1, 2, 3]) client.watch(id);
    expect(await client.next(3)).toMatchObject(
      [1, 2, 3].map((id) => ({ type: "watching", id, from: { revision: 2 } })),
    );
    service.change(["a"]);
    expect(await client.next(1)).toMatchObject([{ type: "changes", id: 1, ids: [2, 3], batch: { changes: [{}] } }]);
  });

  it("get nothing more after they end", async () => {
    const { endpoint, service } = await startApi();
    const client = await RawClient.open(endpoint);
    for (const id of [1, 2]) client.watch(id);
    await client.next(2);
    client.unwatch(1);
    client.unwatch(9);
    expect(await client.next(1)).toEqual([{ type: "unwatched", id: 1 }]);
    service.change(["a"]);
    expect(await client.next(1)).toMatchObject([{ type: "changes", id: 2, ids: [] }]);
  });

  it("end with the connection", async () => {
    const { endpoint, service } = await startApi();
    const client = await RawClient.open(endpoint);
    client.watch(1);
    await client.next(1);
    client.socket.terminate();
    await eventually(() => service.watches.size === 0, "the watch to end");
  });

  it("are told when the member stops", async () => {
    const { endpoint, api } = await startApi();
    const client = await RawClient.open(endpoint);
    client.watch(7);
    await client.next(1);
    void api.close();
    expect(await client.next(2)).toMatchObject([
      { type: "error", id: 7, error: { code: "SYNOD_ERR_STOPPING" } },
      { type: "error", id: 0 },
    ]);
  });

  it.each([
    ["an empty key", { start: ONE_KEY, end: ONE_KEY }, "SYNOD_ERR_KEY_LENGTH"],
    ["an end that is too long", { start: Uint8Array.of(9), end: new Uint8Array(9000) }, "SYNOD_ERR_KEY_LENGTH"],
  ])("are refused with %s", async (_, range, code) => {
    const { endpoint } = await startApi();
    const client = await RawClient.open(endpoint);
    client.watch(1, { ...EVERYTHING, ...range });
    expect(await client.next(1)).toMatchObject([{ type: "error", id: 1, error: { code } }]);
  });

  it("wait for a client that does not read, which gets everything later", async () => {
    const { endpoint, service } = await startApi();
    const [idle, busy] = [await RawClient.open(endpoint), await RawClient.open(endpoint)];
    for (const client of [idle, busy]) client.watch(1);
    await Promise.all([idle.next(1), busy.next(1)]);
    idle.socket.pause();
    const changes = (client: RawClient): number =>
      client.replies.reduce((sum, reply) => sum + (reply.type === "changes" ? reply.batch.changes.length : 0), 0);
    for (let count = 1; count <= 300; count++) {
      service.change(["a"], "x".repeat(100_000));
      await eventually(() => changes(busy) === count, "the busy client");
    }
    expect(service.watches.lag).toBeGreaterThan(100);
    idle.socket.resume();
    await eventually(() => changes(idle) === 300, "the idle client to catch up");
  });
});

it("a watch that ends gets the pending shared changes, but no later ones", () => {
  const readers: WatchReader[] = [];
  const sent: unknown[] = [];
  const service = new FakeService();
  service.watch = (_request, reader) => {
    readers.push(reader);
    const from = { revision: 2, skip: 0 };
    return { from, position: () => from, resume: () => {}, close: () => {} };
  };
  const watches = new LinkWatches(
    new MemoryAccounting(2 ** 30).of(new Socket()),
    service,
    {
      isFull: () => false,
      begun: () => {},
      changes: (ids) => sent.push(ids),
      ended: () => {},
      schedule: () => {},
    },
    new TaskQueue("client"),
  );
  for (const id of [1, 2]) watches.open(id, EVERYTHING);
  const batch = { next: { revision: 3, skip: 0 }, changes: [] };
  for (const reader of readers) reader.take(batch);
  watches.close(1);
  readers[1]?.take(batch);
  watches.flush();
  expect(sent).toEqual([[1, 2], [2]]);
});
