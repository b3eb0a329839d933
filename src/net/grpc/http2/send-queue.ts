import type { Account } from "../../ledger/ledger.ts";
import { MAX_FRAME_BYTES } from "./frames.ts";
import type { Output } from "./output.ts";

/** The estimated object overhead for one part of a message. */
const PART_OVERHEAD_BYTES = 96;

interface Entry {
  readonly parts: readonly Uint8Array[];
  /** The bytes charged to the account. It is 0 for the one response that is allowed to exceed the ledger. */
  readonly cost: number;
  readonly queuedAt: number;
  next: Entry | undefined;
}

/** The messages of one stream that wait for flow control or for the socket. */
export class SendQueue {
  bytes = 0;
  readonly #account: Account;
  #first: Entry | undefined;
  #last: Entry | undefined;
  /** The position in the first message. */
  #part = 0;
  #offset = 0;

  constructor(account: Account) {
    this.#account = account;
  }

  /** When the oldest message was added. */
  get oldest(): number | undefined {
    return this.#first?.queuedAt;
  }

  /** Adds a message of `bytes` bytes. No part may be empty. Returns false if the ledger has no room. */
  push(parts: readonly Uint8Array[], bytes: number, now: number): boolean {
    const { ledger } = this.#account;
    let cost = bytes + parts.length * PART_OVERHEAD_BYTES;
    if (bytes > MAX_FRAME_BYTES) {
      const fits = this.#account.admits(cost);
      if (ledger.overdrawnBy === undefined && (!fits || cost > ledger.limit / 2)) {
        ledger.overdrawnBy = this.#account;
        cost = 0;
      } else if (!fits) return false;
    }
    const entry: Entry = { parts, cost, queuedAt: now, next: undefined };
    if (this.#last === undefined) this.#first = entry;
    else this.#last.next = entry;
    this.#last = entry;
    this.bytes += bytes;
    this.#account.charge(cost);
    return true;
  }

  /** Moves the first `count` bytes into the frame that `output` has started. */
  moveTo(output: Output, count: number): void {
    this.bytes -= count;
    for (let left = count; left > 0 && this.#first !== undefined;) {
      const part = this.#first.parts[this.#part] as Uint8Array;
      const taken = Math.min(left, part.length - this.#offset);
      output.bytes(taken === part.length ? part : part.subarray(this.#offset, this.#offset + taken));
      left -= taken;
      this.#offset += taken;
      if (this.#offset < part.length) return;
      this.#offset = 0;
      if (++this.#part === this.#first.parts.length) this.#remove(this.#first);
    }
  }

  clear(): void {
    while (this.#first !== undefined) this.#remove(this.#first);
    this.bytes = 0;
  }

  #remove(first: Entry): void {
    if (first.cost === 0) this.#account.ledger.overdrawnBy = undefined;
    this.#account.charge(-first.cost);
    this.#part = 0;
    this.#first = first.next;
    if (first.next === undefined) this.#last = undefined;
  }
}
