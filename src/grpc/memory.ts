/** Counts the memory of all connections. docs/decisions/0013 explains what happens at each level. */
export class Budget {
  readonly limit: number;
  used = 0;
  /** A response was refused for lack of room. The server resets this when it looks for the cause. */
  starved = false;
  /** The owner of the one response that may exceed the limit. */
  overdrawnBy: Account | undefined;

  constructor(limit: number) {
    this.limit = limit;
  }

  /** True if it is time to slow down and to keep buffers small. */
  get tight(): boolean {
    return this.used > this.limit / 2;
  }

  /** Whether there is room for new work. The last quarter is reserved for work in progress. */
  fits(bytes: number): boolean {
    return this.used + bytes <= this.limit * 0.75;
  }
}

/** A buffer that handlers have views into. It is counted once, while any call holds it. */
export interface Pin {
  readonly bytes: number;
  holders: number;
}

/** One connection's part of the budget. */
export class Account {
  readonly budget: Budget;
  used = 0;
  #closed = false;
  #lastBuffer: Buffer | undefined;
  #lastPin: Pin = { bytes: 0, holders: 0 };

  constructor(budget: Budget) {
    this.budget = budget;
  }

  /** A negative number releases memory. */
  charge(bytes: number): void {
    if (this.#closed) return;
    this.used += bytes;
    this.budget.used += bytes;
  }

  pin(buffer: Buffer): Pin {
    if (buffer !== this.#lastBuffer) {
      this.#lastBuffer = buffer;
      this.#lastPin = { bytes: buffer.length, holders: 0 };
    }
    if (this.#lastPin.holders++ === 0) this.charge(buffer.length);
    return this.#lastPin;
  }

  unpin(pin: Pin): void {
    if (--pin.holders > 0) return;
    this.charge(-pin.bytes);
    if (pin === this.#lastPin) this.#lastBuffer = undefined;
  }

  close(): void {
    this.charge(-this.used);
    this.#closed = true;
  }
}
