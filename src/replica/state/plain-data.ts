import { LIMITS } from "../../base/limits.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { isPlainObject } from "../../base/input/checks.ts";

/**
 * The kinds of values that hold others. A dictionary is an object without a prototype. Neither reorder nor extend them:
 * the index is their tag in the encoding.
 */
export const CONTAINERS = ["object", "dictionary", "array", "map", "set"] as const;
export type Container = (typeof CONTAINERS)[number];
type Kind = Container | "primitive" | "bytes" | "date";

/** The keys and values of a container, in order. An array has no keys, and a Set has no values. */
export interface Contents {
  readonly keys: readonly unknown[];
  readonly values: readonly unknown[];
}

/** A common interface for reading and writing objects, arrays, Maps and Sets. */
export interface Access<Node = unknown, Key = unknown> {
  create(): Node;
  contents(node: Node): Contents;
  has(node: Node, key: Key): boolean;
  get(node: Node, key: Key): unknown;
  set(node: Node, key: Key, value: unknown): unknown;
  delete(node: Node, key: Key): unknown;
}

/** Objects cannot be keys of a Map or Set, because they compare by identity, which a snapshot cannot preserve. */
export const BAD_KEY = "has an object or a symbol as a key. Use a string or a number";
export const TOO_DEEP = `contains itself, or has more than ${LIMITS.dataDepth.value} levels`;

export function checkHoles(count: number): void {
  if (count > LIMITS.arrayGap.value) throw badData(["An array"], "would get too many holes. Use a Map");
}

export function field(value: unknown): PropertyDescriptor {
  return { value, writable: true, enumerable: true, configurable: true };
}

const OBJECT: Access<Record<string, unknown>, string> = {
  create: () => ({}),
  contents(node) {
    const keys = Object.keys(node);
    return { keys, values: keys.map((key) => node[key]) };
  },
  has: Object.hasOwn,
  get: (node, key) => node[key],
  set: (node, key, value) =>
    key === "__proto__" ? Object.defineProperty(node, key, field(value)) : (node[key] = value),
  delete: (node, key) => delete node[key],
};
const MAP: Access<Map<unknown, unknown>> = {
  create: () => new Map(),
  contents: (node) => ({ keys: [...node.keys()], values: [...node.values()] }),
  has: (node, key) => node.has(key),
  get: (node, key) => node.get(key),
  set: (node, key, value) => node.set(key, value),
  delete: (node, key) => node.delete(key),
};
export const ACCESS: Readonly<Record<Container, Access>> = {
  object: OBJECT,
  dictionary: { ...OBJECT, create: () => Object.create(null) },
  array: {
    create: () => [],
    contents(node: unknown[]) {
      // Limit the holes of a sparse array. `list[1e9] = 1` is cheap, but its copy could exhaust every member's memory.
      if (node.length > LIMITS.arrayGap.value)
        for (let index = 0, holes = 0; index < node.length; index++) if (!(index in node)) checkHoles(++holes);
      return { keys: [], values: [...node] };
    },
    has: (node: unknown[], index: number) => index < node.length,
    get: (node: unknown[], index: number) => node[index],
    set: (node: unknown[], index: number, value) => (node[index] = value),
    delete() {},
  },
  map: MAP,
  set: {
    ...MAP,
    create: () => new Set(),
    contents: (node: Set<unknown>) => ({ keys: [...node], values: [] }),
    get: () => undefined,
    set: (node: Set<unknown>, key) => node.add(key),
  },
};

/** The supported classes. Matched by name, because a test runner such as Jest has its own copy of each class. */
const CLASSES = new Map<unknown, Kind>([
  ["Array", "array"],
  ["Map", "map"],
  ["Set", "set"],
  ["Date", "date"],
  ["Uint8Array", "bytes"],
  ["Buffer", "bytes"],
]);

