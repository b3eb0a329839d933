import { NO_BYTES } from "./http2/frames.ts";
import type { Account } from "../ledger/ledger.ts";

/** The bytes of a call that are not delivered yet: `bytes` from `start` to `end`. They are never overwritten. */
export class Inbox {
  bytes = NO_BYTES;
  start = 0;
  end = 0;
  readonly #account: Account;

  constructor(account: Account) {
    this.#account = account;
  }

  get length(): number {
    return this.end - this.start;
  }

  /**
   * Copies the bytes, so that a small slice does not keep a whole read buffer alive. The inbox grows beyond `expected`
   * bytes only if the data needs it.
   */
  append(source: Buffer, start: number, end: number, expected: number): void {
    if (this.end + end - start > this.bytes.length) {
      const needed = this.length + end - start;
      this.#resize(needed <= expected ? Math.min(2 * needed, expected) : 2 * needed);
    }
    this.end += source.copy(this.bytes, this.end, start, end);
  }

  /** Drops everything before `position`. */
  skipTo(position: number): void {
    this.start = Math.min(position, this.end);
    if (this.length < this.bytes.length / 4) this.#resize(this.length);
  }

  #resize(capacity: number): void {
    const bytes = capacity === 0 ? NO_BYTES : Buffer.allocUnsafeSlow(capacity);
    this.#account.charge(capacity - this.bytes.length);
    this.end = this.bytes.copy(bytes, 0, this.start, this.end);
    this.start = 0;
    this.bytes = bytes;
  }
}
