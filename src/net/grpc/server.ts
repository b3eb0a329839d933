import type { Socket } from "node:net";
import type { Cancel, Timers } from "../../base/time/clock.ts";
import { type CallHandler, Code } from "./call.ts";
import { Connection, type ConnectionHost } from "./http2/connection.ts";
import type { Stream, StreamListener } from "./http2/stream.ts";
import { Inflater } from "./inflater.ts";
import type { Ledger } from "../ledger/ledger.ts";
import { intakeOf } from "../ledger/intake.ts";
import type { HttpHandler } from "./http-messages.ts";
import type { RequestHead } from "./http2/header-fields.ts";
import { MAX_STREAMS } from "./http2/settings.ts";
import { StreamRequest } from "./stream-request.ts";
import { StreamResponse } from "./stream-response.ts";
import { type CallContext, ServerCall } from "./server-call.ts";
import { encodeStatus } from "./status.ts";
import { Uploads } from "./uploads.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import { ErrorCode } from "./http2/frames.ts";

/** A client counts as slow if it leaves a response unread for this long. */
const SLOW_SECONDS = 10;

/** The connections count their timeouts in these ticks. */
const TICK_MS = 1000;
/** How long a pong is delayed so that it can share a socket write with a response. */
const PONG_DELAY_MS = 5;
const CLOSE_TIMEOUT_MS = 500;
const NO_MEMORY = encodeStatus(Code.unavailable, "The server had no memory for this response. Try again.", true);

export interface GrpcLimits {
  /** A larger request message ends its call with RESOURCE_EXHAUSTED. */
  readonly maxMessageBytes: number;
  /** Counts the memory of connections and calls. Its limit should be large enough for several messages. */
  readonly ledger: Ledger;
  /** Lowers the limit for open streams on one connection. */
  readonly maxStreams?: number | undefined;
}

/** The limits of one connection. */
export interface Routes {
  /** If false, `http` gets gRPC calls too. */
  readonly grpc: boolean;
  readonly http: HttpHandler;
}

/** Serves HTTP/2 on sockets that the caller has accepted: gRPC, and other requests. */
export class GrpcServer {
  readonly #timers: Timers;
  readonly #ledger: Ledger;
  readonly #uploads: Uploads;
  readonly #context: CallContext;
  readonly #host: Omit<ConnectionHost, "serve">;
  readonly #connections = new Set<Connection>();
  readonly #owingPongs = new Set<Connection>();
  readonly #refused = new Set<Stream>();
  readonly #allClosed = Promise.withResolvers<void>();
  #toFlush: Connection[] = [];
  #cancelTick: Cancel | undefined;
  #closing = false;

  /** `timers` drive the timeouts of connections and calls. */
  constructor(handler: CallHandler, limits: GrpcLimits, timers: Timers = systemClock) {
    const { ledger } = limits;
    this.#timers = timers;
    this.#ledger = ledger;
    this.#uploads = new Uploads(ledger);
    this.#context = {
      handler,
      maxMessageBytes: limits.maxMessageBytes,
      uploads: this.#uploads,
      inflater: new Inflater(limits.maxMessageBytes),
      refused: this.#refused,
    };
    this.#host = {
      maxStreams: Math.min(limits.maxStreams ?? MAX_STREAMS, MAX_STREAMS),
      flushSoon: (connection) => {
        if (this.#toFlush.push(connection) === 1) setImmediate(() => this.#flush());
      },
      flushLater: (connection) => {
        if (this.#owingPongs.size === 0) setTimeout(() => this.#flushPongs(), PONG_DELAY_MS);
        this.#owingPongs.add(connection);
      },
      closed: (connection) => this.#forget(connection),
    };
  }

  /** Takes over a TCP or TLS socket, which may be paused. Its HTTP/2 preface must still be unread. */
  accept(socket: Socket, routes: Routes): void {
    const account = this.#ledger.of(socket);
    if (this.#closing || socket.destroyed) {
      socket.destroy();
      return;
    }
    intakeOf(socket, this.#ledger);
    const host = { ...this.#host, serve: (stream: Stream) => this.#serve(stream, routes) };
    this.#connections.add(new Connection(host, socket, account));
    this.#cancelTick ??= this.#timers.schedule(TICK_MS, () => this.#tick());
  }

  /**
   * Refuses new connections and calls. Clients know that refused calls did not run, and retry them elsewhere. Open
   * calls continue.
   */
  drain(): void {
    this.#closing = true;
    for (const connection of this.#connections) connection.drain();
  }

  /** Ends all calls with UNAVAILABLE and closes all connections. Waits at most half a second for the clients. */
  async close(): Promise<void> {
    this.#closing = true;
    this.#endRefused();
    if (this.#connections.size === 0) return;
    for (const connection of this.#connections) connection.stop();
    const timeout = setTimeout(() => {
      for (const connection of this.#connections) connection.destroy();
    }, CLOSE_TIMEOUT_MS);
    await this.#allClosed.promise;
    clearTimeout(timeout);
  }

  #serve(stream: Stream, { grpc, http }: Routes): StreamListener {
    if (grpc && isGrpc(stream.head)) return new ServerCall(stream, this.#context);
    const response = new StreamResponse(stream, new StreamRequest(stream, this.#uploads));
    http(response.req, response);
    return response;
  }

  #forget(connection: Connection): void {
    this.#connections.delete(connection);
    if (this.#connections.size > 0) return;
    this.#cancelTick?.();
    this.#cancelTick = undefined;
    if (this.#closing) this.#allClosed.resolve();
  }

  #flush(): void {
    const connections = this.#toFlush;
    this.#toFlush = [];
    for (const connection of connections) connection.flush();
    if (this.#refused.size > 0 && !this.#ledger.tight && this.#ledger.overdrawnBy === undefined) this.#endRefused();
  }

  /** Clients retry immediately, so we delay refusals until memory is available or until the next tick. */
  #endRefused(): void {
    for (const stream of this.#refused) stream.end(NO_MEMORY);
    this.#refused.clear();
  }

  #flushPongs(): void {
    for (const connection of this.#owingPongs) if (connection.output.length > 0) connection.flushSoon();
    this.#owingPongs.clear();
  }

  #tick(): void {
    this.#cancelTick = this.#timers.schedule(TICK_MS, () => this.#tick());
    for (const connection of this.#connections) connection.tick();
    this.#uploads.tick();
    if (this.#refused.size > 0) evictSlowReader(this.#connections, this.#ledger);
    this.#endRefused();
  }
}

function isGrpc({ method, contentType }: RequestHead): boolean {
  return method === "POST" && (contentType === "application/grpc" || /^application\/grpc[+;]/.test(contentType));
}

/** Closes the slow client that holds the most memory, if there is one. */
function evictSlowReader(connections: Iterable<Connection>, ledger: Ledger): void {
  const slow = [...connections]
    .filter(({ streams }) => [...streams.values()].some(({ delay }) => delay >= SLOW_SECONDS))
    .sort((a, b) => b.account.used - a.account.used);
  const worst = slow.find(({ account }) => account === ledger.overdrawnBy) ?? slow[0];
  worst?.goAway(ErrorCode.enhanceYourCalm, "This connection uses too much of the server's memory.");
  worst?.destroy();
}
