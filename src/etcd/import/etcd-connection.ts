import { type ClientHttp2Session, connect, constants, type IncomingHttpHeaders } from "node:http2";
import { Code } from "../../net/grpc/call.ts";
import { PendingBytes } from "../../base/codec/pending-bytes.ts";
import { decodeResponse, encodeRequest, type Method, type Responses } from "./etcd-methods.ts";

/** etcd disconnects clients that ping more often than every 5 s. */
const PING_MS = 10_000;
const REQUEST_MS = 30_000;
const PREFIX_BYTES = 5;
/** Watches request fragmented responses, of about 2 MiB each. */
const MAX_MESSAGE_BYTES = 64 * 1024 * 1024;
const WINDOW_BYTES = 4 * 1024 * 1024;

export interface EtcdCredentials {
  /** PEM, for https URLs. Without `ca`, Node's own CAs are trusted. */
  readonly tls: {
    readonly ca?: Buffer;
    readonly cert?: Buffer;
    readonly key?: Buffer;
    readonly rejectUnauthorized?: boolean;
  };
  readonly user: { readonly name: string; readonly password: string } | null;
}

/** A request to etcd failed. Network errors have the code `unavailable`. */
export class EtcdFailure extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** A gRPC connection to one etcd member. It does not reconnect. Its methods throw `EtcdFailure`. */
export class EtcdConnection {
  readonly #session: ClientHttp2Session;
  readonly #user: EtcdCredentials["user"];
  readonly #requestMs: number;
  readonly #pings = setInterval(() => this.#ping(), PING_MS);
  #isPinging = false;
  #token: { readonly token?: string } = {};

  constructor(url: string, { tls, user }: EtcdCredentials, requestMs = REQUEST_MS) {
    this.#requestMs = requestMs;
    this.#user = user;
    this.#session = connect(url, {
      ...tls,
      allowPartialTrustChain: true,
      settings: { initialWindowSize: WINDOW_BYTES },
    });
    this.#session.once("connect", () => this.#session.destroyed || this.#session.setLocalWindowSize(WINDOW_BYTES));
    // The open streams report the same error.
    this.#session.on("error", () => {});
  }

  /** Gets a token for later requests, if there is a user. */
  async logIn(): Promise<void> {
    if (this.#user === null) return;
    try {
      this.#token = { token: (await this.call("Auth/Authenticate", this.#user)).token };
    } catch (error) {
      // etcdctl goes on in this case too.
      if ((error as Error).message !== "etcdserver: authentication is not enabled") throw error;
    }
  }

  async call<M extends Method>(method: M, request: object): Promise<Responses[M]> {
    let response: Responses[M] | undefined;
    for await (const each of this.stream(method, request, AbortSignal.timeout(this.#requestMs))) response = each;
    if (response === undefined) throw new EtcdFailure(Code.unavailable, "the response is missing");
    return response;
  }

  /** Sends one request and yields the responses. A member without a leader ends the stream. */
  async *stream<M extends Method>(method: M, request: object, signal: AbortSignal): AsyncGenerator<Responses[M], void> {
    const headers = {
      ":method": "POST",
      ":path": `/etcdserverpb.${method}`,
      "content-type": "application/grpc",
      te: "trailers",
      hasleader: "true",
      ...this.#token,
    };
    let status: IncomingHttpHeaders = {};
    let stream;
    try {
      stream = this.#session.request(headers, { signal });
      // The loop below handles errors. Errors after the loop has ended do not matter.
      stream.on("error", () => {});
      // An immediate error comes in the headers.
      for (const event of ["response", "trailers"])
        stream.on(event, (fields: IncomingHttpHeaders) => (status = fields));
      stream.end(withPrefix(encodeRequest(method, request)));
      for await (const message of messagesOf(stream)) yield decodeResponse(method, message);
    } catch (error) {
      const { message, cause } = error as Error;
      throw new EtcdFailure(Code.unavailable, (cause instanceof Error && cause.message) || message);
    } finally {
      stream?.close(constants.NGHTTP2_CANCEL);
    }
    const code = Number(status["grpc-status"] ?? Code.unavailable);
    if (code !== Code.ok) throw new EtcdFailure(code, String(status["grpc-message"] ?? "the connection was closed"));
  }

  close(): void {
    clearInterval(this.#pings);
    this.#session.destroy();
  }

  /** Without pings, a dead connection would look like an etcd that nobody writes to. */
  #ping(): void {
    if (this.#session.destroyed) return;
    if (this.#isPinging || this.#session.connecting) return this.#session.destroy(new Error("it does not respond"));
    this.#isPinging = true;
    this.#session.ping(() => (this.#isPinging = false));
  }
}

function withPrefix(message: Uint8Array): Buffer {
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

async function* messagesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void> {
  const pending = new PendingBytes();
  let length: number | null = null;
  for await (const chunk of chunks) {
    pending.push(chunk);
    while (pending.length >= (length ?? PREFIX_BYTES)) {
      const bytes: Buffer = Buffer.from(pending.take(length ?? PREFIX_BYTES));
      if (length !== null) yield bytes;
      length = length === null ? bytes.readUInt32BE(1) : null;
      if (length !== null && length > MAX_MESSAGE_BYTES) throw new Error("its response is too large, or is not gRPC");
    }
  }
}
