import { once } from "node:events";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type WebSocket from "ws";
import { MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";
import { connectionsTo, errorOf, eventually, rawExchange, rawSocket, startApi } from "./fixture.ts";
import { clientSocket } from "../../support/client-socket.ts";

/** Half of these connections are for clients with a request or a WebSocket. */
const LIMIT = 8;

async function openWebSocket(endpoint: string): Promise<WebSocket> {
  const socket = clientSocket(endpoint);
  socket.on("error", () => {});
  onTestFinished(() => socket.terminate());
  await once(socket, "open");
  return socket;
}

describe("a member's port at its limit of connections", () => {
  it("closes the connections that were silent for longest, so that everybody else is served", async () => {
    let limits = 0;
    const { port, url } = await startApi({ maxConnections: LIMIT, onLimit: () => limits++ });
    const silent: Socket[] = [];
    for (let number = 0; number < 3 * LIMIT; number++) silent.push(await rawSocket(port));
    expect((await fetch(`${url}/healthz`)).status).toBe(200);
    expect((await fetch(`${url}/v1/kv/a`, { method: "PUT", body: "v" })).status).toBe(200);
    await eventually(() => silent.filter(({ closed }) => closed).length > LIMIT, "the first ones are closed");
    expect(silent.at(-1)?.closed).toBe(false);
    expect(limits).toBeGreaterThan(LIMIT);
  });

  it("closes idle connections before it refuses anybody, and counts no reached limit", async () => {
    let limits = 0;
    const { port, url } = await startApi({ maxConnections: LIMIT, onLimit: () => limits++ });
    const idle = await Promise.all(Array.from({ length: LIMIT }, () => rawSocket(port)));
    for (const socket of idle) {
      socket.write("GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n");
      await once(socket, "data");
    }
    expect((await fetch(`${url}/readyz`)).status).toBe(200);
    await eventually(() => idle[0]?.closed === true, "the one that was idle for longest is closed");
    expect(limits).toBe(0);
  });

  it("reserves slots for probes and peers when clients use all of theirs, and tells the others why", async () => {
    const peers: string[] = [];
    const accept = (_request: unknown, socket: { end(text: string): void }): void => {
      peers.push("accepted");
      socket.end("HTTP/1.1 400 Bad Request\r\n\r\n");
    };
    const { port, url, endpoint } = await startApi({ maxConnections: LIMIT, peers: { path: "/peer", accept } });
    for (let number = 0; number < LIMIT / 2; number++) await openWebSocket(endpoint);
    expect((await errorOf(fetch(`${url}/v1/kv/a`))).body.code).toBe("SYNOD_ERR_BUSY");
    await expect(openWebSocket(endpoint)).rejects.toThrow("503");
    for (const probe of ["healthz", "readyz", "metrics"]) expect((await fetch(`${url}/${probe}`)).status).toBe(200);
    await rawExchange(port, "GET /peer HTTP/1.1\r\nHost: x\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n");
    expect(peers).toEqual(["accepted"]);
  });

  it("closes idle connections, and then refuses clients, when connections fill the memory for clients", async () => {
    const { port, url, endpoint } = await startApi({ accounting: new MemoryAccounting(1024 * 1024) });
    const idle = await rawSocket(port);
    idle.write("GET /v1/status HTTP/1.1\r\nHost: x\r\n\r\n");
    await once(idle, "data");
    for (let number = 0; number < 48; number++) await openWebSocket(endpoint);
    await eventually(() => idle.closed, "the idle one is closed");
    await expect(openWebSocket(endpoint)).rejects.toThrow("503");
    expect((await fetch(`${url}/readyz`)).status).toBe(200);
  });

  it("counts what a peer sends only until it is linked", async () => {
    const accounting = new MemoryAccounting(64 * 1024 * 1024);
    const linked = Promise.withResolvers<() => void>();
    const accept = (_request: unknown, socket: Duplex, _head: Buffer, link: () => void): void => {
      socket.resume();
      linked.resolve(link);
    };
    const { port } = await startApi({ accounting, peers: { path: "/peer", accept } });
    const peer = await rawSocket(port);
    peer.write(
      `GET /peer HTTP/1.1\r\nHost: x\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n${"x".repeat(200_000)}`,
    );
    await eventually(() => accounting.unauthenticated.used > 200_000, "its bytes count");
    (await linked.promise)();
    expect([accounting.used, peer.closed]).toEqual([0, false]);
  });

  it("closes a connection that does not finish its headers in time", async () => {
    const { port } = await startApi({ headersTimeoutMs: 200 });
    const socket = await rawSocket(port);
    socket.resume().write("GET /healthz HTTP/1.1\r\nHost: x\r\n");
    await eventually(() => socket.closed, "the connection is closed");
  });

  it.each([
    ["the body of a request", "PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\na", 60_000],
    ["the headers of its second request", "GET /healthz HTTP/1.1\r\nHost: x\r\n\r\nGET /healthz HT", 65_000],
  ])("closes a connection that does not finish %s in time", async (_, text, timeoutMs) => {
    vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const { port, url } = await startApi({ headersTimeoutMs: 10_000 });
    (await rawSocket(port)).resume().write(text);
    await eventually(() => connectionsTo(port)[0]?.bytesRead === text.length, "the bytes arrive");
    const [accepted] = connectionsTo(port);
    await fetch(`${url}/healthz`);
    vi.advanceTimersByTime(timeoutMs - 1_000);
    expect(accepted?.destroyed).toBe(false);
    vi.advanceTimersByTime(1_000);
    expect(accepted?.destroyed).toBe(true);
  });

  it("closes a connection that pipelines requests without limit", async () => {
    const { port, service } = await startApi();
    service.holding = true;
    await rawExchange(port, "GET /v1/kv/a HTTP/1.1\r\nHost: x\r\n\r\n".repeat(1_000));
    expect(service.heldCount).toBeLessThan(100);
  });
});
