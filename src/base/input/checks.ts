import { SynodError } from "../errors/synod-error.ts";
import { nearest } from "./nearest.ts";
import { objectSchema, type Schema } from "./schema.ts";

/**
 * Checks a value that came from outside, and returns it in the form that the code uses. Throws `SYNOD_ERR_BAD_REQUEST`.
 * `path` names the value in the error, such as `then[0].put`. It is empty for a whole JSON document.
 */
export interface Check<T> {
  (value: unknown, path: string): T;
  /** The schema of the accepted values, for the OpenAPI document. Only the checks of routes need it. */
  readonly schema?: Schema | undefined;
}

/** One check for each field of `T`. So the compiler asks for a check when `T` gets a new field. */
export type Fields<T> = { readonly [Name in keyof Required<T>]: Check<T[Name]> };

/** An error message quotes at most this many characters of an unknown name. */
const MAX_NAME_LENGTH = 64;

export function badRequest(message: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_REQUEST", message);
}

/** The error for the value at `path`. `problem` continues the sentence, such as "must be a list". */
export function wrong(path: string, problem: string): SynodError {
  return badRequest(`${path === "" ? "The JSON" : path} ${problem}.`);
}

/** The error for a name that is not among the `known` ones. `kind` is "field" or "query parameter". */
export function unknownName(path: string, kind: string, given: string, known: readonly string[]): SynodError {
  const name = given.slice(0, MAX_NAME_LENGTH);
  const meant = nearest(name, known);
  const hint = meant === undefined ? "" : `Did you mean "${meant}"? `;
  const all = known.length === 0 ? "It takes none" : `It takes ${known.join(", ")}`;
  return wrong(path, `has an unknown ${kind} ${JSON.stringify(name)}. ${hint}${all}`);
}

export function fieldPath(path: string, name: string): string {
  return path === "" ? name : `${path}.${name}`;
}

/** Attaches a JSON Schema to `check`, for the OpenAPI document. */
export function described<T>(schema: Schema | undefined, check: Check<T>): Check<T> {
  return Object.assign(check.bind(undefined), { schema });
}

/** Adds a description to the schema of `check`, for the readers of the OpenAPI document. */
export function about<T>(description: string, check: Check<T>): Check<T> {
  return described(check.schema && { description, ...check.schema }, check);
}

/** Adds a title to the schema of `check`, which names it in the OpenAPI document. */
export function titled<T>(title: string, check: Check<T>): Check<T> {
  return described(check.schema && { title, ...check.schema }, check);
}

/** Converts what `check` accepts. `convert` may refuse it too. */
export function mapped<T, Result>(check: Check<T>, convert: (value: T, path: string) => Result): Check<Result> {
  return described(check.schema, (value, path) => convert(check(value, path), path));
}

/** Accepts the values for which `isValid` is true. `expected` completes "… must be". */
export function matching<T>(expected: string, isValid: (value: unknown) => boolean, schema?: Schema): Check<T> {
  return described(schema, (value, path) => {
    if (isValid(value)) return value as T;
    throw wrong(path, `must be ${expected}${value === undefined ? ", but it is undefined" : ""}`);
  });
}

export const boolean = matching<boolean>("true or false", (value) => typeof value === "boolean", { type: "boolean" });

const anyFunction = matching<never>("a function", (value) => typeof value === "function");

/** Accepts any function but a generator. Its signature cannot be checked at run time, so the result type fits any. */
export const aFunction: Check<never> = (value, path) => {
  if (Object.prototype.toString.call(value).endsWith("GeneratorFunction]"))
    throw wrong(path, "must not be a generator function, because its body would never run");
  return anyFunction(value, path);
};

/** A string that UTF-8 can encode. */
export const text = described({ type: "string" }, (value, path) => {
  if (typeof value !== "string") throw wrong(path, "must be a string");
  if (!value.isWellFormed()) throw wrong(path, "is not valid Unicode: it has a lone surrogate");
  return value;
});

export const nonEmptyText = described({ type: "string", minLength: 1 }, (value, path) => {
  if (value === "") throw wrong(path, "must not be empty");
  return text(value, path);
});

/** A string that matches `pattern`, which must have no flags. `expected` completes "… must be". */
export function textLike<T extends string>(pattern: RegExp, expected: string): Check<T> {
  const schema = { type: "string", pattern: pattern.source };
  return matching(
    expected,
    (value) => typeof value === "string" && value.isWellFormed() && pattern.test(value),
    schema,
  );
}

export function integerFrom(min: number, max = Number.MAX_SAFE_INTEGER): Check<number> {
  return matching(
    `an integer from ${min} to ${max === Number.MAX_SAFE_INTEGER ? "2^53 - 1" : max}`,
    (value) => Number.isInteger(value) && (value as number) >= min && (value as number) <= max,
    { type: "integer", minimum: min, maximum: max },
  );
}

