import { EventEmitter } from "node:events";
import type { HttpResponse } from "./http-messages.ts";
import { ErrorCode, MAX_FRAME_BYTES, NO_BYTES } from "./http2/frames.ts";
import { encodeHeaders } from "./http2/hpack.ts";
import type { Stream, StreamListener } from "./http2/stream.ts";
import type { StreamRequest } from "./stream-request.ts";

/** `Buffer.from` would put short texts into a shared pool, and a queued one would keep all of that alive. */
const encoder = new TextEncoder();

/** The response to a `StreamRequest`. It listens to the stream for both. */
export class StreamResponse extends EventEmitter implements HttpResponse, StreamListener {
  readonly req: StreamRequest;
  /** The handler sees each byte at once, and may have acted on it. */
  readonly refusable = false;
  statusCode = 200;
  headersSent = false;
  writableEnded = false;
  readonly #stream: Stream;
  readonly #headers: Record<string, string> = {};
  #closed = false;

  constructor(stream: Stream, request: StreamRequest) {
    super();
    this.#stream = stream;
    this.req = request;
    // A handler that responds at once closes the stream before the connection has set its listener.
    stream.listener = this;
  }

  get destroyed(): boolean {
    return this.#closed || this.req.socket.destroyed;
  }

  get writableNeedDrain(): boolean {
    return this.#stream.congested;
  }

  setHeader(name: string, value: string): void {
    this.#headers[name] = value;
  }

  write(text: string): void {
    if (this.destroyed || this.writableEnded) return;
    if (!this.headersSent) this.#stream.respond(encodeHeaders({ ":status": `${this.statusCode}`, ...this.#headers }));
    this.headersSent = true;
    const bytes = this.req.method === "HEAD" ? NO_BYTES : encoder.encode(text);
    // The stream never refuses a single frame. It counts it, and the writer waits for "drain".
    for (let at = 0; at < bytes.length; at += MAX_FRAME_BYTES) {
      const part = bytes.subarray(at, at + MAX_FRAME_BYTES);
      this.#stream.write(NO_BYTES, [part], part.length);
    }
  }

  end(text: string): void {
    if (this.destroyed || this.writableEnded) return;
    if (!this.headersSent) this.setHeader("content-length", `${Buffer.byteLength(text)}`);
    this.write(text);
    this.writableEnded = true;
    this.#stream.end(NO_BYTES);
  }

  destroy(): void {
    this.#stream.reset(ErrorCode.cancel);
  }

  received(bytes: Buffer, start: number, end: number): void {
    if (!this.destroyed && !this.writableEnded) this.req.receive(bytes.subarray(start, end));
  }

  drained(): void {
    this.emit("drain");
  }

  tick(): void {}

  stopping(): void {
    if (!this.writableEnded) this.destroy();
  }

  closed(): void {
    this.#closed = true;
    this.req.close();
    // As in Node, handlers do not hear of this in the middle of `end`.
    queueMicrotask(() => this.emit("close"));
  }
}
