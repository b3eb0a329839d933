import type { Socket } from "node:net";
import type { Duplex } from "node:stream";

const tcpSockets = new WeakMap<Duplex, Socket>();

/** Records that `stream`, such as a `TLSSocket`, runs on the accepted `socket`. Node.js has no API to ask that. */
export function setTcpSocket(stream: Duplex, socket: Socket): void {
  tcpSockets.set(stream, socket);
}

/** The accepted TCP or Unix socket that carries `stream`, or `stream` itself. It identifies the connection. */
export function tcpSocketOf(stream: Duplex): Socket {
  return tcpSockets.get(stream) ?? (stream as Socket);
}

/** The IP address of the other side. Use this for accepted connections, whose `TLSSocket` has no `remoteAddress`. */
export function remoteAddressOf(stream: Duplex): string | undefined {
  return tcpSocketOf(stream).remoteAddress;
}
