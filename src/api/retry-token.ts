import type { FastifyRequest } from "fastify";
import type { RetryToken } from "../state/commands.ts";
import { MAX_IDEMPOTENCY_KEY_BYTES } from "../state/limits.ts";
import { badRequest } from "./request-fields.ts";

const HEADER_TEXT = /^[\x20-\x7e]+$/;

/**
 * The retry token of a write, from its `Idempotency-Key` header. Refuses a repeated header: Node would join the two
 * values into a key that the client never sent.
 */
export function readRetryToken(request: FastifyRequest): RetryToken {
  const [key, second] = request.raw.headersDistinct["idempotency-key"] ?? [];
  if (second !== undefined) throw badRequest("The request has more than one Idempotency-Key header.");
  if (key === undefined) return { kind: "none" };
  if (key.length > MAX_IDEMPOTENCY_KEY_BYTES || !HEADER_TEXT.test(key)) {
    throw badRequest(`Idempotency-Key must be 1 to ${MAX_IDEMPOTENCY_KEY_BYTES} printable ASCII characters.`);
  }
  return { kind: "key", key };
}
