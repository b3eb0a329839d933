import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

const known = new WeakMap<Socket, string | null>();

/** The common name in the client's verified certificate, or null if there is none. */
export function commonNameOf(socket: Socket): string | null {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return null;
  let name = known.get(socket);
  if (name === undefined) {
    // A subject with several common names has a list here.
    const given: unknown = socket.getPeerCertificate()?.subject?.CN;
    name = typeof given === "string" ? given : null;
    known.set(socket, name);
  }
  return name;
}
