import { limitError } from "../../base/limit-errors.ts";
import { atLimit } from "../../base/limit-reached.ts";
import { LIMITS } from "../../base/limits.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { TaskQueue } from "./task-queue.ts";
import { scheduler } from "./scheduler.ts";
import { type Leave, Seats } from "./seats.ts";

/** A read that ends within this many steps is cheap, and needs no seat. */
export const CHEAP_STEPS = 3;

/** Bounds the memory of expensive reads: only a few run at once, and one that waits holds nothing but its request. */
const READ_SEATS = new Seats(LIMITS.runningReads.value, LIMITS.waitingReads.value);
const GONE = new SynodError("SYNOD_ERR_BUSY", "The member dropped the read, because its client has gone.");
const CROWDED = limitError("waitingReads");

/** Work in steps of well under a millisecond. */
type Steps<T> = Iterator<void, T, undefined>;

/** The work for one request. It runs in its connection's task queue, and is dropped when the client has gone. */
export class Job {
  readonly taskQueue: TaskQueue;
  #leave: Leave | null = null;
  /** Fails the read that waits for a seat. */
  #stopWaiting: (() => void) | null = null;
  #keepsSeat = false;
  #hasEnded = false;

  constructor(taskQueue: TaskQueue) {
    this.taskQueue = taskQueue;
  }

  /**
   * Keeps the seat after a read has ended, until `freeSeat` or `end`. This is for a request that collects the results
   * of several reads, because those results stay in memory.
   */
  keepSeat(): void {
    this.#keepsSeat = true;
  }

  /** Like `keepSeat`, and waits for a seat, however cheap each read is. Fails like `read`. */
  takeSeat(): Promise<void> {
    this.keepSeat();
    const expensive = (): Steps<void> => Array.from<void>({ length: CHEAP_STEPS }).values();
    return new Promise((resolve, reject) => {
      this.read(expensive, (outcome) => (outcome instanceof SynodError ? reject(outcome) : resolve()));
    });
  }

  /** Undoes `keepSeat`. A request calls this before it waits for its client. */
  freeSeat(): void {
    this.#keepsSeat = false;
    this.#leaveSeat();
  }

  /** Drops the remaining work, and frees the seat. */
  end(): void {
    this.#hasEnded = true;
    this.#stopWaiting?.();
    this.#leaveSeat();
  }

  /**
   * Runs a read, and calls `done` once. A read that proves expensive while no seat is free is thrown away, and `begin`
   * is called again when it has one. It fails with the `SynodError` that a step throws, or with `SYNOD_ERR_BUSY` if too
   * many reads wait or the client has gone.
   */
  read<T>(begin: () => Steps<T>, done: (outcome: T | SynodError) => void): void {
    let steps: Steps<T> | null = null;
    const finish = (outcome: T | SynodError): false => {
      this.#stopWaiting = null;
      if (!this.#keepsSeat || this.#isGone) this.#leaveSeat();
      done(outcome);
      return false;
    };
    const seated = (leave: Leave): void => {
      this.#leaveSeat();
      this.#leave = leave;
      this.taskQueue.defer(() => this.taskQueue.repeat(step));
    };
    const step = (): boolean => {
      if (this.#isGone) return finish(GONE);
      steps ??= begin();
      const next = advance(steps, this.#leave === null ? CHEAP_STEPS : 1);
      if (next.done === true) return finish(next.value);
      scheduler.markAsHeavy(this.taskQueue);
      this.#leave ??= READ_SEATS.take(this.taskQueue);
      if (this.#leave !== null) return true;
      steps = null;
      const withdraw = READ_SEATS.request(this.taskQueue, seated);
      if (withdraw === null) return finish(atLimit("waitingReads", CROWDED));
      this.#stopWaiting = () => {
        if (withdraw()) this.taskQueue.defer(() => finish(GONE));
      };
      return false;
    };
    this.taskQueue.repeat(step);
  }

  /** Runs work that needs no seat, because something else bounds its memory. Rejects if the client has gone. */
  compute<T>(steps: Steps<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.taskQueue.repeat(() => {
        try {
          if (this.#isGone) throw GONE;
          const next = steps.next();
          if (next.done === true) resolve(next.value);
          else scheduler.markAsHeavy(this.taskQueue);
          return next.done !== true;
        } catch (error) {
          reject(error);
          return false;
        }
      });
    });
  }

  get #isGone(): boolean {
    return this.#hasEnded || this.taskQueue.isClosed;
  }

  #leaveSeat(): void {
    const leave = this.#leave;
    this.#leave = null;
    leave?.();
  }
}

/** Runs at most `count` steps. */
function advance<T>(steps: Steps<T>, count: number): IteratorResult<void, T | SynodError> {
  try {
    let next = steps.next();
    for (let left = count - 1; left > 0 && next.done !== true; left--) next = steps.next();
    return next;
  } catch (error) {
    if (error instanceof SynodError) return { done: true, value: error };
    throw error;
  }
}
