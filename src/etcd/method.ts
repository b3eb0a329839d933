import type { Type } from "protobufjs";
import { atLimit } from "../base/limit-reached.ts";
import { type Call, type CallListener, Code } from "../net/grpc/call.ts";
import { EtcdError, etcdError, toEtcdError } from "./errors.ts";
import type { EtcdMember } from "./etcd-member.ts";
import { encode, messageType } from "./proto/schema.ts";
import { checkProtobufFields } from "./request-size.ts";
import type { CallContext } from "./call-context.ts";

/** The gRPC name, the path in the JSON gateway below `/v3/` (if any), and the types of request and response. */
type Signature = readonly [name: string, gatewayPath: string | null, request: string, response: string];

/** One method of etcd's API. `router.ts` lists them all. */
export interface Method {
  readonly path: string;
  readonly gatewayPath: string | null;
  readonly request: Type;
  readonly response: Type;
  readonly kind: "unary" | "server_stream" | "bidi_stream";
  /** Whether a call can have several responses. */
  readonly streams: boolean;
  serve(context: CallContext): CallListener;
}

/** Serves a call with several requests or responses. An error that `request` throws ends the call. */
export interface Stream<Request> extends Partial<Omit<CallListener, "message">> {
  /** The fields of `request` are views of `bytes`. */
  request(request: Request, bytes: Buffer): void;
}

/** The largest message that protobuf libraries can read. */
export const MAX_RESPONSE_BYTES = 2 ** 31 - 1;

/** A message that is produced only as fast as the client reads it. Its call keeps the memory that it has reserved. */
export class LongResponse {
  readonly length: number;
  readonly parts: AsyncIterable<Uint8Array[]>;
  readonly isSafeToRetry: boolean;

  constructor(length: number, parts: AsyncIterable<Uint8Array[]>, { isSafeToRetry }: { isSafeToRetry: boolean }) {
    this.isSafeToRetry = isSafeToRetry;
    this.length = length;
    this.parts = parts;
  }
}

/** A message, or its encoded parts. Parts with items of the same repeated field must be adjacent. */
type Response = object | Uint8Array[];
type Handler<Request> = (request: Request, context: CallContext) => Promise<Response | LongResponse>;
type Run<Request> = (request: Request, context: CallContext, stream: OneRequest<Request>) => Promise<void>;

/** A method with one request and one response. */
export function unary<Request>(signature: Signature, handler: Handler<Request>): Method {
  const method = define<Request>(signature, "unary", (context) => new OneRequest(context, respond));
  function respond(request: Request, context: CallContext, stream: OneRequest<Request>): Promise<void> {
    return handler(request, context).then((response) => {
      if (response instanceof LongResponse) {
        context.job.freeSeat();
        context.call.beginMessage(response.length, response.isSafeToRetry);
        return stream.sendAll(method.response, response.parts);
      }
      context.release();
      send(context.call, method.response, response);
      return context.call.end(Code.ok);
    });
  }
  return method;
}

/** A method with one request and many responses. The generator runs only as fast as the client reads. */
export function serverStream<Request>(
  signature: Signature,
  responses: (request: Request, context: CallContext) => AsyncIterable<Response>,
): Method {
  const run: Run<Request> = (request, context, stream) => stream.sendAll(method.response, responses(request, context));
  const method: Method = define<Request>(signature, "server_stream", (context) => new OneRequest(context, run));
  return method;
}

/** Sends a response. If it is a list of encoded parts, empties the list, so that its producer does not retain them. */
function send(call: Call, type: Type, response: Response): void {
  if (Array.isArray(response)) call.send(...(response.splice(0) as Uint8Array[]));
  else call.send(encode(type, response));
}

/** A method with many requests and many responses. */
export function duplexStream<Request>(signature: Signature, open: (context: CallContext) => Stream<Request>): Method {
  return define(signature, "bidi_stream", open);
}

