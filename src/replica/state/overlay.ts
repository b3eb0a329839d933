import { ACCESS, type Access, type Container, copyEntry, isSameLeaf, weigh } from "./plain-data.ts";

/** The changes that one command makes to one container. Only `commit` touches the container itself. */
export abstract class Overlay {
  abstract readonly proxy: object;
  readonly base: unknown;
  readonly kind: Container;
  readonly #access: Access;
  /** The drafts of the containers that were read, and are still in their place. */
  #children: Map<unknown, Overlay> | undefined;
  #replaced: Map<unknown, unknown> | undefined;
  #removed: Set<unknown> | undefined;
  /** These keys come after those of the base. A key that was removed and added again is in both. */
  #added: Map<unknown, unknown> | undefined;
  #writes: (readonly [key: unknown, value: unknown])[] | undefined;

  constructor(base: unknown, kind: Container) {
    this.base = base;
    this.kind = kind;
    this.#access = ACCESS[kind];
  }

  /** Returns an overlay for a value in the base, or else a copy of it. */
  protected abstract open(value: object): unknown;

  protected get growth(): number {
    return (this.#added?.size ?? 0) - (this.#removed?.size ?? 0);
  }

  protected get hasNewKeys(): boolean {
    return this.#added !== undefined;
  }

  protected holds(key: unknown): boolean {
    return this.#keeps(key) || this.#added?.has(key) === true;
  }

  /** The value of a key that it holds. */
  protected read(key: unknown): unknown {
    if (this.#added?.has(key)) return this.#added.get(key);
    if (this.#replaced?.has(key)) return this.#replaced.get(key);
    const value = this.#access.get(this.base, key);
    if (typeof value !== "object" || value === null) return value;
    const child = this.#children?.get(key) ?? this.open(value);
    if (!(child instanceof Overlay)) return this.write(key, child);
    (this.#children ??= new Map()).set(key, child);
    return child.proxy;
  }

  protected write(key: unknown, value: unknown): unknown {
    // As in `state.list = state.list ?? []`, which must not cost a copy.
    if (value !== undefined && this.#children?.get(key)?.proxy === value) return value;
    this.#children?.delete(key);
    (this.#keeps(key) ? (this.#replaced ??= new Map()) : (this.#added ??= new Map())).set(key, value);
    return value;
  }

  protected remove(key: unknown): boolean {
    if (!this.#keeps(key)) return this.#added?.delete(key) === true;
    this.#children?.delete(key);
    this.#replaced?.delete(key);
    (this.#removed ??= new Set()).add(key);
    return true;
  }

  protected *keys(ofBase: Iterable<unknown>): Iterable<unknown> {
    for (const key of ofBase) if (!this.#removed?.has(key)) yield key;
    yield* this.#added?.keys() ?? [];
  }

  /**
   * Checks and copies all that was written here and below, and adds the overlays with changes to `changed`. Returns the
   * weight that the state will gain. Throws `SYNOD_ERR_BAD_DATA`.
   */
  prepare(path: unknown[], changed: Overlay[]): number {
    let gain = 0;
    this.#children?.forEach((child, key) => (gain += child.prepare([...path, key], changed)));
    // Even reading a date or bytes replaces them with a copy.
    this.#replaced?.forEach(
      (value, key, all) => isSameLeaf(this.#access.get(this.base, key), value) && all.delete(key),
    );
    if (!this.#replaced?.size && !this.#removed && !this.#added) return gain;
    changed.push(this);
    const drop = (_: unknown, key: unknown): void => void (gain -= this.#weigh(key, this.#access.get(this.base, key)));
    const put = (value: unknown, key: unknown): void => {
      const copied = copyEntry(key, value, path);
      (this.#writes ??= []).push([key, copied]);
      gain += this.#weigh(key, copied);
    };
    this.#removed?.forEach(drop);
    this.#replaced?.forEach(drop);
    this.#replaced?.forEach(put);
    this.#added?.forEach(put);
    return gain;
  }

  /** Makes the prepared changes. It runs none of the user's code, so it cannot fail halfway. */
  commit(): void {
    this.#removed?.forEach((key) => this.#access.delete(this.base, key));
    this.#writes?.forEach(([key, value]) => this.#access.set(this.base, key, value));
  }

  #keeps(key: unknown): boolean {
    return this.#access.has(this.base, key) && !this.#removed?.has(key);
  }

  #weigh(key: unknown, value: unknown): number {
    return (this.kind === "array" ? 0 : weigh(key)) + (this.kind === "set" ? 0 : weigh(value));
  }
}
