// Protects JavaScript's built-ins from prototype pollution by a machine. For example, `(games[name] ??= {})[key] = 1`
// overwrites `Object.keys` if the input says "constructor" and "keys". No proxy sees that if `games` is new. The
// built-ins belong to the user's program, so we cannot freeze them, and they are too many to compare at each call. So
// each call saves the built-ins that a string in its data could reach, and restores them afterward.

const { defineProperty, deleteProperty, getOwnPropertyDescriptor, getPrototypeOf, ownKeys, setPrototypeOf } = Reflect;
const { is, keys: assignedKeys } = Object;

/** Every built-in that a chain of property names can reach from plain data. */
const ALL = new Set<object>([Object, Array, Map, Set, Date, Uint8Array, ArrayBuffer, String, Number, Boolean, BigInt]);
const BY_NAME = new Map<unknown, Iterable<object>>();
for (const holder of ALL) {
  ALL.add(getPrototypeOf(holder) ?? holder);
  for (const name of Object.getOwnPropertyNames(holder)) {
    const value = getOwnPropertyDescriptor(holder, name)?.value as object;
    if (Object(value) !== value) continue;
    ALL.add(value);
    if (typeof holder === "object") BY_NAME.set(name, [...(BY_NAME.get(name) ?? []), value]);
  }
}
/**
 * The names that every object inherits, such as "constructor". They can lead to any built-in, whereas other names reach
 * only a method of an array, a string or the like.
 */
const COMMON = Object.getOwnPropertyNames(Object.prototype);
for (const name of COMMON) BY_NAME.set(name, ALL);
const HAS_COMMON = new RegExp(COMMON.join("|"), "i");
const MAX_NAME_LENGTH = 32;

interface Before {
  readonly keysOf: (target: object) => PropertyKey[];
  readonly prototype: object | null;
  readonly fields: Record<PropertyKey, PropertyDescriptor>;
}
/** The built-ins that the running call has saved, as they were before it. */
let call: { before: Map<object, Before> | undefined } | undefined;

/** Saves the properties of a built-in before the user's code gets it, so that changes to it can be undone. */
export function watch<T>(value: T, keysOf: Before["keysOf"] = ownKeys): T {
  const target = value as object;
  if (!call || !ALL.has(target) || call.before?.has(target)) return value;
  const fields = { __proto__: null } as unknown as Before["fields"];
  for (const key of keysOf(target)) fields[key] = getOwnPropertyDescriptor(target, key) as PropertyDescriptor;
  (call.before ??= new Map()).set(target, { keysOf, prototype: getPrototypeOf(target), fields });
  return value;
}

/**
 * Saves the built-ins that `value` could reach if the user's code used it as a property name, such as "constructor".
 */
export function notice<T>(value: T): T {
  const targets = typeof value === "string" && value.length <= MAX_NAME_LENGTH && BY_NAME.get(value);
  if (!targets || call?.before?.size === ALL.size) return value;
  // Method names such as "set" are frequent in data, so use a cheaper check for them that looks only for added fields.
  for (const target of targets) watch(target, targets === ALL ? ownKeys : assignedKeys);
  return value;
}

/** Calls `notice` for all strings in a call's input. It also looks inside them, because the call may split a path. */
export function screened<T>(input: T): T {
  if (typeof input === "string")
    notice(input.length >= "valueOf".length && HAS_COMMON.test(input) ? "constructor" : input);
  else if (typeof input !== "object" || ArrayBuffer.isView(input)) return input;
  else if (Symbol.iterator in Object(input)) for (const each of input as Iterable<unknown>) screened(each);
  else for (const key in input) screened(input[screened(key)]);
  return input;
}

/** Runs the user's code. If that changes a recorded built-in, this undoes the change and throws. */
export function guarded<T>(run: () => T): T {
  const outer = call;
  const own: typeof call = (call = { before: undefined });
  try {
    return run();
  } finally {
    call = outer;
    if (own.before) restore(own.before);
  }
}

/**
 * Restores the saved built-ins, and throws if one was changed. Avoids methods and array destructuring, because the
 * user's code may have broken them.
 */
function restore(before: Map<object, Before>): void {
  let changed: PropertyKey | undefined;
  for (const {
    0: target,
    1: { keysOf, prototype, fields },
  } of before) {
    if (getPrototypeOf(target) !== prototype && setPrototypeOf(target, prototype)) changed = "__proto__";
    for (const key of keysOf(target)) if (!(key in fields)) deleteProperty(target, (changed = key));
    for (const key in fields) {
      const now = getOwnPropertyDescriptor(target, key);
      if (!now || !is(now.value, fields[key]?.value))
        defineProperty(target, (changed = key), { __proto__: null, ...fields[key] } as PropertyDescriptor);
    }
  }
  if (changed === undefined) return;
  const advice = 'An inherited name such as "constructor" led there. Keep arbitrary keys in a Map';
  throw new TypeError(`The machine tried to change "${String(changed)}" of one of JavaScript's built-ins. ${advice}.`);
}
