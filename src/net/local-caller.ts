import type { IncomingMessage } from "node:http";
import { tcpSocketOf } from "./tcp-socket.ts";

/** The headers with which proxies say that they forward a request for somebody else. */
const FORWARDED = ["forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"];

/** Whether this is a loopback address, also in the form that IPv4 takes on an IPv6 socket. */
export function isLoopback(address: string): boolean {
  return /^(::1|(::ffff:)?127(\.\d+){3})$/.test(address);
}

/** Whether a request comes from this machine, and has no header that shows that a proxy forwarded it. */
export function isLocalCaller({ socket, headers }: Pick<IncomingMessage, "socket" | "headers">): boolean {
  const { remoteAddress, localAddress, destroyed } = tcpSocketOf(socket);
  // Treat a closed connection without an address as remote. A closed TCP socket has lost its addresses, and would
  // otherwise pass for a Unix socket, which has none.
  if (remoteAddress === undefined && destroyed) return false;
  const isLocal = remoteAddress === localAddress || isLoopback(remoteAddress ?? "");
  return isLocal && FORWARDED.every((name) => headers[name] === undefined);
}
