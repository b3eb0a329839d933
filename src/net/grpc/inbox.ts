import type { Account } from "../memory-accounting/accounting.ts";

const NO_BYTES: Buffer = Buffer.alloc(0);

/** The bytes of a call that are not delivered yet. The buffer behind them is charged to the account. */
export class Inbox {
  /** The undelivered bytes. They are never overwritten, so a handler may keep a view into them. */
  bytes = NO_BYTES;
  /** The size of the unfinished message, if it is known. The buffer grows beyond that only if the data needs it. */
  expectedBytes = 0;
  readonly #account: Account;
  /** The free room behind `bytes`. */
  #room = NO_BYTES;

  constructor(account: Account) {
    this.#account = account;
  }

  get length(): number {
    return this.bytes.length;
  }

  /** Adds received bytes. The first chunk is not copied, because most requests arrive in a single chunk. */
  append(chunk: Buffer): void {
    const length = this.length + chunk.length;
    if (this.length === 0) return this.#replace(chunk);
    if (chunk.length > this.#room.length) this.#grow(length);
    this.#room = this.#room.subarray(chunk.copy(this.#room));
    this.bytes = Buffer.from(this.bytes.buffer, this.bytes.byteOffset, length);
  }

  /** Removes the first `length` bytes, and returns them. */
  take(length: number): Buffer {
    const { bytes } = this;
    if (length === bytes.length) this.#replace(NO_BYTES);
    else this.bytes = bytes.subarray(length);
    return bytes.subarray(0, length);
  }

  #grow(length: number): void {
    const larger = Buffer.allocUnsafeSlow(
      Math.min(2 * length, length <= this.expectedBytes ? this.expectedBytes : Infinity),
    );
    this.#replace(larger.subarray(0, this.bytes.copy(larger)));
    this.#room = larger.subarray(this.length);
  }

  #replace(bytes: Buffer): void {
    if (this.length > 0) this.#account.release(this.bytes);
    this.bytes = bytes;
    this.#room = NO_BYTES;
    if (bytes.length > 0) this.#account.hold(bytes);
  }
}
