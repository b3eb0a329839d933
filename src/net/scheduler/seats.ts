import { Shares } from "../../base/fair-shares.ts";
import type { TaskQueue } from "./task-queue.ts";
import { UNAUTHENTICATED } from "./scheduler.ts";

/** How many seats one connection may hold at once. With two, one long read does not block its other reads. */
const SEATS_PER_QUEUE = 2;

/** Gives a seat back. Call it exactly once. */
export type Leave = () => void;
/** Takes a request out of the queue. Returns false if it no longer waits. */
export type Withdraw = () => boolean;
type Seated = (leave: Leave) => void;

/**
 * Bounds how much of one kind of work runs at once, such as expensive reads. Free seats go round-robin to the flows
 * that wait, and within a flow to its task queues. If there are several seats, no flow gets all of them, and all
 * unauthenticated clients together get one.
 */
export class Seats {
  readonly #size: number;
  readonly #maxWaiting: number;
  readonly #taken = new Set<{ readonly taskQueue: TaskQueue; readonly flow: string }>();
  /** The waiting requests, by flow and then by task queue. Both maps are in round-robin order. */
  readonly #waiting = new Map<string, Map<TaskQueue, Set<Seated>>>();
  readonly #shares = new Shares();

  /**
   * `size` requests may run at once, and `maxWaiting` may wait. A client that has used its share of `maxWaiting` may
   * still have one request waiting on each connection.
   */
  constructor(size: number, maxWaiting: number) {
    this.#size = size;
    this.#maxWaiting = maxWaiting;
  }

  /** Takes a seat, or returns null if none is free for this task queue. */
  take(taskQueue: TaskQueue): Leave | null {
    return this.#admitsFlow(taskQueue.flow) && this.#admitsTaskQueue(taskQueue) ? this.#seat(taskQueue) : null;
  }

  /**
   * Calls `seated` once the task queue has a seat, possibly at once. Returns null, and never calls it, if too many
   * requests wait. Withdraw the request when its client has gone, because the memory accounting no longer counts what
   * it holds.
   */
  request(taskQueue: TaskQueue, seated: Seated): Withdraw | null {
    // Queue unauthenticated clients by IP address, so that a flood of logins from one does not hold up the others.
    const flow = taskQueue.flow === UNAUTHENTICATED ? taskQueue.origin : taskQueue.flow;
    const taskQueues = this.#waiting.get(flow) ?? new Map<TaskQueue, Set<Seated>>();
    const requests = taskQueues.get(taskQueue) ?? new Set();
    if (!this.#shares.admits(flow, this.#maxWaiting) && requests.size > 0) return null;
    requests.add(seated);
    this.#waiting.set(flow, taskQueues.set(taskQueue, requests));
    this.#shares.add(flow, 1);
    this.#seatNext();
    return () => {
      if (!requests.delete(seated)) return false;
      this.#shares.add(flow, -1);
      if (requests.size === 0) taskQueues.delete(taskQueue);
      if (taskQueues.size === 0) this.#waiting.delete(flow);
      return true;
    };
  }

  #seat(taskQueue: TaskQueue): Leave {
    const seat = { taskQueue, flow: taskQueue.flow };
    this.#taken.add(seat);
    return () => {
      this.#taken.delete(seat);
      while (this.#seatNext());
    };
  }

  /** Gives a free seat to the next waiting request, in round-robin order. Returns whether a request got one. */
  #seatNext(): boolean {
    if (this.#taken.size === this.#size) return false;
    for (const [flow, taskQueues] of this.#waiting) {
      for (const [taskQueue, requests] of taskQueues) {
        if (!this.#admitsFlow(taskQueue.flow)) break;
        if (!this.#admitsTaskQueue(taskQueue)) continue;
        const seated = requests.values().next().value as Seated;
        requests.delete(seated);
        this.#shares.add(flow, -1);
        taskQueues.delete(taskQueue);
        if (requests.size > 0) taskQueues.set(taskQueue, requests);
        this.#waiting.delete(flow);
        if (taskQueues.size > 0) this.#waiting.set(flow, taskQueues);
        seated(this.#seat(taskQueue));
        return true;
      }
    }
    return false;
  }

  #admitsFlow(flow: string): boolean {
    const limit = flow === UNAUTHENTICATED ? 1 : Math.max(1, this.#size - 1);
    return this.#taken.size < this.#size && [...this.#taken].filter((seat) => seat.flow === flow).length < limit;
  }

  #admitsTaskQueue(taskQueue: TaskQueue): boolean {
    return [...this.#taken].filter((seat) => seat.taskQueue === taskQueue).length < SEATS_PER_QUEUE;
  }
}
