import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

const BYTES = 32;
/** From RFC 9266, channel bindings for TLS 1.3. */
const LABEL = "EXPORTER-Channel-Binding";

/** The same bytes at both ends of an encrypted connection, which nobody else can compute; null if it is plain. */
export function channelId(socket: Socket): Uint8Array | null {
  return socket instanceof TLSSocket ? socket.exportKeyingMaterial(BYTES, LABEL, Buffer.alloc(0)) : null;
}
