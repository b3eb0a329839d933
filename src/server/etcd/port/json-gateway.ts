import type { ServerResponse } from "node:http";
import { type CallHandler, Code } from "../../grpc/call.ts";
import type { CountedRequest } from "../../../base/ledger/http-messages.ts";
import type { Account } from "../../../base/ledger/ledger.ts";
import { etcdError } from "../errors.ts";
import type { EtcdMember } from "../etcd-member.ts";
import { METHODS } from "../router.ts";
import { GatewayCall } from "./gateway-call.ts";
import type { Listener } from "./listeners.ts";
import { json, type Page, PAGES } from "./pages.ts";

const BY_PATH = new Map(METHODS.map((method) => [method.gatewayPath, method]));
/** Older clients use other prefixes, and expect the lease methods under `kv/`. */
const METHOD_PATH = /^\/v3(?:beta|alpha)?\/(?:kv\/(?=lease\/))?(.+)$/;

/** Serves HTTP/1.1 on the etcd port: the JSON gateway and etcd's health checks. */
export class JsonGateway {
  readonly #member: EtcdMember;
  readonly #handler: CallHandler;
  readonly #calls = new Set<GatewayCall>();
  #draining = false;

  constructor(member: EtcdMember, handler: CallHandler) {
    this.#member = member;
    this.#handler = handler;
  }

  serve(request: CountedRequest, response: ServerResponse, account: Account, { serves }: Listener): void {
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
    if (method === undefined || serves === "grpc" || serves === "metrics")
      return send(json(404, { code: Code.notFound, message: "Not Found" }));
    if (request.method !== "POST") return send(json(501, { code: Code.unimplemented, message: "Method Not Allowed" }));
    const call = new GatewayCall(method, request, response, account, this.#member.host.limits);
    this.#calls.add(call);
    response.once("close", () => this.#calls.delete(call));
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
}
