import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { setTimeout as pause } from "node:timers/promises";

const HOST = "127.0.0.1";
/** The most bytes on their way in one direction. That allows 4 MiB per round trip, as Linux does by default. */
const WINDOW_BYTES = 2 * 1024 * 1024;
/** A sender has to wait while the bytes in front of the bottleneck need longer than this. */
const QUEUE_MS = 20;

export interface Conditions {
  readonly roundTripMs: number;
  /** Each round trip takes up to this much more or less. Bytes stay in order. */
  readonly jitterMs?: number;
  /** The rate of one bottleneck that all connections share, in both directions. No limit by default. */
  readonly mbitPerSecond?: number;
}

/** TCP proxies on loopback that delay bytes and limit their rate. They lose nothing, and need no privileges. */
export class SlowNetwork {
  /** A change applies to all bytes that are sent afterwards, also on open connections. */
  conditions: Conditions = { roundTripMs: 0 };
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  /** When the bottleneck will have passed all bytes that wait for it. */
  #freeAtMs = 0;

  /** Starts a proxy and returns its port. It calls `target` for each connection, to get the port to forward to. */
  readonly proxy = async (target: () => number | null): Promise<number> => {
    const server = createServer({ noDelay: true, allowHalfOpen: true }, (near) => {
      const far = connect({ host: HOST, port: target() ?? 0, noDelay: true, allowHalfOpen: true });
      // TCP's handshake takes a round trip.
      this.#carry(near, far, performance.now() + this.conditions.roundTripMs);
      this.#carry(far, near, 0);
    });
    this.#servers.push(server);
    await once(server.listen(0, HOST), "listening");
    return (server.address() as AddressInfo).port;
  };

  /** Lets the round trip grow by 2 s each second, up to `mostMs`. Returns a function that stops the growth. */
  growDelay(mostMs: number): () => void {
    const grow = (): void => {
      this.conditions = { ...this.conditions, roundTripMs: Math.min(mostMs, this.conditions.roundTripMs + 40) };
    };
    const timer = setInterval(grow, 20);
    return () => clearInterval(timer);
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Forwards one direction of a connection. Its end travels like its bytes. */
  #carry(from: Socket, to: Socket, openAtMs: number): void {
    let delivered = Promise.resolve();
    let bytesOnTheWay = 0;
    const send = (leavesAtMs: number, deliver: () => void): void => {
      const { roundTripMs, jitterMs = 0 } = this.conditions;
      const arrivesAtMs = Math.max(leavesAtMs, openAtMs) + (roundTripMs + jitterMs * (2 * Math.random() - 1)) / 2;
      delivered = delivered.then(() => until(arrivesAtMs)).then(deliver);
    };
    let queued = false;
    const throttle = (): void => void (queued || bytesOnTheWay > WINDOW_BYTES ? from.pause() : from.resume());
    from.on("data", (bytes: Buffer) => {
      const leavesAtMs = this.#passBottleneck(bytes.length);
      bytesOnTheWay += bytes.length;
      send(leavesAtMs, () =>
        to.write(bytes, () => {
          bytesOnTheWay -= bytes.length;
          throttle();
        }),
      );
      queued = leavesAtMs - performance.now() > QUEUE_MS;
      if (queued)
        void until(leavesAtMs - QUEUE_MS).then(() => {
          queued = false;
          throttle();
        });
      throttle();
    });
    this.#sockets.add(from);
    from.on("end", () => send(performance.now(), () => to.end()));
    from.on("error", () => send(performance.now(), () => to.destroy()));
    from.on("close", () => this.#sockets.delete(from));
  }

  /** Queues bytes at the bottleneck, and returns when they will have passed it. */
  #passBottleneck(bytes: number): number {
    const { mbitPerSecond = Infinity } = this.conditions;
    this.#freeAtMs = Math.max(this.#freeAtMs, performance.now()) + (bytes * 8) / (mbitPerSecond * 1_000);
    return this.#freeAtMs;
  }
}

async function until(timeMs: number): Promise<void> {
  const waitMs = timeMs - performance.now();
  if (waitMs > 0) await pause(Math.ceil(waitMs));
}
