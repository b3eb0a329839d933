import { notice } from "./built-ins.ts";
import { ACCESS, type Access, type Container, isSameLeaf, ownWeight, weigh } from "./plain-data.ts";
import type { Place, Tree } from "./tree.ts";

/** A map from array indexes to values, backed by an array. A real Map would dominate the time of a long scan. */
class ByIndex {
  readonly #values: unknown[] = [];
  readonly #keys: number[] = [];

  get(key: unknown): unknown {
    return this.#values[key as number];
  }

  set(key: unknown, value: unknown): void {
    this.#values[key as number] = value;
    this.#keys.push(key as number);
  }

  forEach(visit: (value: unknown, key: unknown) => void): void {
    for (const key of this.#keys) visit(this.#values[key], key);
  }
}

/** The changes that one command makes to one container. Only `commit` touches the container itself. */
export abstract class Overlay {
  abstract readonly proxy: object;
  readonly base: unknown;
  readonly kind: Container;
  readonly tree: Tree;
  /** The container's depth in the state before the command. */
  readonly depth: number;
  /** The container's position in the state after the command. Undefined if the command dropped it. */
  place: Place | undefined;
  readonly #access: Access;
  /** Caches the overlays and copies that `open` has made of the original container's values, by their original keys. */
  #opened: Map<unknown, unknown> | ByIndex | undefined;
  #replaced: Map<unknown, unknown> | undefined;
  #removed: Set<unknown> | undefined;
  /**
   * The entries that the command added, which come after the container's original ones. A key that was removed and
   * added again is also in `#removed`.
   */
  #added: Map<unknown, unknown> | undefined;
  #writes: (readonly [key: unknown, value: unknown])[] | undefined;

  constructor(base: unknown, kind: Container, tree: Tree, depth: number) {
    this.base = base;
    this.kind = kind;
    this.tree = tree;
    this.depth = depth;
    this.#access = ACCESS[kind];
  }

  /** Wraps a value of the original container in an overlay, or copies it, so that changes do not reach the original. */
  protected abstract open(value: object): unknown;

  /** Translates an internal key to the one that the user's code sees, such as an array item's current index. */
  nameOf(key: unknown): unknown {
    return key;
  }

  protected get growth(): number {
    return (this.#added?.size ?? 0) - (this.#removed?.size ?? 0);
  }

  protected get hasOtherKeys(): boolean {
    return this.#added !== undefined || this.#removed !== undefined;
  }

  protected isChanged(): boolean {
    return this.#writes !== undefined || this.#removed !== undefined;
  }

  protected holds(key: unknown): boolean {
    return this.#keeps(key) || this.#added?.has(key) === true;
  }

  /** The current value of `key`, which must exist. A nested container is returned as a draft. */
  protected read(key: unknown): unknown {
    if (this.#added?.has(key)) return this.#added.get(key);
    if (this.#replaced?.has(key)) return this.#replaced.get(key);
    const value = this.#access.get(this.base, key);
    if (typeof value !== "object" || value === null) return notice(value);
    let child = (this.#opened ??= this.kind === "array" ? new ByIndex() : new Map()).get(key);
    if (child === undefined) this.#opened.set(key, (child = this.open(value)));
    return child instanceof Overlay ? child.proxy : child;
  }

  protected write(key: unknown, value: unknown): void {
    this.tree.allowChange();
    (this.#keeps(key) ? (this.#replaced ??= new Map()) : (this.#added ??= new Map())).set(key, value);
  }

  protected remove(key: unknown): boolean {
    this.tree.allowChange();
    if (!this.#keeps(key)) return this.#added?.delete(key) === true;
    this.#replaced?.delete(key);
    (this.#removed ??= new Set()).add(key);
    return true;
  }

  protected *keys(ofBase: Iterable<unknown>): Iterable<unknown> {
    for (const key of ofBase) if (!this.#removed?.has(key)) yield notice(key);
    yield* this.#added?.keys() ?? [];
  }

  /**
   * Assigns a position in the new state to every value that the command has read or written in this container. Returns
   * whether there is something to commit.
   */
  prepare(place: Place): boolean {
    const { tree } = this;
    this.#opened?.forEach((child, key) => {
      if (!this.#isInPlace(key)) return;
      if (child instanceof Overlay) tree.keep(child, place, key);
      else (this.#replaced ??= new Map()).set(key, child);
    });
    this.#replaced?.forEach((value, key) => {
      const node = tree.take(value, place, key);
      if (!isSameLeaf(this.#access.get(this.base, key), node)) return void (this.#writes ??= []).push([key, node]);
      // The new value equals the old one, so there is nothing to write.
      tree.gain -= this.#loss(key);
      this.#replaced?.delete(key);
    });
    this.#added?.forEach((value, key) => (this.#writes ??= []).push([key, tree.add(this.kind, value, place, key)]));
    if (place.depth > this.depth)
      for (const key of this.#keysOfBase())
        if (this.#isInPlace(key) && !this.#opened?.get(key)) tree.fit(this.#access.get(this.base, key), place, key);
    return this.isChanged();
  }

  /**
   * The estimated memory size of the values that the command removed from this container. Call it only after all
   * overlays are prepared.
   */
  loss(): number {
    let loss = 0;
    for (const key of this.place ? (this.#removed ?? []) : this.#keysOfBase())
      loss += (this.kind === "array" ? 0 : ownWeight(key)) + (this.kind === "set" ? 0 : this.#loss(key));
    if (!this.place) return loss + ownWeight(this.base);
    if (this.#replaced) for (const key of this.#replaced.keys()) loss += this.#loss(key);
    return loss;
  }

  /** Makes the prepared changes. It runs none of the user's code, so it cannot fail halfway. */
  commit(): void {
    this.#removed?.forEach((key) => this.#access.delete(this.base, key));
    this.#writes?.forEach(([key, value]) => this.#access.set(this.base, key, value));
  }

  #loss(key: unknown): number {
    const child = this.#opened?.get(key);
    if (child instanceof Overlay) return child.place ? 0 : child.loss();
    return weigh(this.#access.get(this.base, key));
  }

  #keysOfBase(): Iterable<unknown> {
    return Array.isArray(this.base) ? this.base.keys() : this.#access.contents(this.base).keys;
  }

  #keeps(key: unknown): boolean {
    return this.#access.has(this.base, key) && !this.#removed?.has(key);
  }

  #isInPlace(key: unknown): boolean {
    return !this.#removed?.has(key) && !this.#replaced?.has(key);
  }
}
