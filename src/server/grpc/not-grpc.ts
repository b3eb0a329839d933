import { ErrorCode, NO_BYTES } from "./http2/frames.ts";
import type { RequestHead } from "./http2/header-fields.ts";
import { encodeHeaders } from "./http2/hpack.ts";
import type { Stream, StreamListener } from "./http2/stream.ts";

const HEADERS = encodeHeaders({ ":status": "415", "content-type": "text/plain" });
const BODY = Buffer.from("This port serves only gRPC over HTTP/2. Use HTTP/1.1 for other requests.\n");
/** Against clients that hold a stream open. The answer needs no sync. */
const TIMEOUT_SECONDS = 10;

export function isGrpc({ method, contentType }: RequestHead): boolean {
  return method === "POST" && (contentType === "application/grpc" || /^application\/grpc[+;]/.test(contentType));
}

/** Responds to a non-gRPC request with a hint. */
export function refuseRequest(stream: Stream): StreamListener {
  return {
    refusable: false,
    received() {
      if (!stream.requestEnded) return;
      if (stream.head.method === "HEAD") return stream.end(HEADERS);
      stream.respond(HEADERS);
      stream.write(NO_BYTES, [BODY], BODY.length);
      stream.end(NO_BYTES);
    },
    tick() {
      if (stream.host.age - stream.openedAt >= TIMEOUT_SECONDS) stream.reset(ErrorCode.cancel);
    },
    drained() {},
    stopping() {},
    closed() {},
  };
}
