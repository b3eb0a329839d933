import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

export const CHANNEL_ID_BYTES = 32;
/** The label for deriving a connection's id from its TLS secrets (RFC 9266, channel bindings for TLS 1.3). */
export const CHANNEL_ID_LABEL = "EXPORTER-Channel-Binding";

/**
 * Returns bytes that are identical at both ends of a TLS connection and that nobody else can compute. Null for an
 * unencrypted connection.
 */
export function channelId(socket: Socket): Uint8Array | null {
  return socket instanceof TLSSocket
    ? socket.exportKeyingMaterial(CHANNEL_ID_BYTES, CHANNEL_ID_LABEL, Buffer.alloc(0))
    : null;
}
