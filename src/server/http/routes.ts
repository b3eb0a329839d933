import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import type { Caller, Need } from "../gate/access-control.ts";
import { QueryParameters } from "./request-fields.ts";
import { checkHeaders, refuseBody } from "./request-rules.ts";

/**
 * One route of the HTTP API. Each `…-routes.ts` file lists the routes for one resource; `server.ts` lists the
 * resources.
 */
export interface Route {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly path: string;
  /** A `public` route needs neither TLS nor an identity, and has no `request.caller`. */
  readonly access: "public" | Need;
  /** Set on routes that must respond even if clients have reached their connection limit. */
  readonly probe?: true;
  /** Set on GET routes that answer HEAD as well. */
  readonly head?: true;
  /** The query parameters that the route takes. All others are refused, unless the route is `public`. */
  readonly query?: readonly string[];
  /** Only PUT and POST take a body. The largest body in bytes; fastify's default is 1 MiB. */
  readonly bodyLimit?: number;
  /** The return value is sent as JSON, unless the handler responds through `reply` itself. */
  readonly handler: (request: FastifyRequest, reply: FastifyReply, parameters: QueryParameters) => unknown;
}

declare module "fastify" {
  interface FastifyContextConfig {
    readonly probe?: boolean;
    readonly access?: Route["access"];
  }
  interface FastifyRequest {
    /** Handlers must access keys only through this caller's service. */
    caller: Caller;
  }
}

export function addRoutes(app: FastifyInstance, routes: readonly Route[]): void {
  for (const { method, path, access, query = [], head = false, probe = false, bodyLimit, handler } of routes) {
    app.route({
      method,
      url: path,
      handler: (request, reply) => {
        checkHeaders(request.raw);
        if (method === "GET" || method === "DELETE") refuseBody(request);
        // Load balancers add parameters to their probes, and a public route has no condition that a typo could drop.
        const url = access === "public" ? "" : (request.raw.url ?? "");
        return handler(request, reply, new QueryParameters(url, query));
      },
      config: { probe, access },
      ...(head ? { exposeHeadRoute: true } : {}),
      ...(bodyLimit === undefined ? {} : { bodyLimit }),
    });
  }
}
