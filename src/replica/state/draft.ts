import { notice, watch } from "./built-ins.ts";
import { Overlay } from "./overlay.ts";
import { badData, checkHoles, type Container, copy, field, isContainer, kindOf } from "./plain-data.ts";
import { OVERLAY, type Tree } from "./tree.ts";

/** A draft behaves like `base`, but keeps all changes in its overlay. The user's code gets its `proxy`. */
export function draftOf(base: unknown, tree: Tree, depth = 1, kind = kindOf(base) as Container): Overlay {
  if (kind === "array") return new ArrayDraft(base, kind, tree, depth);
  if (kind === "map" || kind === "set") return new CollectionDraft(base, kind, tree, depth);
  return new ObjectDraft(base, kind, tree, depth);
}

const MAX_RECORD_FIELDS = 16;
/** Caches the key counts of large objects, because even starting to enumerate their keys is slow. */
const sizes = new WeakMap<object, number>();

function isSmallRecord(node: Record<string, unknown>): boolean {
  if ((sizes.get(node) ?? 0) > MAX_RECORD_FIELDS) return false;
  let size = 0;
  let isFlat = true;
  for (const key in node) if (++size <= MAX_RECORD_FIELDS) isFlat &&= kindOf(notice(node[notice(key)])) === "primitive";
  if (size > MAX_RECORD_FIELDS) sizes.set(node, size);
  return isFlat && size <= MAX_RECORD_FIELDS;
}

function refuse(what: string, advice = "Use a copy from synod's clone(value)"): never {
  throw new TypeError(`${what} cannot work on proxy objects, such as those of the state. ${advice}.`);
}

/** The target of a draft's proxy. It makes `console.log` print the draft's data, although that bypasses proxy traps. */
const TARGET = {
  [Symbol.for("nodejs.util.inspect.custom")](): unknown {
    return copy(this, ["state"]);
  },
};
const ARRAY_TARGET = Object.assign([], TARGET);

/** Each draft is the handler of its own proxy. */
abstract class Draft extends Overlay implements ProxyHandler<object> {
  readonly proxy: object = new Proxy(this.kind === "array" ? ARRAY_TARGET : TARGET, this);

  protected open(value: object): unknown {
    const kind = kindOf(value);
    // Copy byte arrays and dates instead of wrapping them, because native code refuses a proxy in their place.
    if (!isContainer(kind)) return copy(value, []);
    const { pin } = this.tree;
    const node = (pin?.(value) ?? value) as Record<string, unknown>;
    // Give queries copies of small objects, because sorting many of them is several times faster without proxies.
    if (pin && kind === "object" && isSmallRecord(node)) return { ...node };
    return draftOf(node, this.tree, this.depth + 1, kind);
  }

  protected inherited(name: string | symbol): unknown {
    return this.kind === "dictionary" ? undefined : Reflect.get(this.getPrototypeOf() as object, name, this.proxy);
  }

  getPrototypeOf(): object | null {
    return Object.getPrototypeOf(this.base);
  }

  setPrototypeOf(): boolean {
    return refuse("Setting __proto__", "Keep arbitrary keys in a Map");
  }

  defineProperty(_: object, name: string | symbol): boolean {
    return refuse(`Defining the property "${String(name)}"`);
  }

  preventExtensions(): boolean {
    return refuse("Object.freeze and its relatives");
  }
}

class ObjectDraft extends Draft {
  get(_: object, name: string | symbol): unknown {
    if (name === OVERLAY) return this;
    return this.holds(name) ? this.read(name) : watch(this.inherited(name));
  }

  set(_: object, name: string | symbol, value: unknown, receiver: object): boolean {
    // This trap also fires for an object that inherits from the draft. Set the property on that object instead.
    if (receiver !== this.proxy && Object.getPrototypeOf(receiver) !== this.getPrototypeOf())
      return Reflect.set({}, name, value, receiver);
    if (name === "__proto__" && this.kind === "object" && !this.holds(name)) return this.setPrototypeOf();
    this.write(name, value);
    return true;
  }

  deleteProperty(_: object, name: string | symbol): boolean {
    this.remove(name);
    return true;
  }

  has(_: object, name: string | symbol): boolean {
    return this.holds(name) || this.inherited(name) !== undefined;
  }

  /** Rebuilds an object after changes, to get JavaScript's order of keys, in which integer keys come first. */
  ownKeys(): string[] {
    const keys = Object.keys(this.base as object).map(notice);
    return this.hasOtherKeys ? Object.keys(Object.fromEntries([...this.keys(keys)].map((key) => [key, 0]))) : keys;
  }

  getOwnPropertyDescriptor(_: object, name: string | symbol): PropertyDescriptor | undefined {
    return this.holds(name) ? field(this.read(name)) : undefined;
  }

  override commit(): void {
    const size = sizes.get(this.base as object);
    if (size !== undefined) sizes.set(this.base as object, size + this.growth);
    super.commit();
  }
}

/** The array index that a property name stands for; Infinity if it is not an index. */
function indexOf(name: string | symbol): number {
  return typeof name === "string" && String(Number(name) >>> 0) === name ? Number(name) : Infinity;
}

/**
 * The draft of an array. Each item has an internal key that stays the same when its index changes, so items move
 * without being read. A hole becomes `undefined`.
 */
class ArrayDraft extends Draft {
  /** The items' internal keys are the integers from `#start` up to `#end`, unless `#order` lists them explicitly. */
  #start = 0;
  #end = (this.base as unknown[]).length;
  #order: number[] | undefined;

