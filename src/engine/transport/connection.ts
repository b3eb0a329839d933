import type { Socket } from "node:net";
import type { WebSocket } from "ws";
import { assert } from "../../base/codec/assert.ts";
import { DecodeError } from "../../base/codec/byte-reader.ts";
import type { Cancel, Timers } from "../../base/time/clock.ts";
import { BulkWindow } from "./bulk-window.ts";
import { CLOSE } from "./handshake.ts";
import type { TransportLimits } from "./limits.ts";
import type { LinkProof } from "./link-proof.ts";
import type { LinkCounters } from "./link-status.ts";
import { MessageAssembler } from "./message-assembler.ts";
import { type Frame, type Priority, SendQueue } from "./send-queue.ts";
import { remoteAddressOf } from "../../net/tcp-socket.ts";

const MAX_REASON_BYTES = 120;

export interface ConnectionEvents {
  /** Both sides have proved that they hold a key, or no key is required. Hellos can be exchanged. */
  proven(connection: Connection): void;
  /** The peer failed to prove that it holds a key. The handler must close the connection. */
  unproven(connection: Connection, fault: string): void;
  /**
   * The peer's hello has arrived: its first frame after authentication. The handler must open or close the connection.
   */
  hello(connection: Connection, frame: Uint8Array): void;
  message(connection: Connection, message: Uint8Array): void;
  /** The peer responded to the `challenge` call that sent `question`. */
  alive(connection: Connection, question: string): void;
  /** The connection ended, but not through `close`. `code` is the WebSocket close code; 1006 if there was none. */
  ended(connection: Connection, code: number, reason: string): void;
}

export interface ConnectionOptions {
  readonly ws: WebSocket;
  /** The socket of `ws`. Received bytes show that the peer is alive. */
  readonly socket: Socket;
  readonly dialledByUs: boolean;
  /** The handshake in which both sides prove that they hold a cluster key; null if the cluster has no keys. */
  readonly proof: LinkProof | null;
  readonly limits: TransportLimits;
  readonly clock: Timers;
  readonly events: ConnectionEvents;
  readonly onOpen?: (() => void) | undefined;
}

/**
 * One open WebSocket connection. It starts with proofs if there are keys, then each side sends a hello, and then
 * messages flow with two priorities. This class handles frames, limits and liveness. Its owner decides which peers to
 * talk to.
 */
export class Connection {
  readonly dialledByUs: boolean;
  readonly #ws: WebSocket;
  readonly #socket: Socket;
  readonly #limits: TransportLimits;
  readonly #events: ConnectionEvents;
  readonly #onOpen: (() => void) | undefined;
  readonly #queue: SendQueue;
  readonly #window: BulkWindow;
  readonly #assembler: MessageAssembler;
  readonly #clock: Timers;
  /** Cancels the timeout of the handshake, or later that of a probe. */
  #cancelTimeout: Cancel;
  readonly #proof: LinkProof | null;
  #phase: "proving" | "greeting" | "up" | "closed" = "proving";
  #proven = false;
  #hasHello = false;
  #counters: LinkCounters | null = null;
  #bulkHeld = false;
  #error = "";
  #bytesRead = 0;
  #hasSent = false;
  #silentIntervals = 0;
  #probedAtBytes: number | null = null;

