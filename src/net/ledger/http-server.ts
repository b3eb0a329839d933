import { createServer, maxHeaderSize, type Server, type ServerOptions } from "node:http";
import type { Socket } from "node:net";
import { atLimit } from "../../base/limit-reached.ts";
import { LIMITS } from "../../base/limits.ts";
import { takeListener, takeParser } from "../node-internals.ts";
import { intakeOf } from "./intake.ts";
import { CountedRequest, CountedResponse } from "./http-messages.ts";
import type { Account, Ledger } from "./ledger.ts";

const MAX_PIPELINED = LIMITS.pipelinedRequests.value;
/** The objects of a request, its response and its handler. */
const REQUEST_BYTES = 6 * 1024;
/** A header of four bytes becomes two strings. */
const BYTES_PER_HEADER_BYTE = 8;
/** The rest of a piece in a paused socket keeps the memory of a whole read. */
const PAUSED_BYTES = 64 * 1024;

const BLANK_LINE = Buffer.from("\n\r\n");
const [LF, CR] = BLANK_LINE;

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
  return server.on("connection", (socket: Socket) => {
    intakeOf(socket, ledger);
    attachParser(socket);
    feeders.set(socket, new Feeder(socket, ledger.of(socket), options.maxHeaderSize ?? maxHeaderSize));
  });
}

/** Passes the bytes of a connection to Node's parser, one request at a time. */
class Feeder {
  readonly #socket: Socket;
  readonly #account: Account;
  readonly #maxHeaderBytes: number;
  readonly #parse: (bytes: Buffer) => void;
  readonly #onData = (chunk: Buffer): void => this.#read(chunk);
  /** The newest request, until it is complete. */
  #request: CountedRequest | null = null;
  /** What is missing of its body, if that has a known length. */
  #bodyLeft = 0;
  /** The bytes of unfinished headers or trailers. */
  #headerBytes = 0;
  #openResponses = 0;
  #waits = false;
  /** The charge for unfinished headers and for a paused socket. */
  #charged = 0;

  constructor(socket: Socket, account: Account, maxHeaderBytes: number) {
    this.#maxHeaderBytes = maxHeaderBytes;
    this.#socket = socket;
    this.#account = account;
    this.#parse = takeParser(socket, this.#onData);
  }

  parsed(request: CountedRequest): void {
    this.#request = request;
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
      if (this.#request === null && this.#openResponses > 0 && !this.#admitPipelined()) break;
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
  #admitPipelined(): boolean {
    if (this.#openResponses >= MAX_PIPELINED) atLimit("pipelinedRequests", this.#socket.destroy());
    else if (this.#account.admits(REQUEST_BYTES)) return true;
    this.#waits = true;
    this.#socket.pause();
    return false;
  }

  /** Headers and chunked bodies end with a blank line. */
  #endOfPiece(chunk: Buffer, start: number): number {
    if (this.#bodyLeft > 0) return Math.min(start + this.#bodyLeft, chunk.length);
    let from = start;
    // Further blank lines end nothing, so the parser gets a whole run of them at once.
    while (chunk[from] === LF || chunk[from] === CR) from++;
    if (from > start) return from;
    const blank = chunk.indexOf(BLANK_LINE, start);
    return blank === -1 ? chunk.length : blank + BLANK_LINE.length;
  }

  /** Returns true if the connection has left HTTP. */
  #feed(piece: Buffer): boolean {
    const before = this.#request;
    const receivedBefore = before?.receivedBytes ?? 0;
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
    if (isUpgraded && !request.complete) this.#socket.destroy();
    if (isUpgraded) this.#socket.off("data", this.#onData);
    return isUpgraded;
  }
}
