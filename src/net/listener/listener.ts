import type { Server as HttpServer } from "node:http";
import { createServer, type Server, type Socket } from "node:net";
import type { Server as TlsServer, TLSSocket } from "node:tls";
import { socketBelow, takeListener } from "../node-internals.ts";
import type { Ledger } from "../ledger/ledger.ts";
import { type ListenAddress, listenOn } from "../listen.ts";
import { intakeOf } from "../ledger/intake.ts";
import { Connections } from "./connections.ts";
import { HandshakeQueue } from "./handshake-queue.ts";

/** The first byte of every TLS connection. HTTP begins with a letter. */
export const TLS_START = 0x16;

export type Serve = (socket: Socket) => void;

/** The handlers of a port for one new connection. */
export interface Protocols {
  /** Gets a connection that does not begin with TLS. Without `tls`, it gets every connection at once. */
  readonly plain: Serve;
  readonly tls?: {
    /** Makes the handshake. */
    server(): TlsServer;
    secured(secure: TLSSocket): void;
    /** The listener closes the connection afterward. */
    failed?(secure: TLSSocket, error: NodeJS.ErrnoException & { reason?: string }): void;
  };
}

export interface ListenerLimits {
  readonly ledger: Ledger;
  readonly maxConnections: number;
  /** How long a new connection has to send its first request. */
  readonly silentMs: number;
  /** See `HandshakeQueue`. A port for peers must not set this, or strangers could delay its links. */
  readonly waitsForLogins?: boolean;
  /** A connection was closed or refused, because there are too many. */
  onLimit(): void;
}

/** Accepts connections on any number of addresses, which share their limits, and makes their TLS handshakes. */
export class Listener {
  readonly connections: Connections;
  readonly #ledger: Ledger;
  readonly #onLimit: () => void;
  readonly #queue: HandshakeQueue;
  readonly #sweep: NodeJS.Timeout;
  readonly #servers: Server[] = [];
  readonly #tlsServers = new WeakSet<TlsServer>();
  readonly #handshakes = new WeakMap<Socket, Protocols["tls"]>();

  constructor({ ledger, maxConnections, silentMs, waitsForLogins = false, onLimit }: ListenerLimits) {
    this.connections = new Connections(ledger, maxConnections, onLimit);
    this.#ledger = ledger;
    this.#onLimit = onLimit;
    this.#queue = new HandshakeQueue(ledger, waitsForLogins);
    this.#sweep = setInterval(() => {
      // The wait for other logins does not count against a client. The ledger bounds silent connections meanwhile.
      if (performance.now() - this.#queue.blockedAtMs > silentMs) this.connections.closeSilent(silentMs);
    }, silentMs / 10).unref();
  }

  /** Takes over the connections of `server`, and calls `choose` for each. `readHttp` hands one back to `server`. */
  guard(server: HttpServer, choose: (readHttp: Serve) => Protocols): HttpServer {
    const readHttp = takeListener(server);
    server.on("connection", (socket: Socket) => this.#accept(socket, choose(readHttp)));
    return server.prependListener("request", ({ socket }, response) => {
      this.connections.began(socket);
      response.once("close", () => this.connections.ended(socket));
    });
  }

  /** Like `listenOn`, for a guarded server. Each further call adds an address. */
  async listen<Address extends ListenAddress>(server: HttpServer, address: Address): Promise<Address> {
    const pass: Serve = (socket) => server.emit("connection", socket);
    // Node's HTTP server gives these options to its own sockets.
    const next: Server = server.listening ? createServer({ allowHalfOpen: true, noDelay: true }, pass) : server;
    this.#servers.push(next);
    const bound = await listenOn(next, address);
    // Accepting fails while the process has no file descriptors left.
    next.on("error", () => this.#onLimit());
    return bound;
  }

  /** Accepts no more connections. Resolves when the open ones have closed. */
  async close(): Promise<void> {
    await Promise.all(this.#servers.map((server) => new Promise((closed) => server.close(closed))));
    clearInterval(this.#sweep);
  }

  #accept(socket: Socket, { plain, tls }: Protocols): void {
    socket.on("error", () => {});
    this.connections.add(socket);
    if (socket.destroyed) return;
    const intake = intakeOf(socket, this.#ledger);
    if (tls === undefined) return plain(socket);
    // TLS uses memory, so set it up only after the client has sent something.
    peek(socket, 1, ([first]) => {
      if (first !== TLS_START) return plain(socket);
      this.#queue.add(socket, () => {
        this.#handshakes.set(socket, tls);
        this.connections.beginsTls(socket);
        if (!socket.destroyed) intake.beginTls(this.#follow(tls.server()));
      });
    });
  }

  #follow(server: TlsServer): TlsServer {
    if (this.#tlsServers.has(server)) return server;
    this.#tlsServers.add(server);
    server.on("tlsClientError", (error, secure) => {
      this.#handshakes.get(socketBelow(secure))?.failed?.(secure, error);
      secure.destroy();
    });
    return server.on("secureConnection", (secure) => {
      const socket = socketBelow(secure.on("error", () => {}));
      if (socket.destroyed) return void secure.destroy();
      this.connections.secured(socket, secure);
      this.#handshakes.get(socket)?.secured(secure);
    });
  }
}

/** Waits for the first `length` bytes, and leaves them unread. Closes a connection that ends before them. */
export function peek(socket: Socket, length: number, then: (start: Buffer) => void): void {
  const read = (): void => {
    const start = socket.read(length) as Buffer | null;
    if (start === null) return;
    socket.off("readable", read).off("end", close);
    if (start.length < length) return close();
    socket.unshift(start);
    then(start);
  };
  const close = (): void => void socket.destroy();
  socket.on("readable", read).on("end", close);
  if (socket.readableLength > 0) read();
}
