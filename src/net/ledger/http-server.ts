import { createServer, maxHeaderSize, type Server, type ServerOptions } from "node:http";
import type { Socket } from "node:net";
import { atLimit, limitReached } from "../../base/limit-reached.ts";
import { LIMITS } from "../../base/limits.ts";
import { takeListener, takeParser } from "../node-internals.ts";
import { CountedRequest, CountedResponse } from "./http-messages.ts";
import type { Account, Ledger } from "./ledger.ts";

const MAX_PIPELINED = LIMITS.pipelinedRequests.value;
/** How many pipelined requests a server begins in one turn of the event loop. The others wait in their sockets. */
const PIPELINED_PER_TURN = 64;
/** The objects of a request, its response and its handler. */
const REQUEST_BYTES = 6 * 1024;
/** A header of four bytes becomes two strings. */
const BYTES_PER_HEADER_BYTE = 8;
/** A paused socket holds the rest of one read, and may read once more. */
const PAUSED_BYTES = 128 * 1024;
/** A chunked body is parsed in pieces of this size. At most one is skipped after its response has ended. */
const PIECE_BYTES = 16 * 1024;

const BLANK_LINE = Buffer.from("\n\r\n");
const VERSION = Buffer.from(" HTTP/1.");

/**
 * Creates an HTTP/1.1 server that charges connections, headers, bodies and unsent responses to `ledger`. Every server
 * must come from here. Node's own parses all that it has read, even after the socket is destroyed, and so turns 64 KiB
 * into thousands of requests.
 */
export function createCountedServer(
  ledger: Ledger,
  options: Omit<ServerOptions, "IncomingMessage" | "ServerResponse">,
  serve: (request: CountedRequest, response: CountedResponse) => void,
): Server {
  const feeders = new WeakMap<Socket, Feeder>();
  // Node answers some requests without a `request` event. The constructors see all of them.
  class Request extends CountedRequest {
    constructor(socket: Socket) {
      super(socket);
      feeders.get(socket)?.parsed(this);
    }
  }
  class Response extends CountedResponse {
    constructor(...parameters: [CountedRequest]) {
      super(...parameters);
      feeders.get(this.req.socket)?.opened(this);
    }
  }
  const classes = { IncomingMessage: Request, ServerResponse: Response } as ServerOptions;
  const server = createServer({ ...options, ...classes }, (request, response) =>
    serve(request as CountedRequest, response as CountedResponse),
  );
  const attachParser = takeListener(server);
  const mayPipeline = perTurn(PIPELINED_PER_TURN);
  return server.on("connection", (socket: Socket) => {
    attachParser(socket);
    feeders.set(socket, new Feeder(socket, ledger.of(socket), mayPipeline, options.maxHeaderSize ?? maxHeaderSize));
  });
}

/** Returns a function that is true for its first `count` calls in each turn of the event loop. */
function perTurn(count: number): () => boolean {
  let calls = 0;
  return () => {
    if (calls === 0) setImmediate(() => (calls = 0));
    return ++calls <= count;
  };
}

/** Passes the bytes of a connection to Node's parser, one request at a time. */
class Feeder {
  readonly #socket: Socket;
  readonly #account: Account;
  readonly #mayPipeline: () => boolean;
  readonly #maxHeaderBytes: number;
  readonly #parse: (bytes: Buffer) => void;
  readonly #onData = (chunk: Buffer): void => this.#read(chunk);
  /** The newest request, until it is complete. */
  #request: CountedRequest | null = null;
  /** What is missing of its body, if that has a known length. */
  #bodyLeft = 0;
  /** The bytes of unfinished headers or trailers. */
  #headerBytes = 0;
  /** How much of its chunked body came after its response. */
  #skippedBytes = 0;
  #openResponses = 0;
  #waits = false;
  /** The charge for unfinished headers and for a paused socket. */
  #charged = 0;

  constructor(socket: Socket, account: Account, mayPipeline: () => boolean, maxHeaderBytes: number) {
    this.#maxHeaderBytes = maxHeaderBytes;
    this.#socket = socket;
    this.#account = account;
    this.#mayPipeline = mayPipeline;
    this.#parse = takeParser(socket, this.#onData);
  }

  parsed(request: CountedRequest): void {
    this.#request = request;
    this.#skippedBytes = 0;
  }

