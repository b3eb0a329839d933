import { inspect } from "node:util";
import { ACCESS, type Container, isContainer, kindOf } from "../state/plain-data.ts";

/** A place where two values differ, such as `state.accounts.get('a')`, and what each has there. */
export type Difference = [path: string, first: string, second: string];

const MAX_SHOWN = 200;
const MAX_DIFFERENCES = 3;

/** A value on one short line. */
export function show(value: unknown): string {
  const text = inspect(value, { depth: 4, breakLength: Infinity, compact: true, maxArrayLength: 10 });
  return text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}…` : text;
}

/** The first few differences between two values of plain data. The order of keys counts, because `apply` sees it. */
export function differences(first: unknown, second: unknown, path = ""): Difference[] {
  if (Object.is(first, second)) return [];
  const kind = kindOf(first);
  if (kind === kindOf(second)) {
    if (isContainer(kind))
      return inContainers(kind, first, second).map(([below, ...shown]) => [path + below, ...shown]);
    if (kind === "date" && Object.is(Number(first), Number(second))) return [];
    if (kind === "bytes" && Buffer.compare(first as Uint8Array, second as Uint8Array) === 0) return [];
  }
  return [[path, show(first), show(second)]];
}

export function isSame(first: unknown, second: unknown): boolean {
  return differences(first, second).length === 0;
}

function inContainers(kind: Container, first: unknown, second: unknown): Difference[] {
  const { has, get, contents } = ACCESS[kind];
  const keysOf = (node: unknown): readonly unknown[] =>
    kind === "array" ? [...(node as unknown[]).keys()] : contents(node).keys;
  const shown = (node: unknown, key: unknown): string =>
    kind === "set" ? String(has(node, key)) : has(node, key) ? show(get(node, key)) : "missing";
  const [keys, otherKeys] = [keysOf(first), keysOf(second)];
  const isAlike = keys.length === otherKeys.length && keys.every((key, at) => Object.is(key, otherKeys[at]));
  const found: Difference[] = [];
  for (const key of isAlike ? keys : new Set([...keys, ...otherKeys])) {
    const below: Difference[] =
      has(first, key) === has(second, key)
        ? differences(get(first, key), get(second, key))
        : [["", shown(first, key), shown(second, key)]];
    for (const [path, ...values] of below)
      if (found.push([stepTo(kind, key) + path, ...values]) === MAX_DIFFERENCES) return found;
  }
  return isAlike || found.length > 0 ? found : [["", `in the order ${show(keys)}`, `in the order ${show(otherKeys)}`]];
}

function stepTo(kind: Container, key: unknown): string {
  if (kind === "map" || kind === "set") return `.${kind === "map" ? "get" : "has"}(${show(key)})`;
  return /^[a-z_$][\w$]*$/i.test(String(key)) ? `.${String(key)}` : `[${show(key)}]`;
}
