/** An item's place in a queue. */
export interface Place {
  /** Takes the item out of the queue. Further calls have no effect. */
  leave(): void;
}

/** A link of a ring. A link that is in no ring points to itself, so it keeps no other link alive. */
class Link<T> implements Place {
  readonly item: T;
  previous: Link<T> = this;
  next: Link<T> = this;

  constructor(item: T) {
    this.item = item;
  }

  leave(): void {
    this.previous.next = this.next;
    this.next.previous = this.previous;
    this.previous = this.next = this;
  }
}

/**
 * A queue that items can leave at any time.
 *
 * A `Set` could do the same. But V8 often replaces the table of a busy set, and each old table points to the next one.
 * After one full collection, that chain carries every later item into the old generation, which costs much CPU time.
 */
export class LinkedQueue<T extends object> {
  readonly #ahead = new Link<T | null>(null);
  readonly #others = new Link<T | null>(null);

  /** The next item, or null if the queue is empty. */
  get first(): T | null {
    return this.#ahead.next.item ?? this.#others.next.item;
  }

  /** Adds an item at the end or, with `goesAhead`, before all ordinary items. Each kind keeps its order of arrival. */
  add(item: T, goesAhead = false): Place {
    const link = new Link<T | null>(item);
    link.next = goesAhead ? this.#ahead : this.#others;
    link.previous = link.next.previous;
    link.previous.next = link.next.previous = link;
    return link;
  }

  /** Removes and returns the next item. */
  shift(): T | null {
    const link = this.#ahead.next.item === null ? this.#others.next : this.#ahead.next;
    link.leave();
    return link.item;
  }

  toArray(): T[] {
    const items: T[] = [];
    for (const ends of [this.#ahead, this.#others])
      for (let link = ends.next; link.item !== null; link = link.next) items.push(link.item);
    return items;
  }
}
