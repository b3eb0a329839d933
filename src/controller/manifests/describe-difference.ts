import type { Difference } from "./subset.ts";

/** Longer values are truncated in messages. This is enough for an image reference with a digest. */
const MAX_VALUE_CHARS = 120;

/** Formats a difference as the live value followed by the desired one, such as "spec.replicas 3 → 5". */
export function describeDifference({ path, live, desired }: Difference): string {
  const [before, after] = [valueText(live), valueText(desired)];
  if (live === undefined || live === null) return after === null ? `${path} added` : `${path} ${after}`;
  return before === null || after === null ? path : `${path} ${before} → ${after}`;
}

/** A scalar as text for a message, truncated if it is long. Null for objects, lists and missing values. */
function valueText(value: unknown): string | null {
  if (typeof value === "object" || value === undefined) return null;
  const text = String(value);
  return text.length > MAX_VALUE_CHARS ? `${text.slice(0, MAX_VALUE_CHARS - 1)}…` : text;
}
