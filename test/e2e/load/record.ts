import type { Operation } from "../../../src/simulation/linearizability/operation.ts";

/**
 * The maximum number of operations that wait to be fetched. Beyond it the program fails, because a history with gaps
 * proves nothing.
 */
const MAX_KEPT = 2_000_000;

/** Completed operations, numbered from 0 in the order of completion, until they are fetched. */
export class Record {
  #first = 0;
  #kept: Operation[] = [];

  add(operation: Operation): void {
    if (this.#kept.length >= MAX_KEPT) throw new Error(`${MAX_KEPT} operations were not fetched`);
    this.#kept.push(operation);
  }

  /** At most `limit` operations from number `from` on. Deletes earlier ones, which have been fetched. */
  take(from: number, limit: number): readonly Operation[] {
    if (from > this.#first) {
      this.#kept = this.#kept.slice(from - this.#first);
      this.#first = from;
    }
    return this.#kept.slice(0, limit);
  }
}
