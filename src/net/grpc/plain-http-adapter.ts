import { EventEmitter } from "node:events";
import type { IncomingHttpHeaders } from "node:http";
import { constants } from "node:http2";
import type { Socket } from "node:net";
import { CHUNK_BYTES } from "../memory-accounting/accounting.ts";
import type { HttpRequest, HttpResponse } from "./http-messages.ts";
import { PAUSED_BYTES, type Stream, type StreamListener } from "./stream.ts";
import type { Upload, Uploads } from "./uploads.ts";

/** The most memory that one HTTP body reserves in `Uploads`. It is enough for a put of the largest allowed value. */
const MAX_UPLOAD_BYTES = 3 * 1024 * 1024;

/** A request on an HTTP/2 stream that is not a gRPC call. */
class StreamRequest extends EventEmitter implements HttpRequest {
  readonly method: string | undefined;
  readonly url: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly socket: Socket;
  /** Always 0, because `Stream` already charges what Node buffers for a paused stream. */
  readonly readableLength = 0;
  readonly #stream: Stream;
  readonly #uploads: Uploads;
  readonly #upload: Upload;
  #uploadWaits: boolean;
  #countedBytes = 0;
  #paused = false;
  #closed = false;

  constructor(stream: Stream, uploads: Uploads) {
    super();
    const { headers, host } = stream;
    this.#stream = stream;
    this.#uploads = uploads;
    this.method = headers[":method"];
    this.url = headers[":path"];
    this.headers = { ...headers, host: headers[":authority"] ?? headers.host };
    this.socket = host.socket;
    const start = (): void => {
      this.#uploadWaits = false;
      this.#pauseOrResume();
    };
    // Queue a large body in `Uploads` until there is memory for it, as for a gRPC message. A proxy can send the bodies
    // of many clients at once on one connection.
    const bytes = Math.min(Number(headers["content-length"] ?? 0), MAX_UPLOAD_BYTES);
    this.#upload = { account: host.account, bytes, start };
    this.#uploadWaits = bytes > PAUSED_BYTES;
    this.#pauseOrResume();
    if (this.#uploadWaits) uploads.add(this.#upload);
  }

  pause(): void {
    this.#paused = true;
    this.#pauseOrResume();
  }

  resume(): void {
    this.#paused = false;
    this.#pauseOrResume();
  }

  countOnly(bytes: number): void {
    if (this.#closed) return;
    this.#stream.host.account.charge(bytes - this.#countedBytes);
    this.#countedBytes = bytes;
  }

  receive(chunk: Buffer): void {
    this.countOnly(this.#countedBytes + chunk.length + CHUNK_BYTES);
    this.emit("data", chunk);
  }

  close(): void {
    this.countOnly(0);
    this.#closed = true;
    this.#uploads.remove(this.#upload);
  }

  #pauseOrResume(): void {
    if (this.#paused || this.#uploadWaits) this.#stream.pause();
    else this.#stream.resume();
  }
}

/** The response to a request that is not a gRPC call. As the stream's listener, it also passes the body on to `req`. */
export class StreamResponse extends EventEmitter implements HttpResponse, StreamListener {
  readonly req: StreamRequest;
  statusCode = 200;
  writableEnded = false;
  readonly #stream: Stream;
  readonly #headers: Record<string, string> = {};

  constructor(stream: Stream, uploads: Uploads) {
    super();
    this.#stream = stream;
    this.req = new StreamRequest(stream, uploads);
    stream.listener = this;
  }

  get destroyed(): boolean {
    return this.#stream.isClosed;
  }

  get headersSent(): boolean {
    return this.#stream.headersSent;
  }

  get writableNeedDrain(): boolean {
    return this.#stream.congested;
  }

  setHeader(name: string, value: string): void {
    // Drop the `Connection` header, because HTTP/2 forbids it and Node would throw.
    if (name !== "connection") this.#headers[name] = value;
  }

  write(text: string): void {
    if (this.writableEnded) return;
    if (!this.headersSent) this.#stream.respond({ ":status": this.statusCode, ...this.#headers });
    if (this.req.method !== "HEAD" && text !== "") this.#stream.write([text]);
  }

  end(text: string): void {
    if (!this.headersSent) this.setHeader("content-length", `${Buffer.byteLength(text)}`);
    this.write(text);
    this.writableEnded = true;
    this.#stream.end();
  }

  destroy(): void {
    this.#stream.reset(constants.NGHTTP2_CANCEL);
  }

  received(chunk: Buffer): void {
    if (!this.writableEnded) this.req.receive(chunk);
  }

  ended(): void {
    if (!this.writableEnded) this.req.emit("end");
  }

  drained(): void {
    this.emit("drain");
  }

  tick(): void {}

  stopping(): void {
    if (!this.writableEnded) this.destroy();
  }

  closed(): void {
    this.req.close();
    // Emit "close" asynchronously, as Node does, so that no handler runs in the middle of `destroy`.
    queueMicrotask(() => this.emit("close"));
  }
}
