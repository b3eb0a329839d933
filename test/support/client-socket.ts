// For tests that speak the client protocol without the client. A member refuses a handshake that names no version.
import WebSocket from "ws";
import { CLIENT_PATH, PROTOCOL, PROTOCOL_HEADER } from "../../src/api/client-protocol.ts";

/** The header line for a handshake that a test writes by hand. */
export const PROTOCOL_LINE = `${PROTOCOL_HEADER}: ${PROTOCOL}\r\n`;

/** Opens a client's WebSocket to a member, given by its URL or as `host:port`. */
export function clientSocket(endpoint: string, options: WebSocket.ClientOptions = {}): WebSocket {
  const origin = endpoint.includes("://") ? endpoint : `ws://${endpoint}`;
  return new WebSocket(origin + CLIENT_PATH, { ...options, headers: { [PROTOCOL_HEADER]: String(PROTOCOL) } });
}
