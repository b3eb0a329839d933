import { SynodError } from "../base/errors/synod-error.ts";
import { onAbort } from "../base/time/abort-signals.ts";

/** Runs tasks with the same name in the order of their arrival, by default one after the other. */
export class ConcurrencyLimiter {
  readonly #concurrency: number;
  /** For each name, the number of running tasks, and the functions that start the waiting ones. */
  readonly #queues = new Map<string, { running: number; readonly waiting: Set<() => void> }>();

  /** `concurrency` is how many tasks of one name may run at once. */
  constructor(concurrency = 1) {
    this.#concurrency = concurrency;
  }

  hasWaiting(name: string): boolean {
    return (this.#queues.get(name)?.waiting.size ?? 0) > 0;
  }

  /** Rejects with `SYNOD_ERR_BUSY` if `limit` tasks are ahead, and with the signal's reason while it waits. */
  async take<T>(name: string, limit: number, signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    const queue = this.#queues.get(name) ?? { running: 0, waiting: new Set() };
    if (queue.running + queue.waiting.size >= limit)
      throw new SynodError(
        "SYNOD_ERR_BUSY",
        `This client already has ${limit} ${name} in progress. Await some of them first.`,
      );
    this.#queues.set(name, queue);
    if (queue.running < this.#concurrency) queue.running += 1;
    else await untilStarted(queue.waiting, signal);
    try {
      signal.throwIfAborted();
      return await task();
    } finally {
      // Start the next waiting task in place of the finished one, so `running` drops only if none waits.
      const [next] = queue.waiting;
      if (next !== undefined) next();
      else if (--queue.running === 0) this.#queues.delete(name);
    }
  }
}

/** Adds a function to `waiting`, and resolves when it is called. Rejects with the signal's reason before that. */
function untilStarted(waiting: Set<() => void>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const start = (): void => {
      waiting.delete(start);
      stopListening();
      resolve();
    };
    waiting.add(start);
    const stopListening = onAbort(signal, () => {
      waiting.delete(start);
      reject(signal.reason);
    });
  });
}
