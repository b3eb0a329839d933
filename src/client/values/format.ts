import { types } from "node:util";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type Check, isPlainObject, text, wrong } from "../../base/input/checks.ts";
import { keyToText } from "../../store/key.ts";

/** The part of a Standard Schema that synod uses. The schemas of zod, valibot and ArkType fit it. */
export interface Schema<Value> {
  readonly "~standard": {
    readonly validate: (value: unknown) => unknown;
    readonly types?: { readonly output: Value } | undefined;
  };
}

interface Verdict {
  readonly value?: unknown;
  readonly issues?: readonly {
    readonly message: string;
    readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[];
  }[];
}

/** How values are stored. */
export interface Format<Value> {
  readonly encode: Check<Uint8Array>;
  /** Returns a value that shares no memory with `bytes`. Throws `SYNOD_ERR_BAD_VALUE`. */
  readonly decode: (bytes: Uint8Array, key: string) => Value;
  /** Encodes a value that a transaction compares with. */
  readonly operand: Check<Uint8Array>;
  /** Throws `SYNOD_ERR_BAD_VALUE` if a part of `bytes` would be lost by writing back the `value` read from them. */
  checkWhole?(bytes: Uint8Array, value: Value, key: string): void;
}

const MAX_ISSUES = 3;

/** Matches each string and each number in valid JSON. Without an exponent, it captures the integer part. */
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?(\d+)(?:\.\d+)?(?![\d.eE])|[\d.eE+-]+/g;

function badValue(key: string, problem: string): SynodError {
  const error = new SynodError("SYNOD_ERR_BAD_VALUE", `The value of ${JSON.stringify(key)} ${problem}.`);
  return Object.assign(error, { key });
}

const encodeText: Check<Uint8Array> = (value, path) => {
  if (typeof value === "string") return Buffer.from(text(value, path));
  throw wrong(path, "must be a string. For other values, use client.json() or client.bytes()");
};

export const TEXT: Format<string> = {
  encode: encodeText,
  operand: encodeText,
  decode(bytes, key) {
    const value = keyToText(bytes);
    if (value === null) throw badValue(key, "is not UTF-8 text. Read it with client.bytes()");
    return value;
  },
};

/** Checks and copies a byte array, because the caller may reuse it before the write is sent. */
const encodeBytes: Check<Uint8Array> = (value, path) => {
  if (value instanceof Uint8Array || Buffer.isBuffer(value)) return Buffer.from(value);
  throw wrong(path, "must be a byte array (Uint8Array)");
};

/** The format for raw bytes. It returns `Buffer`s, which print briefly and survive `JSON.stringify`. */
export const BYTES: Format<Uint8Array> = {
  encode: encodeBytes,
  operand: encodeBytes,
  decode: (bytes) => Buffer.from(bytes),
};

export const ANY_JSON = jsonFormat<unknown>(undefined);

/** The format for JSON. With a schema, a value is written only if the same schema could read it back. */
export function jsonFormat<Value>(schema: Schema<Value> | undefined): Format<Value> {
  const parse = (json: string, refuse: (problem: string) => SynodError): Value => {
    let value: unknown;
    try {
      value = JSON.parse(json);
    } catch {
      // Leave out the message of `JSON.parse`, because it quotes the value, which may be a secret.
      throw refuse("is not JSON");
    }
    return (schema === undefined ? value : validate(schema, value, refuse)) as Value;
  };
  return {
    encode(value, path) {
      const json = stringify(value, path);
      if (schema !== undefined) parse(json, (problem) => new SynodError("SYNOD_ERR_BAD_VALUE", `${path} ${problem}.`));
      return Buffer.from(json);
    },
    decode: (bytes, key) => parse(TEXT.decode(bytes, key), (problem) => badValue(key, problem)),
    checkWhole(bytes, value, key) {
      if (hasRoundedInteger(TEXT.decode(bytes, key)))
        throw badValue(
          key,
          "has an integer that is too large for a JavaScript number, so an update would change it. Store such integers as strings, or update the value with client.text()",
        );
      if (schema === undefined || contains(JSON.parse(stringify(value, key)), ANY_JSON.decode(bytes, key))) return;
      throw badValue(
        key,
        "has parts that the schema drops or changes, so an update would lose them. Use a schema that keeps them, such as a looseObject",
      );
    },
    operand(_, path) {
      throw wrong(path, "would compare the text of JSON, in which 10 is less than 9. Compare the modRevision instead");
    },
  };
}

/** Whether JavaScript would write an integer of this JSON back with other digits, such as 9007199254740993. */
function hasRoundedInteger(json: string): boolean {
  for (const [, digits] of json.matchAll(STRING_OR_NUMBER))
    if (digits !== undefined && String(Number(digits)) !== digits) return true;
  return false;
}

/** Whether `whole` has all fields of `part`. It may have more, because a schema can add defaults. */
function contains(whole: unknown, part: unknown): boolean {
  if (typeof part !== "object" || part === null || typeof whole !== "object" || whole === null) return whole === part;
  return Object.entries(part).every(([name, each]) => contains(Reflect.get(whole, name), each));
}

function validate(schema: Schema<unknown>, given: unknown, refuse: (problem: string) => SynodError): unknown {
  let verdict: Verdict | Promise<Verdict>;
  try {
    verdict = schema["~standard"].validate(given) as typeof verdict;
  } catch (error) {
    throw refuse(`made the schema throw: ${String(error)}`);
  }
  if ("then" in verdict) {
    verdict.catch(() => {});
    // The schema returned a promise. Name both causes, because zod also returns one if a transformation throws.
    throw refuse("cannot be checked: the schema is asynchronous, or it threw");
  }
  if (verdict.issues === undefined) return verdict.value;
  const issues = verdict.issues.slice(0, MAX_ISSUES).map(({ message, path = [] }) => {
    const place = Array.from(path, (part) => String(typeof part === "object" ? part.key : part)).join(".");
    return place === "" ? message : `${place}: ${message}`;
  });
  throw refuse(`does not fit the schema: ${issues.join("; ")}`);
}

/**
 * Like `JSON.stringify`, but refuses values that it would silently change, such as NaN (to null) or a Map (to `{}`).
 */
function stringify(value: unknown, path: string): string {
  try {
    return text(JSON.stringify(value, refuseLoss) ?? refuseLoss.call([], "", undefined), path);
  } catch (error) {
    throw wrong(path, `cannot be written as JSON: ${(error as Error).message}`);
  }
}

function refuseLoss(this: object, name: string, value: unknown): unknown {
  if (typeof value === "string" || Number.isFinite(value) || isPlainObject(value)) return value;
  if (value === undefined && !Array.isArray(this)) return value;
  if (value === null && types.isDate(Reflect.get(this, name))) throw new Error("it has an invalid Date");
  const kind = Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (["Boolean", "Null", "Array", "Object"].includes(kind)) return value;
  const what = typeof value === "number" || value === undefined ? String(value) : `of the type ${kind}`;
  throw new Error(`${name === "" ? "it" : JSON.stringify(name)} is ${what}`);
}
