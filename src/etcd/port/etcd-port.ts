import type { Server as HttpServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { Connections } from "../../server/http/connections.ts";
import type { Service } from "../../api/service.ts";
import { type ListenAddress, listenOn } from "../../base/system/listen.ts";
import type { TlsMaterial } from "../../security/certificates/tls-settings.ts";
import { GrpcServer } from "../../net/grpc/server.ts";
import { takeListener } from "../../base/system/node-internals.ts";
import { createCountedServer } from "../../net/ledger/http-server.ts";
import type { Ledger } from "../../net/ledger/ledger.ts";
import { type EtcdHost, EtcdMember } from "../etcd-member.ts";
import { handleCalls } from "../router.ts";
import { commonNameOf, identifyByCertificate } from "./common-name.ts";
import { HandshakeQueue } from "./handshake-queue.ts";
import { type GatewayOptions, JsonGateway } from "./json-gateway.ts";
import type { Listener } from "./listeners.ts";
import { type HandshakeOptions, TlsHandshakes } from "./tls-handshakes.ts";

/** HTTP/2 connections start with these bytes. No HTTP/1.1 method does. */
const HTTP2_START = Buffer.from("PRI");
/** The first byte of every TLS connection. */
const TLS_START = 0x16;
/** How long a new connection has to send its first request, in milliseconds. */
const SILENT_MS = 10_000;
const SWEEP_MS = 1_000;
const IDLE_HTTP_MS = 10 * 60_000;
const TCP_KEEPALIVE_MS = 30_000;

export interface EtcdPortOptions extends HandshakeOptions {
  readonly ledger: Ledger;
  /** The settings for the next connection. Null means plain TCP. `closed` means that the port serves nobody. */
  tls(listener: Listener): TlsMaterial | "closed" | null;
  /** Whether the common name in a certificate identifies its client. */
  readonly usesCommonNames: boolean;
  /**
   * The member's `Service`, restricted to the rights of this connection's client. Throws if the client has no access.
   */
  serviceFor(socket: Socket): Service;
  readonly gateway: GatewayOptions;
  /** Lowers the limit for open streams on one connection. */
  readonly maxStreams: number | undefined;
  readonly maxConnections: number;
  /** A connection was closed because of `maxConnections`. */
  onLimit(): void;
}

/** Serves etcd's API on any number of listeners, which share their limits. */
export class EtcdPort {
  readonly #options: EtcdPortOptions;
  readonly #member: EtcdMember;
  readonly #connections: Connections;
  readonly #handshakeQueue: HandshakeQueue;
  readonly #grpc: GrpcServer;
  readonly #gateway: JsonGateway;
  readonly #servers: HttpServer[] = [];
  readonly #sweep = setInterval(() => this.#closeSilent(), SWEEP_MS).unref();

  constructor(host: EtcdHost, options: EtcdPortOptions) {
    this.#options = options;
    this.#member = new EtcdMember(host);
    const { ledger } = options;
    this.#connections = new Connections(ledger, options.maxConnections, () => options.onLimit());
    this.#handshakeQueue = new HandshakeQueue(ledger);
    const handler = handleCalls(this.#member, (socket) => options.serviceFor(socket));
    this.#grpc = new GrpcServer(handler, {
      maxMessageBytes: host.limits.messageBytes,
      ledger,
      maxStreams: options.maxStreams,
    });
    this.#gateway = new JsonGateway(this.#member, handler, options.gateway);
  }

  /** Resolves with the address that the listener got. Throws `SYNOD_ERR_BAD_REQUEST` if it cannot be used. */
  async listen(listener: Listener): Promise<ListenAddress> {
    const { address } = listener;
    const server = this.#createServer(listener);
    const readHttp = takeListener(server);
    const serve = (socket: Socket): void => this.#route(socket, listener, readHttp);
    const handshakes = new TlsHandshakes(this.#options, (socket, secure) => {
      if (this.#admit(socket, secure)) serve(secure);
      else secure.destroy();
    });
    server.on("connection", (socket: Socket) => this.#accept(socket, listener, handshakes, serve));
    this.#servers.push(server);
    await listenOn(server, address);
    // Accepting fails while the process has no file descriptors left.
    server.on("error", () => this.#options.onLimit());
    return "path" in address ? address : { ...address, port: (server.address() as AddressInfo).port };
  }

  get isLocked(): boolean {
    return this.#member.rootPassword?.isPending === true;
  }

  get problems(): readonly string[] {
    const problem = this.#member.rootPassword?.problem ?? null;
    return problem === null ? [] : [problem];
  }

  /** Refuses new calls in a way that lets clients send them to another member. Open calls continue. */
  drain(): void {
    for (const server of this.#servers) server.close();
    this.#gateway.drain();
    this.#grpc.drain();
  }

  /** Ends all calls so that their clients fail over to another member, and closes all connections. */
  async close(): Promise<void> {
    clearInterval(this.#sweep);
    for (const server of this.#servers) server.close();
    this.#gateway.close();
    await this.#grpc.close();
    this.#connections.closeAll();
    this.#member.close();
  }

  /** The wait for a handshake does not count against a client. The ledger bounds silent connections meanwhile. */
  #closeSilent(): void {
    if (performance.now() - this.#handshakeQueue.blockedAtMs > SILENT_MS) this.#connections.closeSilent(SILENT_MS);
  }

  #createServer(listener: Listener): HttpServer {
    const { ledger } = this.#options;
    // No request timeout, because a streaming request stays open as long as its stream.
    const timeouts = { requestTimeout: 0, headersTimeout: SILENT_MS, keepAliveTimeout: IDLE_HTTP_MS };
    const tcp = { keepAlive: true, keepAliveInitialDelay: TCP_KEEPALIVE_MS };
    return createCountedServer(ledger, { ...timeouts, ...tcp }, (request, response) => {
      const { socket } = request;
      this.#connections.began(socket);
      response.once("close", () => this.#connections.ended(socket));
      this.#gateway.serve(request, response, ledger.of(socket), listener);
    });
  }

  #accept(socket: Socket, listener: Listener, handshakes: TlsHandshakes, serve: (socket: Socket) => void): void {
    socket.on("error", () => {});
    this.#connections.add(socket);
    if (socket.destroyed) return;
    const material = this.#options.tls(listener);
    if (material === "closed") return this.#refuse(socket, "the member has no certificate");
    if (material === null) return serve(socket);
    // TLS uses memory, so set it up only after the client has sent something.
    peek(socket, ([first]) => {
      if (first !== TLS_START)
        return listener.tls === "optional" ? serve(socket) : this.#refuse(socket, "the client does not use TLS");
      this.#handshakeQueue.add(socket, () => {
        this.#connections.beginsTls(socket);
        if (!socket.destroyed) handshakes.begin(socket, material);
      });
    });
  }

  #admit(socket: Socket, secure: TLSSocket): boolean {
    this.#connections.secured(socket, secure);
    if (this.#options.usesCommonNames) identifyByCertificate(secure);
    const name = commonNameOf(secure);
    return !secure.authorized || this.#options.ledger.of(secure).admit(name === null ? null : `commonName:${name}`);
  }

  #route(socket: Socket, listener: Listener, readHttp: (socket: Socket) => void): void {
    peek(socket, (start) => {
      if (start[0] === TLS_START) return this.#refuse(socket, "the client uses TLS, and this port does not");
      if (!start.equals(HTTP2_START)) return readHttp(socket);
      const { serves } = listener;
      const account = this.#options.ledger.of(socket);
      this.#connections.began(socket);
      if (serves === "metrics") this.#connections.servesPublic(socket);
      this.#grpc.accept(socket, {
        grpc: serves === "all" || serves === "grpc",
        http: (request, response) => this.#gateway.serve(request, response, account, listener),
      });
    });
  }

  #refuse(socket: Socket, reason: string): void {
    this.#options.onRefusal(socket, reason);
    socket.destroy();
  }
}

/** Waits for the bytes that tell the protocols apart, and leaves them unread. */
function peek(socket: Socket, then: (start: Buffer) => void): void {
  const read = (): void => {
    const start = socket.read(HTTP2_START.length) as Buffer | null;
    if (start === null) return;
    socket.off("readable", read).off("end", close);
    if (start.length < HTTP2_START.length) return close();
    socket.unshift(start);
    then(start);
  };
  const close = (): void => void socket.destroy();
  socket.on("readable", read).on("end", close);
  if (socket.readableLength > 0) read();
}
