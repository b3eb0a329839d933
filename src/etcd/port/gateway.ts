import type { IncomingMessage, ServerResponse } from "node:http";
import { type CallHandler, Code } from "../../grpc/call.ts";
import { etcdError } from "../errors.ts";
import type { EtcdMember } from "../etcd-member.ts";
import { METHODS } from "../methods.ts";
import { GatewayCall } from "./gateway-call.ts";
import { json, type Page, PAGES } from "./pages.ts";

const BY_PATH = new Map(METHODS.map((method) => [method.gatewayPath, method]));
/** Older clients use other prefixes, and expect the lease methods under `kv/`. */
const METHOD_PATH = /^\/v3(?:beta|alpha)?\/(?:kv\/(?=lease\/))?(.+)$/;

export interface GatewayOptions {
  /** The memory limit for unfinished requests and unread responses, in bytes. */
  readonly maxBufferedBytes: number;
}

/** Serves HTTP/1.1 on the etcd port: the JSON gateway and etcd's health checks. */
export class Gateway {
  readonly #member: EtcdMember;
  readonly #handler: CallHandler;
  readonly #options: GatewayOptions;
  /** The open calls, with the bytes that each held when it was last measured. */
  readonly #calls = new Map<GatewayCall, number>();
  #bytes = 0;
  #draining = false;

  constructor(member: EtcdMember, handler: CallHandler, options: GatewayOptions) {
    this.#member = member;
    this.#handler = handler;
    this.#options = options;
  }

  serve(request: IncomingMessage, response: ServerResponse): void {
    const send = ({ status, type, text }: Page): void =>
      void response.writeHead(status, { "content-type": type, "content-length": Buffer.byteLength(text) }).end(text);
    if (this.#draining) {
      const { code, message } = etcdError("server stopped");
      response.setHeader("connection", "close");
      return send(json(503, { error: message, code, message }));
    }
    // Web pages must not use this API. Browsers send `Origin` with every POST, even after DNS rebinding, and only
    // a POST reaches data. So any host name is safe here.
    if (request.headers.origin !== undefined)
      return send(json(403, { code: Code.permissionDenied, message: "Web pages may not use etcd's API." }));
    const [path = "", query] = (request.url ?? "").split("?");
    const page = PAGES.get(path);
    if (page !== undefined)
      return void page(this.#member, new URLSearchParams(query)).then(send, () => response.destroy());
    const method = BY_PATH.get(METHOD_PATH.exec(path)?.[1] ?? "");
    if (method === undefined) return send(json(404, { code: Code.notFound, message: "Not Found" }));
    if (request.method !== "POST") return send(json(501, { code: Code.unimplemented, message: "Method Not Allowed" }));
    const call: GatewayCall = new GatewayCall(method, request, response, () => this.#grew(call));
    this.#calls.set(call, 0);
    response.once("close", () => this.#forget(call));
    call.start(this.#handler);
  }

  /** Refuses all further requests. */
  drain(): void {
    this.#draining = true;
  }

  /** Ends all calls, so that their clients fail over to another member. */
  close(): void {
    const { code, message } = etcdError("server stopped");
    for (const call of this.#calls.keys()) call.end(code, message);
  }

  /** When memory is over the limit, disconnects other calls, starting with those that hold the most. */
  #grew(call: GatewayCall): void {
    this.#measure(call);
    if (this.#bytes <= this.#options.maxBufferedBytes) return;
    for (const each of this.#calls.keys()) this.#measure(each);
    for (const [other, bytes] of [...this.#calls].sort((a, b) => b[1] - a[1])) {
      if (this.#bytes <= this.#options.maxBufferedBytes || bytes === 0) return;
      if (other === call) continue;
      this.#forget(other);
      other.socket.destroy();
    }
  }

  #measure(call: GatewayCall): void {
    const before = this.#calls.get(call);
    if (before === undefined) return;
    // One large response must not use up the whole budget.
    const bytes = Math.min(call.bufferedBytes, Math.floor(this.#options.maxBufferedBytes / 2));
    this.#bytes += bytes - before;
    this.#calls.set(call, bytes);
  }

  #forget(call: GatewayCall): void {
    this.#bytes -= this.#calls.get(call) ?? 0;
    this.#calls.delete(call);
  }
}
