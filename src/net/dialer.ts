import { once } from "node:events";
import { connect as connectTcp, isIP, type LookupFunction, type Socket } from "node:net";
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from "node:tls";
import { SynodError } from "../base/errors/synod-error.ts";
import { clientLookup } from "./name-lookup.ts";

export interface DialTls extends ConnectionOptions {
  /** Why the server is not trusted, or null if it is. */
  refusalOf?(socket: TLSSocket): string | null;
}

/** How to reach a server. */
export interface Route {
  readonly lookup?: LookupFunction;
  /** Each host:port is the name of a socket file. */
  readonly unix?: boolean;
  /** If set, the connection uses TLS whatever the URL's scheme. Otherwise, https and wss trust the CAs of the process. */
  readonly tls?: ((host: string) => DialTls) | undefined;
}

/**
 * Accepts any server certificate. This is for connections on which both sides prove the cluster key after the
 * handshake, so that an expired certificate cannot block its own replacement.
 */
export const ANY_CERTIFICATE: Route = { tls: () => ({ rejectUnauthorized: false, minVersion: "TLSv1.3" }) };

/**
 * Opens a TCP, Unix or TLS socket. If `refusalOf` distrusts the server, the socket is destroyed with a `SynodError`
 * before the caller's "secureConnect" listeners run.
 */
export function connect(url: URL, { lookup = clientLookup, unix = false, tls }: Route = {}): Socket {
  const isSecure = url.protocol === "https:" || url.protocol === "wss:";
  const [host, port] = [hostOf(url), Number(url.port || (isSecure ? 443 : 80))];
  const address = unix ? { path: `${host}:${port}` } : { host, port, lookup };
  if (tls === undefined && !isSecure) return connectTcp(address);
  const { refusalOf, ...options } = tls?.(host) ?? {};
  const socket = connectTls({ ...address, servername: serverNameOf(host), allowPartialTrustChain: true, ...options });
  return socket.once("secureConnect", () => {
    const refusal = refusalOf?.(socket) ?? null;
    if (refusal !== null)
      socket.destroy(new SynodError("SYNOD_ERR_UNTRUSTED", `Cannot trust ${host}, port ${port}: ${refusal}.`));
  });
}

/** Resolves once the server is checked. Destroys the socket if it fails first, or if `signal` aborts. */
export async function connected(url: URL, route: Route, signal: AbortSignal): Promise<Socket> {
  const socket = connect(url, route).setNoDelay();
  // Keep a socket error from crashing the process before a request has added its own error listener.
  socket.on("error", () => {});
  try {
    await once(socket, "encrypted" in socket ? "secureConnect" : "connect", { signal });
    if (socket.errored) throw socket.errored;
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/** What to throw if no connection was made. */
export function dialError(url: URL, error: NodeJS.ErrnoException, signal: AbortSignal): unknown {
  if (signal.aborted) return signal.reason;
  if (error instanceof SynodError) return error;
  const cause = /^E[A-Z]+$/.test(error.code ?? "") ? error.code : error.message;
  const reason = lacksTls(error) ? "it does not serve TLS" : cause;
  return new SynodError("SYNOD_ERR_UNREACHABLE", `Cannot reach ${url.origin} (${reason}).`);
}

export function lacksTls({ code }: NodeJS.ErrnoException): boolean {
  return code === "ERR_SSL_WRONG_VERSION_NUMBER" || code === "ERR_SSL_PACKET_LENGTH_TOO_LONG";
}

/** The host of a URL, without the brackets around an IPv6 address. */
export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, "");

/**
 * The server name (SNI) for a host. It is undefined for an IP address, because TLS does not allow one there. Node then
 * looks for the address in the certificate.
 */
export const serverNameOf = (host: string): string | undefined => (isIP(host) === 0 ? host : undefined);
