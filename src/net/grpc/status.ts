import { Code } from "./call.ts";
import { encodeHeaders } from "./http2/hpack.ts";

/**
 * Longer status messages are truncated. Many clients accept only 8 KiB of headers, and encoding can triple the size.
 */
const MAX_MESSAGE_BYTES = 2048;

const HEADERS = { ":status": "200", "content-type": "application/grpc" };
const OK_TRAILERS = encodeHeaders({ "grpc-status": "0" });

export const RESPONSE_HEADERS = encodeHeaders(HEADERS);

function percentEncode(message: string): string {
  const bytes = Buffer.allocUnsafe(Math.min(MAX_MESSAGE_BYTES, Buffer.byteLength(message)));
  // HTTP/2 forbids a space at either end of a value.
  return bytes
    .toString("latin1", 0, bytes.write(message))
    .replace(/[^ -$&-~]|^ | $/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`);
}

/** The header block that ends a call. If the call has not `responded` yet, it includes the response headers. */
export function encodeStatus(code: Code, message: string, responded: boolean): Buffer {
  if (responded && code === Code.ok && message === "") return OK_TRAILERS;
  return encodeHeaders({
    ...(responded ? {} : { ...HEADERS, "grpc-accept-encoding": "identity,gzip" }),
    "grpc-status": String(code),
    ...(message === "" ? {} : { "grpc-message": percentEncode(message) }),
  });
}
