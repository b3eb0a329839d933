import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";

const names = new WeakMap<Socket, string>();

/** From now on, the common name in the verified certificate identifies the client of this connection. */
export function identifyByCertificate(socket: TLSSocket): void {
  // This is an array if the subject has several common names.
  const name: unknown = socket.authorized ? socket.getPeerCertificate()?.subject?.CN : undefined;
  if (typeof name === "string") names.set(socket, name);
}

/** The common name that identifies the client, or null if there is none. */
export function commonNameOf(socket: Socket): string | null {
  return names.get(socket) ?? null;
}
