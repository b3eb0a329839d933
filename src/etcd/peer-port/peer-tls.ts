import { createSecureContext, type SecureContext, type Server, type TLSSocket } from "node:tls";
import { type DialTls, serverNameOf } from "../../net/route.ts";
import { selfSigned } from "../../security/certificates/self-signed.ts";
import {
  type AllowedNames,
  checkExpiry,
  contextOptions,
  createTlsServer,
  isValidFor,
  readTlsFiles,
  refusalOf,
  type TlsFiles,
  type TlsMaterial,
} from "../../security/certificates/tls-settings.ts";
import type { TlsPolicy } from "../../security/certificates/tls-policy.ts";
import { type Dns, namesCaller } from "./certificate-names.ts";
import { remoteAddressOf } from "../../net/tcp-socket.ts";

export interface PeerTlsOptions {
  /** The certificate, key and CA. Without them, the member uses a self-signed certificate and verifies no peer. */
  readonly files?: TlsFiles;
  /** A separate certificate and key for outgoing connections to peers. Default: those in `files`. */
  readonly clientFiles?: Pick<TlsFiles, "cert" | "key">;
  /** Each peer needs one of these names. */
  readonly allowed?: AllowedNames;
  /** Skips the check that a connecting peer's certificate names the address from which it connects. */
  readonly anyAddress?: boolean;
  /** Peers connect through Unix socket files named host:port, so they have no IP address to check. */
  readonly unixPeers?: boolean;
}

/** The peer certificates as last read from disk, with the TLS server and client context made from them. */
interface Loaded {
  readonly serving: TlsMaterial;
  readonly dialling: TlsMaterial;
  readonly server: Server;
  readonly dialContext: SecureContext;
}

/**
 * TLS between members that have certificates instead of a cluster key. A link carries messages in both directions, so
 * the CA, the revocations and the allowed names apply to both of its ends.
 */
export class PeerTls {
  readonly #options: PeerTlsOptions;
  readonly #policy: TlsPolicy;
  #loaded: Loaded;

  /** Throws `SYNOD_ERR_BAD_REQUEST` if the files are invalid. */
  static async read(options: PeerTlsOptions, policy: TlsPolicy): Promise<PeerTls> {
    return new PeerTls(options, policy, await load(options, policy, null));
  }

  private constructor(options: PeerTlsOptions, policy: TlsPolicy, loaded: Loaded) {
    this.#options = options;
    this.#policy = policy;
    this.#loaded = loaded;
  }

  /** Whether every connection, in either direction, has a certificate of the trusted CA at its other end. */
  get verifiesPeers(): boolean {
    return this.#options.files?.ca !== undefined;
  }

  get server(): Server {
    return this.#loaded.server;
  }

  /**
   * Applies to new connections, and closes revoked ones. If it rejects, the last valid files stay in use. It also
   * rejects if they expire soon.
   */
  async reload(): Promise<void> {
    this.#loaded = await load(this.#options, this.#policy, this.#loaded);
    const { files, clientFiles } = this.#options;
    if (files !== undefined) checkExpiry(files, this.#loaded.serving);
    if (clientFiles !== undefined) checkExpiry(clientFiles, this.#loaded.dialling);
  }

  /** Why the other end of an inbound connection is no peer, or null if it counts as one. */
  async refusalOfCaller(socket: TLSSocket, dns: Dns): Promise<string | null> {
    if (!this.verifiesPeers) return null;
    const refusal = refusalOf(socket, this.#loaded.serving, this.#options.allowed);
    if (refusal !== null || this.#options.anyAddress === true || this.#options.unixPeers === true) return refusal;
    const remoteAddress = remoteAddressOf(socket) ?? "";
    const certificate = socket.getPeerX509Certificate();
    if (certificate !== undefined && (await namesCaller(certificate, remoteAddress, dns))) return null;
    return `the certificate does not name the caller's address, ${remoteAddress}`;
  }

  /** The settings for the next connection to a peer. */
  dialTls(host: string, mutual = false): DialTls {
    return {
      servername: serverNameOf(host),
      secureContext: this.#loaded.dialContext,
      // Turn off Node's verification, because `#refusalOfServer` checks the certificate with etcd's rules for names.
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
      refusalOf: (socket) => this.#refusalOfServer(socket, host) ?? (mutual ? refusalOfOpenServer(socket) : null),
    };
  }

  #refusalOfServer(socket: TLSSocket, host: string): string | null {
    if (this.#options.files === undefined) return null;
    const hint = this.verifiesPeers ? "" : ", and this member has no --peer-trusted-ca-file";
    if (!socket.authorized) return `the certificate is invalid (${String(socket.authorizationError)})${hint}`;
    const refusal = refusalOf(socket, this.#loaded.dialling, this.#options.allowed);
    if (refusal !== null) return refusal;
    const certificate = socket.getPeerX509Certificate();
    const isNamed = certificate !== undefined && isValidFor(certificate, host.replace(/\.$/, ""));
    return isNamed ? null : `the certificate names another host than ${host}`;
  }
}

/** A TLS client learns the server's signature algorithms only from the server's request for a client certificate. */
function refusalOfOpenServer(socket: TLSSocket): string | null {
  return socket.getSharedSigalgs().length > 0 ? null : "it does not verify its peers, and needs --peer-trusted-ca-file";
}

async function load({ files, clientFiles }: PeerTlsOptions, policy: TlsPolicy, known: Loaded | null): Promise<Loaded> {
  const serving =
    files === undefined ? (known?.serving ?? selfSigned()) : await readTlsFiles(files, known?.serving ?? null);
  const dialling =
    clientFiles === undefined ? serving : await readTlsFiles({ ...files, ...clientFiles }, known?.dialling ?? null);
  if (serving === known?.serving && dialling === known.dialling) return known;
  return {
    serving,
    dialling,
    server: createTlsServer(serving, policy, { ALPNProtocols: ["http/1.1"] }),
    dialContext: createSecureContext(contextOptions(dialling, policy)),
  };
}
