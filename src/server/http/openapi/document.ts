import type { ErrorBody } from "../../../base/errors/synod-error.ts";
import { about, anyObject, boolean, type Check, text, textLike, titled, shape } from "../../../base/input/checks.ts";
import { reference, type Schema } from "../../../base/input/schema.ts";
import { type Route, RAW_BYTES } from "../routes.ts";

const INFO = {
  title: "synod",
  version: "1",
  description:
    "Every member of a cluster serves this API. The limits on keys count bytes of UTF-8, and not characters. A member refuses unknown query parameters and fields. Only synod itself should call the operations with `x-internal`, because any release may change them.",
};

const ACCESS: Readonly<Record<Route["access"], string>> = {
  public: "It needs no credentials.",
  client: "A secure cluster asks for a token.",
  backup: "A secure cluster asks for a token with the permission `backup`, or for the cluster key.",
  archiver: "It needs the permission `backup`, or the cluster key.",
  clusterKey: "If the cluster has a key, the connection must have proved it. The command `synod` does that.",
};

const error = shape<ErrorBody>(
  {
    code: about(
      "Rely on this, and not on the message. A later release may add codes.",
      textLike(/^SYNOD_ERR_[A-Z_]+$/, "an error code"),
    ),
    message: text,
    retryable: about("The same request may succeed later, and it is safe to send it again.", boolean),
    outcomeUnknown: about("The request may have taken effect.", boolean),
    details: anyObject,
  },
  ["details"],
);
const FAILURE = { $ref: "#/components/responses/Failure" };

const json = (schema: Check<unknown>): object => ({ "application/json": { schema } });

/** The route that serves the document about itself and the `others`. */
export function openApiRoute(others: readonly Route[]): Route {
  let document: string | undefined;
  const route: Route = {
    id: "getOpenApi",
    summary: "Read this document",
    method: "GET",
    path: "/v1/openapi.json",
    access: "client",
    responds: anyObject,
    handler: (_input, _request, reply) => {
      document ??= JSON.stringify(openApiDocument([...others, route]));
      void reply.type("application/json").send(document);
    },
  };
  return route;
}

/** Describes the routes in OpenAPI 3.1. Throws if one of their checks has no schema. */
export function openApiDocument(routes: readonly Route[]): object {
  const paths: Record<string, Record<string, unknown>> = {};
  const schemas: Record<string, unknown> = {};
  for (const route of routes) {
    const path = route.path.replace("*", ":key").replaceAll(/:(\w+)/g, "{$1}");
    (paths[path] ??= {})[route.method.toLowerCase()] = resolve(operationOf(route), schemas, route.id);
  }
  const responses = { Failure: { description: "An error.", content: json(titled("ErrorBody", error)) } };
  const components = {
    securitySchemes: { token: { type: "http", scheme: "bearer" } },
    responses: resolve(responses, schemas, "responses"),
    schemas,
  };
  return { openapi: "3.1.0", info: INFO, security: [{}, { token: [] }], paths, components };
}

function operationOf(route: Route): object {
  const { id, summary, method, access, head, params, query, headers, body, bodyIsOptional, responds } = route;
  const parameters = [
    ...parametersIn("path", params, Object.keys(params ?? {})),
    ...parametersIn("query", query, route.requiredQuery),
    ...parametersIn("header", headers),
  ];
  const successes =
    typeof responds === "function" ? { 200: { description: "Done.", content: json(responds) } } : responds;
  return {
    operationId: id,
    summary: route.internal ? `Internal: ${summary}` : summary,
    ...(route.internal && { "x-internal": true }),
    description: `${ACCESS[access]}${head ? " The route also answers HEAD." : ""}`,
    ...(access === "public" && { security: [] }),
    ...(parameters.length > 0 && { parameters }),
    ...(body !== undefined && { requestBody: { required: !bodyIsOptional, content: json(body) } }),
    ...(method === "PUT" && { requestBody: { content: RAW_BYTES } }),
    responses: { ...successes, "4XX": FAILURE, "5XX": FAILURE },
  };
}

function parametersIn(place: string, checks: Route["query"] = {}, required: readonly string[] = []): object[] {
  return Object.entries(checks).map(([name, check]) => {
    const { description, ...schema } = schemaOf(check, name);
    return { name, in: place, ...(required.includes(name) && { required: true }), description, schema };
  });
}

/** Replaces each check with its schema, and moves each schema with a title into `schemas`. */
function resolve(part: unknown, schemas: Record<string, unknown>, path: string): unknown {
  if (typeof part === "function") return resolve(schemaOf(part as Check<unknown>, path), schemas, path);
  if (typeof part !== "object" || part === null) return part;
  if (Array.isArray(part)) return part.map((item) => resolve(item, schemas, path));
  const fields = Object.entries(part).map(([name, field]) => [name, resolve(field, schemas, `${path}.${name}`)]);
  const { title } = part as Schema;
  if (typeof title !== "string") return Object.fromEntries(fields);
  schemas[title] = Object.fromEntries(fields);
  return reference(title);
}

function schemaOf({ schema }: Check<unknown>, path: string): Schema {
  if (schema === undefined) throw new Error(`The check of ${path} has no schema. Give it one with \`described\`.`);
  return schema;
}
