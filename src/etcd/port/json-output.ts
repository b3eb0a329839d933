import type { Account } from "../../net/memory-accounting/accounting.ts";
import { taskQueueOf } from "../../net/scheduler/task-queue.ts";
import type { HttpResponse } from "../../net/grpc/http-messages.ts";
import type { Method } from "../method.ts";
import { JsonPieces, PIECE_BYTES, toJson } from "./json-pieces.ts";

/** A response up to this size is never refused for lack of memory, as with gRPC. */
const SMALL_RESPONSE_BYTES = 16 * 1024;
/**
 * One response at a time may exceed the memory limit for clients. It is aborted unless it sends `OVERDRAFT_BYTES` in
 * each period of this length, because other large responses may be waiting.
 */
const OVERDRAFT_MS = 10_000;
const OVERDRAFT_BYTES = 1024 * 1024;

interface Entry {
  /** Converts a queued message to JSON. Each step writes at most one piece of its text. */
  readonly steps: Iterator<void>;
  release(): void;
}

/** The body of one response of the gateway. It converts large messages in time slices, as fast as the client reads. */
export class JsonOutput {
  readonly #method: Method;
  readonly #response: HttpResponse;
  readonly #account: Account;
  readonly #drained: () => void;
  readonly #queue: Entry[] = [];
  /** The message started by `beginMessage`, and how many of its bytes are still to be written. */
  #open: { readonly pieces: JsonPieces; missing: number } | null = null;
  /** The text that ends the response once the queue is empty. */
  #last: string | null = null;
  #isRunning = false;
  #overdraft: { readonly timeout: NodeJS.Timeout; written: number } | null = null;

  /** `drained` is called when the output is no longer congested. */
  constructor(method: Method, response: HttpResponse, account: Account, drained: () => void) {
    this.#method = method;
    this.#response = response;
    this.#account = account;
    this.#drained = drained;
    response.on("drain", () => this.#run());
    response.on("close", () => this.#dropQueue());
  }

  get congested(): boolean {
    return this.#queue.length > 0 || this.#response.writableNeedDrain;
  }

  /** Whether output has been queued or sent, so that it is too late to change the HTTP status. */
  get hasBegun(): boolean {
    return this.#queue.length > 0 || this.#response.headersSent;
  }

  /** The next writes are the parts of the only message, which has this length. */
  beginMessage(length: number): void {
    this.#open = { pieces: new JsonPieces(this.#method.response, length), missing: length };
  }

  /** Writes a message, or continues the open one. Returns false, and writes nothing, if it has no memory or client. */
  write(parts: readonly Uint8Array[]): boolean {
    if (this.#response.destroyed) return false;
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    const fits = bytes <= SMALL_RESPONSE_BYTES || this.#account.hasRoom(bytes);
    if (fits && bytes <= PIECE_BYTES && this.#open === null && this.#queue.length === 0) {
      const json = toJson(this.#method.response, Buffer.concat(parts));
      if (this.#method.streams) this.#response.write(`{"result":${json}}\n`);
      else this.#response.end(json);
      return true;
    }
    const release = fits ? this.#charge(bytes) : this.#overdraw(bytes);
    if (release === null) return this.#account.refuse();
    const pieces = this.#open?.pieces ?? new JsonPieces(this.#method.response, bytes);
    if (this.#open !== null && (this.#open.missing -= bytes) === 0) this.#open = null;
    this.#queue.push({ steps: this.#convert(pieces, parts), release });
    this.#run();
    return true;
  }

  /** Ends the response with `text`. If a message is half sent, aborts instead, so no client takes it for complete. */
  end(text: string): void {
    if (this.#open !== null && this.hasBegun) this.#response.destroy();
    else if (this.#queue.length > 0) this.#last = text;
    else if (!this.#response.writableEnded) this.#response.end(text);
  }

  #charge(bytes: number): () => void {
    this.#account.charge(bytes);
    return () => this.#account.charge(-bytes);
  }

  /**
   * Lets one huge message at a time exceed the memory limit for clients, because a watch could otherwise never deliver
   * it. Returns the function that ends this overdraft, or null if it is refused.
   */
  #overdraw(bytes: number): (() => void) | null {
    const { accounting, isClosed } = this.#account;
    if (isClosed || accounting.overdrawnBy !== undefined || bytes < accounting.limit / 4) return null;
    accounting.overdrawnBy = this.#account;
    const release = (): void => {
      clearTimeout(timeout);
      this.#overdraft = null;
      accounting.overdrawnBy = undefined;
    };
    const timeout = setTimeout(() => this.#cutOff(), OVERDRAFT_MS).unref();
    this.#overdraft = { timeout, written: 0 };
    return release;
  }

  /** Aborts the response and frees its queue at once. A response pipelined behind a watch may never emit "close". */
  #cutOff(): void {
    this.#response.destroy();
    this.#dropQueue();
  }

  #dropQueue(): void {
    for (const entry of this.#queue.splice(0)) entry.release();
  }

  #advance(bytes: number): void {
    const overdraft = this.#overdraft;
    if (overdraft === null || (overdraft.written += bytes) < OVERDRAFT_BYTES) return;
    overdraft.written = 0;
    overdraft.timeout.refresh();
  }

  *#convert(pieces: JsonPieces, parts: readonly Uint8Array[]): Iterator<void> {
    const { streams } = this.#method;
    let text = streams ? '{"result":' : "";
    for (const part of parts) {
      for (const piece of pieces.convert(part)) {
        text += piece;
        if (text.length >= PIECE_BYTES) {
          this.#response.write(text);
          this.#advance(text.length);
          text = "";
        }
        yield;
      }
    }
    this.#response.write(streams ? `${text}}\n` : text);
  }

  #run(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    const taskQueue = taskQueueOf(this.#response.req.socket).forResponses;
    // Start converting in a later task, because the caller of `write` does not expect `drained` during that call.
    taskQueue.defer(() => taskQueue.repeat(() => this.#step()));
  }

  #step(): boolean {
    const response = this.#response;
    const isWritable = !response.destroyed && !response.writableEnded && !response.writableNeedDrain;
    if (isWritable && this.#queue.length > 0) {
      if (this.#queue[0]?.steps.next().done === true) this.#queue.shift()?.release();
      return true;
    }
    this.#isRunning = false;
    if (isWritable && this.#last !== null) response.end(this.#last);
    else if (isWritable) this.#drained();
    return false;
  }
}
