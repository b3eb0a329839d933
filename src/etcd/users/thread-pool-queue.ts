import { atLimit, type LimitName } from "../../base/limit-reached.ts";
import type { Job } from "../../net/scheduler/job.ts";
import { type Leave, Seats } from "../../net/scheduler/seats.ts";
import { etcdError } from "../errors.ts";

/** The call on whose behalf a task is queued, such as a `CallContext`. */
export interface Asker {
  readonly job: Job;
  readonly signal: AbortSignal;
}

/**
 * Runs tasks that use Node's thread pool, such as bcrypt, one at a time, so that unauthenticated clients cannot fill
 * the pool. Connections are served round-robin.
 */
export class ThreadPoolQueue {
  readonly #seats: Seats;
  readonly #limit: LimitName;

  constructor(maxWaiting: number, limit: LimitName) {
    this.#limit = limit;
    this.#seats = new Seats(1, maxWaiting);
  }

  /** Rejects if too many calls wait, or if the call is over before its turn. */
  async run<T>({ job, signal }: Asker, work: () => Promise<T>): Promise<T> {
    signal.throwIfAborted();
    const seat = Promise.withResolvers<Leave>();
    const withdraw = this.#seats.request(job.taskQueue, seat.resolve);
    if (withdraw === null) throw atLimit(this.#limit, etcdError("too many requests"));
    const cancel = (): void => {
      if (withdraw()) seat.reject(signal.reason);
    };
    signal.addEventListener("abort", cancel);
    using cleanUp = new DisposableStack();
    cleanUp.defer(await seat.promise);
    signal.removeEventListener("abort", cancel);
    return await work();
  }
}
