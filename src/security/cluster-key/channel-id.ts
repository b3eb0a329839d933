import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

const BYTES = 32;
/** The label for deriving a connection's id from its TLS secrets (RFC 9266, channel bindings for TLS 1.3). */
const LABEL = "EXPORTER-Channel-Binding";

/**
 * Returns bytes that are identical at both ends of a TLS connection and that nobody else can compute. Null for an
 * unencrypted connection.
 */
export function channelId(socket: Socket): Uint8Array | null {
  return socket instanceof TLSSocket ? socket.exportKeyingMaterial(BYTES, LABEL, Buffer.alloc(0)) : null;
}
