import type { IncomingMessage } from "node:http";
import { tcpSocketOf } from "./tcp-socket.ts";

/** The headers with which proxies say that they forward a request for somebody else. */
const FORWARDED = ["forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"];

/** Whether this is a loopback address, also in the form that IPv4 takes on an IPv6 socket. */
export function isLoopback(address: string): boolean {
  return /^(::1|(::ffff:)?127(\.\d+){3})$/.test(address);
}

/** Whether a request comes from this machine, and not through a proxy that says so. */
export function isLocalCaller({ socket, headers }: Pick<IncomingMessage, "socket" | "headers">): boolean {
  const { remoteAddress, localAddress, destroyed } = tcpSocketOf(socket);
  // A Unix socket has neither address. A TCP connection has none once it is closed.
  if (remoteAddress === undefined && destroyed) return false;
  const isLocal = remoteAddress === localAddress || isLoopback(remoteAddress ?? "");
  return isLocal && FORWARDED.every((name) => headers[name] === undefined);
}
