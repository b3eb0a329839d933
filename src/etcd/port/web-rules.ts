import { TLSSocket } from "node:tls";
import type { HttpRequest } from "../../net/grpc/http-messages.ts";
import { splitList } from "./listeners.ts";

/** etcd's `--cors` and `--host-whitelist`. Each is a comma-separated list, in which `*` allows all. */
export interface WebOptions {
  /** The origins of the web pages that may use the port. Default: none. */
  readonly etcdCors?: string;
  /** The host names that requests without TLS may use. Default: all. */
  readonly etcdHostWhitelist?: string;
}

/**
 * Checks the `Origin` and `Host` headers, so that a hostile web page cannot use the JSON gateway. Browsers send
 * `Origin` with every POST, even after DNS rebinding, and only a POST reaches data. So `Host` needs restricting only if
 * all origins are allowed.
 */
export class WebRules {
  readonly #origins: readonly string[];
  readonly #hosts: readonly string[];

  constructor({ etcdCors, etcdHostWhitelist = "*" }: WebOptions) {
    this.#origins = splitList(etcdCors);
    this.#hosts = splitList(etcdHostWhitelist);
  }

  allowsHost({ socket, headers: { host = "" } }: HttpRequest): boolean {
    if (socket instanceof TLSSocket || this.#hosts.includes("*")) return true;
    return this.#hosts.includes(host.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1"));
  }

  /** The CORS headers for the response. Null if the request comes from a page that is not allowed. */
  headersFor({ headers: { origin } }: HttpRequest): Record<string, string> | null {
    const allowed = this.#origins.find((each) => each === "*" || each === origin);
    if (allowed === undefined) return origin === undefined ? {} : null;
    return {
      "access-control-allow-origin": allowed,
      "access-control-allow-methods": "POST, GET, OPTIONS, PUT, DELETE",
      "access-control-allow-headers": "accept, content-type, authorization",
    };
  }
}
