import { assert } from "../base/codec/assert.ts";
import type { Slot } from "./ids.ts";

/** The messages with entries that a peer has not acknowledged yet, oldest first. */
export class SendWindow {
  readonly #messages: { readonly through: Slot; readonly bytes: number }[] = [];
  #bytes = 0;

  /** The size of the values in flight. */
  get bytes(): number {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#messages.length === 0;
  }

  /** A message was sent whose last slot is `through`. */
  add(through: Slot, bytes: number): void {
    assert(through > (this.#messages.at(-1)?.through ?? -1), "no slot is in flight twice");
    this.#messages.push({ through, bytes });
    this.#bytes += bytes;
  }

  /** The peer needs no slot up to `through` anymore. */
  acknowledge(through: number): void {
    let done = 0;
    for (const message of this.#messages) {
      if (message.through > through) break;
      this.#bytes -= message.bytes;
      done += 1;
    }
    assert(done < this.#messages.length || this.#bytes === 0, "an empty window has no bytes");
    this.#messages.splice(0, done);
  }
}
