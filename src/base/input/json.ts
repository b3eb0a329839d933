import { atLimit } from "../limit-reached.ts";
import { LIMITS } from "../limits.ts";
import { badRequest, type Check } from "./checks.ts";

/**
 * The most objects, lists, colons and commas that one JSON document may have. Millions of empty objects would take
 * hundreds of megabytes (rule 26, bounded work).
 */
export const MAX_JSON_PARTS = LIMITS.jsonParts.value;
/** Reading this many characters takes at most about a millisecond. */
const STEP_LENGTH = 8 * 1024;
/** A syntax error further into a text gets no line number, because counting the lines would take too long. */
const MAX_PLACE = 256 * 1024;

const SPACE = /[ \t\r\n]*/y;
const SCALAR = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
// oxlint-disable-next-line no-control-regex
const PLAIN_TEXT = /[^"\\\0-\x1f]*/y;
// oxlint-disable-next-line no-control-regex
const ESCAPED_TEXT = /(?:[^"\\\0-\x1f]+|\\["\\/bfnrt]|\\u[\da-fA-F]{4}){0,4096}/y;
const WORDS: ReadonlyMap<string, unknown> = new Map([
  ["true", true],
  ["false", false],
  ["null", null],
]);

export interface JsonRules {
  /** Whether an object may have this field twice. The second then counts. Default: no. */
  readonly mayRepeat?: (field: string) => boolean;
  /** Default: `MAX_JSON_PARTS`. */
  readonly maxParts?: number;
  /** The value for the text of a number. */
  readonly number?: (source: string) => unknown;
}

/** Runs `parseJsonInSteps` at once. Use it only for a text that is short, or that no client sends. */
export function parseJson(text: string): unknown {
  const steps = parseJsonInSteps(text);
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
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

/**
 * Like `JSON.parse`, which can take over 100 ms for a body within the limits, and silently keeps the second of two
 * equal fields. It skips the byte order mark that tools on Windows write. Throws `SYNOD_ERR_BAD_REQUEST`, whose message
 * quotes no value.
 */
export function parseJsonInSteps(text: string, rules: JsonRules = {}): Generator<void, unknown, undefined> {
  return new JsonParser(text, rules).document();
}

/** An object or a list that has not ended yet. `field` names the value that an object gets next. */
interface Open {
  readonly value: unknown[] | Record<string, unknown>;
  readonly end: "]" | "}";
  field: string | null;
}

/** What `#begin` returns for an object or a list that has contents. */
const OPENED = Symbol("opened");

class JsonParser {
  readonly #text: string;
  readonly #rules: JsonRules;
  /** Recursion would exhaust the stack. */
  readonly #open: Open[] = [];
  #at: number;
  #parts = 0;

  constructor(text: string, rules: JsonRules) {
    this.#text = text;
    this.#rules = rules;
    this.#at = text.startsWith("\ufeff") ? 1 : 0;
  }

  *document(): Generator<void, unknown, undefined> {
    for (let stepStart = 0; ;) {
      if (this.#at - stepStart > STEP_LENGTH) {
        stepStart = this.#at;
        yield;
      }
      const parent = this.#open.at(-1);
      const isField = parent?.end === "}" && parent.field === null;
      const isString = this.#take('"');
      if (isField && !isString) throw this.#malformed();
      const value = isString ? (this.#plainString() ?? (yield* this.#escapedString())) : this.#begin();
      if (isField) this.#nameField(parent, value as string);
      else if (value !== OPENED) {
        const last = this.#add(value);
        if (this.#open.length > 0) continue;
        if (this.#next() === undefined) return last;
        throw this.#malformed();
      }
    }
  }

  /** Reads a value that is no string, or the beginning of an object or a list. */
  #begin(): unknown {
    const first = this.#next();
    if (first === "{" || first === "[") {
      this.#countPart();
      this.#at += 1;
      const open: Open = first === "{" ? { value: {}, end: "}", field: null } : { value: [], end: "]", field: null };
      if (this.#take(open.end)) return open.value;
      this.#open.push(open);
      return OPENED;
    }
    const source = this.#match(SCALAR);
    if (source === "") throw this.#malformed();
    return source.length <= "false".length && WORDS.has(source)
      ? WORDS.get(source)
      : (this.#rules.number ?? Number)(source);
  }

  /** Reads the rest of a string, unless it has an escape. */
  #plainString(): string | null {
    const start = this.#at;
    const text = this.#match(PLAIN_TEXT);
    const isWhole = this.#text[this.#at] === '"';
    this.#at = isWhole ? this.#at + 1 : start;
    return isWhole ? text : null;
  }

  *#escapedString(): Generator<void, string, undefined> {
    for (let text = ""; ; yield) {
      const piece = this.#match(ESCAPED_TEXT);
      if (piece === "") throw this.#malformed();
      text += JSON.parse(`"${piece}"`) as string;
      if (this.#text[this.#at] !== '"') continue;
      this.#at += 1;
      return text;
    }
  }

  #nameField(parent: Open, field: string): void {
    if (!this.#take(":")) throw this.#malformed();
    this.#countPart();
    if (Object.hasOwn(parent.value, field) && this.#rules.mayRepeat?.(field) !== true)
      throw badRequest(`The JSON has the field ${JSON.stringify(field.slice(0, 64))} twice in one object.`);
    parent.field = field;
  }

  /** Puts a value into its parent, and ends each object and list that ends here. Returns the last value that ended. */
  #add(innermost: unknown): unknown {
    let value = innermost;
    for (let parent = this.#open.at(-1); parent !== undefined; parent = this.#open.at(-1)) {
      if (Array.isArray(parent.value)) parent.value.push(value);
      else if (parent.field !== "__proto__") parent.value[parent.field as string] = value;
      // An assignment would replace the prototype.
      else Object.defineProperty(parent.value, parent.field, { value, enumerable: true, configurable: true });
      parent.field = null;
      if (this.#take(",")) {
        this.#countPart();
        break;
      }
      if (!this.#take(parent.end)) throw this.#malformed();
      this.#open.pop();
      ({ value } = parent);
    }
    return value;
  }

  /** Skips white space, and returns the character after it. */
  #next(): string | undefined {
    if (this.#text.charCodeAt(this.#at) <= 0x20) this.#match(SPACE);
    return this.#text[this.#at];
  }

  #take(character: string): boolean {
    const isNext = this.#next() === character;
    if (isNext) this.#at += 1;
    return isNext;
  }

  /** Reads what the pattern matches here, which may be nothing. */
  #match(pattern: RegExp): string {
    const start = (pattern.lastIndex = this.#at);
    if (pattern.test(this.#text)) this.#at = pattern.lastIndex;
    return this.#text.slice(start, this.#at);
  }

  #countPart(): void {
    const { maxParts = MAX_JSON_PARTS } = this.#rules;
    if (++this.#parts > maxParts) throw atLimit("jsonParts", badRequest(`The JSON has more than ${maxParts} parts.`));
  }

  #malformed(): Error {
    if (this.#at > MAX_PLACE) return badRequest(`The JSON is malformed at character ${this.#at + 1}.`);
    const lines = this.#text.slice(0, this.#at).split("\n");
    return badRequest(`The JSON is malformed at line ${lines.length}, column ${(lines.at(-1) ?? "").length + 1}.`);
  }
}
