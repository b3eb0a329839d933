/** A binary heap: the item with the lowest rank comes first. An item's rank must not change while it is here. */
export class Heap<T> {
  readonly #items: T[] = [];
  readonly #rankOf: (item: T) => number;

  constructor(rankOf: (item: T) => number) {
    this.#rankOf = rankOf;
  }

  get size(): number {
    return this.#items.length;
  }

  add(item: T): void {
    const items = this.#items;
    let at = items.length;
    for (let parent = (at - 1) >> 1; at > 0; at = parent, parent = (at - 1) >> 1) {
      if (this.#rankAt(parent) <= this.#rankOf(item)) break;
      items[at] = items[parent] as T;
    }
    items[at] = item;
  }

  /** Removes the first item. The heap must not be empty. */
  take(): T {
    const items = this.#items;
    const [first, last] = [items[0] as T, items.pop() as T];
    if (items.length === 0) return first;
    let at = 0;
    for (let child = 1; child < items.length; at = child, child = 2 * at + 1) {
      if (this.#rankAt(child + 1) < this.#rankAt(child)) child += 1;
      if (this.#rankOf(last) <= this.#rankAt(child)) break;
      items[at] = items[child] as T;
    }
    items[at] = last;
    return first;
  }

  #rankAt(index: number): number {
    return index < this.#items.length ? this.#rankOf(this.#items[index] as T) : Infinity;
  }
}
