import { isDeepStrictEqual } from "node:util";
import { SynodError } from "../../base/errors/synod-error.ts";
import { parseHostPort, parseListen } from "../../net/host-port.ts";
import { nameOf, type ListenAddress } from "../../net/listen.ts";

/**
 * The addresses on which to serve etcd's clients. Each option is a comma-separated list of host:port, or of URLs with
 * the scheme http, https, unix or unixs.
 */
export interface ListenerOptions {
  /** The addresses for etcd's API. Without it, the member does not serve that API. */
  readonly etcdListen?: string;
  /** The addresses for the gateway and the pages. With it, `etcdListen` serves only gRPC. */
  readonly etcdListenHttp?: string;
  /** The addresses for only metrics and health. */
  readonly etcdListenMetrics?: string;
}

export interface Listener {
  readonly address: ListenAddress;
  /**
   * Whether the listener uses TLS. `optional` accepts both TLS and plain connections. With `ifConfigured`, the member's
   * certificates and its key directory decide.
   */
  readonly tls: "never" | "always" | "optional" | "ifConfigured";
  readonly serves: "all" | "grpc" | "http" | "metrics";
}

export function splitList(text = ""): string[] {
  return text.split(",").flatMap((entry) => entry.trim() || []);
}

/** One listener for each address. Throws `SYNOD_ERR_BAD_REQUEST`. */
export function listenersOf(options: ListenerOptions): Listener[] {
  const parse = (list: string | undefined, serves: Listener["serves"]): Listener[] =>
    splitList(list).map((text) => ({ ...parseListener(text), serves }));
  const http = parse(options.etcdListenHttp, "http");
  const api = parse(options.etcdListen, http.length > 0 ? "grpc" : "all");
  const listeners: Listener[] = [];
  for (const next of [...api, ...http, ...parse(options.etcdListenMetrics, "metrics")]) {
    const same = listeners.find(({ address }) => isDeepStrictEqual(address, next.address));
    if (same === undefined || ("port" in next.address && next.address.port === 0)) listeners.push(next);
    else listeners[listeners.indexOf(same)] = merge(same, next);
  }
  return listeners;
}

function merge(a: Listener, b: Listener): Listener {
  if (a.serves === b.serves && a.tls === b.tls) return a;
  if (a.serves === b.serves && a.tls !== "ifConfigured" && b.tls !== "ifConfigured") return { ...a, tls: "optional" };
  throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot listen on ${nameOf(a.address)} for two different purposes.`);
}

function parseListener(text: string): Omit<Listener, "serves"> {
  const [, scheme, secure, rest = text] = /^(http|unix)(s?):\/\/(.+)$/.exec(text) ?? [];
  const tls = secure === "s" ? "always" : "never";
  if (scheme === "unix") return { address: { path: rest }, tls };
  // As in etcd, a URL with 0.0.0.0 or without a host includes IPv6.
  const hostPort = scheme === undefined ? rest : rest.replace(/^(0\.0\.0\.0)?:/, "[::]:");
  if (parseHostPort(hostPort) === null) {
    const forms = "HOST:PORT, http://HOST:PORT, https://HOST:PORT, unix://PATH or unixs://PATH";
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot listen on "${text}": it is not ${forms}.`);
  }
  return { address: parseListen(hostPort), tls: scheme === undefined ? "ifConfigured" : tls };
}
