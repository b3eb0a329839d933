import type { Type } from "protobufjs";
import { LIMITS } from "../../base/errors/limits.ts";
import { type Call, type CallListener, Code } from "../grpc/call.ts";
import { EtcdError, etcdError, toEtcdError } from "./errors.ts";
import type { EtcdMember } from "./etcd-member.ts";
import { encode, messageType } from "./proto/schema.ts";
import { checkProtobufFields } from "./request-size.ts";
import type { CallContext } from "./call-context.ts";

/** etcd's limit on a request, in bytes. */
const MAX_REQUEST_BYTES = LIMITS.etcdRequestBytes.value;
/** The transport's limit is higher, so that a slightly oversized request gets the etcd error that clients expect. */
export const MAX_MESSAGE_BYTES = MAX_REQUEST_BYTES + 512 * 1024;

/** The gRPC name, the path in the JSON gateway below `/v3/` (if any), and the types of request and response. */
type Signature = readonly [name: string, gatewayPath: string | null, request: string, response: string];

/** One method of etcd's API. `router.ts` lists them all. */
export interface Method {
  readonly path: string;
  readonly gatewayPath: string | null;
  readonly request: Type;
  readonly response: Type;
  /** Whether a call can have several responses. */
  readonly streams: boolean;
  serve(context: CallContext): CallListener;
}

/** Serves a call with several requests or responses. An error that `request` throws ends the call. */
export interface Stream<Request> extends Partial<Omit<CallListener, "message">> {
  request(request: Request): void;
}

/** A message, or the parts of an encoded one. */
type Response = object | Uint8Array[];
type Handler<Request> = (request: Request, context: CallContext) => Promise<Response>;

/** A method with one request and one response. */
export function unary<Request>(signature: Signature, handler: Handler<Request>): Method {
  const method = define<Request>(signature, false, (context) => new OneRequest(context, respond));
  function respond(request: Request, context: CallContext): Promise<void> {
    return handler(request, context).then((response) => {
      context.release();
      if (Array.isArray(response)) context.call.send(...(response as Uint8Array[]));
      else context.call.send(encode(method.response, response));
      context.call.end(Code.ok);
    });
  }
  return method;
}

/** A method with one request and many responses. The generator runs only as fast as the client reads. */
export function serverStream<Request>(
  signature: Signature,
  responses: (request: Request, context: CallContext) => AsyncIterable<object>,
): Method {
  const method: Method = define<Request>(signature, true, (context) => {
    const stream: OneRequest<Request> = new OneRequest(context, async (request) => {
      for await (const response of responses(request, context)) {
        context.call.send(encode(method.response, response));
        if (context.call.congested && !context.signal.aborted) await stream.untilWritable();
        if (context.signal.aborted) return;
      }
      context.call.end(Code.ok);
    });
    return stream;
  });
  return method;
}

/** A method with many requests and many responses. */
export function duplexStream<Request>(signature: Signature, open: (context: CallContext) => Stream<Request>): Method {
  return define(signature, true, open);
}

/** A method that synod does not offer. `advice` says what to do instead. */
export function unsupported(name: string, gatewayPath: string, advice: string): Method {
  return unary([name, gatewayPath, "Empty", "Empty"], () => Promise.reject(new EtcdError(Code.unimplemented, advice)));
}

/** Ends a call with an error. */
export function fail({ call, member }: { readonly call: Call; readonly member: EtcdMember }, error: unknown): void {
  const known = toEtcdError(error);
  if (known === null) member.host.onFault(error, call.path);
  call.end(known?.code ?? Code.internal, known?.message ?? "An unexpected error occurred. See the member's log.");
}

function define<Request>(
  signature: Signature,
  streams: boolean,
  open: (context: CallContext) => Stream<Request>,
): Method {
  const [name, gatewayPath, requestName, responseName] = signature;
  const request = messageType(requestName);
  const serve = (context: CallContext): CallListener => new Decoder(request, context, open(context));
  return { path: `/${name}`, gatewayPath, request, response: messageType(responseName), streams, serve };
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
    try {
      this.#stream.request(this.#decode(bytes));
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
    if (bytes.length > MAX_REQUEST_BYTES) throw etcdError("request is too large");
    try {
      checkProtobufFields(this.#type, bytes);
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
  readonly #run: (request: Request, context: CallContext) => Promise<void>;
  #started = false;
  #wake: (() => void) | null = null;

  constructor(context: CallContext, run: (request: Request, context: CallContext) => Promise<void>) {
    this.#context = context;
    this.#run = run;
  }

  request(request: Request): void {
    if (this.#started) return;
    this.#started = true;
    const context = this.#context;
    // A slow client can keep the call open long after this, but must not keep its seat.
    const failed = (error: unknown): void => {
      context.job.end();
      fail(context, error);
    };
    this.#run(request, context).then(() => context.job.end(), failed);
  }

  halfClosed(): void {
    if (!this.#started) this.#context.call.end(Code.invalidArgument, "The call has no request.");
  }

  /** Resolves when the call is no longer congested, or is over. */
  untilWritable(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  drained(): void {
    this.#wake?.();
  }

  closed(): void {
    this.#wake?.();
  }
}
