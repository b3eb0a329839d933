// Checks for the parameters in URLs and headers. Each gets a string with one character for each byte.
import { isUtf8 } from "node:buffer";
import { keyOf } from "../../api/bytes.ts";
import { decodeBase64 } from "../../base/input/base64.ts";
import { about, type Check, described, integer, mapped, oneOf, text, wrong } from "../../base/input/checks.ts";
import { MAX_KEY_BYTES } from "../../store/limits.ts";
import { readWithClusterId } from "./named-cluster.ts";

const DECIMAL = /^(0|[1-9][0-9]{0,15})$/;

/** A decimal number without leading zeros, which `check` accepts. */
export function decimal(check = integer): Check<number> {
  return described({ ...check.schema }, (value, path) => {
    if (DECIMAL.test(value as string) && Number.isSafeInteger(Number(value))) return check(Number(value), path);
    throw wrong(path, "must be a decimal number from 0 to 2^53 - 1");
  });
}

export const flag = described(
  { type: "boolean" },
  mapped(oneOf("true", "false"), (word) => word === "true"),
);

// Reads a parameter as bytes. They are copied out of Buffer's shared pool, because a watch keeps them for long.
export const anyBytes = mapped(text, (bytes): Uint8Array => new Uint8Array(Buffer.from(bytes, "latin1")));

/** Accepts only UTF-8, because a key or prefix in another encoding, such as Latin-1, would silently match nothing. */
export const utf8Bytes = mapped(anyBytes, (bytes, path) => {
  if (isUtf8(bytes)) return bytes;
  throw wrong(`The ${path}`, "must be percent-encoded UTF-8. For binary keys, use a transaction or the client");
});

export function keyIn(bytes: Check<Uint8Array>): Check<Uint8Array> {
  return described({ ...bytes.schema, minLength: 1, maxLength: MAX_KEY_BYTES }, mapped(bytes, keyOf));
}

/** A parsed cursor from `cursorsIn`: the last key of a page, the end of its range, and the revision of the list. */
export interface PageCursor {
  readonly after: Uint8Array;
  readonly end: Uint8Array;
  readonly revision: number;
}

export const pageCursor = readWithClusterId(
  "[0-9]{1,16}~[A-Za-z0-9_-]{2,}~[A-Za-z0-9_-]{2,}~",
  (value, path): PageCursor => {
    const [, revision, first = "", second = ""] = /^(\d{1,16})~([\w-]+)~([\w-]+)~$/.exec(value as string) ?? [];
    const [after, end] = [decodeBase64(first, "base64url"), decodeBase64(second, "base64url")];
    if (!after?.length || !end?.length) throw wrong(path, "must be the cursor from an earlier response");
    return { after, end, revision: decimal()(revision, path) };
  },
);

export const consistency = about(
  "`local` reads this member's own copy, which is faster and can be stale. Default: `linearizable`.",
  oneOf("linearizable", "local"),
);

export const RESUME_HEADER = { "Last-Event-ID": about("Resumes after the event with this id.", decimal()) };
