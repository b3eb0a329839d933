import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

const known = new WeakMap<Socket, string | null>();

/** The common name in the client's verified certificate, or null if there is none. */
export function commonNameOf(socket: Socket): string | null {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return null;
  let name = known.get(socket);
  if (name === undefined) {
    // This is an array if the subject has several common names.
    const given: unknown = socket.getPeerCertificate()?.subject?.CN;
    name = typeof given === "string" ? given : null;
    known.set(socket, name);
  }
  return name;
}
