import { about, mapped, textLike } from "../../base/input/checks.ts";
import { MAX_IDEMPOTENCY_KEY_BYTES } from "../../store/limits.ts";

/** An idempotency key is printable ASCII. It cannot begin or end with a space, because HTTP would drop that. */
const PATTERN = new RegExp(`^[!-~]([ -~]{0,${MAX_IDEMPOTENCY_KEY_BYTES - 2}}[!-~])?$`);

/** Whether a header can carry this idempotency key. */
export function isIdempotencyKey(key: string): boolean {
  return PATTERN.test(key);
}

/** The header that gives a write its retry token. */
export const RETRY_HEADER = {
  "Idempotency-Key": about(
    "Makes the request safe to send again: a repeat gets the first response.",
    mapped(
      textLike(PATTERN, `1 to ${MAX_IDEMPOTENCY_KEY_BYTES} printable ASCII characters`),
      (key) => ({ kind: "key", key }) as const,
    ),
  ),
};