/** Classifies a value, for example as "array" or "date". Undefined if it is not plain data. */
export function kindOf(value: unknown): Kind | undefined {
  if (typeof value === "function" || typeof value === "symbol") return undefined;
  if (typeof value !== "object" || value === null) return "primitive";
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === Object.prototype) return "object";
  if (prototype === null) return "dictionary";
  if (isPlainObject(value)) return "object";
  // Refuse an object whose prototype belongs to no class, as after an assignment to `__proto__`.
  if (!Object.hasOwn(prototype, "constructor") || typeof prototype.constructor !== "function") return undefined;
  // Also test with `instanceof`, because fake timers replace `Date` with a subclass of another name.
  return CLASSES.get(prototype.constructor.name) ?? (value instanceof Date && addsNothing(value) ? "date" : undefined);
}

/** Whether an object has no more fields and methods than its built-in class. A copy would lose those of a TZDate. */
function addsNothing(object: object): boolean {
  const parent = Object.getPrototypeOf(object) as object;
  const isBuiltInPrototype = Object.getPrototypeOf(parent) === null;
  return isBuiltInPrototype || (Reflect.ownKeys(object).every((key) => key === "constructor") && addsNothing(parent));
}

export function isContainer(kind: Kind | undefined): kind is Container {
  return kind !== undefined && kind !== "primitive" && kind !== "bytes" && kind !== "date";
}

/** Like `Object.is`, but it compares dates and bytes by their contents. */
export function isSameLeaf(a: unknown, b: unknown): boolean {
  if (typeof a !== "object") return Object.is(a, b);
  const kind = kindOf(a);
  if (kind === "bytes" && kindOf(b) === kind) return Buffer.compare(a as Uint8Array, b as Uint8Array) === 0;
  return kind === "date" && kindOf(b) === kind ? Object.is(Number(a), Number(b)) : Object.is(a, b);
}

/**
 * Copies plain data into the form that a snapshot restores: a tree, in which nothing is shared. `path` names the value.
 * Throws `SYNOD_ERR_BAD_DATA`.
 */
export function copy<T>(value: T, path: unknown[]): T {
  const kind = kindOf(value);
  if (kind === "primitive") return value;
  if (kind === "bytes") return new Uint8Array(value as Uint8Array) as T;
  if (kind === "date") return new Date(Date.prototype.getTime.call(value)) as T;
  if (kind === undefined) {
    const type = value?.constructor?.name || Object(value)[Symbol.toStringTag];
    throw badData(path, `is not plain data, but of the type ${type}`);
  }
  if (path.length > LIMITS.dataDepth.value) throw badData(path, TOO_DEEP);
  return build(kind, ACCESS[kind].contents(value), (inner, key) => {
    if (kindOf(key) !== "primitive") throw badData(path, BAD_KEY);
    path.push(key);
    const copied = copy(inner, path);
    path.pop();
    return copied;
  }) as T;
}

/** Builds an object, array, Map or Set from keys and values, and passes each value through `take`. */
export function build(
  kind: Container,
  { keys, values }: Contents,
  take = (value: unknown, _key: unknown) => value,
): unknown {
  const access = ACCESS[kind];
  const node = access.create();
  for (let index = 0; index < keys.length || index < values.length; index++) {
    const key = kind === "array" ? index : keys[index];
    access.set(node, key, take(values[index], key));
  }
  return node;
}

export function nameOfPath(path: readonly unknown[]): string {
  return path.map(String).join(".").slice(0, 100);
}

export function badData(path: readonly unknown[], problem: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_DATA", `${nameOfPath(path)} ${problem}.`);
}

/** About how many bytes of memory a value takes, without those that it holds. All members count the same. */
export function ownWeight(value: unknown): number {
  if (typeof value === "string") return 32 + value.length;
  if (typeof value === "bigint") return 32 + value.toString(16).length;
  const kind = kindOf(value);
  if (kind === "bytes") return 192 + (value as Uint8Array).length;
  return kind === "primitive" ? 16 : kind === "map" || kind === "set" ? 192 : 48;
}

export function weigh(value: unknown): number {
  const kind = kindOf(value);
  let bytes = ownWeight(value);
  if (!isContainer(kind)) return bytes;
  const { keys, values } = ACCESS[kind].contents(value);
  for (const key of keys) bytes += ownWeight(key);
  for (const each of values) bytes += weigh(each);
  return bytes;
}
