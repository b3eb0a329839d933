import { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import { describe, expect, it } from "vitest";
import { ClientMemory, type Holding } from "../../src/api/client-memory.ts";
import { errorOf, eventually, rawExchange, rawSocket, startApi } from "./fixture.ts";

const KIB = 1024;
const MIB = 1024 * KIB;

class FakeSocket extends EventEmitter {
  destroyed = false;

  destroy(): void {
    this.destroyed = true;
    this.emit("close");
  }
}

/** A budget of 1,000 bytes, of which responses may use 500. */
function setUp(): { memory: ClientMemory; connect: () => { socket: FakeSocket; holding: Holding }; limits: number[] } {
  const limits: number[] = [];
  const memory = new ClientMemory(1_000, () => void limits.push(memory.bytes));
  const connect = (): { socket: FakeSocket; holding: Holding } => {
    const socket = new FakeSocket();
    return { socket, holding: memory.of(socket as unknown as Socket) };
  };
  return { memory, connect, limits };
}

describe("the memory of all clients", () => {
  it("refuses responses to a greedy client, and leaves the others their share", () => {
    const { connect, limits } = setUp();
    const [greedy, modest] = [connect().holding, connect().holding];
    expect(greedy.admits(500)).toBe(true);
    greedy.add(500);
    expect(greedy.admits(1)).toBe(false);
    expect(modest.admits(250)).toBe(true);
    expect(modest.admits(251)).toBe(false);
    expect(limits).toHaveLength(2);
  });

  it("closes the connection that holds the most when the rest is used up, too", () => {
    const { memory, connect } = setUp();
    const [small, large] = [connect(), connect()];
    small.holding.add(400);
    large.holding.add(600);
    expect(large.socket.destroyed).toBe(false);
    small.holding.add(1);
    expect([small.socket.destroyed, large.socket.destroyed]).toEqual([false, true]);
    expect(memory.bytes).toBe(401);
    large.holding.add(-600);
    expect(memory.bytes).toBe(401);
  });

  it("counts bytes that many connections share only once", () => {
    const { memory, connect } = setUp();
    const value = new Uint8Array(300);
    const [first, second] = [connect(), connect()];
    const releases = [first, second, connect(), connect()].map(({ holding }) => holding.hold(value));
    expect(memory.bytes).toBe(300);
    for (const release of releases.slice(1)) release();
    second.socket.destroy();
    expect(memory.bytes).toBe(300);
    first.socket.destroy();
    expect(memory.bytes).toBe(0);
  });
});

describe("clients that use up the memory of a member", () => {
  it("are refused before their request is read, and small requests still work", async () => {
    const { port, url } = await startApi({ maxClientBytes: 3 * MIB });
    const unfinished = await rawSocket(port);
    unfinished.write(`PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: ${MIB}\r\n\r\n${"x".repeat(MIB - 1)}`);
    await eventually(
      async () => (await fetch(`${url}/v1/kv/b`, { method: "PUT", body: "x".repeat(MIB) })).status === 503,
      "the body counts",
    );
    const refused = await errorOf(fetch(`${url}/v1/kv/b`, { method: "PUT", body: "x".repeat(MIB) }));
    expect(refused.body).toMatchObject({ code: "SYNOD_ERR_BUSY", retryable: true });
    expect((await fetch(`${url}/v1/kv/b`, { method: "PUT", body: "x" })).status).toBe(200);
    unfinished.write("x");
    await eventually(async () => (await fetch(`${url}/v1/kv/a`)).status === 200, "the first body arrives");
    expect((await fetch(`${url}/v1/kv/b`, { method: "PUT", body: "x".repeat(MIB) })).status).toBe(200);
  });

  it("get a short refusal instead of a page that is too large", async () => {
    const { port, service } = await startApi({ maxClientBytes: 3 * MIB });
    for (let key = 0; key < 8; key++) service.change([`k${key}`], "v".repeat(100 * KIB));
    const request = "GET /v1/kv?prefix=k HTTP/1.1\r\nHost: x\r\n";
    const answers = await rawExchange(port, `${request}\r\n`.repeat(9), `${request}Connection: close\r\n\r\n`);
    expect(answers.match(/HTTP\/1.1 200/g)).toHaveLength(1);
    expect(answers.match(/SYNOD_ERR_BUSY/g)).toHaveLength(9);
  });
});
