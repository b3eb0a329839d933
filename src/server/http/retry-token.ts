import type { FastifyRequest } from "fastify";
import { badRequest } from "../../base/input/checks.ts";
import type { RetryToken } from "../../state/commands.ts";
import { MAX_IDEMPOTENCY_KEY_BYTES } from "../../state/limits.ts";

/** Whether a header can carry this idempotency key. HTTP would drop a space at either end. */
export function isIdempotencyKey(key: string): boolean {
  return key.length <= MAX_IDEMPOTENCY_KEY_BYTES && /^[\x20-\x7e]+$/.test(key) && key.trim() === key;
}

/** The retry token of a write, from its `Idempotency-Key` header. */
export function readRetryToken(request: FastifyRequest): RetryToken {
  const key = request.headers["idempotency-key"] as string | undefined;
  if (key === undefined) return { kind: "none" };
  if (!isIdempotencyKey(key)) {
    throw badRequest(`Idempotency-Key must be 1 to ${MAX_IDEMPOTENCY_KEY_BYTES} printable ASCII characters.`);
  }
  return { kind: "key", key };
}