/** Ends a call with an error. */
export function fail({ call, member }: { readonly call: Call; readonly member: EtcdMember }, error: unknown): void {
  const known = toEtcdError(error);
  if (known === null) member.host.onFault(error, call.path);
  call.end(known?.code ?? Code.internal, known?.message ?? "An unexpected error occurred. See the member's log.");
}

function define<Request>(
  signature: Signature,
  kind: Method["kind"],
  open: (context: CallContext) => Stream<Request>,
): Method {
  const [name, gatewayPath, requestName, responseName] = signature;
  const request = messageType(requestName);
  const serve = (context: CallContext): CallListener => new Decoder(request, context, open(context));
  const streams = kind !== "unary";
  return { path: `/${name}`, gatewayPath, request, response: messageType(responseName), kind, streams, serve };
}

/** Turns the messages of a call into requests. */
class Decoder<Request> implements CallListener {
  readonly #type: Type;
  readonly #context: CallContext;
  readonly #stream: Stream<Request>;

  constructor(type: Type, context: CallContext, stream: Stream<Request>) {
    this.#type = type;
    this.#context = context;
    this.#stream = stream;
  }

  message(bytes: Buffer): void {
    this.#context.call.meter?.received(bytes.length);
    try {
      this.#context.admitRequest();
      this.#stream.request(this.#decode(bytes), bytes);
    } catch (error) {
      fail(this.#context, error);
    }
  }

  halfClosed(): void {
    this.#stream.halfClosed?.();
  }

  drained(): void {
    this.#stream.drained?.();
  }

  closed(): void {
    this.#context.close();
    this.#stream.closed?.();
  }

  #decode(bytes: Buffer): Request {
    const { limits } = this.#context.member.host;
    if (bytes.length > limits.bytes) throw atLimit("etcdRequestBytes", etcdError("request is too large"));
    try {
      checkProtobufFields(this.#type, bytes, limits.fields);
      return this.#type.decode(bytes) as Request;
    } catch (error) {
      if (error instanceof EtcdError) throw error;
      throw new EtcdError(Code.invalidArgument, `The request is malformed: ${(error as Error).message}.`);
    }
  }
}

/** Runs a function for the first request of a call, and ignores further requests. */
class OneRequest<Request> implements Stream<Request> {
  readonly #context: CallContext;
  readonly #run: Run<Request>;
  /** The encoded request, from its arrival until the call is over. */
  #bytes: Buffer | null = null;
  #wake: (() => void) | null = null;

  constructor(context: CallContext, run: Run<Request>) {
    this.#context = context;
    this.#run = run;
  }

  request(request: Request, bytes: Buffer): void {
    if (this.#bytes !== null) return;
    this.#bytes = bytes;
    const context = this.#context;
    // Tell the scheduler as soon as the handler finishes, so that the next expensive request can run. A slow client can
    // keep the call open much longer.
    const failed = (error: unknown): void => {
      context.job.end();
      fail(context, error);
    };
    this.#run(request, context, this).then(() => context.job.end(), failed);
  }

  halfClosed(): void {
    if (this.#bytes === null) this.#context.call.end(Code.invalidArgument, "The call has no request.");
  }

  /** Takes the next response only when the call is not congested. Ends the call after the last one. */
  async sendAll(type: Type, responses: AsyncIterable<Response>): Promise<void> {
    const { call, signal } = this.#context;
    const bytes = this.#bytes;
    if (bytes === null) return;
    // Keep the request's bytes charged to the connection while the generator of responses holds them. The transport
    // stops charging for them at the first response.
    call.account.hold(bytes);
    try {
      for await (const response of responses) {
        send(call, type, response);
        if (call.congested && !signal.aborted) await new Promise<void>((resolve) => (this.#wake = resolve));
        if (signal.aborted) return;
      }
    } finally {
      call.account.release(bytes);
    }
    call.end(Code.ok);
  }

  drained(): void {
    this.#wake?.();
  }

  closed(): void {
    this.#bytes = null;
    this.#wake?.();
  }
}
