import type { Server } from "node:http";
import type { Socket } from "node:net";
import { createServer, type Server as TlsServer, type TLSSocket } from "node:tls";
import { SynodError } from "../../base/errors/synod-error.ts";
import { refuseSocket } from "./http-errors.ts";
import { socketBelow, takeListener } from "../../base/system/node-internals.ts";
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

/** The rules of a port that serves nothing without TLS. */
export interface RequiredTls {
  /** Makes the next handshake. The object is replaced whenever the certificates change. */
  server(): TlsServer;
  /** Why this caller may not use the port, or null if it may. */
  refusalOf(secure: TLSSocket): Promise<string | null>;
  refused(address: string | undefined, reason: string): void;
}

/** Lets `server` accept TLS on the same port as plain HTTP. */
export function acceptTls(server: Server, credentials: CertifiedKey, events?: TlsEvents): void {
  const readHttp = takeListener(server);
  const tls = createServer({ ...credentials, minVersion: MIN_VERSION, ALPNProtocols: ["http/1.1"] });
  let inUse = credentials;
  const renewed = (): TlsServer => {
    const current = events?.certificate?.() ?? inUse;
    if (current !== inUse) tls.setSecureContext({ ...current, minVersion: MIN_VERSION });
    inUse = current;
    return tls;
  };
  sortConnections(server, new Handshakes({ server: renewed, events, done: readHttp }), readHttp);
}

/** Lets `server` read requests only from callers that pass `rules`. */
export function requireTls(server: Server, rules: RequiredTls, events: TlsEvents): void {
  const readHttp = takeListener(server);
  const refuse = (socket: Socket, code: "SYNOD_ERR_TLS_REQUIRED" | "SYNOD_ERR_UNAUTHORIZED", reason: string): void => {
    rules.refused(socket.remoteAddress, reason);
    refuseSocket(socket.resume(), new SynodError(code, `The peer port refuses this caller: ${reason}.`));
  };
  const check = async (secure: TLSSocket): Promise<void> => {
    secure.on("error", () => {});
    const reason = await rules.refusalOf(secure).catch((error: Error) => error.message);
    if (reason !== null) refuse(secure, "SYNOD_ERR_UNAUTHORIZED", reason);
    else if (!secure.destroyed) readHttp(secure);
  };
  const handshakes = new Handshakes({
    server: () => rules.server(),
    events,
    done: (secure) => void check(secure),
    failed: ({ code, message }, secure) => rules.refused(secure.remoteAddress, `TLS failed with ${code ?? message}`),
  });
  sortConnections(server, handshakes, (socket) => refuse(socket, "SYNOD_ERR_TLS_REQUIRED", "it does not use TLS"));
}

/** The first byte of a connection tells TLS from plain HTTP. */
function sortConnections(server: Server, handshakes: Handshakes, plain: (socket: Socket) => void): void {
  server.on("connection", (socket: Socket) => {
    socket.on("error", () => {});
    socket.once("readable", () => {
      const first = socket.read(1) as Buffer | null;
      if (first === null) return void socket.destroy();
      socket.unshift(first);
      if (first[0] === TLS_HANDSHAKE) handshakes.add(socket);
      else plain(socket);
    });
  });
}

interface HandshakeParts {
  server(): TlsServer;
  readonly events: TlsEvents | undefined;
  done(secure: TLSSocket): void;
  failed?(error: NodeJS.ErrnoException, secure: TLSSocket): void;
}

class Handshakes {
  readonly #parts: HandshakeParts;
  /** Handshakes that have not begun. */
  readonly #waiting: Socket[] = [];
  #tls: TlsServer | null = null;

  constructor(parts: HandshakeParts) {
    this.#parts = parts;
  }

  #server(): TlsServer {
    const tls = this.#parts.server();
    if (tls === this.#tls) return tls;
    this.#tls = tls;
    tls.on("tlsClientError", (error, secure) => {
      this.#parts.failed?.(error, secure);
      secure.destroy();
    });
    return tls.on("secureConnection", (secure) => {
      const socket = socketBelow(secure);
      if (socket.destroyed) return void secure.destroy();
      this.#parts.events?.secured(socket, secure);
      this.#parts.done(secure);
    });
  }

  add(socket: Socket): void {
    this.#waiting.push(socket);
    if (this.#waiting.length === 1) setImmediate(() => this.#beginSome());
  }

  #beginSome(): void {
    for (const socket of this.#waiting.splice(0, PER_TURN)) if (!socket.destroyed) this.#begin(socket);
    if (this.#waiting.length > 0) setImmediate(() => this.#beginSome());
  }

  #begin(socket: Socket): void {
    this.#parts.events?.begins(socket);
    this.#server().emit("connection", socket);
  }
}
