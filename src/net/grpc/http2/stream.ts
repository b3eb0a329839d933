import type { Socket } from "node:net";
import type { Account } from "../../ledger/ledger.ts";
import { DEFAULT_WINDOW, ErrorCode, Flag, FrameType, MAX_FRAME_BYTES, MAX_WINDOW } from "./frames.ts";
import type { RequestHead } from "./header-fields.ts";
import type { Output } from "./output.ts";
import { SendQueue } from "./send-queue.ts";

/** The estimated memory use of an open stream, its headers and its handler. */
const streamBytes = ({ size, fields }: RequestHead): number => 768 + size + 64 * fields.length;
const CONGESTED_BYTES = 256 * 1024;

/** The connection, as a stream sees it. */
export interface StreamHost {
  readonly socket: Socket;
  readonly account: Account;
  readonly output: Output;
  /** The connection's age in seconds. */
  readonly age: number;
  /** The streams that have data to send, in round-robin order. */
  readonly ready: Set<Stream>;
  readonly sendWindow: number;
  readonly initialSendWindow: number;
  /** Starts a DATA frame in `output`. */
  startData(streamId: number, length: number): void;
  sendWindowUpdate(streamId: number, bytes: number): void;
  sendReset(streamId: number, code: ErrorCode): void;
  flushSoon(): void;
  forget(stream: Stream): void;
}

/** Serves the request of one stream. */
export interface StreamListener {
  /** True while the application has seen nothing of the request's body, so the client can safely retry. */
  readonly refusable: boolean;
  /**
   * Delivers the next part of the body: `bytes` from `start` to `end`. It may be empty if only `requestEnded` changed.
   */
  received(bytes: Buffer, start: number, end: number): void;
  /** All queued data has been sent. */
  drained(): void;
  /** Called every second. */
  tick(): void;
  /** The server is shutting down. */
  stopping(): void;
  closed(): void;
}

/** One request and its response, with flow control in both directions. */
export class Stream {
  readonly host: StreamHost;
  readonly id: number;
  readonly head: RequestHead;
  readonly openedAt: number;
  listener: StreamListener | undefined;
  requestEnded: boolean;
  receiveWindow = DEFAULT_WINDOW;
  /** The bytes that a begun message still lacks. */
  owedBytes = 0;
  /** Whether the client may repeat its request if that message breaks off. */
  isSafeToRetry = false;
  #receivedBytes = 0;
  /** The send window, stored relative to the initial window so that it stays valid when that setting changes. */
  #sendCredit = 0;
  #queue: SendQueue | undefined;
  #trailers: Uint8Array | undefined;
  #congested = false;
  #closed = false;

  constructor(host: StreamHost, id: number, head: RequestHead, requestEnded: boolean) {
    this.host = host;
    this.id = id;
    this.head = head;
    this.openedAt = host.age;
    this.requestEnded = requestEnded;
    host.account.charge(streamBytes(head));
  }

  get congested(): boolean {
    return this.#congested;
  }

  /** How many seconds the oldest unsent message has waited. */
  get delay(): number {
    return this.host.age - (this.#queue?.oldest ?? this.host.age);
  }

  get #sendWindow(): number {
    return this.host.initialSendWindow + this.#sendCredit;
  }

  get #queuedBytes(): number {
    return this.#queue?.bytes ?? 0;
  }

  receive(bytes: Buffer, start: number, end: number, paddedBytes: number, last: boolean): void {
    this.receiveWindow -= paddedBytes;
    this.#receivedBytes += end - start;
    this.requestEnded = last;
    if (this.receiveWindow < 0) this.reset(ErrorCode.flowControl);
    else if (last && (this.head.contentLength ?? this.#receivedBytes) !== this.#receivedBytes)
      this.reset(ErrorCode.protocol);
    else this.listener?.received(bytes, start, end);
  }

  /** Grows the receive window to `bytes` bytes. */
  openWindow(bytes: number): void {
    if (this.#closed || this.requestEnded || bytes <= this.receiveWindow) return;
    this.host.sendWindowUpdate(this.id, bytes - this.receiveWindow);
    this.receiveWindow = bytes;
  }

  addSendCredit(bytes: number): void {
    this.#sendCredit += bytes;
    if (this.#sendWindow > MAX_WINDOW) this.reset(ErrorCode.flowControl);
    else this.#awaitTurn();
  }

  /** Starts the response. `write` or `end` must follow. */
  respond(headers: Uint8Array): void {
    this.host.output.headers(this.id, headers, 0);
  }

  /**
   * Sends `prefix` and `parts`, which total `bytes` bytes. The caller may reuse `prefix`. Returns false, and sends
   * nothing, if there is no memory to queue them.
   */
  write(prefix: Uint8Array, parts: readonly Uint8Array[], bytes: number): boolean {
    const { host } = this;
    const { output } = host;
    const nobodyWaits = this.#queuedBytes === 0 && host.ready.size === 0 && !output.full;
    if (nobodyWaits && bytes <= Math.min(MAX_FRAME_BYTES, this.#sendWindow, host.sendWindow)) {
      this.#sendCredit -= bytes;
      host.startData(this.id, bytes);
      output.bytes(prefix);
      for (const part of parts) output.bytes(part);
    } else {
      this.#queue ??= new SendQueue(host.account);
      const filled = [new Uint8Array(prefix), ...parts].filter((part) => part.length > 0);
      if (!this.#queue.push(filled, bytes, host.age)) return false;
      this.#congested ||= this.#queue.bytes >= CONGESTED_BYTES || host.account.ledger.tight;
      this.#awaitTurn();
    }
    if (this.owedBytes > 0) this.owedBytes -= bytes;
    host.flushSoon();
    return true;
  }

  /** Ends the response with this header block, after everything that is queued. An empty block is not sent. */
  end(trailers: Uint8Array): void {
    if (this.#closed) return;
    // Clients take trailers after half a message for a bug in the server, but they retry a refused stream.
    if (this.owedBytes > 0) return this.reset(this.isSafeToRetry ? ErrorCode.refusedStream : ErrorCode.internal);
    if (this.#queuedBytes > 0) {
      this.#trailers = trailers;
      return;
    }
    if (trailers.length === 0) this.host.output.frame(FrameType.data, Flag.endStream, this.id, 0);
    else this.host.output.headers(this.id, trailers, Flag.endStream);
    this.host.flushSoon();
    if (this.requestEnded) this.close();
    else this.reset(ErrorCode.none);
  }

  /** Sends one frame from the queue, and requeues the stream if it has more to send. */
  takeTurn(): void {
    const bytes = Math.min(MAX_FRAME_BYTES, this.#queuedBytes, this.#sendWindow, this.host.sendWindow);
    if (bytes <= 0) return;
    this.#sendCredit -= bytes;
    this.host.startData(this.id, bytes);
    this.#queue?.moveTo(this.host.output, bytes);
    if (this.#queuedBytes > 0) this.#awaitTurn();
    else if (this.#trailers !== undefined) this.end(this.#trailers);
    else if (this.#congested) {
      this.#congested = false;
      this.listener?.drained();
    }
  }

  reset(code: ErrorCode): void {
    if (this.#closed) return;
    this.host.sendReset(this.id, code);
    this.close();
  }

  /** Frees the stream without telling the client. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    if (this.#queue !== undefined) {
      this.#queue.clear();
      this.host.ready.delete(this);
    }
    this.host.account.charge(-streamBytes(this.head));
    this.host.forget(this);
    this.listener?.closed();
  }

  #awaitTurn(): void {
    if (this.#queuedBytes > 0 && this.#sendWindow > 0) this.host.ready.add(this);
  }
}
