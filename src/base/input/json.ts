import { parse } from "@humanwhocodes/momoa";
import { atLimit } from "../limit-reached.ts";
import { LIMITS } from "../limits.ts";
import { badRequest, type Check } from "./checks.ts";

/**
 * The most objects, lists, colons and commas that one JSON document may have. Millions of empty objects would take
 * hundreds of megabytes (rule 26, bounded work).
 */
export const MAX_JSON_PARTS = LIMITS.jsonParts.value;

const MAX_SEARCHED_LENGTH = 64 * 1024;
/** The search for a mistake takes about a second for each MiB, which a member must not spend on a request. */
const MAX_LOCATED_LENGTH = { request: 4 * 1024, file: 8 * 1024 * 1024 };
const [BACKSLASH, QUOTE, COLON, COMMA, BRACE, BRACKET] = Buffer.from('\\":,{[');

export interface JsonOptions {
  /** Default: `MAX_JSON_PARTS`. */
  readonly maxParts?: number;
  /** The line of a user's file in which the text begins. Without it, a mistake in a long text may get no position. */
  readonly firstLine?: number;
  /** The second argument of `JSON.parse`. `source` is the text of a value that is no object and no list. */
  readonly reviver?: (name: string, value: unknown, context?: { readonly source?: string }) => unknown;
}

/**
 * `JSON.parse`, but it refuses a text with too many parts or a repeated field, and skips the byte order mark that tools
 * on Windows write. Throws `SYNOD_ERR_BAD_REQUEST`, whose message quotes no value.
 */
export function parseJson(json: string | Buffer, options: JsonOptions = {}): unknown {
  const { maxParts = MAX_JSON_PARTS, firstLine, reviver } = options;
  const written = fieldsInText(typeof json === "string" ? Buffer.from(json) : json, maxParts);
  let value: unknown;
  try {
    value = JSON.parse(json.toString().replace(/^\ufeff/, ""), reviver);
  } catch (error) {
    // `JSON.parse` calls a reviver recursively, so deep nesting overflows the stack.
    if (error instanceof RangeError) throw badRequest("The JSON is nested too deeply.");
    if (!(error instanceof SyntaxError)) throw error;
    // Report only the position, because the parsers' messages can quote JSON that holds a secret.
    const { line, column } = positionOf(error, json.toString(), MAX_LOCATED_LENGTH[firstLine ? "file" : "request"]);
    throw badRequest(
      `The JSON is malformed${line ? ` at line ${(firstLine ?? 1) + line - 1}, column ${column}` : ""}.`,
    );
  }
  // Refuse duplicate fields, because `JSON.parse` silently drops the first, which could be the condition of a write.
  if (fieldsInValue(value) < written) throw badRequest(`The JSON has ${repeatedField(json)} twice in one object.`);
  return value;
}

/** V8 gives no position for an unexpected token, as after a trailing comma. A slower parser then finds it. */
function positionOf(
  { message }: SyntaxError,
  text: string,
  maxLength: number,
): Partial<Record<"line" | "column", number>> {
  const [, line, column] = /\(line (\d+) column (\d+)\)$/.exec(message) ?? [];
  if (line !== undefined) return { line: Number(line), column: Number(column) };
  try {
    if (text.length <= maxLength) parse(text);
    return {};
  } catch (error) {
    return error as object;
  }
}

/** Like `parseJson` with a check, for a caller that needs no reason. Null if the text is malformed or refused. */
export function tryJson<T>(check: Check<T>, text: string): T | null {
  try {
    return check(parseJson(text), "");
  } catch {
    return null;
  }
}

/** Counts the colons outside of strings. Throws if the text has more than `maxParts` parts. */
function fieldsInText(text: Buffer, maxParts: number): number {
  let [fields, parts, isInString] = [0, 0, false];
  for (let at = 0; at < text.length; at++) {
    const byte = text[at];
    if (byte === BACKSLASH) at++;
    else if (byte === QUOTE) isInString = !isInString;
    else if (!isInString && (byte === COLON || byte === COMMA || byte === BRACE || byte === BRACKET)) {
      if (byte === COLON) fields++;
      if (++parts > maxParts)
        throw atLimit("jsonParts", badRequest(`The JSON has more than ${maxParts} parts. Split the request.`));
    }
  }
  return fields;
}

/** Counts the fields of all objects in a document. It avoids recursion, because nesting can exceed the stack. */
function fieldsInValue(document: unknown): number {
  let fields = 0;
  const values = [document];
  for (const value of values) {
    if (typeof value !== "object" || value === null) continue;
    const inner = Array.isArray(value) ? value : Object.values(value);
    if (inner !== value) fields += inner.length;
    for (const each of inner) if (typeof each === "object") values.push(each);
  }
  return fields;
}

/** Names the repeated field of valid JSON for an error, unless the text is so long that the search would be slow. */
function repeatedField(json: string | Buffer): string {
  const text = json.length > MAX_SEARCHED_LENGTH ? "" : json.toString();
  const open: Set<string>[] = [];
  for (const [token, name = "", colon] of text.matchAll(/("(?:[^"\\]|\\.)*")(\s*:)?|[{}]/gs)) {
    if (token === "{") open.push(new Set());
    else if (token === "}") open.pop();
    else if (colon !== undefined && open.at(-1)?.has(name) === true) return `the field ${name.slice(0, 64)}`;
    else if (colon !== undefined) open.at(-1)?.add(name);
  }
  return "a field";
}
