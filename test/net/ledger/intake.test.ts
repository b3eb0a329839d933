import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { buffer } from "node:stream/consumers";
import { connect as connectTls, createServer as createTlsServer, type TLSSocket } from "node:tls";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Ledger } from "../../../src/net/ledger/ledger.ts";
import { intakeOf } from "../../../src/net/ledger/intake.ts";
import { socketBelow } from "../../../src/net/node-internals.ts";
import { scheduler } from "../../../src/net/scheduler/scheduler.ts";
import { type Seal, shakeHands } from "../../../tools/stress/tls-records.ts";
import { eventually } from "../../server/http/fixture.ts";
import { server as leaf } from "../../support/chain.ts";

const KIB = 1024;

/** `accepted` is the socket that a parser would read. */
async function open(tls: boolean) {
  const ledger = new Ledger(1024 * KIB * KIB);
  const { promise: accepted, resolve } = Promise.withResolvers<Socket>();
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    const intake = intakeOf(socket, ledger);
    if (tls) intake.beginTls(createTlsServer({ cert: leaf.cert, key: leaf.key }, resolve));
    else resolve(socket);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const raw = connect((server.address() as AddressInfo).port, "127.0.0.1");
  onTestFinished(async () => {
    for (const socket of [raw, await accepted]) socket.destroy();
    server.close();
    vi.restoreAllMocks();
  });
  return { ledger, raw, accepted };
}

/** From now on, each piece uses up its turn. Returns a function that counts the turns. */
function beBusy(): () => number {
  vi.spyOn(scheduler, "hasTime").mockReturnValue(false);
  const defer = vi.spyOn(scheduler, "defer");
  return () => defer.mock.calls.length;
}

describe.each([false, true])("with TLS: %s", (tls) => {
  async function pair() {
    const { ledger, raw, accepted } = await open(tls);
    const client = tls ? connectTls({ socket: raw, rejectUnauthorized: false }) : raw;
    return { ledger, client: client.on("error", () => {}), socket: await accepted };
  }

  it("echoes more than the kernel buffers, and then the end", async () => {
    const { client, socket } = await pair();
    const sent = randomBytes(16 * KIB * KIB);
    socket.pipe(socket);
    client.end(sent);
    await eventually(() => socket.writableLength > 0, "a write waits");
    expect((await buffer(client)).equals(sent)).toBe(true);
  });

  it("counts what waits for a paused parser, and passes it on in small turns", async () => {
    const { client, socket, ledger } = await pair();
    const [sent, before, turns] = [randomBytes(512 * KIB), ledger.used, beBusy()];
    client.end(sent);
    await eventually(() => ledger.used > before && socket.readableLength > 0, "the bytes wait");
    expect(ledger.used - before).toBeLessThan(128 * KIB);
    const pieces: Buffer[] = [];
    socket.on("data", (piece: Buffer) => pieces.push(piece));
    await once(socket, "end");
    expect(Buffer.concat(pieces).equals(sent)).toBe(true);
    expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThanOrEqual(5 * KIB);
    expect(turns()).toBeGreaterThan(1_000);
    expect(ledger.used).toBe(before);
  });

  it("lets a quiet connection and a proven peer pass without a turn", async () => {
    const { client, socket, ledger } = await pair();
    const turns = beBusy();
    vi.spyOn(performance, "now").mockReturnValue(0);
    client.write("a probe");
    await once(socket, "data");
    intakeOf(socket, ledger).exempt();
    client.end(randomBytes(512 * KIB));
    await once(socket.on("data", () => {}).resume(), "end");
    expect(turns()).toBe(0);
  });

  it("reads the credentials of a stranger before its large body would close it", async () => {
    const { client, socket, ledger } = await pair();
    const account = ledger.of(tls ? socketBelow(socket as TLSSocket) : socket);
    account.charge(ledger.unauthenticatedLimit - ledger.used - KIB);
    const turns = beBusy();
    vi.spyOn(performance, "now").mockReturnValue(0);
    socket.once("data", () => account.admit("alice"));
    client.end(randomBytes(30 * KIB));
    await Promise.race([once(socket, "end"), once(socket, "close")]);
    expect(socket.readableEnded).toBe(true);
    expect(turns()).toBeGreaterThan(50);
  });
});

it("TLS reads a proven peer for itself, after the records that waited", async () => {
  const { ledger, raw, accepted } = await open(true);
  const client = connectTls({ socket: raw, rejectUnauthorized: false }).on("error", () => {});
  const [socket, sent] = [await accepted, randomBytes(2 * KIB * KIB)];
  beBusy();
  client.end(sent);
  await once(socket, "readable");
  const receive = vi.spyOn(Reflect.get(socket, "_handle"), "receive");
  intakeOf(socket, ledger).exempt();
  expect((await buffer(socket)).equals(sent)).toBe(true);
  expect(receive.mock.calls.length).toBeLessThanOrEqual(1);
});

it("TLS records without data wait for their turns", async () => {
  const { raw, accepted } = await open(true);
  const seal = await new Promise<Seal>((resolve) => shakeHands(raw, resolve));
  const turns = beBusy();
  const keyUpdates = Array.from({ length: 1_000 }, () => seal(22, "\x18\0\0\x01\0"));
  raw.write(Buffer.concat([...keyUpdates, seal(23, "data")]));
  expect(String(await once(await accepted, "data"))).toBe("data");
  expect(turns()).toBeGreaterThan(90);
});
