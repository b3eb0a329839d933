import { SynodError } from "../base/errors/synod-error.ts";
import { onAbort } from "../base/time/abort-signals.ts";

/** Runs tasks with the same name one after the other, in the order of their arrival. */
export class Turns {
  /** For each name, the functions that start its tasks. The first task is running. */
  readonly #queues = new Map<string, Set<() => void>>();

  /** Rejects with `SYNOD_ERR_BUSY` if `limit` tasks are ahead, and with the signal's reason while it waits. */
  async take<T>(name: string, limit: number, signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    const queue = this.#queues.get(name) ?? new Set();
    if (queue.size >= limit)
      throw new SynodError(
        "SYNOD_ERR_BUSY",
        `This client already has ${limit} ${name} in progress. Await some of them first.`,
      );
    let start!: () => void;
    const started = new Promise<void>((resolve) => (start = resolve));
    this.#queues.set(name, queue.add(start));
    try {
      if (queue.size > 1) await started.then(onAbort(signal, start));
      signal.throwIfAborted();
      return await task();
    } finally {
      queue.delete(start);
      const [first] = queue;
      if (first === undefined) this.#queues.delete(name);
      else first();
    }
  }
}
