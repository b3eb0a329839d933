import type { IncomingMessage } from "node:http";
import type { FastifyRequest } from "fastify";
import { badRequest } from "../../base/input/checks.ts";

/**
 * Headers that must not be repeated, because Node would keep only the first, or join them into a value that the client
 * never sent.
 */
const SINGLE_HEADERS = ["authorization", "host", "idempotency-key"];

/**
 * Headers that a write must not have. Each asks for a condition, a partial write or a lease, so ignoring it would write
 * what the client did not ask for.
 */
const UNSUPPORTED_HEADERS = [
  "if-match",
  "if-none-match",
  "if-unmodified-since",
  "content-range",
  "synod-mod-revision",
  "synod-lease",
];

/** Throws `SYNOD_ERR_BAD_REQUEST` for headers that are ambiguous, or that change the meaning of a write. */
export function checkHeaders({ method, headers, headersDistinct }: IncomingMessage): void {
  for (const name of SINGLE_HEADERS)
    if ((headersDistinct[name]?.length ?? 0) > 1) throw badRequest(`The request has more than one ${name} header.`);
  if (method === "GET" || method === "HEAD") return;
  for (const name of UNSUPPORTED_HEADERS) {
    if (headers[name] !== undefined)
      throw badRequest(
        `The header ${name} is not supported. Use the parameters prevRevision and lease, or a transaction.`,
      );
  }
  const { "content-encoding": content = "identity", "transfer-encoding": transfer = "chunked" } = headers;
  if (content.toLowerCase() !== "identity" || transfer.toLowerCase() !== "chunked")
    throw badRequest("The member does not decompress bodies. Leave out the header that names the encoding.");
}

export function hasBody({ headers }: IncomingMessage): boolean {
  return Number(headers["content-length"] ?? 0) > 0 || headers["transfer-encoding"] !== undefined;
}

/** Throws `SYNOD_ERR_BAD_REQUEST` if a GET or DELETE has a body, because a condition in it would be ignored. */
export function refuseBody({ method, raw, body }: FastifyRequest): void {
  // For DELETE, check the body itself, because some clients send an empty chunked one. For GET, check the headers,
  // because Fastify does not read its body.
  const isEmpty =
    method === "DELETE" ? body === undefined || (Buffer.isBuffer(body) && body.length === 0) : !hasBody(raw);
  if (!isEmpty) throw badRequest(`${method} takes no body. Pass everything as query parameters.`);
}
