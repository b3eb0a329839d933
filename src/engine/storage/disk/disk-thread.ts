import { extname, join } from "node:path";
import { Worker } from "node:worker_threads";
import { assert } from "../../../base/codec/assert.ts";
import type { DiskThreadMemory, DiskThreadReply } from "./disk-thread-main.ts";
import type { WriteDone } from "../interface.ts";

/** The size of the buffer shared with the thread. It is larger than almost every WAL batch. */
const DATA_BYTES = 2 * 1024 * 1024;
const HEAP_LIMITS = { maxYoungGenerationSizeMb: 4, maxOldGenerationSizeMb: 32 };
const MAIN = join(import.meta.dirname, `disk-thread-main${extname(import.meta.filename)}`);

/**
 * A thread that writes a batch and syncs it. With Node's own asynchronous calls the write and the sync would each need
 * a round trip to a worker thread, and waking a thread costs about half as much as the disk itself. Here one round trip
 * does both. A disk that hangs blocks only this thread, so the member still notices and steps down (rule 9, stalled
 * disk).
 */
export class DiskThread {
  static readonly MAX_BYTES = DATA_BYTES;

  readonly #memory: DiskThreadMemory = {
    signal: new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT)),
    request: new Float64Array(new SharedArrayBuffer(3 * Float64Array.BYTES_PER_ELEMENT)),
    data: new Uint8Array(new SharedArrayBuffer(DATA_BYTES)),
  };
  readonly #worker: Worker;
  readonly #ended: Promise<void>;
  #onDone: WriteDone | null = null;
  #failure: Error | null = null;

  constructor() {
    // Do not inherit the Node.js flags and environment of an embedding application, such as its loaders and agents.
    const plain = { execArgv: [], env: {} };
    this.#worker = new Worker(MAIN, { ...plain, workerData: this.#memory, resourceLimits: HEAP_LIMITS, name: "disk" });
    this.#worker.on("message", (reply: DiskThreadReply) => this.#receive(reply));
    this.#worker.on("error", (error) => this.#fail(error instanceof Error ? error : new Error(String(error))));
    this.#ended = new Promise((resolve) => {
      this.#worker.on("exit", () => {
        this.#fail(new Error("the disk thread has ended"));
        resolve();
      });
    });
  }

  /** Writes `bytes`, at most `MAX_BYTES`, to the open file `fd` at `position`, and syncs it. One write at a time. */
  write(fd: number, bytes: Uint8Array, position: number, onDone: WriteDone): void {
    assert(this.#onDone === null, "the disk thread has one write at a time");
    assert(bytes.length <= DATA_BYTES, "a write fits into the shared memory");
    if (this.#failure !== null) return queueMicrotask(() => onDone(this.#failure));
    const { request, data } = this.#memory;
    data.set(bytes);
    request.set([fd, bytes.length, position]);
    this.#onDone = onDone;
    this.#wake();
  }

  /** Stops the thread once the current write finishes. */
  async close(): Promise<void> {
    if (this.#failure === null) {
      Atomics.store(this.#memory.signal, 1, 1);
      this.#wake();
    }
    await this.#ended;
  }

  /**
   * Wakes the disk thread by incrementing a shared counter. Wrapping around is harmless, because the thread checks only
   * for a change.
   */
  #wake(): void {
    Atomics.add(this.#memory.signal, 0, 1);
    Atomics.notify(this.#memory.signal, 0);
  }

  #receive(reply: DiskThreadReply): void {
    this.#end(reply === null ? null : Object.assign(new Error(reply.message), { code: reply.code }));
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#end(this.#failure);
  }

  #end(error: Error | null): void {
    const onDone = this.#onDone;
    this.#onDone = null;
    onDone?.(error);
  }
}
