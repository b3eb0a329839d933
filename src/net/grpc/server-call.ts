import type { Socket } from "node:net";
import { atLimit } from "../../base/limit-reached.ts";
import { laneOf, SMALL_REQUEST_BYTES } from "../scheduler/lane.ts";
import { scheduler } from "../scheduler/scheduler.ts";
import { type Call, type CallHandler, type CallListener, type CallMeter, Code } from "./call.ts";
import { DEFAULT_WINDOW, NO_BYTES } from "./http2/frames.ts";
import type { Stream, StreamListener } from "./http2/stream.ts";
import { Inbox } from "./inbox.ts";
import type { Inflater, Inflation, Refusal } from "./inflater.ts";
import type { Account } from "../ledger/ledger.ts";
import { encodeStatus, RESPONSE_HEADERS } from "./status.ts";
import type { Upload, Uploads } from "./uploads.ts";

/** Each message starts with a compression flag and the message length. */
const PREFIX_BYTES = 5;
/** The flag of a message that is not compressed. */
const PLAIN = 0;
/** How long a client has to finish sending a message, excluding any time during which we block it. */
const MESSAGE_SECONDS = 60;

const prefix = Buffer.alloc(PREFIX_BYTES);

/** The state that all calls of a server share. */
export interface CallContext {
  readonly handler: CallHandler;
  readonly maxMessageBytes: number;
  readonly uploads: Uploads;
  readonly inflater: Inflater;
  /** The streams whose response did not fit into memory. The server ends them. */
  readonly refused: Set<Stream>;
}

/** A gRPC call on an HTTP/2 stream. */
export class ServerCall implements Call, StreamListener {
  meter?: CallMeter;
  readonly #stream: Stream;
  readonly #context: CallContext;
  #listener: CallListener | undefined;
  #inbox: Inbox | undefined;
  /** The size of the unfinished message with its prefix, or 0 if that is unknown. */
  #expected = 0;
  #unfinishedSeconds = 0;
  #upload: Upload | undefined;
  #uploadWaits = false;
  /** The message that is being inflated. Later messages wait for it. */
  #inflation: Inflation | undefined;
  /** We assume that the handler keeps the latest message until it responds. */
  #pin: Buffer | undefined;
  #delivered = false;
  #delivering = false;
  #responded = false;
  #paused = false;
  /** Whether further messages wait for the connection's next turn. */
  #yields = false;
  #halfClosed = false;
  #over = false;

