/** A watch that collects the events of a large revision. */
export interface Holder {
  /** Whether it is waiting for its client to read. */
  readonly congested: boolean;
  /** Tells the watch to drop its events and stop. */
  evict(): void;
}

/**
 * Bounds the memory of revisions that watches have only partly collected. Bytes that several watches share count once.
 * One watch alone may exceed the limit, because it could never get past that revision otherwise.
 */
export class HeldEvents {
  readonly #maxBytes: number;
  /** Oldest first. */
  readonly #holders = new Map<Holder, Uint8Array[]>();
  readonly #references = new Map<Uint8Array, number>();
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** When over the limit, evicts congested holders first, then the newest ones. It may evict `holder` itself. */
  add(holder: Holder, events: Uint8Array): void {
    const held = this.#holders.get(holder) ?? [];
    held.push(events);
    this.#holders.set(holder, held);
    const references = this.#references.get(events) ?? 0;
    this.#references.set(events, references + 1);
    if (references === 0) this.#bytes += events.length;
    if (this.#bytes > this.#maxBytes) this.#shed();
  }

  release(holder: Holder): void {
    for (const events of this.#holders.get(holder) ?? []) {
      const references = (this.#references.get(events) ?? 0) - 1;
      if (references > 0) this.#references.set(events, references);
      else if (this.#references.delete(events)) this.#bytes -= events.length;
    }
    this.#holders.delete(holder);
  }

  #shed(): void {
    const [, ...others] = [...this.#holders.keys()].sort((a, b) => Number(a.congested) - Number(b.congested));
    for (const holder of others.reverse()) {
      if (this.#bytes <= this.#maxBytes) return;
      this.release(holder);
      holder.evict();
    }
  }
}
