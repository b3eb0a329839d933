import { LIMITS } from "../../base/limits.ts";
import { Overlay } from "./overlay.ts";
import { badData, type Container, copy, FIELD, isContainer, kindOf } from "./plain-data.ts";

/** Says what a draft sees in place of each inner container. Only a draft that is never committed has one. */
type Pin = (node: unknown) => unknown;

/** A draft behaves like `base`, but keeps all changes in its overlay. The user's code gets its `proxy`. */
export function draftOf(base: unknown, pin?: Pin): Overlay {
  const kind = kindOf(base) as Container;
  const Class = kind === "array" ? ArrayDraft : kind === "map" || kind === "set" ? CollectionDraft : ObjectDraft;
  const draft = new Class(base, kind);
  draft.pin = pin;
  return draft;
}

const MAX_RECORD_FIELDS = 16;
/** Even the first key of a large object takes long to find, so it is asked only once. */
const large = new WeakSet<object>();

function isSmallRecord(node: object): boolean {
  if (large.has(node)) return false;
  const values = Object.values(node);
  if (values.length <= MAX_RECORD_FIELDS) return values.every((value) => kindOf(value) === "primitive");
  large.add(node);
  return false;
}

/** `console.log` looks past the traps of a proxy, at its target. */
const TARGET = {
  [Symbol.for("nodejs.util.inspect.custom")](): unknown {
    return copy(this, ["state"]);
  },
};
const ARRAY_TARGET = Object.assign([], TARGET);

/** Each draft is the handler of its own proxy. A trap that returns false makes the operation throw. */
abstract class Draft extends Overlay implements ProxyHandler<object> {
  readonly proxy: object = new Proxy(this.kind === "array" ? ARRAY_TARGET : TARGET, this);
  pin: Pin | undefined;

  protected open(value: object): unknown {
    const kind = kindOf(value);
    // Native code refuses a proxy in place of bytes or a date.
    if (!isContainer(kind)) return copy(value, []);
    const node = this.pin?.(value) ?? value;
    // A query that sorts many records is several times faster without their proxies.
    return this.pin && kind === "object" && isSmallRecord(node) ? { ...node } : draftOf(node, this.pin);
  }

  protected inherited(key: string | symbol): unknown {
    return this.getPrototypeOf()?.[key];
  }

  getPrototypeOf(): Record<string | symbol, unknown> | null {
    return Object.getPrototypeOf(this.base);
  }

  setPrototypeOf(): boolean {
    return false;
  }

  defineProperty(): boolean {
    return false;
  }

  preventExtensions(): boolean {
    return false;
  }
}

class ObjectDraft extends Draft {
  protected keyOf(name: string | symbol): unknown {
    return name;
  }

  get(_: object, name: string | symbol): unknown {
    const key = this.keyOf(name);
    return this.holds(key) ? this.read(key) : this.inherited(name);
  }

  set(_: object, name: string | symbol, value: unknown): boolean {
    this.write(name, value);
    return true;
  }

  deleteProperty(_: object, name: string | symbol): boolean {
    this.remove(name);
    return true;
  }

  has(_: object, name: string | symbol): boolean {
    return this.holds(this.keyOf(name)) || this.inherited(name) !== undefined;
  }

  /** A real object sorts them, because integer keys come first. */
  ownKeys(): string[] {
    const keys = [...this.keys(Object.keys(this.base as object))] as string[];
    return this.hasNewKeys ? Object.keys(Object.fromEntries(keys.map((key) => [key, 0]))) : keys;
  }

  getOwnPropertyDescriptor(target: object, name: string | symbol): PropertyDescriptor | undefined {
    if (!this.holds(this.keyOf(name))) return undefined;
    const value = this.get(target, name);
    return this.kind === "array" && name === "length" ? { value, writable: true } : { ...FIELD, value };
  }
}

/** Its items have the keys from `#start` to `#end`, so that `shift` moves none of them. A hole becomes `undefined`. */
class ArrayDraft extends ObjectDraft {
  #start = 0;
  #end = (this.base as unknown[]).length;

  protected override keyOf(name: string | symbol): unknown {
    return typeof name === "string" && String(Number(name) >>> 0) === name ? this.#start + Number(name) : name;
  }

  override get(target: object, name: string | symbol): unknown {
    if (name === "length") return this.#end - this.#start;
    return name === "shift" ? () => this.#shift() : super.get(target, name);
  }

  override set(_: object, name: string | symbol, value: unknown): boolean {
    const key = this.keyOf(name);
    if (name === "length" && Number(value) >>> 0 === value) this.#resize(this.#start + value);
    else if (typeof key === "number") {
      if (key >= this.#end) this.#resize(key + 1);
      this.write(key, value);
    } else throw badData(["An array"], `cannot take this value for "${String(name)}"`);
    return true;
  }

  override deleteProperty(target: object, name: string | symbol): boolean {
    return !this.holds(this.keyOf(name)) || this.set(target, name, undefined);
  }

  override ownKeys(): string[] {
    return [...Array.from({ length: this.#end - this.#start }, (_, index) => String(index)), "length"];
  }

  override commit(): void {
    const items = this.base as unknown[];
    items.length = this.#end;
    super.commit();
    if (this.#start > 0) items.splice(0, this.#start);
  }

  #shift(): unknown {
    if (this.#start === this.#end) return undefined;
    const first = this.read(this.#start);
    this.remove(this.#start++);
    return first;
  }

  #resize(end: number): void {
    if (end - this.#end > LIMITS.arrayGap.value) throw badData(["An array"], "would get too many holes. Use a Map");
    while (this.#end > end) this.remove(--this.#end);
    while (this.#end < end) this.write(this.#end++, undefined);
  }
}

/** A Map or a Set. */
class CollectionDraft extends Draft {
  get(_: object, name: string | symbol): unknown {
    if (name === "size") return (this.base as Set<unknown>).size + this.growth;
    const native = this.inherited(name);
    if (typeof native !== "function" || name in Object.prototype) return native;
    return (first: unknown, second: unknown) => this.#call(native, first, second);
  }

  has(_: object, name: string | symbol): boolean {
    return name in (this.base as object);
  }

  ownKeys(): string[] {
    return [];
  }

  #call(native: Function, first: unknown, second: unknown): unknown {
    switch (native.name) {
      case "has":
        return this.holds(first);
      case "get":
        return this.holds(first) ? this.read(first) : undefined;
      case "set":
      case "add":
        this.write(first, this.kind === "map" ? second : undefined);
        return this.proxy;
      case "getOrInsert":
      case "getOrInsertComputed":
        if (!this.holds(first)) this.write(first, native.call(new Map(), first, second));
        return this.read(first);
      case "delete":
        return this.remove(first);
      case "clear":
        for (const key of this.#keys()) this.remove(key);
        return undefined;
      case "keys":
        return this.#keys();
      case "values":
        return this.#each((_, value) => value);
      case "entries":
        return this.#each((key, value) => [key, value]);
      case "forEach":
        return void [...this.#each((key, value) => (first as Function).call(second, value, key, this.proxy))];
      default:
        // `union` and its relatives only read, but they need a real Set.
        return native.call(new Set(this.#keys()), first);
    }
  }

  #keys(): Iterable<unknown> {
    return this.keys((this.base as Set<unknown>).keys());
  }

  *#each(pick: (key: unknown, value: unknown) => unknown): Iterable<unknown> {
    for (const key of this.#keys()) yield pick(key, this.kind === "map" ? this.read(key) : key);
  }
}
