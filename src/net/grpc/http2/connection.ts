import type { Socket } from "node:net";
import type { Account } from "../../ledger/ledger.ts";
import { FrameReader } from "./frame-reader.ts";
import {
  ConnectionError,
  DEFAULT_WINDOW,
  ErrorCode,
  Flag,
  type Frame,
  FrameType,
  MAX_WINDOW,
  NO_BYTES,
} from "./frames.ts";
import { type Field, requestHead, validTrailers } from "./header-fields.ts";
import { HeaderDecoder } from "./hpack.ts";
import { Output } from "./output.ts";
import { readSettings, serverSettings } from "./settings.ts";
import { Stream, type StreamHost, type StreamListener } from "./stream.ts";

/** The stream windows already bound memory, so the connection window is simply large enough not to throttle them. */
const RECEIVE_WINDOW = 16 * 1024 * 1024;
/** Above this share of the ledger, a greedy connection loses its unfinished requests, before it would be closed. */
const NEARLY_FULL = 7 / 8;
/** We stop reading from a client that leaves this much unread. DATA frames alone never reach this limit. */
const MAX_OUTPUT_BYTES = 768 * 1024;

/** Against clients that connect and stay silent. The preface needs a few round trips at most. */
const PREFACE_SECONDS = 10;
/** A silent client gets a ping after the first time, and counts as dead after the second. No sync is in between. */
const PING_AFTER_SECONDS = 30;
const DEAD_AFTER_SECONDS = 60;
/** The time that a client gets to read our GOAWAY. */
const LINGER_SECONDS = 2;

/** The server, as a connection sees it. */
export interface ConnectionHost {
  readonly maxStreams: number;
  serve(stream: Stream): StreamListener;
  /** Calls `flush` at the end of this turn of the event loop. */
  flushSoon(connection: Connection): void;
  /** Calls `flush` within a few milliseconds. */
  flushLater(connection: Connection): void;
  closed(connection: Connection): void;
}

/** The server's side of one HTTP/2 connection. */
export class Connection implements StreamHost {
  readonly socket: Socket;
  readonly account: Account;
  readonly output: Output;
  readonly streams = new Map<number, Stream>();
  readonly ready = new Set<Stream>();
  /** Counted in ticks, so that a pause of this process does not count against the client. */
  age = 0;
  sendWindow = DEFAULT_WINDOW;
  initialSendWindow = DEFAULT_WINDOW;
  readonly #host: ConnectionHost;
  readonly #reader = new FrameReader((frame, paddedBytes) => this.#receive(frame, paddedBytes));
  readonly #decoder = new HeaderDecoder();
  #state: "new" | "open" | "closed" = "new";
  #lastStreamId = 0;
  /** The last stream that we serve, once a GOAWAY has named it. */
  #finalStreamId: number | undefined;
  /** Frames for streams up to this id may have been sent before our reset arrived, so they are not an error. */
  #lastResetId = 0;
  #usedReceiveWindow = 0;
  #hasNewWindow = false;
  #flushRequested = false;
  #heardAt = 0;
  #writeSeconds = 0;
  #closedAt = 0;