  constructor(stream: Stream, context: CallContext) {
    this.#stream = stream;
    this.#context = context;
    const listener = context.handler(this);
    if (this.#over) listener.closed();
    else this.#listener = listener;
  }

  get path(): string {
    return this.#stream.head.path;
  }

  get socket(): Socket {
    return this.#stream.host.socket;
  }

  get account(): Account {
    return this.#stream.host.account;
  }

  get congested(): boolean {
    return this.#stream.congested;
  }

  get refusable(): boolean {
    return this.#inbox !== undefined && !this.#delivered && !this.#responded;
  }

  metadata(name: string): string | undefined {
    for (const field of this.#stream.head.fields) if (field.name === name) return field.value;
    return undefined;
  }

  send(...parts: Uint8Array[]): void {
    if (this.#over) return;
    let length = 0;
    for (const part of parts) length += part.length;
    this.#respond();
    const head = this.#stream.owedBytes > 0 ? NO_BYTES : prefix;
    prefix.writeUInt32BE(length, 1);
    if (this.#stream.write(head, parts, head.length + length)) return this.meter?.sent(length);
    this.meter?.ended(Code.unavailable);
    // The handler does not expect `closed` in the middle of `send`.
    const listener = this.#listener;
    this.#listener = undefined;
    queueMicrotask(() => listener?.closed());
    this.closed();
    this.#context.refused.add(this.#stream);
  }

  beginMessage(length: number, isSafeToRetry: boolean): void {
    if (this.#over) return;
    this.#respond();
    prefix.writeUInt32BE(length, 1);
    this.#stream.write(prefix, [], PREFIX_BYTES);
    this.#stream.owedBytes = length;
    this.#stream.isSafeToRetry = isSafeToRetry;
  }

  end(code: Code, message = ""): void {
    if (this.#over) return;
    this.meter?.ended(code);
    this.#stream.end(encodeStatus(code, message, this.#responded));
    this.closed();
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    if (!this.#delivering) this.received(NO_BYTES, 0, 0);
  }

  received(bytes: Buffer, start: number, end: number): void {
    if (this.#listener === undefined) return;
    const inbox = this.#inbox;
    if (inbox !== undefined && inbox.length > 0) {
      inbox.append(bytes, start, end, this.#expected);
      inbox.skipTo(this.#deliver(inbox.bytes, inbox.start, inbox.end));
    } else {
      const rest = this.#deliver(bytes, start, end);
      if (rest < end && !this.#over) (this.#inbox ??= new Inbox(this.account)).append(bytes, rest, end, this.#expected);
    }
    if (this.#over || this.#waits) return;
    if (this.#stream.requestEnded) this.#endRequest();
    else this.#askForMore();
  }

  drained(): void {
    this.#listener?.drained();
  }

  tick(): void {
    if (this.#unreadBytes === 0 || this.#waits || this.#uploadWaits) return;
    if (++this.#unfinishedSeconds >= MESSAGE_SECONDS)
      this.end(Code.unavailable, `The request did not arrive within ${MESSAGE_SECONDS} s.`);
  }

  stopping(): void {
    this.end(Code.unavailable, "The server is shutting down.");
  }

  closed(): void {
    if (this.#context.refused.size > 0) this.#context.refused.delete(this.#stream);
    if (this.#over) return;
    this.#over = true;
    this.meter?.ended(Code.canceled);
    this.#unpin();
    this.#endUpload();
    if (this.#inflation !== undefined) this.#context.inflater.remove(this.#inflation);
    this.#inbox?.skipTo(this.#inbox.end);
    const listener = this.#listener;
    this.#listener = undefined;
    listener?.closed();
  }

  get #unreadBytes(): number {
    return this.#inbox?.length ?? 0;
  }

  get #waits(): boolean {
    return this.#paused || this.#yields || this.#inflation !== undefined;
  }

  #respond(): void {
    if (this.#inflation === undefined) this.#unpin();
    if (!this.#responded) this.#stream.respond(RESPONSE_HEADERS);
    this.#responded = true;
  }

  /** Delivers whole messages, and returns the position after the last one. */
  #deliver(bytes: Buffer, start: number, end: number): number {
    let at = start;
    this.#delivering = true;
    while (end - at >= PREFIX_BYTES && !this.#waits && !this.#over) {
      this.#readPrefix(bytes, at);
      const next = at + this.#expected;
      if (this.#over || next > end) break;
      if ((at > start || this.#expected > SMALL_REQUEST_BYTES) && !scheduler.hasTime()) {
        this.#yield();
        break;
      }
      this.#expected = this.#unfinishedSeconds = 0;
      this.#delivered = true;
      this.#endUpload();
      this.#unpin();
      this.account.hold((this.#pin = bytes));
      const message = bytes.subarray(at + PREFIX_BYTES, next);
      if (bytes[at] === PLAIN) this.#listener?.message(message);
      else this.#inflate(message);
      at = next;
    }
    this.#delivering = false;
    return at;
  }

  #yield(): void {
    this.#yields = true;
    laneOf(this.socket).defer(() => {
      this.#yields = false;
      this.received(NO_BYTES, 0, 0);
    });
  }

  #inflate(bytes: Buffer): void {
    this.#inflation = { account: this.account, bytes, done: (outcome) => this.#inflated(outcome) };
    this.#context.inflater.add(this.#inflation);
  }

  #inflated(outcome: Buffer | Refusal): void {
    if (!Buffer.isBuffer(outcome)) return this.end(outcome.code, outcome.message);
    this.#unpin();
    this.account.hold((this.#pin = outcome));
    this.#inflation = undefined;
    this.#delivering = true;
    this.#listener?.message(outcome);
    this.#delivering = false;
    this.received(NO_BYTES, 0, 0);
  }

  #readPrefix(bytes: Buffer, at: number): void {
    const length = bytes.readUInt32BE(at + 1);
    const max = this.#context.maxMessageBytes;
    if (bytes[at] !== PLAIN && this.metadata("grpc-encoding") !== "gzip")
      this.end(Code.unimplemented, "The only supported compression is gzip.");
    // This is grpc-go's error text, which some programs match on.
    else if (length > max)
      this.end(
        Code.resourceExhausted,
        atLimit("etcdRequestBytes", `grpc: received message larger than max (${length} vs. ${max})`),
      );
    else this.#expected = PREFIX_BYTES + length;
  }

  #endRequest(): void {
    if (this.#halfClosed) return;
    this.#halfClosed = true;
    if (this.#unreadBytes > 0) this.end(Code.internal, "The request ends in the middle of a message.");
    else this.#listener?.halfClosed();
  }

  #askForMore(): void {
    if (this.#expected > DEFAULT_WINDOW && this.#upload === undefined) this.#queueUpload();
    else if (!this.#uploadWaits && this.#stream.receiveWindow < DEFAULT_WINDOW / 2)
      this.#stream.openWindow(DEFAULT_WINDOW);
  }

  #queueUpload(): void {
    this.#uploadWaits = true;
    this.#upload = {
      account: this.account,
      bytes: this.#expected,
      start: () => {
        this.#uploadWaits = false;
        this.#stream.openWindow(this.#expected - this.#unreadBytes + DEFAULT_WINDOW);
      },
    };
    this.#context.uploads.add(this.#upload);
  }

  #endUpload(): void {
    if (this.#upload === undefined) return;
    this.#context.uploads.remove(this.#upload);
    this.#upload = undefined;
    this.#uploadWaits = false;
  }

  #unpin(): void {
    if (this.#pin !== undefined) this.account.release(this.#pin);
    this.#pin = undefined;
  }
}
