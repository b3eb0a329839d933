import type { Socket } from "node:net";
import type { Server, TLSSocket } from "node:tls";
import type { TlsPolicy } from "../../security/certificates/tls-policy.ts";
import {
  type AllowedNames,
  createTlsServer,
  isSameTls,
  refusalOf,
  type TlsMaterial,
} from "../../security/certificates/tls-settings.ts";
import { socketBelow } from "../../base/system/node-internals.ts";

/** A proxy offers both, and sends all of its clients over the one that we choose. gRPC needs h2. */
const PROTOCOLS = ["h2", "http/1.1"];

export interface HandshakeOptions {
  readonly policy: TlsPolicy;
  readonly allowed: AllowedNames;
  onRefusal(socket: Socket, reason: string): void;
}

/** The TLS handshakes of one listener. */
export class TlsHandshakes {
  readonly #options: HandshakeOptions;
  readonly #secured: (socket: Socket, secure: TLSSocket) => void;
  #current: { readonly material: TlsMaterial; readonly server: Server } | null = null;

  /** `secured` gets each accepted connection, and its decrypted side. */
  constructor(options: HandshakeOptions, secured: (socket: Socket, secure: TLSSocket) => void) {
    this.#options = options;
    this.#secured = secured;
  }

  begin(socket: Socket, material: TlsMaterial): void {
    if (this.#current === null || !isSameTls(material, this.#current.material))
      this.#current = { material, server: this.#createServer(material) };
    this.#current.server.emit("connection", socket);
  }

  #createServer(material: TlsMaterial): Server {
    const { policy, allowed } = this.#options;
    const server = createTlsServer(material, policy, { ALPNProtocols: PROTOCOLS, rejectUnauthorized: true });
    server.on("tlsClientError", (error: Error & { reason?: string }, secure) => {
      const untrusted = secure.authorizationError ? refusalOf(secure, material) : null;
      this.#refuse(secure, untrusted ?? `the TLS handshake failed (${error.reason ?? error.message})`);
    });
    return server.on("secureConnection", (secure) => {
      secure.on("error", () => {});
      const refusal = refusalOf(secure, material, allowed);
      if (refusal === null) this.#secured(socketBelow(secure), secure);
      else this.#refuse(secure, refusal);
    });
  }

  #refuse(secure: TLSSocket, reason: string): void {
    this.#options.onRefusal(socketBelow(secure), reason);
    secure.destroy();
  }
}
