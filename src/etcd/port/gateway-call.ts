import { STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import { atLimit } from "../../base/limit-reached.ts";
import { parseInSlices } from "../../server/http/parse-in-slices.ts";
import type { HttpRequest, HttpResponse } from "../../net/grpc/http-messages.ts";
import {
  type Call,
  type CallHandler,
  type CallListener,
  type CallMeter,
  Code,
  firstValue,
} from "../../net/grpc/call.ts";
import type { Account } from "../../net/memory-accounting/accounting.ts";
import { taskQueueOf, SMALL_REQUEST_BYTES } from "../../net/scheduler/task-queue.ts";
import { scheduler } from "../../net/scheduler/scheduler.ts";
import { finish } from "../../store/steps.ts";
import { EtcdError, etcdError } from "../errors.ts";
import type { Method } from "../method.ts";
import type { RequestLimits } from "../request-limits.ts";
import { JsonOutput } from "./json-output.ts";
import { fromJson, JsonSplitter } from "./json.ts";

/** The HTTP status for each gRPC code. */
const HTTP_STATUS = [200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401];
/** The factor by which a JSON request may exceed the gRPC size limit, to allow for base64 and field names. */
const JSON_GROWTH = 2;

/** Adapts a JSON gateway request to the interface of a gRPC call. */
export class GatewayCall implements Call {
  readonly path: string;
  readonly socket: Socket;
  readonly account: Account;
  meter?: CallMeter;
  readonly #method: Method;
  readonly #request: HttpRequest;
  readonly #response: HttpResponse;
  readonly #limits: RequestLimits;
  readonly #splitter = new JsonSplitter();
  readonly #output: JsonOutput;
  #listener: CallListener | undefined;
  #body: "open" | "ended" | "delivered" = "open";
  /**
   * The JSON of a large request that waits to be parsed. It is dropped if the call is cancelled, because the memory
   * accounting then no longer counts it.
   */
  #unparsed = "";
  #hasRequest = false;
  #paused = false;
  /** Whether further requests wait for the connection's next time slice. */
  #yields = false;
  #over = false;

  constructor(method: Method, request: HttpRequest, response: HttpResponse, account: Account, limits: RequestLimits) {
    this.#limits = limits;
    this.path = method.path;
    this.socket = request.socket;
    this.#method = method;
    this.#request = request;
    this.#response = response;
    this.account = account;
    this.#output = new JsonOutput(method, response, account, () => this.#listener?.drained());
  }

  start(handler: CallHandler): void {
    this.#response.setHeader("content-type", "application/json");
    // Turn off buffering in an nginx proxy, which would hold a stream's responses back until its buffer is full.
    if (this.#method.streams) this.#response.setHeader("x-accel-buffering", "no");
    const listener = handler(this);
    this.#listener = listener;
    this.#response.on("close", () => {
      this.#over = true;
      this.#splitter.rest();
      this.#unparsed = "";
      this.meter?.ended(Code.canceled);
      listener.closed();
    });
    // Read the body as latin1, so that `fromJson` can refuse invalid UTF-8. Node's decoder would replace it.
    this.#request.on("data", (chunk) => this.#read(chunk.toString("latin1")));
    this.#request.once("end", () => {
      this.#body = "ended";
      this.#deliverAll();
    });
  }

  get congested(): boolean {
    return this.#output.congested;
  }

  get headers(): Call["headers"] {
    return this.#request.headers;
  }

  metadata(name: string): string | undefined {
    return firstValue(this.#request.headers[name === "authorization" ? name : `grpc-metadata-${name}`]);
  }

  send(...parts: Uint8Array[]): void {
    for (const { length } of parts) this.meter?.sent(length);
    if (this.#over || this.#output.write(parts)) return;
    this.end(
      Code.unavailable,
      "The server had no memory for this response. Read in smaller pages, or give it more memory.",
    );
  }

  beginMessage(length: number): void {
    if (!this.#over) this.#output.beginMessage(length);
  }

  /** Ends the response. An error has the JSON fields of both etcd 3.5 and 3.6, because clients rely on each format. */
  end(code: Code, message = ""): void {
    if (this.#over) return;
    this.meter?.ended(code);
    if (code === Code.ok) return this.#finish("");
    const status = HTTP_STATUS[code] ?? 500;
    if (!this.#output.hasBegun) this.#response.statusCode = status;
    const inStream = { code, message, grpc_code: code, http_code: status, http_status: STATUS_CODES[status] };
    this.#finish(`${JSON.stringify(this.#method.streams ? { error: inStream } : { error: message, code, message })}\n`);
  }

  pause(): void {
    this.#paused = true;
    if (!this.#over) this.#request.pause();
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    if (!this.#yields) this.#request.resume();
    // Deliver buffered requests in a microtask, because the method may call `resume` while it handles a request.
    queueMicrotask(() => this.#deliverAll());
  }

  #finish(text: string): void {
    this.#stopReading();
    this.#output.end(text);
  }

  #stopReading(): void {
    this.#over = true;
    this.#splitter.rest();
    this.#request.resume();
  }

  #read(text: string): void {
    if (this.#over) return;
    this.#splitter.push(text);
    this.#deliverAll();
    if (this.#splitter.length > JSON_GROWTH * this.#limits.messageBytes)
      this.#fail(atLimit("etcdRequestBytes", etcdError("request is too large")));
  }

  /** Delivers requests, and then the end of the body, until the call is paused. */
  #deliverAll(): void {
    while (!this.#paused && !this.#yields && !this.#over) {
      const { length } = this.#splitter;
      if (length > (this.#hasRequest ? 0 : SMALL_REQUEST_BYTES) && !scheduler.hasTime())
        return taskQueueOf(this.socket).defer(this.#yield());
      const json = this.#splitter.next() ?? this.#lastRequest();
      if (json !== null) this.#deliver(json);
      else if (this.#body === "ended") return this.#halfClose();
      else return;
    }
  }

  /** Pauses reading the HTTP body, to let other work run. Returns the function that resumes reading. */
  #yield(): () => void {
    this.#yields = true;
    this.#request.pause();
    return () => {
      this.#yields = false;
      if (!this.#paused) this.#request.resume();
      this.#deliverAll();
    };
  }

  /** Once the body has ended, returns its leftover text as a request, or `{}` for an empty body. Otherwise null. */
  #lastRequest(): string | null {
    if (this.#body !== "ended") return null;
    return this.#splitter.rest().trim() || (this.#hasRequest ? null : "{}");
  }

  #halfClose(): void {
    this.#body = "delivered";
    this.#listener?.halfClosed();
  }

  #deliver(json: string): void {
    // Ignore trailing text. An error would wrongly imply that the first request was not executed.
    if (this.#hasRequest && !this.#method.streams) return;
    this.#hasRequest = true;
    if (this.#method.streams)
      this.#request.countOnly(json.length + this.#splitter.length + this.#request.readableLength);
    const convert = (text: string): ReturnType<typeof fromJson> =>
      fromJson(this.#method.request, text, this.#limits.fields);
    if (json.length <= SMALL_REQUEST_BYTES) return this.#handOver(finish(convert(json)));
    const proceed = this.#yield();
    this.#unparsed = json;
    const parse = (): ReturnType<typeof fromJson> => convert(this.#unparsed);
    parseInSlices(this.socket, null, parse, (outcome) =>
      taskQueueOf(this.socket).defer(() => {
        this.#unparsed = "";
        this.#handOver(outcome);
        proceed();
      }),
    );
  }

  #handOver(outcome: Buffer | Error): void {
    if (this.#over) return;
    if (outcome instanceof Error) this.#fail(outcome instanceof EtcdError ? outcome : etcdError("too many requests"));
    else this.#listener?.message(outcome);
  }

  #fail({ code, message }: EtcdError): void {
    this.end(code, message);
  }
}
