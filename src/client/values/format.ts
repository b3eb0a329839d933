import { isDeepStrictEqual } from "node:util";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type Check, text, wrong } from "../../base/input/checks.ts";
import { keyToText } from "../../store/key.ts";
import { losesDigits, replaceRoundedIntegers } from "./json-numbers.ts";
import { stringify } from "./stringify.ts";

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
  /** The value as a read would return it. Throws `SYNOD_ERR_BAD_VALUE` unless that value can be stored as it is. */
  settle?(value: Value, path: string, key: string): Value;
}

type Refuse = (problem: string) => SynodError;

const MAX_ISSUES = 3;
const MAX_PASSES = 8;

const ROUNDED = "Store such numbers as strings, or use client.text(), whose values keep every digit";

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
  const check = (value: unknown, refuse: Refuse): Value =>
    (schema === undefined ? value : validate(schema, value, refuse)) as Value;
  const refusing =
    (path: string): Refuse =>
    (problem) =>
      new SynodError("SYNOD_ERR_BAD_VALUE", `${path} ${problem}.`);
  return {
    encode(value, path) {
      const json = stringify(value, path);
      if (schema !== undefined) check(JSON.parse(json), refusing(path));
      return Buffer.from(json);
    },
    decode(bytes, key) {
      const json = TEXT.decode(bytes, key);
      const stored = parse(json, key);
      const other = replaceRoundedIntegers(json);
      if (other === json) return check(stored, (problem) => badValue(key, problem));
      const rounded = `has an integer that a JavaScript number would round. ${ROUNDED}`;
      const read = (text: string): Value =>
        check(JSON.parse(text), (problem) => badValue(key, `${problem}. It ${rounded}`));
      // The schema has left those integers out if others in their place give the same value.
      const value = read(json);
      if (agrees(value, read(other), read(json))) return value;
      throw badValue(key, rounded);
    },
    checkWhole(bytes, value, key) {
      if (losesDigits(TEXT.decode(bytes, key)))
        throw badValue(key, `has a number that an update would round. ${ROUNDED}`);
      const field = schema && changedField(ANY_JSON.decode(bytes, key), plain(value, key));
      if (field === undefined) return;
      throw badValue(
        key,
        `has parts that the schema drops or changes, so an update would lose them: ${field}. Use a schema that keeps them, such as a looseObject`,
      );
    },
    settle(given, path, key) {
      if (schema === undefined) return given;
      // A second pass adds the defaults within a default, which zod leaves out of the first.
      for (let [value, pass] = [given, 0]; ; pass++) {
        const before = plain(value, path);
        const after = plain((value = check(plain(value, path), refusing(path))), path);
        if (isDeepStrictEqual(before, after)) return value;
        const field = changedField(before, after) ?? (pass === MAX_PASSES ? "value" : undefined);
        if (field !== undefined)
          throw badValue(
            key,
            `would not be read as the function returned it, because the schema drops or changes ${field}. Convert it in the function instead`,
          );
      }
    },
    operand(_, path) {
      throw wrong(path, "would compare the text of JSON, in which 10 is less than 9. Compare the modRevision instead");
    },
  };
}

function parse(json: string, key: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    // Leave out the message of `JSON.parse`, because it quotes the value, which may be a secret.
    throw badValue(key, "is not JSON");
  }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}

/** A value as JSON would store it. */
function plain(value: unknown, path: string): unknown {
  return JSON.parse(stringify(value, path));
}

/** The path of a field that `after` lacks or has changed. Added fields, such as defaults, and trimming do not count. */
function changedField(before: unknown, after: unknown, path = "value"): string | undefined {
  if (!isObject(before) || !isObject(after))
    return after === before || (typeof before === "string" && after === before.trim()) ? undefined : path;
  for (const [name, each] of Object.entries(before)) {
    const changed = changedField(each, after[name], `${path}.${name}`);
    if (changed !== undefined) return changed;
  }
  return undefined;
}

/** Whether `other` differs from `value` only where `again` does too, as in a default that is random. */
function agrees(value: unknown, other: unknown, again: unknown): boolean {
  if (isDeepStrictEqual(value, other)) return true;
  if (isDeepStrictEqual(value, again)) return false;
  if (!isObject(value) || !isObject(other) || !isObject(again)) return true;
  return Object.keys(value).every((name) => agrees(value[name], other[name], again[name]));
}

function validate(schema: Schema<unknown>, given: unknown, refuse: Refuse): unknown {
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
