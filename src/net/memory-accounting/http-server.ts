import { createServer, type IncomingMessage, maxHeaderSize, type Server, type ServerOptions } from "node:http";
import type { Socket } from "node:net";
import { atLimit } from "../../base/limit-reached.ts";
import { LIMITS } from "../../base/limits.ts";
import { CountedRequest, CountedResponse } from "./http-messages.ts";
import type { Account, MemoryAccounting } from "./accounting.ts";

/** The estimated memory of the objects of a request, its response and its handler. */
const REQUEST_BYTES = 6 * 1024;
/** Parsed headers take far more memory than their text, because even a header of four bytes becomes two strings. */
const BYTES_PER_HEADER_BYTE = 8;

/**
 * Creates an HTTP/1.1 server that charges connections, headers, bodies and unsent responses to `accounting`, and closes
 * a connection that pipelines too many requests. Every server must come from here.
 */
export function createCountedServer(
  accounting: MemoryAccounting,
  options: Omit<ServerOptions, "IncomingMessage" | "ServerResponse">,
  serve: (request: CountedRequest, response: CountedResponse) => void,
): Server {
  const connections = new WeakMap<Socket, CountedConnection>();
  // Count requests in this constructor, because some get no `request` event, such as one with a wrong `Expect`.
  class Response extends CountedResponse {
    constructor(...parameters: [CountedRequest]) {
      super(...parameters);
      connections.get(this.req.socket)?.opened(this);
    }
  }
  const shouldUpgradeCallback = (request: IncomingMessage): boolean => {
    const upgrades = options.shouldUpgradeCallback?.(request) ?? false;
    if (upgrades) connections.get(request.socket)?.upgraded();
    return upgrades;
  };
  const classes = { IncomingMessage: CountedRequest, ServerResponse: Response } as ServerOptions;
  const server = createServer({ ...options, ...classes, shouldUpgradeCallback }, (request, response) => {
    // Skip requests of a destroyed socket. Node still parses all that it had read from it.
    if (!request.socket.destroyed) serve(request as CountedRequest, response as CountedResponse);
  });
  return server.on("connection", (socket: Socket) => {
    connections.set(
      socket,
      new CountedConnection(socket, accounting.of(socket), options.maxHeaderSize ?? maxHeaderSize),
    );
  });
}

/** Counts the open requests of a connection, and the unfinished headers that Node's parser holds for it. */
class CountedConnection {
  readonly #socket: Socket;
  readonly #account: Account;
  readonly #maxHeaderBytes: number;
  /** The newest request, until its body is complete. */
  #request: CountedRequest | null = null;
  #openResponses = 0;
  /** The bytes of the latest socket read that were parsed as headers, or as bodies of requests before `#request`. */
  #parsedBytes = 0;
  /** The bytes since the last request or part of a body. They can only be unfinished headers or trailers. */
  #unparsedBytes = 0;

  constructor(socket: Socket, account: Account, maxHeaderBytes: number) {
    this.#socket = socket;
    this.#account = account;
    this.#maxHeaderBytes = maxHeaderBytes;
    socket.on("data", this.#afterParser);
  }

  opened(response: CountedResponse): void {
    const request = response.req;
    const headerBytes = request.rawHeaders.reduce((sum, { length }) => sum + length + 2, request.url?.length ?? 0);
    const bytes = REQUEST_BYTES + headerBytes * BYTES_PER_HEADER_BYTE;
    this.#parsedBytes += headerBytes + (this.#request?.takeReceivedBytes() ?? 0);
    this.#request = request;
    this.#chargeUnparsed(0);
    request.account = this.#account;
    this.#account.charge(bytes);
    response.on("close", () => {
      this.#openResponses--;
      request.countOnly(0);
      request.account = null;
      this.#account.charge(-bytes);
    });
    this.#openResponses++;
    if (this.#openResponses > LIMITS.pipelinedRequests.value) atLimit("pipelinedRequests", this.#socket.destroy());
  }

  /**
   * Stops counting after an upgrade to WebSocket. The code that takes over the socket charges its bytes from now on.
   */
  upgraded(): void {
    this.#socket.off("data", this.#afterParser);
    // Make `#afterParser` charge nothing, because it may still run once, for the chunk with the WebSocket handshake.
    this.#parsedBytes = Infinity;
    this.#chargeUnparsed(0);
  }

  readonly #afterParser = ({ length }: Buffer): void => {
    // Drop a destroyed socket's buffered data. The socket ignores `pause`, which fails an assertion in Node's server.
    if (this.#socket.destroyed) return void this.#socket.removeAllListeners("data");
    const request = this.#request;
    // Charge nothing for the body of an already answered request, because Node discards it. That needs a
    // `Content-Length`, which rules out trailers that the parser would buffer.
    const isDiscarded = request?.account === null && request.headers["content-length"] !== undefined;
    const parsedBytes = isDiscarded ? length : this.#parsedBytes + (request?.takeReceivedBytes() ?? 0);
    const bytes = parsedBytes > 0 ? Math.max(0, length - parsedBytes) : this.#unparsedBytes + length;
    this.#parsedBytes = 0;
    if (request?.complete === true) this.#request = null;
    this.#chargeUnparsed(Math.min(bytes, this.#maxHeaderBytes));
  };

  #chargeUnparsed(bytes: number): void {
    this.#account.charge((bytes - this.#unparsedBytes) * BYTES_PER_HEADER_BYTE);
    this.#unparsedBytes = bytes;
  }
}