  opened(response: CountedResponse): void {
    const request = response.req;
    const bytes = REQUEST_BYTES + this.#headerBytes * BYTES_PER_HEADER_BYTE;
    this.#openResponses += 1;
    request.account = this.#account;
    this.#account.charge(bytes);
    response.on("close", () => {
      request.countOnly(0);
      request.account = null;
      this.#account.charge(-bytes);
      if (--this.#openResponses === 0 && this.#waits) setImmediate(() => this.#resume());
    });
  }

  /** Node pauses the socket too, but never while it has no open response. */
  #resume(): void {
    if (this.#openResponses === 0 && this.#waits) this.#socket.resume();
  }

  #read(chunk: Buffer): void {
    const socket = this.#socket;
    let at = 0;
    let isUpgraded = false;
    this.#waits = false;
    while (at < chunk.length && socket.writable && !socket.isPaused() && !isUpgraded) {
      if (this.#request === null && this.#openResponses > 0 && !this.#admitPipelined(chunk, at)) break;
      const end = this.#endOfPiece(chunk, at);
      isUpgraded = this.#feed(end - at === chunk.length ? chunk : chunk.subarray(at, end));
      at = end;
    }
    const hasRest = at < chunk.length && socket.writable;
    const bytes = this.#headerBytes * BYTES_PER_HEADER_BYTE + (hasRest && !isUpgraded ? PAUSED_BYTES : 0);
    this.#account.charge(bytes - this.#charged);
    this.#charged = bytes;
    if (hasRest) socket.unshift(chunk.subarray(at));
  }

  /** Returns whether the next request may begin. If not, the socket is paused or destroyed. */
  #admitPipelined(chunk: Buffer, start: number): boolean {
    let requests = this.#openResponses;
    for (let at = chunk.indexOf(VERSION, start); at !== -1; at = chunk.indexOf(VERSION, at + 1)) {
      if (++requests > MAX_PIPELINED) break;
    }
    if (requests > MAX_PIPELINED || this.#openResponses >= MAX_PIPELINED)
      atLimit("pipelinedRequests", this.#socket.destroy());
    else if (this.#mayPipeline() && this.#account.admits(REQUEST_BYTES)) return true;
    this.#waits = true;
    this.#socket.pause();
    return false;
  }

  /** Headers and chunked bodies end with a blank line. */
  #endOfPiece(chunk: Buffer, start: number): number {
    if (this.#bodyLeft > 0) return Math.min(start + this.#bodyLeft, chunk.length);
    const blank = chunk.indexOf(BLANK_LINE, start);
    const end = blank === -1 ? chunk.length : blank + BLANK_LINE.length;
    return this.#request === null ? end : Math.min(end, start + PIECE_BYTES);
  }

  /** Returns true if the connection has left HTTP. */
  #feed(piece: Buffer): boolean {
    const before = this.#request;
    const receivedBefore = before?.receivedBytes ?? 0;
    const isSkipped = before?.account === null && this.#bodyLeft === 0;
    if (isSkipped && (this.#skippedBytes += piece.length) > PIECE_BYTES) this.#socket.end();
    if (this.#bodyLeft > 0) this.#bodyLeft -= piece.length;
    else this.#headerBytes = Math.min(this.#headerBytes + piece.length, this.#maxHeaderBytes);
    this.#parse(piece);
    const request = this.#request;
    if (request === null) return false;
    const isNew = request !== before;
    const bodyBytes = request.receivedBytes - (isNew ? 0 : receivedBefore);
    if (isNew) this.#bodyLeft = Number(request.headers["content-length"] ?? 0) - bodyBytes;
    if (isNew || bodyBytes > 0) this.#headerBytes = Math.min(piece.length - bodyBytes, this.#maxHeaderBytes);
    if (request.complete) [this.#request, this.#headerBytes] = [null, 0];
    // Only an upgrade has no response. None of ours has a body.
    const isUpgraded = isNew && request.account === null;
    if (request.hasTooManyChunks) limitReached("smallChunks");
    if (request.hasTooManyChunks || (isUpgraded && !request.complete)) this.#socket.destroy();
    if (isUpgraded) this.#socket.off("data", this.#onData);
    return isUpgraded;
  }
}
