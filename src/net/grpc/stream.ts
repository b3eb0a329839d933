import { constants, type IncomingHttpHeaders, type OutgoingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { type Account, CHUNK_BYTES } from "../memory-accounting/accounting.ts";

/** The memory of an open stream and its handler, and that of each header beyond its text. */
const STREAM_BYTES = 6 * 1024;
const HEADER_BYTES = 64;
/** Node buffers up to 64 KiB for a paused stream, and the client may then still send one window of 64 KiB. */
export const PAUSED_BYTES = 128 * 1024;
/**
 * After `pause`, Node's stream is really paused only once this many more bytes (about one frame) have arrived, because
 * a paused stream is charged `PAUSED_BYTES` of memory.
 */
const PAUSE_AFTER_BYTES = 16_000;
const CONGESTED_BYTES = 256 * 1024;
/**
 * Node gets a large response in pieces of this size, each after the "drain" of the previous one. It sends the data of
 * the oldest stream first, so a whole response would hold up all newer calls on its connection.
 */
const PIECE_BYTES = 64 * 1024;

/** The connection, as a stream sees it. */
export interface StreamHost {
  readonly socket: Socket;
  readonly account: Account;
  readonly streams: Set<Stream>;
  /** The connection's age in seconds. */
  readonly age: number;
  /** A stream has received this many bytes of its request's body. */
  receivedPayload(bytes: number): void;
}

/** Serves the request of one stream. */
export interface StreamListener {
  /** The next part of the body. It may be a view into a larger buffer. */
  received(chunk: Buffer): void;
  /** The body is complete. A request that the client cancels never ends. */
  ended(): void;
  /** The stream is no longer congested. */
  drained(): void;
  /** Called every second. */
  tick(): void;
  /** The server is shutting down. */
  stopping(): void;
  closed(): void;
}

/**
 * A stream of `node:http2` whose memory is charged to its connection's account. After it has closed, its methods do
 * nothing.
 */
export class Stream {
  readonly host: StreamHost;
  readonly headers: IncomingHttpHeaders;
  listener: StreamListener | undefined;
  readonly #source: ServerHttp2Stream;
  #chargedBytes = 0;
  /** How much has arrived since `pause`. Null while the listener wants data. */
  #unwantedBytes: number | null = null;
  #isPaused = false;
  /** The writes that the socket has not taken yet, and the connection's age when the oldest of them began to wait. */
  readonly #unsent = { bytes: 0, sinceAge: 0 };
  #isCongested = false;
  /** The calls of `write` and `end` on Node's stream that wait for its "drain". */
  readonly #queued: (() => void)[] = [];

  constructor(host: StreamHost, source: ServerHttp2Stream, headers: IncomingHttpHeaders) {
    this.host = host;
    this.headers = headers;
    this.#source = source;
    host.streams.add(this);
    source.on("data", (chunk: Buffer | string) => this.#receive(chunk));
    // Ignore "end" on a closed stream, because Node also emits it when the client cancels the request.
    source.on("end", () => source.closed || this.listener?.ended());
    // Destroy a cancelled stream. Node would keep it until its request is read.
    source.on("aborted", () => {
      this.#close();
      setImmediate(() => source.destroy());
    });
    source.on("drain", () => this.#flush());
    source.on("close", () => this.#close());
    let bytes = STREAM_BYTES;
    for (const name in headers) bytes += HEADER_BYTES + name.length + String(headers[name]).length;
    this.#charge(bytes);
  }

  get isClosed(): boolean {
    return this.#source.closed || this.#source.destroyed || this.host.account.isClosed;
  }

  get headersSent(): boolean {
    return this.#source.headersSent;
  }

  /** True from when too much waits to be sent until the listener's `drained`. */
  get congested(): boolean {
    return this.#isCongested;
  }

  /** For how many seconds the client has left the oldest unsent write unread. */
  get delay(): number {
    return this.#unsent.bytes > 0 ? this.host.age - this.#unsent.sinceAge : 0;
  }

  /** The part of the request that Node holds because the stream is paused. */
  get bufferedBytes(): number {
    return this.#source.readableLength;
  }

  /** Passes the bytes that Node has buffered for this paused stream to the listener. */
  readBuffer(): void {
    // Read at most the high-water mark at a time. A larger read raises that mark, so Node would buffer more afterward.
    const step = this.#source.readableHighWaterMark;
    for (let left = this.bufferedBytes; left > 0; left -= step) this.#source.read(Math.min(left, step));
  }

  /** Lets flow control hold the client back. A little more data still reaches the listener. */
  pause(): void {
    this.#unwantedBytes ??= 0;
  }

  resume(): void {
    this.#unwantedBytes = null;
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#charge(-PAUSED_BYTES);
    this.#source.resume();
  }

  /** Starts the response. With `waitForTrailers`, `end` needs trailers. */
  respond(headers: OutgoingHttpHeaders, options: { waitForTrailers?: boolean } = {}): void {
    if (!this.isClosed) this.#source.respond(headers, options);
  }

  /** Sends `parts`, and charges them until they are sent. If `sent` is given, the caller must charge their memory. */
  write(parts: readonly (Uint8Array | string)[], sent?: () => void): void {
    const [source, unsent] = [this.#source, this.#unsent];
    if (this.isClosed) return;
    const bytes = parts.reduce((sum, { length }) => sum + length + CHUNK_BYTES, 0);
    const written = (): void => {
      unsent.bytes -= bytes;
      unsent.sinceAge = this.host.age;
      if (sent === undefined) this.#charge(-bytes);
      else sent();
      if (unsent.bytes > 0 || !this.#isCongested) return;
      this.#isCongested = false;
      this.listener?.drained();
    };
    if (unsent.bytes === 0) unsent.sinceAge = this.host.age;
    unsent.bytes += bytes;
    this.#isCongested ||= unsent.bytes >= CONGESTED_BYTES || this.host.account.accounting.tight;
    // A small message need not wait for "drain", which would limit the rate of a busy watch.
    const skipsDrain = bytes <= PIECE_BYTES && this.#queued.length === 0;
    const pieces = parts.flatMap(piecesOf);
    for (const [index, piece] of pieces.entries()) {
      const done = index === pieces.length - 1 ? written : undefined;
      this.#queued.push(source.write.bind(source, piece, "utf8", done));
    }
    this.#flush(skipsDrain);
    if (sent === undefined) this.#charge(bytes);
  }

  /** Ends the response after everything that was written. The rest of the request is discarded. */
  end(trailers?: OutgoingHttpHeaders): void {
    const source = this.#source;
    this.resume();
    if (this.isClosed) return;
    const sendTrailers = (): void => {
      source.sendTrailers(trailers ?? {});
      this.#stopRequest();
    };
    this.#queued.push(() => source.once("wantTrailers", sendTrailers).end());
    this.#flush();
  }

  /** Sends a whole response that has no body. */
  endWithHeaders(headers: OutgoingHttpHeaders): void {
    this.resume();
    if (this.isClosed) return;
    this.#source.respond(headers, { endStream: true });
    this.#stopRequest();
  }

  /** Cancels the stream with one of the `NGHTTP2_…` error codes. */
  reset(code: number): void {
    this.#source.close(code);
    this.#close();
  }

  #flush(skipsDrain = false): void {
    const source = this.#source;
    const mayWrite = (): boolean => !this.isClosed && (skipsDrain || !source.writableNeedDrain);
    source.cork();
    while (this.#queued.length > 0 && mayWrite()) this.#queued.shift()?.();
    source.uncork();
  }

  /** Asks the client to stop sending its request, as a server may after a complete response (RFC 9113, section 8.1). */
  #stopRequest(): void {
    if (!this.#source.readableEnded) setImmediate(() => this.#source.close(constants.NGHTTP2_NO_ERROR));
  }

  #receive(data: Buffer | string): void {
    const chunk = typeof data === "string" ? Buffer.from(data, "latin1") : data;
    this.host.receivedPayload(chunk.length);
    this.listener?.received(chunk);
    if (this.#unwantedBytes === null || this.#isPaused) return;
    this.#unwantedBytes += chunk.length;
    if (this.#unwantedBytes < PAUSE_AFTER_BYTES) return;
    this.#isPaused = true;
    // Have Node buffer strings, which are copies. Each `Buffer` would keep a whole read of the socket alive.
    this.#source.pause().setEncoding("latin1");
    this.#charge(PAUSED_BYTES);
  }

  #charge(bytes: number): void {
    if (!this.host.streams.has(this)) return;
    this.#chargedBytes += bytes;
    this.host.account.charge(bytes);
  }

  #close(): void {
    this.#queued.length = 0;
    this.resume();
    this.#charge(-this.#chargedBytes);
    if (!this.host.streams.delete(this)) return;
    const { listener } = this;
    this.listener = undefined;
    listener?.closed();
  }
}

function piecesOf(part: Uint8Array | string): (Uint8Array | string)[] {
  if (part.length <= PIECE_BYTES) return [part];
  const bytes = typeof part === "string" ? Buffer.from(part) : part;
  const length = Math.ceil(bytes.length / PIECE_BYTES);
  return Array.from({ length }, (_, index) => bytes.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES));
}
