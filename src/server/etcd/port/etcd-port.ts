import { constants } from "node:crypto";
import { once } from "node:events";
import type { Server as HttpServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { createServer as createTlsServer, type Server as TlsServer, type TLSSocket } from "node:tls";
import { otherEnd } from "../../http/accept-tls.ts";
import { Connections } from "../../http/connections.ts";
import type { Service } from "../../../api/service.ts";
import { type HostPort, listenError, listenOptions } from "../../../base/system/host-port.ts";
import { GrpcServer } from "../../grpc/server.ts";
import { createCountedServer, takeListener } from "../../../base/ledger/http-server.ts";
import type { Ledger } from "../../../base/ledger/ledger.ts";
import { type EtcdHost, EtcdMember } from "../etcd-member.ts";
import { MAX_MESSAGE_BYTES } from "../method.ts";
import { handleCalls } from "../router.ts";
import { commonNameOf } from "./common-name.ts";
import { JsonGateway } from "./json-gateway.ts";
import { isSameTls, type PortTls } from "./tls-files.ts";

/** HTTP/2 connections start with these bytes. No HTTP/1.1 method does. */
const HTTP2_START = Buffer.from("PRI");
/** How long a new connection has to send its first request, in milliseconds. */
const SILENT_MS = 10_000;
const SWEEP_MS = 1_000;
const IDLE_HTTP_MS = 10 * 60_000;
const TCP_KEEPALIVE_MS = 30_000;

export interface EtcdPortOptions {
  readonly ledger: Ledger;
  /** The settings for the next connection. Null means plain TCP. `closed` means that the port serves nobody. */
  tls(): PortTls | "closed" | null;
  /**
   * The member's `Service`, restricted to the rights of this connection's client. Throws if the client has no access.
   */
  serviceFor(socket: Socket): Service;
  readonly maxConnections: number;
  /** A connection was closed because of `maxConnections`. */
  onLimit(): void;
}

/** Serves etcd's API over gRPC and HTTP/1.1 on one port. Either both use TLS or neither does. */
export class EtcdPort {
  readonly #options: EtcdPortOptions;
  readonly #member: EtcdMember;
  readonly #connections: Connections;
  readonly #grpc: GrpcServer;
  readonly #gateway: JsonGateway;
  readonly #server: HttpServer;
  readonly #readHttp: (socket: Socket) => void;
  readonly #sweep = setInterval(() => this.#connections.closeSilent(SILENT_MS), SWEEP_MS).unref();
  /** The TCP connections underneath TLS, by remote address and port. */
  readonly #encrypted = new Map<string, Socket>();
  #tls: { readonly settings: PortTls; readonly server: TlsServer } | null = null;

  constructor(host: EtcdHost, options: EtcdPortOptions) {
    this.#options = options;
    this.#member = new EtcdMember(host);
    const { ledger } = options;
    this.#connections = new Connections(ledger, options.maxConnections, () => options.onLimit());
    const handler = handleCalls(this.#member, (socket) => options.serviceFor(socket));
    this.#grpc = new GrpcServer(handler, { maxMessageBytes: MAX_MESSAGE_BYTES, ledger });
    this.#gateway = new JsonGateway(this.#member, handler);
    // No request timeout, because a streaming request stays open as long as its stream.
    const timeouts = { requestTimeout: 0, headersTimeout: SILENT_MS, keepAliveTimeout: IDLE_HTTP_MS };
    const tcp = { keepAlive: true, keepAliveInitialDelay: TCP_KEEPALIVE_MS };
    this.#server = createCountedServer(ledger, { ...timeouts, ...tcp }, (request, response) => {
      const { socket } = request;
      this.#connections.began(socket);
      response.once("close", () => this.#connections.ended(socket));
      this.#gateway.serve(request, response, ledger.of(socket));
    });
    this.#readHttp = takeListener(this.#server);
    this.#server.on("connection", (socket: Socket) => this.#accept(socket));
  }

  /** Resolves with the port number. Throws `SYNOD_ERR_BAD_REQUEST` if the address cannot be used. */
  async listen(address: HostPort): Promise<number> {
    await once(this.#server.listen(listenOptions(address)), "listening").catch((error: Error) => {
      throw listenError(address, error);
    });
    // Accepting fails while the process has no file descriptors left.
    this.#server.on("error", () => this.#options.onLimit());
    return (this.#server.address() as AddressInfo).port;
  }

  /** Refuses new calls in a way that lets clients send them to another member. Open calls continue. */
  drain(): void {
    this.#server.close();
    this.#gateway.drain();
    this.#grpc.drain();
  }

  /** Ends all calls so that their clients fail over to another member, and closes all connections. */
  async close(): Promise<void> {
    clearInterval(this.#sweep);
    this.#server.close();
    this.#gateway.close();
    await this.#grpc.close();
    this.#connections.closeAll();
    this.#member.close();
  }

  #accept(socket: Socket): void {
    socket.on("error", () => {});
    this.#connections.add(socket);
    if (socket.destroyed) return;
    const settings = this.#options.tls();
    if (settings === "closed") return void socket.destroy();
    if (settings === null) return this.#route(socket);
    const name = otherEnd(socket);
    this.#encrypted.set(name, socket);
    socket.once("close", () => this.#encrypted.get(name) === socket && this.#encrypted.delete(name));
    // TLS uses memory, so set it up only after the client has sent something.
    socket.once("readable", () => {
      this.#connections.beginsTls(socket);
      if (!socket.destroyed) this.#tlsServer(settings).emit("connection", socket);
    });
  }

  #tlsServer(settings: PortTls): TlsServer {
    if (this.#tls !== null && isSameTls(settings, this.#tls.settings)) return this.#tls.server;
    const server = createTlsServer({
      ...settings,
      requestCert: settings.ca !== undefined,
      minVersion: "TLSv1.2",
      // gRPC clients offer only h2. Clients that offer both want the gateway.
      ALPNProtocols: ["http/1.1", "h2"],
      // Some releases of Node accept a resumed session that never had a client certificate.
      secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
    });
    server.on("tlsClientError", (_error, secure) => secure.destroy());
    server.on("secureConnection", (secure) => this.#secured(secure));
    this.#tls = { settings, server };
    return server;
  }

  #secured(secure: TLSSocket): void {
    secure.on("error", () => {});
    const socket = this.#encrypted.get(otherEnd(secure));
    if (socket === undefined) return void secure.destroy();
    this.#connections.secured(socket, secure);
    const name = commonNameOf(secure);
    if (name !== null && !this.#options.ledger.of(secure).admit(`commonName:${name}`)) return void secure.destroy();
    this.#route(secure);
  }

  #route(socket: Socket): void {
    const read = (): void => {
      const start = socket.read(HTTP2_START.length) as Buffer | null;
      if (start === null) return;
      socket.off("readable", read);
      if (start.length < HTTP2_START.length) return void socket.destroy();
      socket.unshift(start);
      if (!start.equals(HTTP2_START)) return this.#readHttp(socket);
      this.#connections.began(socket);
      this.#grpc.accept(socket);
    };
    socket.on("readable", read);
  }
}
