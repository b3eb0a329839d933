import { gunzip } from "node:zlib";
import { limitReached } from "../../base/limit-reached.ts";
import { Code } from "./call.ts";
import type { Account } from "../memory-accounting/accounting.ts";

export interface Refusal {
  readonly code: Code;
  readonly message: string;
}

/** A request message that was compressed with gzip. */
export interface Inflation {
  readonly account: Account;
  readonly bytes: Buffer;
  done(outcome: Buffer | Refusal): void;
}

/**
 * Inflates one message at a time, off the event loop. A message can grow a thousandfold, so one read from a socket
 * could otherwise stall the server and fill its memory.
 */
export class Inflater {
  readonly #maxBytes: number;
  readonly #waiting = new Set<Inflation>();
  #busy = false;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  add(inflation: Inflation): void {
    this.#waiting.add(inflation);
    if (!this.#busy) this.#runNext();
  }

  /** Cancels an inflation because its call has ended. `done` will not be called. */
  remove(inflation: Inflation): void {
    this.#waiting.delete(inflation);
  }

  #runNext(): void {
    const inflation = this.#waiting.values().next().value;
    this.#busy = inflation !== undefined;
    if (inflation === undefined) return;
    gunzip(inflation.bytes, { maxOutputLength: this.#maxBytes }, (error, bytes) => {
      if (this.#waiting.delete(inflation))
        inflation.done(error === null ? this.#admit(inflation, bytes) : this.#explain(error));
      this.#runNext();
    });
  }

  #admit({ account }: Inflation, bytes: Buffer): Buffer | Refusal {
    if (!account.admits(bytes.length))
      return {
        code: Code.unavailable,
        message: "The server has no memory for this request. Send fewer at once, or give it more memory.",
      };
    // Copy the result, because a small one is a view that would keep a chunk of 16 KiB alive.
    return Buffer.from(bytes);
  }

  #explain(error: NodeJS.ErrnoException): Refusal {
    if (error.code !== "ERR_BUFFER_TOO_LARGE")
      return { code: Code.internal, message: `The request is not valid gzip: ${error.message}.` };
    limitReached("etcdRequestBytes");
    const message = `grpc: received message after decompression larger than max ${this.#maxBytes}`;
    return { code: Code.resourceExhausted, message };
  }
}
