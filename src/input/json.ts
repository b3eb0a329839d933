import { LIMITS } from "../errors/limits.ts";
import { badRequest } from "./checks.ts";

/**
 * The most objects, lists, colons and commas that one JSON document may have. Parsing millions of empty objects would
 * hold up the event loop (rule 26, bounded work).
 */
export const MAX_JSON_PARTS = LIMITS.jsonParts.value;

/** A syntax error further into a text gets no line number, because counting the lines would take too long. */
const MAX_PLACE = 256 * 1024;

/**
 * Like `JSON.parse`, but it refuses what `checkJsonText` refuses, and skips the byte order mark that tools on Windows
 * write. Throws `SYNOD_ERR_BAD_REQUEST`.
 */
export function parseJson(given: string): unknown {
  const text = given.startsWith("\ufeff") ? given.slice(1) : given;
  checkJsonText(text);
  return parse(text, 0, text.length);
}

/**
 * Throws `SYNOD_ERR_BAD_REQUEST` if the text has too many parts, or if an object has a field twice: `JSON.parse` would
 * silently keep the second. Only fields for which `matters` is true count. It finds only some errors of syntax.
 */
export function checkJsonText(text: string, matters: (field: string) => boolean = () => true): void {
  /** The fields of each object that is open at this point. Null until it has one. */
  const open: (Set<string> | null)[] = [];
  /** The last string with its quotes, until a colon makes it a field. */
  let string: string | null = null;
  let stringStart = 0;
  let parts = 0;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') {
      if (string !== null) throw notJson(text, at);
      const end = endOfString(text, at);
      string = text.slice(at, end + 1);
      stringStart = at;
      at = end;
    } else if (character === ":") {
      if (string === null || open.length === 0) throw notJson(text, at);
      const field = string.includes("\\")
        ? (parse(text, stringStart, stringStart + string.length) as string)
        : string.slice(1, -1);
      const fields = open.pop() ?? new Set();
      if (fields.has(field) && matters(field))
        throw badRequest(`The JSON has the field ${JSON.stringify(field.slice(0, 64))} twice in one object.`);
      open.push(fields.add(field));
      string = null;
      parts += 1;
    } else if (character === "{" || character === "[" || character === ",") {
      if (character === "{") open.push(null);
      string = null;
      parts += 1;
    } else if (character === "}") open.pop();
    if (parts > MAX_JSON_PARTS) throw badRequest(`The JSON has more than ${MAX_JSON_PARTS} parts.`);
  }
}

/** The position of the quote that closes the string at `start`, or the end of the text. */
function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end !== -1; end = text.indexOf('"', end + 1)) {
    let backslashes = 0;
    while (text[end - 1 - backslashes] === "\\") backslashes += 1;
    if (backslashes % 2 === 0) return end;
  }
  return text.length;
}

function parse(text: string, start: number, end: number): unknown {
  try {
    return JSON.parse(text.slice(start, end));
  } catch (error) {
    // The rest of V8's message may quote the text, and the error of a security file is shown to clients.
    throw notJson(text, start + Number(/ at position (\d+)/.exec((error as Error).message)?.[1] ?? Infinity));
  }
}

function notJson(text: string, position: number): Error {
  if (position > MAX_PLACE) return badRequest("The JSON is malformed.");
  const lines = text.slice(0, position).split("\n");
  return badRequest(`The JSON is malformed at line ${lines.length}, column ${(lines.at(-1) ?? "").length + 1}.`);
}
