import { EventEmitter } from "node:events";
import type { IncomingHttpHeaders } from "node:http";
import type { Socket } from "node:net";
import { CHUNK_BYTES } from "../ledger/ledger.ts";
import type { HttpRequest } from "./http-messages.ts";
import { DEFAULT_WINDOW } from "./http2/frames.ts";
import type { Stream } from "./http2/stream.ts";
import type { Upload, Uploads } from "./uploads.ts";

/** The objects of a request, its response and its handler. */
const REQUEST_BYTES = 4 * 1024;
const HEADER_BYTES = 96;
/** The most that a client may send before it needs another turn. A body with the largest value fits. */
const MAX_UPLOAD_BYTES = 3 * 1024 * 1024;

/** A request on an HTTP/2 stream that is not a gRPC call. It buffers nothing. */
export class StreamRequest extends EventEmitter implements HttpRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders = Object.create(null);
  readonly socket: Socket;
  readonly readableLength = 0;
  readonly #stream: Stream;
  readonly #uploads: Uploads;
  readonly #ownBytes: number;
  #upload: Upload | undefined;
  #uploadWaits = false;
  #receivedBytes = 0;
  #countedBytes = 0;
  #paused = false;
  #closed = false;

  constructor(stream: Stream, uploads: Uploads) {
    super();
    const { head, host } = stream;
    this.#stream = stream;
    this.#uploads = uploads;
    this.method = head.method;
    this.url = head.path;
    this.socket = host.socket;
    for (const { name, value } of head.fields) this.headers[name === ":authority" ? "host" : name] ??= value;
    this.#ownBytes = REQUEST_BYTES + head.fields.length * HEADER_BYTES;
    host.account.charge(this.#ownBytes);
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    this.#askForMore();
  }

  countOnly(bytes: number): void {
    if (this.#closed) return;
    this.#stream.host.account.charge(bytes - this.#countedBytes);
    this.#countedBytes = bytes;
  }

  receive(chunk: Buffer): void {
    if (chunk.length > 0) {
      this.#receivedBytes += chunk.length;
      this.countOnly(this.#countedBytes + chunk.length + CHUNK_BYTES);
      this.emit("data", chunk);
    }
    if (this.#stream.requestEnded) this.emit("end");
    else this.#askForMore();
  }

  close(): void {
    this.countOnly(0);
    this.#closed = true;
    this.#stream.host.account.charge(-this.#ownBytes);
    this.#endUpload();
  }

  /** A proxy sends the bodies of many clients on one connection, so large ones take turns, like gRPC messages. */
  #askForMore(): void {
    const stream = this.#stream;
    if (this.#closed || this.#paused || this.#uploadWaits || stream.requestEnded) return;
    if (stream.receiveWindow >= DEFAULT_WINDOW / 2) return;
    const missing = (stream.head.contentLength ?? 0) - this.#receivedBytes;
    if (missing <= DEFAULT_WINDOW) return stream.openWindow(DEFAULT_WINDOW);
    const bytes = Math.min(missing, MAX_UPLOAD_BYTES);
    const start = (): void => {
      this.#uploadWaits = false;
      stream.openWindow(bytes);
    };
    this.#endUpload();
    this.#uploadWaits = true;
    this.#uploads.add((this.#upload = { account: stream.host.account, bytes, start }));
  }

  #endUpload(): void {
    if (this.#upload !== undefined) this.#uploads.remove(this.#upload);
    this.#upload = undefined;
  }
}