export const integer = integerFrom(0);

export function oneOf<const T extends string>(...choices: readonly T[]): Check<T> {
  const expected = choices.map((choice) => `"${choice}"`).join(" or ");
  return matching(expected, (value) => choices.includes(value as T), { type: "string", enum: choices });
}

/** Accepts everything, for a value that is checked later or elsewhere. */
export const anything: Check<unknown> = (value) => value;

/**
 * Lets `undefined` stand for a field that is left out. Never use it for a field that guards or narrows a write: there,
 * `undefined` is more likely a variable that was not set.
 */
export function optional<T>(check: Check<T>): Check<T | undefined> {
  return described(check.schema, (value, path) => (value === undefined ? undefined : check(value, path)));
}

export function listOf<T>(check: Check<T>, maxLength = Infinity): Check<T[]> {
  const schema = { type: "array", items: check, ...(maxLength < Infinity && { maxItems: maxLength }) };
  return described(schema, (value, path) => {
    if (!Array.isArray(value)) throw wrong(path, "must be a list");
    if (value.length > maxLength) throw wrong(path, `must be a list of at most ${maxLength} items`);
    const items: T[] = [];
    // Loop by index, because `map` would leave the holes of a sparse array unchecked.
    for (let index = 0; index < value.length; index++) items.push(check(value[index], `${path}[${index}]`));
    return items;
  });
}

/**
 * Whether a value is an object literal, also from another realm such as Jest's. A promise, a map or a signal has no
 * fields of its own, so it would pass for an empty object.
 */
export function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== "object" || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** An object with any fields. */
export const anyObject = matching<Readonly<Record<string, unknown>>>("a plain object", isPlainObject, {
  type: "object",
});

/**
 * An object that has the `required` fields, and no fields other than `fields`. A misspelled condition must not turn a
 * conditional write into an unconditional one. Returns a copy.
 */
export function object<T>(fields: Fields<T>, required: readonly NoInfer<keyof T & string>[] = []): Check<T> {
  const checks = new Map<string, Check<unknown>>(Object.entries(fields));
  return described(objectSchema(fields, required), (value, path) => {
    const given = anyObject(value, path);
    const checked: Record<string, unknown> = {};
    for (const name of Object.keys(given)) {
      const check = checks.get(name);
      if (check === undefined) throw unknownName(path, "field", name, [...checks.keys()]);
      const field = check(given[name], fieldPath(path, name));
      if (field !== undefined) checked[name] = field;
    }
    for (const name of required) if (checked[name] === undefined) throw wrong(fieldPath(path, name), "is missing");
    return checked as T;
  });
}

/**
 * Checks an object that synod wrote, such as a response or a file. All fields are required except the `optional` ones.
 * Unknown fields are dropped from the returned copy instead of refused, because a later release may add some.
 */
export function shape<T>(fields: Fields<T>, optional: readonly NoInfer<keyof T>[] = []): Check<T> {
  const required = (Object.keys(fields) as (keyof T & string)[]).filter((name) => !optional.includes(name));
  const check = object(fields, required);
  return described({ type: "object", properties: fields, required }, (value, path) => {
    const known = Object.entries(anyObject(value, path)).filter(([name]) => Object.hasOwn(fields, name));
    return check(Object.fromEntries(known), path);
  });
}

export function orNull<T>(check: Check<T>): Check<T | null> {
  return described({ anyOf: [check, { type: "null" }] }, (value, path) => (value === null ? null : check(value, path)));
}

/** Returns the one of `names` that the object has as a field. Throws if it has none or several. */
export function theOneField<const Name extends string>(value: object, names: readonly Name[], path: string): Name {
  let found: Name | undefined;
  for (const name of names) {
    if (!Object.hasOwn(value, name)) continue;
    if (found !== undefined)
      throw wrong(path, `needs one of ${names.join(", ")}, but it has both ${found} and ${name}`);
    found = name;
  }
  if (found === undefined) throw wrong(path, `needs one of ${names.join(", ")}`);
  return found;
}

/**
 * Throws if a method got more than `count` arguments, because a write's condition in an extra argument would be
 * silently ignored. Allows `undefined`, and the index and array that `Array.map` passes to its callback.
 */
export function refuseSurplus(given: IArguments, count: number): void {
  if (given.length <= count || (given.length === 3 && typeof given[1] === "number" && Array.isArray(given[2]))) return;
  if ([...given].slice(count).some((argument) => argument !== undefined))
    throw badRequest(`The call has too many arguments. It takes at most ${count}.`);
}
