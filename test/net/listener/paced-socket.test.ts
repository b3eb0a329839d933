import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";
import { Listener } from "../../../src/net/listener/listener.ts";
import { pacedSocketOf } from "../../../src/net/listener/paced-socket.ts";
import { scheduler } from "../../../src/net/scheduler/scheduler.ts";
import { taskQueueOf } from "../../../src/net/scheduler/task-queue.ts";
import { remoteAddressOf } from "../../../src/net/tcp-socket.ts";
import { type Seal, shakeHands } from "../../stress/tls-records.ts";
import { eventually } from "../../server/http/fixture.ts";
import { server as leaf } from "../../support/chain.ts";

const KIB = 1024;
const TIMEOUTS = { silentMs: 600_000, requestMs: Infinity, idleMs: Infinity };

/** `accepted` gets the streams that a parser would read, and `failed` the addresses of failed handshakes. */
async function listen(tls: boolean) {
  const accounting = new MemoryAccounting(1024 * KIB * KIB);
  const listener = new Listener({ accounting, maxConnections: 1_000, onLimit() {}, ...TIMEOUTS });
  const [accepted, failed]: [Duplex[], (string | undefined)[]] = [[], []];
  const server = createTlsServer({ cert: leaf.cert, key: leaf.key });
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 }, () => ({
    plain: (socket) => accepted.push(socket),
    ...(tls && {
      tls: {
        server: () => server,
        secured: (secure) => accepted.push(secure),
        failed: (secure) => failed.push(remoteAddressOf(secure)),
      },
    }),
  }));
  onTestFinished(async () => {
    vi.restoreAllMocks();
    listener.connections.closeAll();
    await listener.close();
  });
  const dial = (localAddress = "127.0.0.1"): Socket =>
    connect({ port, host: "127.0.0.1", localAddress }).on("error", () => {});
  const first = (): Promise<Duplex> => vi.waitUntil(() => accepted[0], { timeout: 25_000, interval: 2 });
  return { accounting, accepted, failed, dial, first };
}

const secured = (socket: Duplex): Socket => connectTls({ socket, rejectUnauthorized: false }).on("error", () => {});

/** From now on, each piece uses up its turn. Returns a function that counts the turns. */
function beBusy(): () => number {
  vi.spyOn(scheduler, "hasTime").mockReturnValue(false);
  const defer = vi.spyOn(scheduler, "defer");
  return () => defer.mock.calls.length;
}

describe.each([false, true])("with TLS: %s", (tls) => {
  async function pair() {
    const { accounting, dial, first } = await listen(tls);
    const client = tls ? secured(dial()) : dial();
    return { accounting, client, socket: (await first()) as Socket };
  }

  it("reads only a little ahead of queued responses, and the rest after them", async () => {
    const { client, socket } = await pair();
    const { forResponses } = taskQueueOf(socket);
    let bytes = 0;
    socket.on("data", ({ length }: Buffer) => (bytes += length));
    client.write(Buffer.alloc(KIB * KIB));
    // Each of these tasks uses up a turn of the event loop.
    for (let turn = 0; turn < 2_000; turn++) forResponses.defer(() => scheduler.anticipate(3));
    expect(await forResponses.call(() => bytes)).toBeLessThan(128 * KIB);
    await eventually(() => bytes === KIB * KIB, "the rest has arrived");
  });

  it("echoes more than the kernel buffers, and then the end", async () => {
    const { client, socket } = await pair();
    const sent = randomBytes(16 * KIB * KIB);
    socket.pipe(socket);
    client.end(sent);
    await eventually(() => socket.writableLength > 0, "a write waits");
    expect((await buffer(client)).equals(sent)).toBe(true);
  });

  it("counts what waits for a paused parser, and passes it on in small turns", async () => {
    const { client, socket, accounting } = await pair();
    accounting.of(socket).admit("alice");
    const [sent, before, turns] = [randomBytes(512 * KIB), accounting.used, beBusy()];
    client.end(sent);
    await eventually(() => accounting.used > before + 32 * KIB, "the bytes wait");
    expect(accounting.used - before).toBeLessThanOrEqual(128 * KIB);
    expect((await buffer(socket)).equals(sent)).toBe(true);
    expect(turns()).toBeGreaterThanOrEqual(128);
    expect(accounting.used).toBeLessThanOrEqual(before);
  });

  it("lets a proven peer pass without a turn", async () => {
    const { client, socket } = await pair();
    const [sent, turns] = [randomBytes(512 * KIB), beBusy()];
    pacedSocketOf(socket)?.stopPacing();
    client.end(sent);
    expect((await buffer(socket)).equals(sent)).toBe(true);
    expect(turns()).toBe(0);
  });

  it("reads the credentials of an unauthenticated client before its large body would close it", async () => {
    const { client, socket, accounting } = await pair();
    const account = accounting.of(socket);
    account.charge(accounting.unauthenticatedLimit - accounting.used - KIB);
    beBusy();
    socket.once("data", () => account.admit("alice"));
    client.end(randomBytes(60 * KIB));
    await Promise.race([once(socket, "end"), once(socket, "close")]);
    expect(socket.readableEnded).toBe(true);
  });
});

it("TLS records without data wait for their turns", async () => {
  const { dial, first } = await listen(true);
  const raw = dial();
  const seal = await new Promise<Seal>((resolve) => shakeHands(raw, resolve));
  const turns = beBusy();
  const keyUpdates = Array.from({ length: 2_000 }, () => seal(22, "\x18\0\0\x01\0"));
  raw.write(Buffer.concat([...keyUpdates, seal(23, "data")]));
  expect(String(await once(await first(), "data"))).toBe("data");
  expect(turns()).toBeGreaterThan(10);
});

// Only Linux answers on all of 127.0.0.0/8.
it.runIf(process.platform === "linux")("knows the address of each of many handshakes, however it ends", async () => {
  const { dial, accepted, failed } = await listen(true);
  const addresses = (net: number): string[] => Array.from({ length: 20 }, (_, host) => `127.0.${net}.${host + 10}`);
  beBusy();
  for (const address of addresses(1)) secured(dial(address)).write(address);
  for (const address of addresses(2)) dial(address).write("\x16 is no handshake");
  for (const address of addresses(3)) {
    const raw = dial(address).once("data", () => raw.resetAndDestroy());
    secured(new Duplex({ read() {}, write: (hello) => void raw.write(hello) }));
  }
  await eventually(() => accepted.length === 20 && failed.length === 40, "all handshakes end");
  for (const secure of accepted) expect(String(await once(secure, "data"))).toBe(remoteAddressOf(secure));
  expect(failed.sort()).toEqual([...addresses(2), ...addresses(3)]);
});
