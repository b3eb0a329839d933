import { isPlainObject } from "../../base/input/checks.ts";

/** Deep equality of JSON values. Key order does not matter, and an undefined field equals a missing one. */
export function equalJson(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (Array.isArray(one) && Array.isArray(other))
    return one.length === other.length && one.every((element, index) => equalJson(element, other[index]));
  if (!isPlainObject(one) || !isPlainObject(other)) return false;
  const names = new Set([...Object.keys(one), ...Object.keys(other)]);
  return [...names].every((name) => equalJson(one[name], other[name]));
}