  get(_: object, name: string | symbol): unknown {
    if (name === "length") return this.#length;
    const index = indexOf(name);
    if (index < this.#length) return this.#at(index);
    switch (name) {
      case OVERLAY:
        return this;
      case "shift":
        return () => this.#splice([0, 1])[0];
      case "unshift":
        return (...items: unknown[]) => (this.#splice([0, 0, ...items]), this.#length);
      case "splice":
        return (...given: unknown[]) => this.#splice(given);
      case Symbol.iterator:
        return () => unclosable(this.#items());
      case "filter":
        return (test: Function, self: unknown) => this.#filter(test, self);
      case "reverse":
        return () => (this.#reorder().reverse(), this.proxy);
      default:
        return this.inherited(name);
    }
  }

  set(_: object, name: string | symbol, value: unknown): boolean {
    const index = indexOf(name);
    if (name === "length" && Number(value) >>> 0 === value) this.#resize(value);
    else if (index !== Infinity) {
      if (index >= this.#length) this.#resize(index + 1);
      this.write(this.#keyAt(index), value);
    } else throw badData(["An array"], `cannot take this value for "${String(name)}"`);
    return true;
  }

  deleteProperty(target: object, name: string | symbol): boolean {
    return indexOf(name) >= this.#length || this.set(target, name, undefined);
  }

  has(_: object, name: string | symbol): boolean {
    return indexOf(name) < this.#length || name in Array.prototype;
  }

  ownKeys(): string[] {
    return [...Array.from({ length: this.#length }, (_, index) => String(index)), "length"];
  }

  getOwnPropertyDescriptor(_: object, name: string | symbol): PropertyDescriptor | undefined {
    if (name === "length") return { value: this.#length, writable: true };
    return indexOf(name) < this.#length ? field(this.#at(Number(name))) : undefined;
  }

  override nameOf(key: number): number {
    return this.#order?.indexOf(key) ?? key - this.#start;
  }

  protected override isChanged(): boolean {
    return super.isChanged() || this.#order?.some((key, index) => key !== index) === true;
  }

  override commit(): void {
    const items = this.base as unknown[];
    items.length = this.#end;
    super.commit();
    if (this.#order) {
      const byKey = items.slice();
      items.length = this.#order.length;
      this.#order.forEach((key, index) => (items[index] = byKey[key]));
    } else if (this.#start > 0) items.splice(0, this.#start);
  }

  get #length(): number {
    return this.#order?.length ?? this.#end - this.#start;
  }

  #keyAt(index: number): number {
    return this.#order?.[index] ?? this.#start + index;
  }

  #at(index: number): unknown {
    return this.read(this.#keyAt(index));
  }

  #reorder(): number[] {
    return (this.#order ??= Array(this.#length)
      .fill(0)
      .map((_, index) => this.#start + index));
  }

  #newKey(value: unknown): number {
    this.write(this.#end, value);
    return this.#end++;
  }

  /** Yields the array's items directly. The native iterator and `filter` would run two proxy traps for each item. */
  *#items(): Iterable<unknown> {
    for (let index = 0; index < this.#length; index++) yield this.#at(index);
  }

  #filter(test: Function, self: unknown): unknown[] {
    const kept = [];
    for (let index = 0, end = this.#length; index < end && index < this.#length; index++) {
      const item = this.#at(index);
      if (test.call(self, item, index, this.proxy)) kept.push(item);
    }
    return kept;
  }

  #splice(given: unknown[]): unknown[] {
    const [length, items] = [this.#length, given.slice(2)];
    const first = Math.trunc(given[0] as number) || 0;
    const from = first < 0 ? Math.max(length + first, 0) : Math.min(first, length);
    const wanted = given.length === 1 ? length : Math.trunc(given[1] as number) || 0;
    const count = Math.min(Math.max(wanted, 0), length - from);
    // If few items move, the native `splice` is faster than building `#order` for the whole array.
    if (count === items.length || length - from < length / 100)
      return Array.prototype.splice.call(this.proxy, from, count, ...items);
    const taken = [];
    for (let index = from; index < from + count; index++) {
      taken.push(this.#at(index));
      this.remove(this.#keyAt(index));
    }
    if (!this.#order && from === 0 && items.length === 0) this.#start += count;
    else this.#reorder().splice(from, count, ...items.map((item) => this.#newKey(item)));
    return taken;
  }

  #resize(length: number): void {
    checkHoles(length - this.#length);
    while (this.#length > length) this.remove(this.#order?.pop() ?? --this.#end);
    while (this.#length < length) {
      const key = this.#newKey(undefined);
      this.#order?.push(key);
    }
  }
}

/** Makes a generator behave like a native iterator, which can continue after a `break`. */
function unclosable(generator: Iterable<unknown>): Iterable<unknown> {
  return Object.assign(generator, { return: undefined });
}

/** A Map or a Set. */
class CollectionDraft extends Draft {
  get(_: object, name: string | symbol): unknown {
    if (name === OVERLAY) return this;
    // Refuse the properties that Node's deep comparisons read. Those cannot see the entries behind a proxy, and would
    // find any two drafts equal.
    if (name === Symbol.toStringTag || name === "constructor")
      refuse("A comparison or a type check of a Map or Set", "Pass new Map(it) or new Set(it)");
    if (name === "size") return (this.base as Set<unknown>).size + this.growth;
    const native = this.inherited(name);
    if (typeof native !== "function" || name in Object.prototype) return watch(native);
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
        return unclosable(this.#keys());
      case "values":
        return unclosable(this.#each((_, value) => value));
      case "entries":
        return unclosable(this.#each((key, value) => [key, value]));
      case "forEach":
        return void [...this.#each((key, value) => (first as Function).call(second, value, key, this.proxy))];
      default:
        // Run methods such as `union` on a temporary copy, because they need a real Set and do not change it.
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
