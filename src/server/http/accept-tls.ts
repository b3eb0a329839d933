import type { Server } from "node:http";
import type { Socket } from "node:net";
import { createServer, type Server as TlsServer } from "node:tls";
import { takeListener } from "../../base/ledger/http-server.ts";
import type { CertifiedKey } from "../../security/certificates/pem.ts";

/** The first byte of every TLS connection. HTTP begins with a letter. */
const TLS_HANDSHAKE = 0x16;
/** How many handshakes begin in one turn of the event loop. Between turns, Node frees the memory of closed ones. */
const PER_TURN = 32;
const MIN_VERSION = "TLSv1.3";

export interface TlsEvents {
  /** The certificate for the next handshake, if it can change. */
  certificate?(): CertifiedKey | null;
  /** Called when a TLS handshake starts on this connection. */
  begins(socket: Socket): void;
  /** The handshake is done. `secure` is the decrypted side of `socket`, and requests arrive on it from now on. */
  secured(socket: Socket, secure: Socket): void;
}

/** Lets `server` accept TLS on the same port as plain HTTP. The first byte of a connection tells the two apart. */
export function acceptTls(server: Server, credentials: CertifiedKey, events?: TlsEvents): void {
  const readHttp = takeListener(server);
  const handshakes = new Handshakes(credentials, events, readHttp);
  server.on("connection", (socket: Socket) => {
    socket.on("error", () => {});
    socket.once("readable", () => {
      const first = socket.read(1) as Buffer | null;
      if (first === null) return void socket.destroy();
      socket.unshift(first);
      if (first[0] === TLS_HANDSHAKE) handshakes.add(socket);
      else readHttp(socket);
    });
  });
}

class Handshakes {
  readonly #tls: TlsServer;
  readonly #events: TlsEvents | undefined;
  /** Handshakes that have not begun. */
  readonly #waiting: Socket[] = [];
  /** Handshakes that have begun, by remote address and port. */
  readonly #begun = new Map<string, Socket>();

  #credentials: CertifiedKey;

  constructor(credentials: CertifiedKey, events: TlsEvents | undefined, done: (secure: Socket) => void) {
    this.#events = events;
    this.#credentials = credentials;
    this.#tls = createServer({ ...credentials, minVersion: MIN_VERSION, ALPNProtocols: ["http/1.1"] });
    this.#tls.on("tlsClientError", (_error, secure) => secure.destroy());
    this.#tls.on("secureConnection", (secure) => {
      const socket = this.#begun.get(otherEnd(secure));
      if (socket === undefined) return void secure.destroy();
      this.#begun.delete(otherEnd(secure));
      events?.secured(socket, secure);
      done(secure);
    });
  }

  add(socket: Socket): void {
    this.#waiting.push(socket);
    if (this.#waiting.length === 1) setImmediate(() => this.#beginSome());
  }

  #beginSome(): void {
    const current = this.#events?.certificate?.() ?? this.#credentials;
    if (current !== this.#credentials) this.#tls.setSecureContext({ ...current, minVersion: MIN_VERSION });
    this.#credentials = current;
    for (const socket of this.#waiting.splice(0, PER_TURN)) if (!socket.destroyed) this.#begin(socket);
    if (this.#waiting.length > 0) setImmediate(() => this.#beginSome());
  }

  #begin(socket: Socket): void {
    const name = otherEnd(socket);
    this.#begun.set(name, socket);
    socket.once("close", () => {
      if (this.#begun.get(name) === socket) this.#begun.delete(name);
    });
    this.#events?.begins(socket);
    this.#tls.emit("connection", socket);
  }
}

/** The remote address and port are unique among the open connections to one local address. */
export function otherEnd({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}
