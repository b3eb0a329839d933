import { types } from "node:util";
import { isPlainObject, text, wrong } from "../../base/input/checks.ts";

/**
 * Like `JSON.stringify`, but refuses values that it would silently change, such as NaN (to null) or a Map (to `{}`).
 */
export function stringify(value: unknown, path: string): string {
  try {
    return text(JSON.stringify(value, refuseLoss) ?? refuseLoss.call([], "", undefined), path);
  } catch (error) {
    throw wrong(path, `cannot be written as JSON: ${(error as Error).message}`);
  }
}

function refuseLoss(this: object, name: string, value: unknown): unknown {
  if (typeof value === "string" || Number.isFinite(value)) return value;
  if (value === undefined && !Array.isArray(this)) return value;
  if (value === null && types.isDate(Reflect.get(this, name))) throw new Error("it has an invalid Date");
  const problem = typeof value === "number" || value === undefined ? `is ${value}` : lossIn(value);
  if (problem === null) return value;
  throw new Error(`${name === "" ? "it" : JSON.stringify(name)} ${problem}`);
}

/** Says which data JSON would leave behind; null if there is none to see. */
function lossIn(value: {} | null): string | null {
  const isPlain = isPlainObject(value);
  const kind = isPlain ? "Object" : Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (value === null || kind === "Boolean") return null;
  if (Array.isArray(value)) {
    // The result of a regular expression has named fields, such as `input`, which only describe the match.
    const hasFields = Object.keys(value).length > value.length && !("input" in value && "index" in value);
    return hasFields ? "is an array with named fields. To leave them out, write [...array]" : null;
  }
  if (kind !== "Object") return `is of the type ${kind}`;
  if (inheritsData(value)) return "inherits fields";
  if (Object.keys(value).length > 0 || (isPlain && Reflect.ownKeys({ ...value }).length === 0)) return null;
  return "would be {}, because it has no public field with a name. Give it a toJSON method, or write a plain object";
}

/** Whether an object gets fields from a prototype that is not that of a class, as after `Object.create(defaults)`. */
function inheritsData(value: object): boolean {
  const prototype: object | null = Object.getPrototypeOf(value);
  if (prototype === null || Object.hasOwn(prototype, "constructor")) return false;
  return Object.entries(prototype).some(([name, each]) => typeof each !== "function" && !Object.hasOwn(value, name));
}
