import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { CLUSTER_HEADER } from "../../api/other-cluster.ts";
import { badRequest, type Check } from "../../base/input/checks.ts";
import type { Schema } from "../../base/input/schema.ts";
import type { AdmittedClient, Need } from "../gate/access-control.ts";
import { refuseCluster } from "./named-cluster.ts";
import { keyOfUrl, queryOf } from "./request-fields.ts";
import { checkHeaders, refuseBody } from "./request-rules.ts";

type AnyFields = Record<string, unknown>;
type Checks = Readonly<Record<string, Check<unknown>>>;

/** The values of the parameters that a request has. */
export type Given<Declared> = { [Name in keyof Declared]?: Declared[Name] extends Check<infer T> ? T : never };

export const RAW_BYTES = { "application/octet-stream": { schema: { type: "string", format: "binary" } } };

/** A response that is not plain JSON with the status 200, as OpenAPI describes it. */
export interface OtherResponse {
  readonly description: string;
  readonly content?: Readonly<Record<string, { readonly schema?: Schema | Check<unknown> }>>;
  readonly headers?: Readonly<Record<string, { readonly schema: Check<unknown>; readonly required?: true }>>;
}

/**
 * One route of the HTTP API. Its checks read each request, and they also describe it in the OpenAPI document. Each
 * `…-routes.ts` file lists the routes for one resource; `server.ts` lists the resources.
 */
export interface Route<Params = Checks, Query = Checks, Headers = Checks, Body = unknown> {
  /** Generated clients use this as the name of a method. */
  readonly id: string;
  readonly summary: string;
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  /** A final `*` is the parameter `key`, which may contain slashes. */
  readonly path: string;
  /** A `public` route needs neither TLS nor credentials, and has no `request.client`. */
  readonly access: "public" | Need;
  /** Set on routes that only synod's own parts call. The reference leaves them out. */
  readonly internal?: true;
  /** Set on routes that must respond even if clients have reached their connection limit. */
  readonly probe?: true;
  /** Set on GET routes that answer HEAD as well. */
  readonly head?: true;
  readonly params?: Params;
  /** All other query parameters are refused, unless the route is `public`. */
  readonly query?: Query;
  /** The query parameters that the handler cannot do without. The OpenAPI document marks them as required. */
  readonly requiredQuery?: readonly string[];
  readonly headers?: Headers;
  /** The JSON body of a POST. The body of a PUT is a value, which the handler finds in the request. */
  readonly body?: Check<Body>;
  /** If set, a missing body counts as `{}`. */
  readonly bodyIsOptional?: true;
  /** The largest body in bytes; fastify's default is 1 MiB. */
  readonly bodyLimit?: number;
  /** The JSON of a success, or the responses by their status. Errors need no entry. */
  readonly responds: Check<unknown> | Readonly<Record<number, OtherResponse>>;
  /** The return value is sent as JSON, unless the handler responds through `reply` itself. */
  readonly handler: (
    input: NoInfer<Required<Given<Params>> & Given<Query & Headers> & { readonly body: Body }>,
    request: FastifyRequest,
    reply: FastifyReply,
  ) => unknown;
}

declare module "fastify" {
  interface FastifyContextConfig {
    readonly id?: string;
    readonly probe?: boolean;
    readonly access?: Route["access"];
  }
  interface FastifyRequest {
    /** Handlers must access keys only through this client's service. */
    client: AdmittedClient;
  }
}

/** Gives the handler's input the types of the checks. */
export function route<Params, Query, Headers, Body>(typed: Route<Params, Query, Headers, Body>): Route {
  return typed as unknown as Route;
}

/** The ids of the routes that members call on each other to bootstrap or join a cluster, and those of the probes. */
export const PEER_ROUTES: ReadonlySet<string> = new Set([
  "getLiveness",
  "getReadiness",
  "getStatus",
  "getIdentity",
  "listMembers",
  "bootstrap",
]);

export function addRoutes(app: FastifyInstance, routes: readonly Route[]): void {
  for (const route of routes) {
    const { id, method, path, access, head = false, probe = false, bodyLimit, handler } = route;
    app.route({
      method,
      url: path,
      handler: (request, reply) => {
        checkHeaders(request.raw);
        if (access !== "public") nameCluster(request, reply);
        if (method === "GET" || method === "DELETE") refuseBody(request);
        return handler({ ...parametersOf(route, request), body: bodyOf(route, request) }, request, reply);
      },
      config: { id, probe, access },
      ...(head ? { exposeHeadRoute: true } : {}),
      ...(bodyLimit === undefined ? {} : { bodyLimit }),
    });
  }
}

/**
 * Names this member's cluster in the response, and refuses a request that is meant for another cluster. It runs right
 * before the handler, because a member can join a cluster while the body arrives.
 */
function nameCluster({ raw, client }: FastifyRequest, reply: FastifyReply): void {
  const { cluster } = client.service.identity();
  if (cluster !== null) void reply.header(CLUSTER_HEADER, cluster);
  const refusal = refuseCluster(raw, cluster);
  if (refusal !== null) throw refusal;
}

function parametersOf(
  { path, access, params = {}, query = {}, headers = {} }: Route,
  request: FastifyRequest,
): AnyFields {
  // Ignore the query of a public route, because load balancers add parameters to their probes. Other routes refuse
  // unknown parameters, so that a typo cannot drop a write's condition.
  const input = access === "public" ? {} : queryOf(request.url, query);
  const inPath = path.endsWith("*") ? { key: keyOfUrl(request.url, path.slice(0, -1)) } : request.params;
  for (const [name, check] of Object.entries(params))
    input[name] = check((inPath as AnyFields)[name], `The ${name} in the path`);
  for (const [name, check] of Object.entries(headers)) {
    const value = request.headers[name.toLowerCase()];
    if (value !== undefined) input[name] = check(value, name);
  }
  return input;
}

function bodyOf({ body: check, bodyIsOptional }: Route, request: FastifyRequest): unknown {
  if (check === undefined) return undefined;
  const { body } = request;
  // Drop the parsed body early, because only its text is charged to the account, and its objects are far larger.
  request.body = undefined;
  // Refuse an empty body, as from `curl --data "$UNSET"`. Taken as `{}`, it would succeed as an empty transaction.
  if (body === undefined && !bodyIsOptional) throw badRequest("This request needs a JSON body.");
  return check(body === undefined ? {} : body, "");
}
