import {
  type ClientHttp2Session,
  connect,
  type IncomingHttpHeaders,
  type SecureClientSessionOptions,
} from "node:http2";
import { METHODS } from "../../../src/etcd/router.ts";
import { encode } from "../../../src/etcd/proto/schema.ts";

/** A response. Its bytes are text, its 64-bit integers are numbers, and its zero values are missing. */
// oxlint-disable-next-line typescript/no-explicit-any
export type Reply = any;

export interface OpenCall {
  /** Bytes must be given as `Buffer`. */
  send(request: object): void;
  /** The next response; undefined after the last one. Rejects with "CODE message" if the call fails. */
  next(): Promise<Reply>;
  /** Resolves when the response has begun. */
  readonly responded: Promise<unknown>;
  /** The error code of HTTP/2, once the stream is closed. */
  resetCode(): number;
  halfClose(): void;
  cancel(): void;
}

/** A small client for etcd's API on `node:http2`. It reads a response only when the test asks for it. */
export class GrpcClient {
  readonly #session: ClientHttp2Session;

  constructor(url: string, tls: SecureClientSessionOptions = {}) {
    this.#session = connect(url, tls).on("error", () => {});
  }

  /** `name` is the end of a method's path, such as `KV/Put`. */
  open(name: string, metadata: Record<string, string> = {}): OpenCall {
    const method = METHODS.find(({ path }) => path.endsWith(`.${name}`));
    if (method === undefined) throw new RangeError(`no method ${name}`);
    const headers = { ":method": "POST", ":path": method.path, "content-type": "application/grpc", te: "trailers" };
    const abort = new AbortController();
    const stream = this.#session.request({ ...headers, ...metadata }, { signal: abort.signal }).on("error", () => {});
    let status: IncomingHttpHeaders = {};
    for (const event of ["response", "trailers"]) stream.on(event, (last: IncomingHttpHeaders) => (status = last));
    const responses = messagesOf(stream);
    return {
      send: (request) => void stream.write(frame(encode(method.request, request))),
      async next() {
        const { value } = await responses.next();
        if (value) return readable(method.response.toObject(method.response.decode(value), { longs: Number }));
        if (status["grpc-status"] === "0") return undefined;
        throw new Error(`${String(status["grpc-status"])} ${decodeURIComponent(String(status["grpc-message"]))}`);
      },
      responded: new Promise((resolve) => stream.once("response", resolve)),
      resetCode: () => stream.rstCode,
      halfClose: () => void stream.end(),
      cancel: () => abort.abort(),
    };
  }

  async call(name: string, request: object = {}, metadata: Record<string, string> = {}): Promise<Reply> {
    const call = this.open(name, metadata);
    call.send(request);
    call.halfClose();
    const response = await call.next();
    await call.next();
    return response;
  }

  close(): void {
    this.#session.destroy();
  }
}

export function frame(message: Uint8Array): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(5), message]);
  bytes.writeUInt32BE(message.length, 1);
  return bytes;
}

async function* messagesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer, undefined> {
  let unread = Buffer.alloc(0);
  const arrived: Buffer[] = [];
  let arrivedBytes = 0;
  for await (const chunk of chunks) {
    arrived.push(chunk);
    arrivedBytes += chunk.length;
    if (unread.length >= 5 && unread.length + arrivedBytes < 5 + unread.readUInt32BE(1)) continue;
    unread = Buffer.concat([unread, ...arrived.splice(0)]);
    arrivedBytes = 0;
    while (unread.length >= 5 && unread.length >= 5 + unread.readUInt32BE(1)) {
      const end = 5 + unread.readUInt32BE(1);
      yield unread.subarray(5, end);
      unread = unread.subarray(end);
    }
  }
}

function readable(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  if (Array.isArray(value)) return value.map(readable);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, readable(field)]));
}
