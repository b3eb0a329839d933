import { isIP, type LookupFunction, type NetConnectOpts } from "node:net";
import type { ConnectionOptions, TLSSocket } from "node:tls";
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

const isSecure = ({ protocol }: URL): boolean => protocol === "https:" || protocol === "wss:";

export const usesTls = (url: URL, { tls }: Route): boolean => tls !== undefined || isSecure(url);

export const portOf = (url: URL): number => Number(url.port || (isSecure(url) ? 443 : 80));

/** The options of a socket that say where it connects to. */
export function socketAddressOf(url: URL, { lookup = clientLookup, unix = false }: Route): NetConnectOpts {
  const [host, port] = [hostOf(url), portOf(url)];
  return unix ? { path: `${host}:${port}` } : { host, port, lookup };
}

/** The host of a URL, without the brackets around an IPv6 address. */
export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, "");

/**
 * The server name (SNI) for a host. It is undefined for an IP address, because TLS does not allow one there. Node then
 * looks for the address in the certificate.
 */
export const serverNameOf = (host: string): string | undefined => (isIP(host) === 0 ? host : undefined);