  constructor(host: ConnectionHost, socket: Socket, account: Account) {
    this.#host = host;
    this.socket = socket;
    this.account = account;
    this.output = new Output(socket, account, () => this.#written());
    this.#control(FrameType.settings, 0, serverSettings(host.maxStreams));
    this.sendWindowUpdate(0, RECEIVE_WINDOW - DEFAULT_WINDOW);
    socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.#read(chunk));
    for (const event of ["end", "error", "close"]) socket.on(event, () => this.destroy());
    socket.resume();
  }

  startData(streamId: number, length: number): void {
    this.sendWindow -= length;
    this.output.frame(FrameType.data, 0, streamId, length);
  }

  sendWindowUpdate(streamId: number, bytes: number): void {
    this.output.frame(FrameType.windowUpdate, 0, streamId, 4);
    this.output.uint32(bytes);
    this.flushSoon();
  }

  sendReset(streamId: number, code: ErrorCode): void {
    this.#lastResetId = Math.max(this.#lastResetId, streamId);
    this.output.frame(FrameType.reset, 0, streamId, 4);
    this.output.uint32(code);
    this.flushSoon();
  }

  forget(stream: Stream): void {
    this.streams.delete(stream.id);
  }

  flushSoon(): void {
    if (this.#flushRequested) return;
    this.#flushRequested = true;
    this.#host.flushSoon(this);
  }

  flush(): void {
    if (this.#state === "closed") return;
    if (this.ready.size > 0 && !this.output.writing) this.#takeTurns();
    this.#flushRequested = false;
    this.output.flush();
  }

  /** Call this every second. */
  tick(): void {
    const silence = ++this.age - this.#heardAt;
    if (this.#state === "closed") {
      if (this.age - this.#closedAt >= LINGER_SECONDS) this.destroy();
      return;
    }
    if (this.output.writing) this.#writeSeconds++;
    if (this.#state === "new" && this.age >= PREFACE_SECONDS) return this.destroy();
    if (Math.max(silence, this.#writeSeconds) >= DEAD_AFTER_SECONDS) return this.destroy();
    if (silence === PING_AFTER_SECONDS) {
      this.#control(FrameType.ping, 0, new Uint8Array(8));
      this.flushSoon();
    }
    this.output.shrink();
    for (const stream of this.streams.values()) stream.listener?.tick();
  }

  /** Tells the client to open no more streams here. */
  drain(): void {
    if (this.#state === "closed") return;
    this.#sendGoAway(ErrorCode.none, "The server is shutting down.");
    this.flushSoon();
  }

  /** Ends all streams, sends what fits into one write, and closes. */
  stop(): void {
    if (this.#state === "closed") return;
    for (const stream of this.streams.values()) stream.listener?.stopping();
    this.#takeTurns();
    this.goAway(ErrorCode.none, "The server is shutting down.");
  }

  /** Sends a GOAWAY with the reason, and closes the connection. */
  goAway(code: ErrorCode, reason: string): void {
    if (this.#state === "closed") return;
    this.#closeStreams();
    this.#sendGoAway(code, reason);
    this.output.end();
  }

  #sendGoAway(code: ErrorCode, reason: string): void {
    this.#finalStreamId ??= this.#lastStreamId;
    const text = Buffer.from(reason);
    this.output.frame(FrameType.goAway, 0, 0, 8 + text.length);
    this.output.uint32(this.#finalStreamId);
    this.output.uint32(code);
    this.output.bytes(text);
  }

  destroy(): void {
    this.#closeStreams();
    this.socket.destroy();
    this.account.close();
    this.#host.closed(this);
  }

  #closeStreams(): void {
    this.#state = "closed";
    this.#closedAt = this.age;
    for (const stream of this.streams.values()) stream.close();
  }

  /** Each stream sends one frame in turn, so a large response does not hold up the others. */
  #takeTurns(): void {
    for (const stream of this.ready) {
      if (this.sendWindow <= 0 || this.output.full) return;
      this.ready.delete(stream);
      stream.takeTurn();
    }
  }

  #written(): void {
    this.#writeSeconds = 0;
    if (this.socket.isPaused()) this.socket.resume();
    if (this.output.length > 0 || this.#canSend) this.flushSoon();
  }

  get #canSend(): boolean {
    return this.ready.size > 0 && this.sendWindow > 0;
  }

  #control(type: number, flags: number, payload: Uint8Array): void {
    this.output.frame(type, flags, 0, payload.length);
    this.output.bytes(payload);
  }

  #read(chunk: Buffer): void {
    if (this.#state === "closed") return;
    const buffered = this.#reader.bufferedBytes;
    try {
      this.#reader.read(chunk);
      // This visits every stream, so it runs once for all SETTINGS frames of a chunk.
      if (this.#hasNewWindow) for (const stream of this.streams.values()) stream.addSendCredit(0);
      this.#hasNewWindow = false;
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.goAway(error.code, error.message);
    }
    this.account.charge(this.#reader.bufferedBytes - buffered);
    if (this.#canSend) this.flushSoon();
    if (this.output.length > MAX_OUTPUT_BYTES) this.socket.pause();
    if (this.account.ledger.used > this.account.ledger.limit * NEARLY_FULL) this.#refuseUnfinished();
  }

  /** Clients can safely retry these requests. */
  #refuseUnfinished(): void {
    this.output.shrink();
    for (const stream of this.streams.values()) {
      if (!stream.listener?.refusable) continue;
      if (this.account.admits(0)) return;
      stream.reset(ErrorCode.refusedStream);
    }
  }

  #receive(frame: Frame, paddedBytes: number): void {
    if (this.#state === "closed") return;
    if (this.#state === "new" && frame.type !== FrameType.settings)
      throw new ConnectionError(ErrorCode.protocol, "The first frame must be SETTINGS.");
    this.#heardAt = this.age;
    if (frame.type === FrameType.data) return this.#data(frame, paddedBytes);
    if (frame.type === FrameType.headers) return this.#headers(frame);
    if (frame.type === FrameType.windowUpdate) this.#windowUpdate(frame);
    else if (frame.type === FrameType.reset) this.#find(frame.streamId)?.close();
    else if (frame.type === FrameType.ping && (frame.flags & Flag.ack) === 0) this.#ping(frame);
    else if (frame.type === FrameType.settings && (frame.flags & Flag.ack) === 0) this.#settings(frame);
  }

  /** Returns undefined if the stream is closed, and throws if it was never opened. */
  #find(id: number): Stream | undefined {
    if (id > this.#lastStreamId || id % 2 === 0)
      throw new ConnectionError(ErrorCode.protocol, `Stream ${id} is not open.`);
    return this.streams.get(id);
  }

  #refuse(id: number, code: ErrorCode): void {
    this.sendReset(id, code);
    this.streams.get(id)?.close();
  }

  #data({ streamId, flags, bytes, start, end }: Frame, paddedBytes: number): void {
    const stream = this.#find(streamId);
    const last = (flags & Flag.endStream) !== 0;
    this.#usedReceiveWindow += paddedBytes;
    if (this.#usedReceiveWindow >= RECEIVE_WINDOW / 4) {
      this.sendWindowUpdate(0, this.#usedReceiveWindow);
      this.#usedReceiveWindow = 0;
    }
    if (stream === undefined && streamId <= this.#lastResetId) return;
    if (stream === undefined || stream.requestEnded) return this.#refuse(streamId, ErrorCode.streamClosed);
    stream.receive(bytes, start, end, paddedBytes, last);
  }

  #headers({ streamId, flags, bytes, start, end }: Frame): void {
    // Decode the header block even if we refuse the stream, because it updates the HPACK table.
    const fields = this.#decoder.decode(bytes, start, end);
    const last = (flags & Flag.endStream) !== 0;
    if (streamId <= this.#lastStreamId || streamId % 2 === 0) return this.#trailers(streamId, fields, last);
    this.#lastStreamId = streamId;
    const head = requestHead(fields);
    if (head === undefined) return this.#refuse(streamId, ErrorCode.protocol);
    if (this.#finalStreamId !== undefined || this.streams.size >= this.#host.maxStreams || !this.account.admits(0))
      return this.#refuse(streamId, ErrorCode.refusedStream);
    const stream = new Stream(this, streamId, head, last);
    this.streams.set(streamId, stream);
    stream.listener = this.#host.serve(stream);
    if (last) stream.receive(NO_BYTES, 0, 0, 0, true);
  }

  #trailers(id: number, fields: readonly Field[], last: boolean): void {
    const stream = this.#find(id);
    if (stream === undefined) {
      if (id <= this.#lastResetId) return;
      // A lower id may never have been used. In that case, the client opened its streams out of order.
      throw new ConnectionError(
        id === this.#lastStreamId ? ErrorCode.streamClosed : ErrorCode.protocol,
        `Stream ${id} is closed.`,
      );
    }
    if (stream.requestEnded) stream.reset(ErrorCode.streamClosed);
    else if (last && validTrailers(fields)) stream.receive(NO_BYTES, 0, 0, 0, true);
    else stream.reset(ErrorCode.protocol);
  }

  #windowUpdate({ streamId, bytes, start }: Frame): void {
    const credit = bytes.readInt32BE(start) & MAX_WINDOW;
    if (credit === 0) throw new ConnectionError(ErrorCode.protocol, "A window update is 0.");
    if (streamId !== 0) return this.#find(streamId)?.addSendCredit(credit);
    this.sendWindow += credit;
    if (this.sendWindow > MAX_WINDOW) throw new ConnectionError(ErrorCode.flowControl, "The window is too large.");
  }

  #ping({ bytes, start, end }: Frame): void {
    this.#control(FrameType.ping, Flag.ack, bytes.subarray(start, end));
    // grpc-go pings after nearly every response. An immediate pong would double the system calls on both sides.
    this.#host.flushLater(this);
  }

  #settings(frame: Frame): void {
    const { initialWindow, headerTableSize } = readSettings(frame);
    this.#state = "open";
    this.#control(FrameType.settings, Flag.ack, NO_BYTES);
    this.flushSoon();
    if (headerTableSize !== undefined) this.output.tableResized = true;
    if (initialWindow === undefined) return;
    this.initialSendWindow = initialWindow;
    this.#hasNewWindow = true;
  }
}
