import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import type { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";

/** The first bytes that a client sends to a port, and a text that the member's response to them contains. */
export interface Opening {
  readonly name: string;
  readonly port: number;
  /** Null for plain TCP. */
  readonly tls: ConnectionOptions | null;
  readonly bytes: Buffer;
  readonly response: string;
}

const ignore = (): void => {};

/** A connection whose test decides which bytes share a TLS record, and which share a TCP packet. */
class Wire {
  readonly socket: Socket;
  /** Resolves when the socket is connected, and the TLS ClientHello is in `unsent`. */
  readonly started: Promise<unknown>;
  readonly closed: Promise<unknown>;
  /** Each write to this stream becomes one TLS record, if there is TLS. Its bytes then wait in `unsent`. */
  readonly stream: Duplex;
  readonly unsent: Buffer[] = [];

  constructor({ port, tls }: Opening) {
    const socket = (this.socket = connect({ port, host: "127.0.0.1", noDelay: true }).on("error", ignore));
    this.closed = new Promise((resolve) => socket.once("close", resolve));
    const written = Promise.withResolvers<void>();
    const held = new Duplex({
      read: ignore,
      write: (chunk: Buffer, _encoding, done) => {
        this.unsent.push(Buffer.from(chunk));
        written.resolve();
        done();
      },
    }).on("error", ignore);
    socket.on("data", (chunk) => held.push(chunk));
    this.stream = tls === null ? held : connectTls({ ...tls, socket: held }).on("error", ignore);
    this.started = Promise.all([once(socket, "connect"), tls === null || written.promise]);
    void this.closed.then(() => this.stream.destroy());
  }

  /** Resolves when the client's side of the TLS 1.3 handshake is complete. Its last message is then still unsent. */
  async secured(): Promise<void> {
    await Promise.race([new Promise((resolve) => this.stream.once("secureConnect", resolve)), this.closed]);
  }

  async write(record: Buffer): Promise<void> {
    await Promise.race([new Promise((resolve) => this.stream.write(record, resolve)), this.closed]);
  }

  take(): Buffer {
    return Buffer.concat(this.unsent.splice(0));
  }

  /** The gap after a packet lets the member read it apart from the next one. */
  async send(packets: readonly Buffer[]): Promise<void> {
    for (const [index, packet] of packets.entries()) {
      if (index > 0) await pause(1);
      this.socket.write(packet);
    }
  }
}

/** Cuts `bytes` at up to `most` places. Half of them are near the start, where the member decides on the protocol. */
function cut(random: SeededRandom, bytes: Buffer, most: number): Buffer[] {
  const place = (): number => random.below(random.chance(0.5) ? Math.min(32, bytes.length) : bytes.length);
  const starts = [0, ...Array.from({ length: random.integer(0, most) }, place)].toSorted((a, b) => a - b);
  return starts.map((start, index) => bytes.subarray(start, starts[index + 1])).filter(({ length }) => length > 0);
}

const garbage = (random: SeededRandom): Buffer => Buffer.from(random.bytes(random.pick([1, 5, 40, 5_000])));

/** Replaces, drops or repeats one part of `bytes`, or drops their end. */
function alter(random: SeededRandom, bytes: Buffer): Buffer {
  const parts = cut(random, bytes, 4);
  const index = random.below(parts.length);
  const part = parts[index] ?? bytes;
  const flipped = Buffer.concat([random.bytes(1), part.subarray(1)]);
  if (random.chance(0.2)) return Buffer.concat(parts.slice(0, index));
  return Buffer.concat(parts.toSpliced(index, 1, ...random.pick([[flipped], [garbage(random)], [], [part, part]])));
}

/**
 * Sends the opening in random records and packets, and resolves with what arrived up to the expected response. With
 * `staysOpen`, it leaves the connection for the member to close.
 */
export async function openIntact(random: SeededRandom, opening: Opening, staysOpen: boolean): Promise<string> {
  const wire = new Wire(opening);
  let received = "";
  const responded = new Promise<void>((resolve) =>
    wire.stream.on(
      "data",
      (chunk: Buffer) => (received += chunk.toString("latin1")).includes(opening.response) && resolve(),
    ),
  );
  await wire.started;
  if (opening.tls !== null) await Promise.all([wire.secured(), wire.send(cut(random, wire.take(), 2))]);
  for (const record of cut(random, opening.bytes, 6)) await wire.write(record);
  await wire.send(cut(random, wire.take(), 2));
  await Promise.race([responded, wire.closed]);
  if (!staysOpen) wire.socket.destroy();
  return received;
}

/** Sends the opening in random records and packets, alters some, and ends with garbage, a close or a reset. */
export async function openRoughly(random: SeededRandom, opening: Opening): Promise<void> {
  const offer = random.chance(0.1) ? { ALPNProtocols: random.pick([["h2"], ["http/1.1"], ["other"], []]) } : {};
  const wire = new Wire({ ...opening, tls: opening.tls && { ...opening.tls, ...offer } });
  const sometimesAltered = (bytes: Buffer, chance: number): Buffer =>
    random.chance(chance) ? alter(random, bytes) : bytes;
  wire.stream.resume();
  await wire.started;
  if (opening.tls === null || random.chance(0.9)) {
    if (opening.tls !== null) await Promise.all([wire.secured(), wire.send(cut(random, wire.take(), 2))]);
    if (random.chance(0.5)) await wire.send([wire.take()]);
    for (const record of cut(random, sometimesAltered(opening.bytes, 0.6), 6)) await wire.write(record);
    if (random.chance(0.2)) await wire.write(garbage(random));
    // With TLS, this adds a close_notify alert.
    if (random.chance(0.2)) await Promise.race([new Promise((resolve) => wire.stream.end(resolve)), wire.closed]);
  }
  const tail = random.chance(0.4) ? [garbage(random)] : [];
  await wire.send(cut(random, Buffer.concat([sometimesAltered(wire.take(), 0.15), ...tail]), random.pick([0, 4])));
  if (random.chance(0.5)) await pause(random.below(20));
  if (random.chance(0.6)) wire.socket.end(() => wire.socket.destroy());
  else if (!wire.socket.destroyed) wire.socket.resetAndDestroy();
  await wire.closed;
}
