import { NumberQueue } from "./number-queue.ts";

/** Hands out small numbers, starting with 1, and reuses released ones. */
export class NumberPool {
  readonly #free = new NumberQueue();
  #next = 1;

  take(): number {
    if (this.#free.length > 0) return this.#free.shift();
    this.#next += 1;
    return this.#next - 1;
  }

  giveBack(number: number): void {
    this.#free.push(number);
  }
}
