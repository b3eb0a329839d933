import type { Job } from "../../../base/scheduler/job.ts";
import { type Leave, Seats } from "../../../base/scheduler/seats.ts";
import { etcdError } from "../errors.ts";

/** The call that needs the work. A `CallContext` is one. */
export interface Asker {
  readonly job: Job;
  readonly signal: AbortSignal;
}

/** Runs work for the thread pool one at a time, so that strangers cannot fill the pool. Connections take turns. */
export class Turns {
  readonly #seats: Seats;

  constructor(maxWaiting: number) {
    this.#seats = new Seats(1, maxWaiting);
  }

  /** Rejects if too many calls wait, or if the call is over before its turn. */
  async run<T>({ job, signal }: Asker, work: () => Promise<T>): Promise<T> {
    const leave = await new Promise<Leave>((resolve, reject) => {
      if (!this.#seats.request(job.lane, resolve)) reject(etcdError("too many requests"));
    });
    try {
      signal.throwIfAborted();
      return await work();
    } finally {
      leave();
    }
  }
}
