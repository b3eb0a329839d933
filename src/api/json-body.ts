import type { FastifyInstance } from "fastify";
import type { Bytes } from "../client/bytes.ts";
import { leaseFromText } from "../client/lease-text.ts";
import type { LeaseId } from "../state/records.ts";
import { badRequest } from "./request-fields.ts";

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

export type Body = Readonly<Record<string, unknown>>;

/**
 * Makes `app` parse every body as JSON. Its content type may be anything, because `curl --data` labels it as a form. An
 * empty body counts as none.
 */
export function acceptJsonBody(app: FastifyInstance): void {
  ignoreContentType(app);
  app.addContentTypeParser("*", { parseAs: "string" }, (_request, text, done) => {
    try {
      done(null, text === "" ? undefined : JSON.parse(text as string));
    } catch {
      done(badRequest("The body is not valid JSON."));
    }
  });
}

/** Routes all bodies to a single parser for `*`, including those with an invalid or missing content type. */
export function ignoreContentType(app: FastifyInstance): void {
  app.removeAllContentTypeParsers();
  app.addHook("onRequest", (request, _reply, done) => {
    delete request.raw.headers["content-type"];
    done();
  });
}

/** Refuses unknown fields: a misspelled condition must not turn a conditional change into an unconditional one. */
export function readBody(body: unknown, allowed: readonly string[], what = "The body"): Body {
  if (body === undefined || body === null) return {};
  if (typeof body !== "object" || Array.isArray(body)) throw badRequest(`${what} must be a JSON object.`);
  const unknown = Object.keys(body).find((field) => !allowed.includes(field));
  if (unknown !== undefined) {
    const known = allowed.length === 0 ? "It takes no fields" : `Known fields: ${allowed.join(", ")}`;
    throw badRequest(`${what} has an unknown field ${JSON.stringify(unknown.slice(0, 64))}. ${known}.`);
  }
  return body as Body;
}

/** Text, or `{"base64": "…"}` for bytes that are not UTF-8. `what` names the field in errors. */
export function readBytes(value: unknown, what: string): Bytes {
  if (typeof value === "string") return value;
  if (typeof value === "object" && value !== null && !Array.isArray(value)) {
    const { base64 } = readBody(value, ["base64"]);
    if (typeof base64 === "string" && BASE64.test(base64)) return Buffer.from(base64, "base64");
  }
  throw badRequest(`${what} must be a string, or {"base64": "…"}.`);
}

export function readInteger(value: unknown, what: string): number {
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
  throw badRequest(`${what} must be an integer from 0 to 2^53 - 1.`);
}

export function readBoolean(value: unknown, what: string): boolean {
  if (typeof value === "boolean") return value;
  throw badRequest(`${what} must be true or false.`);
}

/** A lease id in hexadecimal, the format used in responses. */
export function readLeaseId(value: unknown, what: string): LeaseId {
  const id = typeof value === "string" ? leaseFromText(value) : null;
  if (id === null) throw badRequest(`${what} must be a lease id: a string of up to 16 hex digits.`);
  return id;
}
