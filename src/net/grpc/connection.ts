import { constants, performServerHandshake, type ServerHttp2Session } from "node:http2";
import type { Socket } from "node:net";
import { LIMITS } from "../../base/limits.ts";
import type { Account } from "../memory-accounting/accounting.ts";
import { pacedSocketOf } from "../listener/paced-socket.ts";
import { Stream, type StreamHost } from "./stream.ts";

/** The limit for open streams on one connection, however much memory there is. */
export const MAX_STREAMS = 16_384;
const MAX_HEADER_BYTES = 32 * 1024;
/** The connection's flow-control window. It can be large, because the windows of its streams already bound memory. */
const RECEIVE_WINDOW = 16 * 1024 * 1024;
const SESSION_OPTIONS = {
  // Lift Node's limit of 10 MB per session, which would refuse calls while one large response is sent. Our memory
  // accounting bounds unsent responses instead.
  maxSessionMemory: 4096,
  maxHeaderListPairs: LIMITS.headers.value,
  // Allow more stream resets than Node's default, which disconnects a client that cancels over 1,000 watches at once.
  streamResetBurst: 2 * MAX_STREAMS,
  streamResetRate: 5000,
  // Node counts a cancelled stream until the next turn of the event loop, so it can reject the stream that a client at
  // its limit opens instead. By default, it would disconnect that client after 100 such streams.
  maxSessionRejectedStreams: MAX_STREAMS,
};
/** The memory of a session, with its header tables. Most of it is native. */
const SESSION_BYTES = 24 * 1024;

/**
 * After these periods of silence, a client gets a ping, and then its connection is closed. A slow disk does not matter
 * here, because a pong waits for no sync.
 */
const PING_AFTER_SECONDS = 30;
const DEAD_AFTER_SECONDS = 60;
/** A new connection is closed unless its HTTP/2 settings arrive in this time. They need a few round trips at most. */
const PREFACE_SECONDS = 10;
/** Paused streams are emptied once this many non-payload bytes have arrived; `#countPausedStreams` says why. */
const UNSEEN_BYTES = 256 * 1024;
/**
 * Bytes that may belong to unfinished headers are charged once they reach `fromBytes`. The charge stops at `maxBytes`,
 * because nghttp2 accepts at most nine frames of headers for one request.
 */
const UNFINISHED_HEADERS = { fromBytes: 16 * 1024, maxBytes: 9 * 16 * 1024 };
/** The memory charged per received byte of headers, which grow when their Huffman coding is decoded. */
const BYTES_PER_HEADER_BYTE = 2;

/** The server's side of one HTTP/2 connection. `node:http2` speaks the protocol, and this class bounds its costs. */
export class Connection implements StreamHost {
  readonly socket: Socket;
  readonly account: Account;
  readonly streams = new Set<Stream>();
  /** Resolves when the connection has closed. */
  readonly closed: Promise<void>;
  /** The connection's age in seconds. It counts ticks, so that a pause of this process does not time the client out. */
  age = 0;
  readonly #session: ServerHttp2Session;
  /** The part of the socket's `bytesRead` that `#countPausedStreams` knows to be in no paused stream. */
  #seenBytes = 0;
  /**
   * For `#countUnfinishedHeaders`: the non-payload bytes received since the last pong, the memory charged for them, and
   * whether a ping is unanswered.
   */
  readonly #unfinished = { bytes: 0, chargedBytes: 0, awaitsPong: false };
  #hasSettings = false;
  #heard = { bytes: 0, age: 0 };

  constructor(socket: Socket, account: Account, maxStreams: number, serve: (stream: Stream) => void) {
    this.socket = socket;
    this.account = account;
    const settings = { maxConcurrentStreams: maxStreams, maxHeaderListSize: MAX_HEADER_BYTES };
    const session = (this.#session = performServerHandshake(socket, { ...SESSION_OPTIONS, settings }));
    this.closed = new Promise((resolve) => socket.once("close", () => resolve()));
    session.setLocalWindowSize(RECEIVE_WINDOW);
    session.on("error", () => socket.destroy());
    // Close when the client hangs up without GOAWAY. Node's HTTP/2 session misses that on a half-open socket.
    socket.once("end", () => this.destroy());
    pacedSocketOf(socket)?.on("data", ({ length }: Buffer) => this.#countUnfinishedHeaders(length));
    session.once("remoteSettings", () => (this.#hasSettings = true));
    session.on("stream", (source, headers) => {
      source.on("error", () => {});
      if (source.closed || source.destroyed) return;
      if (account.admits(0)) serve(new Stream(this, source, headers));
      else source.close(constants.NGHTTP2_REFUSED_STREAM);
    });
    account.keep(SESSION_BYTES);
  }

  /** Call this every second. */
  tick(): void {
    if (this.socket.bytesRead > this.#heard.bytes) this.#heard = { bytes: this.socket.bytesRead, age: this.age };
    const silence = ++this.age - this.#heard.age;
    if (silence >= DEAD_AFTER_SECONDS || (!this.#hasSettings && this.age >= PREFACE_SECONDS)) return this.destroy();
    if (silence === PING_AFTER_SECONDS && !this.#session.destroyed) this.#session.ping(() => {});
    for (const stream of this.streams) stream.listener?.tick();
    this.#countPausedStreams();
  }

  receivedPayload(bytes: number): void {
    this.#seenBytes += bytes;
    this.#countUnfinishedHeaders(-bytes);
  }

  /** Tells the client to open no more streams here. The connection closes after the last open stream. */
  drain(): void {
    this.#session.close();
  }

  destroy(): void {
    this.#session.destroy();
    this.socket.destroy();
  }

  /**
   * Charges the connection for incomplete request headers, which Node buffers without telling us. All non-payload bytes
   * count as such until the client answers a ping, because it cannot answer in the middle of headers (RFC 9113, section
   * 4.3).
   */
  #countUnfinishedHeaders(moreBytes: number): void {
    const [unfinished, { fromBytes, maxBytes }] = [this.#unfinished, UNFINISHED_HEADERS];
    unfinished.bytes = Math.max(0, unfinished.bytes + moreBytes);
    const bytes = unfinished.bytes < fromBytes ? 0 : Math.min(unfinished.bytes, maxBytes) * BYTES_PER_HEADER_BYTE;
    if (bytes === unfinished.chargedBytes) return;
    this.account.charge(bytes - unfinished.chargedBytes);
    unfinished.chargedBytes = bytes;
    if (bytes === 0 || unfinished.awaitsPong || this.#session.destroyed) return;
    unfinished.awaitsPong = true;
    this.#session.ping((error) => {
      if (error !== null) return;
      unfinished.awaitsPong = false;
      this.#countUnfinishedHeaders(-Infinity);
    });
  }

  /**
   * Node buffers each DATA frame of a paused stream as an object of its own, and tells nobody. A window of tiny frames
   * thus takes far more memory than its charge. So once many bytes have arrived that were no payload, the paused
   * streams hand over their buffers, which are then charged to the account.
   */
  #countPausedStreams(): void {
    const paused = [...this.streams].filter(({ bufferedBytes }) => bufferedBytes > 0);
    const payloadBytes = paused.reduce((sum, { bufferedBytes }) => sum + bufferedBytes, this.#seenBytes);
    if (paused.length > 0 && this.socket.bytesRead - payloadBytes < UNSEEN_BYTES) return;
    for (const stream of paused) stream.readBuffer();
    this.#seenBytes = this.socket.bytesRead;
  }
}
