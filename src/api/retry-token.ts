import type { FastifyRequest } from "fastify";
import { badRequest } from "../input/checks.ts";
import type { RetryToken } from "../state/commands.ts";
import { MAX_IDEMPOTENCY_KEY_BYTES } from "../state/limits.ts";

const HEADER_TEXT = /^[\x20-\x7e]+$/;

/** The retry token of a write, from its `Idempotency-Key` header. */
export function readRetryToken(request: FastifyRequest): RetryToken {
  const key = request.headers["idempotency-key"] as string | undefined;
  if (key === undefined) return { kind: "none" };
  if (key.length > MAX_IDEMPOTENCY_KEY_BYTES || !HEADER_TEXT.test(key)) {
    throw badRequest(`Idempotency-Key must be 1 to ${MAX_IDEMPOTENCY_KEY_BYTES} printable ASCII characters.`);
  }
  return { kind: "key", key };
}