  constructor(options: ConnectionOptions) {
    const { ws, socket, limits } = options;
    this.dialledByUs = options.dialledByUs;
    this.#ws = ws;
    this.#socket = socket;
    this.#clock = options.clock;
    this.#limits = limits;
    this.#events = options.events;
    this.#onOpen = options.onOpen;
    this.#proof = options.proof;
    this.#queue = new SendQueue(limits.frameBytes);
    this.#window = new BulkWindow(options.clock);
    this.#assembler = new MessageAssembler(limits.messageBytes);
    this.#cancelTimeout = options.clock.schedule(limits.handshakeTimeoutMs, () => {
      this.#fail(CLOSE.handshakeTimeout, "no hello before the timeout");
    });
    this.#listen();
  }

  get remoteAddress(): string | undefined {
    return remoteAddressOf(this.#socket);
  }

  /** Starts the handshake. `proven` or `unproven` follows, synchronously if there are no keys. */
  begin(): void {
    assert(this.#phase === "proving", "a handshake begins only once");
    if (this.#proof === null) this.#becomeProven();
    else if (this.dialledByUs) this.#ws.send(this.#proof.question());
  }

  /** Whether the peer is known to be a member. */
  get proven(): boolean {
    return this.#proven;
  }

  #becomeProven(): void {
    this.#phase = "greeting";
    this.#proven = true;
    this.#events.proven(this);
  }

  /** From here on, messages can be sent and received. */
  open(counters: LinkCounters): void {
    assert(this.#phase === "greeting", "a connection is opened only once, after the proofs");
    this.#phase = "up";
    this.#counters = counters;
    this.#onOpen?.();
    this.#cancelTimeout();
  }

  sendHello(frame: Uint8Array): void {
    assert(this.#phase === "greeting", "a hello is sent after the proofs and before any message");
    this.#ws.send(frame);
  }

  /** Queues `message` until the next `flush`. Returns false if too much is queued for this peer. */
  send(message: Uint8Array, priority: Priority): boolean {
    if (this.#phase !== "up") return false;
    const { queueBytes, urgentReserveBytes } = this.#limits;
    const bound = priority === "urgent" ? queueBytes : queueBytes - urgentReserveBytes;
    if (this.queuedBytes + message.length > bound) return false;
    this.#queue.push(message, priority);
    return true;
  }

  /**
   * Sends all urgent messages, and bulk ones while the socket's buffer and `BulkWindow` have room. `last` marks the
   * flush before closing, which ignores `BulkWindow`.
   */
  flush(last = false): void {
    if (this.#phase !== "up") return;
    while (this.#queue.messages > 0) {
      const room = last ? Infinity : this.#window.roomBytes;
      const withBulk = room > 0 && this.#ws.bufferedAmount < this.#limits.bulkLowWaterBytes;
      if (!this.#queue.hasUrgent && !withBulk) break;
      this.#sendFrame(withBulk, room);
    }
    this.#bulkHeld = this.#queue.hasBulk;
  }

  /** Bytes queued for this peer, in the queue and in the socket. */
  get queuedBytes(): number {
    return this.#queue.bytes + this.#ws.bufferedAmount;
  }

  /** Messages that were not passed to the socket yet. */
  get queuedMessages(): number {
    return this.#queue.messages;
  }

  /**
   * Called once per ping interval. Closes the connection if it has been silent for too long, and pings the peer unless
   * bytes have passed both ways.
   */
  checkLiveness(): void {
    if (this.#phase !== "up") return;
    const alive = this.#socket.bytesRead !== this.#bytesRead;
    this.#bytesRead = this.#socket.bytesRead;
    this.#silentIntervals = alive ? 0 : this.#silentIntervals + 1;
    if (this.#silentIntervals < this.#limits.silentIntervals) {
      if (!alive || !this.#hasSent) this.#ws.ping();
      this.#hasSent = false;
      return;
    }
    this.#ws.terminate();
    this.#ended(1006, `silent for ${this.#silentIntervals} intervals`);
  }

  /** The fingerprint of the newest key that the peer has proved. */
  get provenKey(): string {
    return this.#proof?.provenKey ?? "";
  }

  /**
   * Closes the link if the cluster key that the peer has proved is no longer `accepted`. While that key is not the
   * newest, sends our own key proofs again.
   */
  checkKey(accepted: readonly string[]): void {
    if (this.#phase !== "up" || this.provenKey === accepted[0]) return;
    if (accepted.includes(this.provenKey)) this.#sendRenewals();
    else this.#fail(CLOSE.unproven, "the key of this link was removed");
  }

  /**
   * Proves our cluster keys on the open link (see `LinkProof.renewals`). The proofs travel in pings.
   */
  #sendRenewals(): void {
    for (const renewal of this.#proof?.renewals() ?? []) this.#ws.ping(renewal);
  }

  /** The peer may be gone: closes the connection unless something is received within `probeMs`. */
  probe(): void {
    if (this.#phase !== "up" || this.#probedAtBytes === this.#socket.bytesRead) return;
    this.#probedAtBytes = this.#socket.bytesRead;
    this.#ws.ping();
    // Wait for the pong with two consecutive timers. After a pause of this process, a single timer would fire before a
    // pong that has already arrived is read. With two, the event loop reads the socket in between.
    const halfMs = this.#limits.probeMs / 2;
    this.#cancelTimeout();
    this.#cancelTimeout = this.#clock.schedule(halfMs, () => {
      this.#cancelTimeout = this.#clock.schedule(halfMs, () => this.#endProbe());
    });
  }

  #endProbe(): void {
    if (this.#probedAtBytes !== this.#socket.bytesRead) return;
    this.#ws.terminate();
    this.#ended(1006, "no answer to a probe");
  }

  /**
   * Pings the peer with `question`. `alive` is called when the peer echoes it, which proves that the peer was alive
   * after this call.
   */
  challenge(question: string): void {
    if (this.#phase === "up") this.#ws.ping(question);
  }

  /** Closes with a code and a reason. The owner gets no more events from this connection. */
  close(code: number, reason: string): void {
    if (this.#phase === "closed") return;
    this.#phase = "closed";
    this.#cancelTimeout();
    this.#ws.close(code, reason.slice(0, MAX_REASON_BYTES).replace(/[^\x20-\x7e]/g, "?"));
  }

  #listen(): void {
    this.#ws.on("message", (data, isBinary) => this.#onFrame(data as Buffer, isBinary));
    this.#ws.on("ping", (text) => {
      if (this.#phase === "up" && this.#proof?.takeRenewal(text) === true) this.#sendRenewals();
    });
    this.#ws.on("pong", (question) => {
      if (this.#phase !== "up" || question.length === 0) return;
      if (!this.#window.confirm(question.toString())) this.#events.alive(this, question.toString());
      else if (this.#bulkHeld) this.flush();
    });
    this.#ws.on("error", (error) => this.#ended(1006, error.message));
    this.#ws.on("close", (code, reason) => this.#ended(code, reason.toString() || this.#error || "closed by the peer"));
    this.#socket.on("error", (error) => (this.#error = error.message));
    // Destroy the connection as soon as the peer ends its side. Otherwise closing would wait until the peer has read
    // all that we sent, which it may never do.
    this.#socket.on("end", () => this.#ws.terminate());
  }

  #onFrame(frame: Buffer, isBinary: boolean): void {
    if (this.#phase === "closed") return;
    if (this.#phase === "proving") return this.#prove(frame);
    if (this.#phase === "greeting") return this.#takeHello(frame);
    if (!isBinary) return this.#fail(CLOSE.malformed, "malformed frame: text");
    const messages = this.#read(frame);
    if (messages === null) return;
    for (const message of messages) {
      if (this.#isClosed()) return;
      this.#count(message);
      this.#events.message(this, message);
    }
  }

  /**
   * Passes the peer's hello to the transport, which may answer later. Any frame before that answer is a protocol error.
   */
  #takeHello(frame: Uint8Array): void {
    if (this.#hasHello) return this.#fail(CLOSE.malformed, "malformed frame: the hello is not answered yet");
    this.#hasHello = true;
    this.#events.hello(this, frame);
  }

  #prove(frame: Uint8Array): void {
    assert(this.#proof !== null, "proofs are exchanged only between members with keys");
    const step = this.#proof.take(frame);
    if ("fault" in step) return this.#events.unproven(this, step.fault);
    if (step.send !== null) this.#ws.send(step.send);
    if (step.proven) this.#becomeProven();
  }

  /**
   * A method, so that TypeScript does not narrow `#phase`: a message handler may close the connection between two
   * messages of a frame.
   */
  #isClosed(): boolean {
    return this.#phase === "closed";
  }

  #read(frame: Uint8Array): Uint8Array[] | null {
    try {
      return this.#assembler.read(frame);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#fail(CLOSE.malformed, `malformed frame: ${error.message}`);
      return null;
    }
  }

  #count(message: Uint8Array): void {
    assert(this.#counters !== null, "a connection that is up has counters");
    this.#counters.receivedMessages += 1;
    this.#counters.receivedBytes += message.length;
  }

  #sendFrame(withBulk: boolean, maxBulkBytes: number): void {
    assert(this.#counters !== null, "a connection that is up has counters");
    const frame = this.#queue.nextFrame(withBulk, maxBulkBytes);
    this.#counters.sentMessages += frame.messages;
    this.#counters.sentBytes += frame.messageBytes;
    this.#hasSent = true;
    this.#ws.send(frame.bytes, () => this.#written(frame));
    const ping = this.#window.sent(frame.bytes.length);
    if (ping !== null) this.#ws.ping(ping);
  }

  /** Sends more bulk frames as the socket drains. */
  #written(frame: Frame): void {
    this.#queue.release(frame);
    if (this.#bulkHeld) this.flush();
  }

  /** Closes the connection because the peer misbehaved, and notifies the owner. */
  #fail(code: number, reason: string): void {
    if (this.#phase === "closed") return;
    this.close(code, reason);
    this.#events.ended(this, code, reason);
  }

  #ended(code: number, reason: string): void {
    if (this.#phase === "closed") return;
    this.#phase = "closed";
    this.#cancelTimeout();
    this.#events.ended(this, code, reason);
  }
}
