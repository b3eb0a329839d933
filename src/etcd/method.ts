import type { Type } from "protobufjs";
import { LIMITS } from "../errors/limits.ts";
import { type Call, type CallListener, Code } from "../grpc/call.ts";
import { EtcdError, etcdError, toEtcdError } from "./errors.ts";
import type { EtcdMember } from "./etcd-member.ts";
import { encode, messageType } from "./proto/schema.ts";
import { checkProtobufFields } from "./request-size.ts";
import type { Store } from "./store.ts";

/** etcd's limit on a request, in bytes. */
const MAX_REQUEST_BYTES = LIMITS.etcdRequestBytes.value;
/** The transport's limit is higher, so that a slightly oversized request gets the etcd error that clients expect. */
export const MAX_MESSAGE_BYTES = MAX_REQUEST_BYTES + 512 * 1024;

/** The gRPC name, the path in the JSON gateway below `/v3/` (if any), and the types of request and response. */
type Signature = readonly [name: string, gatewayPath: string | null, request: string, response: string];

/** One method of etcd's API. `methods.ts` lists them all. */
export interface Method {
  readonly path: string;
  readonly gatewayPath: string | null;
  readonly request: Type;
  readonly response: Type;
  /** Whether a call can have several responses. */
  readonly streams: boolean;
  serve(store: Store): CallListener;
}

/** Serves a call with several requests or responses. An error that `request` throws ends the call. */
export interface Stream<Request> extends Partial<Omit<CallListener, "message">> {
  request(request: Request): void;
}

/** A message, or the parts of an encoded one. */
type Response = object | Uint8Array[];
type Handler<Request> = (request: Request, store: Store) => Promise<Response>;

/** A method with one request and one response. */
export function unary<Request>(signature: Signature, handler: Handler<Request>): Method {
  const method = define<Request>(signature, false, (store) => new OneRequest(store, respond));
  function respond(request: Request, store: Store): Promise<void> {
    return handler(request, store).then((response) => {
      store.release();
      if (Array.isArray(response)) store.call.send(...(response as Uint8Array[]));
      else store.call.send(encode(method.response, response));
      store.call.end(Code.ok);
    });
  }
  return method;
}

/** A method with one request and many responses. The generator runs only as fast as the client reads. */
export function serverStream<Request>(
  signature: Signature,
  responses: (request: Request, store: Store) => AsyncIterable<object>,
): Method {
  const method: Method = define<Request>(signature, true, (store) => {
    const stream: OneRequest<Request> = new OneRequest(store, async (request) => {
      for await (const response of responses(request, store)) {
        store.call.send(encode(method.response, response));
        if (store.call.congested && !store.signal.aborted) await stream.untilWritable();
        if (store.signal.aborted) return;
      }
      store.call.end(Code.ok);
    });
    return stream;
  });
  return method;
}

/** A method with many requests and many responses. */
export function duplexStream<Request>(signature: Signature, open: (store: Store) => Stream<Request>): Method {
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

function define<Request>(signature: Signature, streams: boolean, open: (store: Store) => Stream<Request>): Method {
  const [name, gatewayPath, requestName, responseName] = signature;
  const request = messageType(requestName);
  const serve = (store: Store): CallListener => new Decoder(request, store, open(store));
  return { path: `/${name}`, gatewayPath, request, response: messageType(responseName), streams, serve };
}

/** Turns the messages of a call into requests. */
class Decoder<Request> implements CallListener {
  readonly #type: Type;
  readonly #store: Store;
  readonly #stream: Stream<Request>;

  constructor(type: Type, store: Store, stream: Stream<Request>) {
    this.#type = type;
    this.#store = store;
    this.#stream = stream;
  }

  message(bytes: Buffer): void {
    try {
      this.#stream.request(this.#decode(bytes));
    } catch (error) {
      fail(this.#store, error);
    }
  }

  halfClosed(): void {
    this.#stream.halfClosed?.();
  }

  drained(): void {
    this.#stream.drained?.();
  }

  closed(): void {
    this.#store.close();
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
  readonly #store: Store;
  readonly #run: (request: Request, store: Store) => Promise<void>;
  #started = false;
  #wake: (() => void) | null = null;

  constructor(store: Store, run: (request: Request, store: Store) => Promise<void>) {
    this.#store = store;
    this.#run = run;
  }

  request(request: Request): void {
    if (this.#started) return;
    this.#started = true;
    const store = this.#store;
    // A slow client can keep the call open long after this, but must not keep its seat.
    const failed = (error: unknown): void => {
      store.job.end();
      fail(store, error);
    };
    this.#run(request, store).then(() => store.job.end(), failed);
  }

  halfClosed(): void {
    if (!this.#started) this.#store.call.end(Code.invalidArgument, "The call has no request.");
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
