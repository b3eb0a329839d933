import { type CallHandler, Code } from "../../net/grpc/call.ts";
import type { HttpRequest, HttpResponse } from "../../net/grpc/http-messages.ts";
import type { Account } from "../../net/memory-accounting/accounting.ts";
import { taskQueueOf } from "../../net/scheduler/task-queue.ts";
import { etcdError } from "../errors.ts";
import type { EtcdMember } from "../etcd-member.ts";
import { METHODS } from "../router.ts";
import { GatewayCall } from "./gateway-call.ts";
import type { Listener } from "./listeners.ts";
import { json, type Page, PAGES } from "./status-pages.ts";
import { type WebOptions, WebRules } from "./web-rules.ts";

const BY_PATH = new Map(METHODS.map((method) => [method.gatewayPath, method]));
/**
 * Extracts the method from a path such as `/v3/kv/put`. Older clients use `/v3beta` or `/v3alpha`, and expect the lease
 * methods under `kv/`.
 */
const METHOD_PATH = /^\/v3(?:beta|alpha)?\/(?:kv\/(?=lease\/))?(.+)$/;

const NOT_FOUND = json(404, { code: Code.notFound, message: "Not Found" });
const ONLY_GRPC = json(404, { code: Code.notFound, message: "This port serves only gRPC. Use the HTTP port." });
const WRONG_HOST = json(421, { code: Code.permissionDenied, message: "This host name is not in --host-whitelist." });
const WRONG_ORIGIN = json(403, { code: Code.permissionDenied, message: "This web page may not use etcd's API." });
const WRONG_METHOD = { code: Code.unimplemented, message: "Method Not Allowed" };

export interface GatewayOptions extends WebOptions {
  /** If false, the JSON gateway is off, and HTTP clients get only pages such as `/health` and `/version`. */
  readonly etcdGateway?: boolean;
}

/** Serves all but gRPC on the etcd port, over HTTP/1.1 and HTTP/2 alike: the JSON gateway and etcd's pages. */
export class JsonGateway {
  readonly #member: EtcdMember;
  readonly #handler: CallHandler;
  readonly #rules: WebRules;
  readonly #servesApi: boolean;
  readonly #calls = new Set<GatewayCall>();
  #draining = false;

  constructor(member: EtcdMember, handler: CallHandler, options: GatewayOptions) {
    this.#member = member;
    this.#handler = handler;
    this.#rules = new WebRules(options);
    this.#servesApi = options.etcdGateway !== false;
  }

  serve(request: HttpRequest, response: HttpResponse, account: Account, { serves }: Listener): void {
    const early = this.#answerEarly(request, response, serves);
    if (early !== null) return send(response, early);
    const [path = "", query] = (request.url ?? "").split("?");
    const page = serves === "metrics" && path === "/version" ? undefined : PAGES.get(path);
    if (page !== undefined) return servePage(response, () => page(this.#member, new URLSearchParams(query)));
    const method = BY_PATH.get(METHOD_PATH.exec(path)?.[1] ?? "");
    if (method === undefined || serves === "metrics" || !this.#servesApi) return send(response, NOT_FOUND);
    if (request.method !== "POST") return send(response, json(501, WRONG_METHOD));
    const call = new GatewayCall(method, request, response, account, this.#member.host.limits);
    this.#calls.add(call);
    response.on("close", () => this.#calls.delete(call));
    call.start(this.#handler);
  }

  /** Refuses all further requests. */
  drain(): void {
    this.#draining = true;
  }

  /** Ends all calls, so that their clients fail over to another member. */
  close(): void {
    const { code, message } = etcdError("server stopped");
    for (const call of this.#calls) call.end(code, message);
  }

  /** Returns a response that applies whatever the path, such as 503 during a shutdown. Null if there is none. */
  #answerEarly(request: HttpRequest, response: HttpResponse, serves: Listener["serves"]): Page | null {
    if (this.#draining) {
      const { code, message } = etcdError("server stopped");
      // Tell an HTTP/1.1 client to disconnect. A draining HTTP/2 connection refuses new streams before they get here.
      response.setHeader("connection", "close");
      return json(503, { error: message, code, message });
    }
    if (serves === "grpc") return ONLY_GRPC;
    if (serves === "metrics") return null;
    if (!this.#rules.allowsHost(request)) return WRONG_HOST;
    const headers = this.#rules.headersFor(request);
    if (headers === null) return WRONG_ORIGIN;
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
    return request.method === "OPTIONS" ? { status: 200, type: "text/plain", text: "" } : null;
  }
}

function servePage(response: HttpResponse, render: () => Promise<Page>): void {
  if (response.req.method !== "GET" && response.req.method !== "HEAD") {
    response.setHeader("allow", "GET");
    return send(response, json(405, WRONG_METHOD));
  }
  render().then(
    // Send in the connection's time slice, because thousands of requests can be waiting for one scrape of metrics.
    (page) => taskQueueOf(response.req.socket).defer(() => send(response, page)),
    () => response.destroy(),
  );
}

function send(response: HttpResponse, { status, type, text }: Page): void {
  if (response.destroyed) return;
  response.statusCode = status;
  response.setHeader("content-type", type);
  response.setHeader("content-length", `${Buffer.byteLength(text)}`);
  response.end(text);
}
