import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import WebSocket from "ws";
import { limitError } from "../base/limit-errors.ts";
import { ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import { ByteWriter } from "../base/codec/byte-writer.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { backgroundClock, systemClock } from "../base/system/system-clock.ts";
import type { Result } from "../store/results.ts";
import { invalid } from "../store/transactions/check.ts";
import { chooseCredentials, type Credentials } from "../security/credentials/credentials.ts";
import { CLUSTER_HEADER, READY_HEADER } from "../api/other-cluster.ts";
import type { Greeting } from "./cluster-choice.ts";
import { isDenial, openSocket } from "./open-socket.ts";
import {
  CONNECTION_ID,
  MAX_MESSAGE_BYTES,
  MAX_OUTSTANDING,
  MAX_REPLY_BYTES,
  PROTOCOL,
  PROTOCOL_HEADER,
  writeReadRequest,
  writeStatusRequest,
  writeUnwatchRequest,
  writeWatchRequest,
  writeWriteRequest,
} from "../api/client-protocol.ts";
import { type Reply, readReply } from "../api/replies.ts";
import type { Consistency, Query, QueryResult, Status } from "../api/types.ts";
import type { WatchOptions } from "../api/watch-messages.ts";
import type { ChangeBatch, HistoryPosition } from "../store/watch-types.ts";

/** A batch of this size is sent at once, not at the end of the event loop turn. */
const FULL_BATCH_BYTES = 256 * 1024;
const BATCH_BYTES = 4096;
/** The largest command that fits into one message, after 9 bytes for the op, the request id and the length. */
const MAX_COMMAND_BYTES = MAX_MESSAGE_BYTES - 9;
/** The timeout for TCP, TLS and the WebSocket upgrade, which take three round trips and no disk sync. */
export const DEFAULT_HANDSHAKE_TIMEOUT_MS = 2000;
/**
 * How many calls of `probe` a ping may stay unanswered for. With a single long interval instead, detecting a silent
 * member could take twice as long.
 */
export const PROBES_PER_PING = 5;
/**
 * The map of pending requests is replaced by a copy after this many requests plus the map's size, which keeps the cost
 * per request low. Copying lets V8 collect the map's old hash tables cheaply (see `LinkedQueue`).
 */
const REQUESTS_PER_COPY = 64;
const MAX_ID = 0xffffffff;

const NORMAL = 1000;
const PROTOCOL_ERROR = 1002;

export type WriteCallback = (outcome: Result | SynodError) => void;
export type ReadCallback = (outcome: QueryResult | SynodError) => void;
export type StatusCallback = (outcome: Status | SynodError) => void;

type Pending = (
  | { readonly op: "write"; readonly done: WriteCallback; readonly bytes: number }
  | { readonly op: "read"; readonly done: ReadCallback }
  | { readonly op: "status"; readonly done: StatusCallback }
) & { readonly batch: number };

/** The events of one watch. The methods must not throw. */
export interface WatchEvents {
  /** Every change from this position on will be delivered. */
  begun(from: HistoryPosition): void;
  /** Keys and values are views into the received message. Copy anything that you want to keep. */
  changes(batch: ChangeBatch): void;
  /** The member or the connection ended the watch. No further events follow. */
  ended(error: SynodError): void;
}

export interface ConnectionEvents {
  readonly onOpen?: () => void;
  /** The member is about to stop. It still serves this connection for a moment. */
  readonly onLeaving?: () => void;
  /** The connection did not open because of this error, such as the member's refusal. `onClose` follows. */
  readonly onRefused?: (error: SynodError) => void;
  /** Called once, after every outstanding request has failed. Also called if the connection never opened. */
  readonly onClose?: (reason: string) => void;
}

export interface ConnectionOptions {
  readonly handshakeTimeoutMs?: number;
  /** The id of the cluster that the client expects. A member of any other cluster refuses the connection. */
  readonly cluster?: string | null;
  /** Default: the directory in the environment variable SYNOD_CREDENTIALS. */
  readonly credentials?: Credentials | false | undefined;
}

/**
 * One connection to one member, with many requests in progress at once. Each callback is called exactly once and must
 * not throw. Requests made in one turn of the event loop are sent in one message. Nothing is ever retried. With
 * `MAX_OUTSTANDING` requests in progress, further ones fail with `SYNOD_ERR_BUSY` before the call returns.
 *
 * If the connection breaks, writes that may have been sent fail with `SYNOD_ERR_OUTCOME_UNKNOWN`. Everything else fails
 * with `SYNOD_ERR_UNREACHABLE`, which means that it was not executed.
 */
export class ClientConnection {
  readonly url: string;
  readonly #socket: WebSocket;
  readonly #events: ConnectionEvents;
  readonly #cancelTimeout: () => void;
  #pending = new Map<number, Pending>();
  #sinceCopy = 0;
  #outstandingBytes = 0;
  /** The watches that the member knows of; null for those that this side has ended. */
  readonly #watches = new Map<number, WatchEvents | null>();
  #batch = new ByteWriter(BATCH_BYTES);
  /** The sequence number of the message being filled. Earlier ones may have been sent. */
  #batchNumber = 1;
  #flushScheduled = false;
  #greeting: Greeting = { cluster: null, isReady: false };
  #lastId = 0;
  #closed = false;
  #retired = false;
  #stream: Socket | null = null;
  /** How many bytes had arrived when the last ping was sent; null before the first. */
  #pingedAtBytes: number | null = null;
  #probesSincePing = 0;
  /** `#batchNumber` at each of the last `PROBES_PER_PING` probes, oldest first. It dates requests without a clock. */
  readonly #batchNumbersAtProbes = Array.from({ length: PROBES_PER_PING }, () => 0);
  /** Set when the member announced that it is stopping. It has not executed the requests that it left unanswered. */
  #stopping: SynodError | null = null;
  #denial: SynodError | null = null;
  #reason = "the connection was closed";

  /** `url` is a WebSocket URL from `endpointUrl`. Requests may be made before the connection is open. */
  constructor(url: string, events: ConnectionEvents = {}, options: ConnectionOptions = {}) {
    const { handshakeTimeoutMs = DEFAULT_HANDSHAKE_TIMEOUT_MS, credentials, cluster = null } = options;
    this.url = url;
    this.#events = events;
    this.#socket = openSocket(url, chooseCredentials(credentials), (error) => this.#failedToOpen(error), {
      headers: { [PROTOCOL_HEADER]: String(PROTOCOL), ...(cluster !== null && { [CLUSTER_HEADER]: cluster }) },
      perMessageDeflate: false,
      maxPayload: MAX_REPLY_BYTES,
      generateMask: leaveUnmasked,
    });
    this.#cancelTimeout = backgroundClock.schedule(handshakeTimeoutMs, () =>
      this.cut(`no connection within ${handshakeTimeoutMs} ms`),
    );
    this.#socket.on("open", () => {
      this.#cancelTimeout();
      this.#flush();
      this.#events.onOpen?.();
    });
    this.#socket.on("message", (data: Buffer) => this.#receive(data));
    this.#socket.on("upgrade", (response) => {
      this.#stream = response.socket;
      this.#greeting = greetingOf(response);
    });
    this.#socket.on("unexpected-response", (_request, response) => (this.#greeting = greetingOf(response)));
    this.#socket.on("error", (error) => (this.#reason = reasonOf(error)));
    this.#socket.once("close", (code, reason) => this.#ended(code, reason.toString()));
  }

  /** Set if the connection did not open because of the credentials or the access rules. */
  get denial(): SynodError | null {
    return this.#denial;
  }

  /**
   * The member's cluster and readiness, from the handshake. Also set if it refused us as clients of another cluster.
   */
  get greeting(): Greeting {
    return this.#greeting;
  }

  get isOpen(): boolean {
    return !this.#closed && this.#stopping === null && this.#socket.readyState === WebSocket.OPEN;
  }

  /** Number of requests without a response. */
  get outstanding(): number {
    return this.#pending.size;
  }

  /** Whether a request has had no response for `PROBES_PER_PING` calls of `probe`, which is about a second. */
  get isOverdue(): boolean {
    const [oldest] = this.#pending.values();
    return oldest !== undefined && oldest.batch < (this.#batchNumbersAtProbes[0] as number);
  }

  /** The size of the writes without a response. */
  get outstandingBytes(): number {
    return this.#outstandingBytes;
  }

  /** Sends a write. `command` is encoded by src/store/commands.ts, and is copied. */
  write(command: Uint8Array, done: WriteCallback): void {
    const refusal = this.#refusal();
    if (refusal !== null) return done(refusal);
    const bytes = command.length;
    if (bytes > MAX_COMMAND_BYTES) return done(invalid(`It has more than ${MAX_COMMAND_BYTES} bytes. Split it.`));
    if (this.#batch.length + bytes > MAX_COMMAND_BYTES) this.#flush();
    this.#outstandingBytes += bytes;
    writeWriteRequest(this.#batch, this.#add({ op: "write", done, bytes, batch: this.#batchNumber }), command);
    this.#schedule();
  }

  /** Values in the response are views into the received message. Copy anything that you want to keep. */
  read(query: Query, consistency: Consistency, done: ReadCallback): void {
    const refusal = this.#refusal();
    if (refusal !== null) return done(refusal);
    writeReadRequest(this.#batch, this.#add({ op: "read", done, batch: this.#batchNumber }), query, consistency);
    this.#schedule();
  }

  status(done: StatusCallback): void {
    const refusal = this.#refusal();
    if (refusal !== null) return done(refusal);
    writeStatusRequest(this.#batch, this.#add({ op: "status", done, batch: this.#batchNumber }));
    this.#schedule();
  }

  /**
   * Begins a watch. Returns a function that ends it; no event follows after that. No event fires before this method
   * returns.
   */
  watch(options: WatchOptions, events: WatchEvents): () => void {
    const refusal = this.#refusal();
    if (refusal !== null) return systemClock.schedule(0, () => events.ended(refusal));
    const id = this.#nextId();
    this.#watches.set(id, events);
    writeWatchRequest(this.#batch, id, options);
    this.#schedule();
    return () => this.#unwatch(id);
  }

  #unwatch(id: number): void {
    if ((this.#watches.get(id) ?? null) === null) return;
    this.#watches.set(id, null);
    writeUnwatchRequest(this.#batch, id);
    this.#schedule();
  }

  /**
   * Detects a member that has vanished without closing the connection. Call this at regular intervals. With requests or
   * watches open it sends a ping, and drops the connection if no byte has arrived after `patience` calls. On a slow
   * link, a large reply and the pong behind it can take longer than that.
   */
  probe(patience = PROBES_PER_PING): void {
    if (!this.isOpen) return;
    this.#batchNumbersAtProbes.shift();
    this.#batchNumbersAtProbes.push(this.#batchNumber);
    const { bytesRead } = this.#stream as Socket;
    this.#probesSincePing += 1;
    const isDue = this.#probesSincePing >= patience;
    if (bytesRead === this.#pingedAtBytes) {
      if (isDue) this.cut("the member stopped responding");
    } else if (this.#pending.size > 0 || (this.#watches.size > 0 && isDue)) {
      [this.#pingedAtBytes, this.#probesSincePing] = [bytesRead, 0];
      this.#socket.ping();
    }
  }

  /** Refuses new requests, ends all watches, and closes once all outstanding requests are answered. */
  retire(): void {
    this.#retired = true;
    for (const [id, events] of this.#watches) {
      this.#unwatch(id);
      events?.ended(new SynodError("SYNOD_ERR_UNREACHABLE", `${this.url}: the client is closing this connection.`));
    }
    this.#closeIfDone();
  }

  /** From now on, this open connection does not keep the process alive. */
  unref(): void {
    this.#stream?.unref();
  }

  /** Closes at once, without waiting for responses. */
  cut(reason: string): void {
    this.#reason = reason;
    if (this.#socket.readyState === WebSocket.CONNECTING) {
      // Report the close ourselves. `ws` would give its own reason, through `process.nextTick`, which Jest's fake
      // timers hold back.
      this.#socket.removeAllListeners("error").on("error", () => {});
      systemClock.defer(() => this.#ended(NORMAL, ""));
    }
    // Drop any replies that are still buffered, because they may come from a cluster that the client has just left.
    this.#socket.removeAllListeners("message").terminate();
  }

  #failedToOpen(error: Error): void {
    if (this.#socket.readyState !== WebSocket.CONNECTING) return;
    if (isDenial(error)) this.#denial = error;
    if (error instanceof SynodError) this.#events.onRefused?.(error);
    this.cut(reasonOf(error));
  }

  #refusal(): SynodError | null {
    if (this.#stopping !== null) return this.#stopping;
    if (this.#closed || this.#retired) return new SynodError("SYNOD_ERR_UNREACHABLE", `${this.url}: ${this.#reason}.`);
    if (this.#pending.size < MAX_OUTSTANDING) return null;
    return limitError("linkRequests");
  }

  #add(pending: Pending): number {
    const id = this.#nextId();
    this.#sinceCopy += 1;
    if (this.#sinceCopy > this.#pending.size + REQUESTS_PER_COPY) {
      // Copy the map, so that V8 can collect its old hash tables cheaply. `LinkedQueue` explains the problem.
      this.#pending = new Map(this.#pending);
      this.#sinceCopy = 0;
    }
    this.#pending.set(id, pending);
    return id;
  }

  /**
   * Ids wrap around after four billion requests. A watch can live longer than that, so skip ids that are still in use.
   */
  #nextId(): number {
    do this.#lastId = this.#lastId === MAX_ID ? 1 : this.#lastId + 1;
    while (this.#watches.has(this.#lastId));
    return this.#lastId;
  }

  #schedule(): void {
    if (this.#batch.length >= FULL_BATCH_BYTES) this.#flush();
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    systemClock.defer(() => {
      this.#flushScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#batch.length === 0 || this.#socket.readyState !== WebSocket.OPEN) return;
    const bytes = Buffer.from(this.#batch.view());
    if (bytes.length > FULL_BATCH_BYTES) this.#batch = new ByteWriter(BATCH_BYTES);
    else this.#batch.reset();
    this.#batchNumber += 1;
    this.#socket.send(bytes);
  }

  #receive(data: Buffer): void {
    const reader = new ByteReader(data);
    try {
      while (reader.remaining > 0) this.#settle(readReply(reader));
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#reason = `the member sent an invalid reply: ${error.message}`;
      this.#socket.close(PROTOCOL_ERROR);
    }
    this.#closeIfDone();
  }

  #settle(reply: Reply): void {
    if (reply.type === "leaving") return this.#events.onLeaving?.();
    if (reply.id === CONNECTION_ID && reply.type === "error") {
      this.#reason = reply.error.message;
      if (reply.error.code === "SYNOD_ERR_STOPPING") this.#stopping = reply.error;
      return;
    }
    if (this.#watches.has(reply.id)) return this.#watched(reply);
    const pending = this.#pending.get(reply.id);
    if (pending === undefined) throw new DecodeError(`no request has the id ${reply.id}`);
    if (!answers(reply, pending)) throw new DecodeError(`a ${pending.op} was answered with a ${reply.type}`);
    this.#pending.delete(reply.id);
    if (pending.op === "write") this.#outstandingBytes -= pending.bytes;
    pending.done(outcomeOf(reply) as never);
  }

  #watched(reply: Reply): void {
    const events = this.#watches.get(reply.id) ?? null;
    switch (reply.type) {
      case "watching":
        return events?.begun(reply.from);
      case "changes":
        events?.changes(reply.batch);
        for (const id of reply.ids) this.#watches.get(id)?.changes(reply.batch);
        return;
      case "unwatched":
        return void this.#watches.delete(reply.id);
      case "error":
        this.#watches.delete(reply.id);
        return events?.ended(reply.error);
      default:
        throw new DecodeError(`a watch was answered with a ${reply.type}`);
    }
  }

  #closeIfDone(): void {
    if (!this.#retired || this.#pending.size > 0) return;
    if (this.#socket.readyState === WebSocket.CONNECTING) this.cut(this.#reason);
    else this.#socket.close(NORMAL);
  }

  #ended(code: number, reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#cancelTimeout();
    if (reason !== "" && this.#stopping === null) this.#reason = `closed with code ${code}: ${reason}`;
    const lost = [...this.#pending.values()];
    this.#pending.clear();
    for (const pending of lost) pending.done(this.#lossOf(pending));
    const watches = [...this.#watches.values()];
    this.#watches.clear();
    const error = this.#stopping ?? new SynodError("SYNOD_ERR_UNREACHABLE", `${this.url}: ${this.#reason}.`);
    for (const events of watches) events?.ended(error);
    this.#events.onClose?.(this.#reason);
  }

  #lossOf(pending: Pending): SynodError {
    if (this.#stopping !== null) return this.#stopping;
    if (this.#denial !== null) return this.#denial;
    const unknown = pending.op === "write" && pending.batch < this.#batchNumber;
    return new SynodError(
      unknown ? "SYNOD_ERR_OUTCOME_UNKNOWN" : "SYNOD_ERR_UNREACHABLE",
      `${this.url}: ${this.#reason}.`,
    );
  }
}

/**
 * Uses an all-zero mask, which costs neither side any work. Masking and unmasking would take a quarter of a busy
 * member's CPU time. Random masks protect old proxies from scripts in web pages, and this client does not run in a
 * browser.
 */
function leaveUnmasked(mask: Buffer): void {
  mask.fill(0);
}

function reasonOf({ message }: Error): string {
  return message.replace(/\.$/, "");
}

function greetingOf({ headers }: IncomingMessage): Greeting {
  return {
    cluster: (headers[CLUSTER_HEADER] as string | undefined) ?? null,
    isReady: headers[READY_HEADER] === "true",
  };
}

function outcomeOf(reply: Reply): unknown {
  if (reply.type === "error") return reply.error;
  if (reply.type === "status") return reply.status;
  return reply.type === "result" || reply.type === "read" ? reply.result : undefined;
}

/** Whether a reply is of the right kind for its request. */
function answers(reply: Reply, pending: Pending): boolean {
  return reply.type === "error" || (pending.op === "write" ? reply.type === "result" : reply.type === pending.op);
}
