import type { Socket } from "node:net";
import { addressFlow } from "../../base/fair-shares.ts";
import { tcpSocketOf } from "../tcp-socket.ts";
import { type ScheduledQueue, type Flow, scheduler, UNAUTHENTICATED } from "./scheduler.ts";

/** A request up to this size takes so little time to parse that it need not wait for the scheduler. */
export const SMALL_REQUEST_BYTES = 4 * 1024;

const taskQueues = new WeakMap<Socket, TaskQueue>();

/** The task queue of a client's connection. Its flow is the client's address until `identify` names another. */
export function taskQueueOf(stream: Socket): TaskQueue {
  const socket = tcpSocketOf(stream);
  return taskQueues.getOrInsertComputed(socket, () => new TaskQueue(addressFlow(socket.remoteAddress), socket));
}

/**
 * The tasks of one connection, or of one kind of the member's own work, such as watches. The scheduler runs them in
 * order, in time slices that count toward the queue's flow.
 */
export class TaskQueue implements ScheduledQueue {
  /** The flow in which this queue began. For a connection, that is the client's address. */
  readonly origin: string;
  readonly tasks: (() => void)[] = [];
  usedMs = 0;
  queuedIn: Flow | null = null;
  heavySlices = 0;
  readonly #connection: { readonly destroyed: boolean };
  /** The connection's flow, and whether its client has authenticated. The queue `forResponses` shares this object. */
  #client: { flow: string; isIdentified: boolean };
  #forResponses: TaskQueue | undefined;

  constructor(flow: string, connection: { readonly destroyed: boolean } = { destroyed: false }) {
    this.#client = { flow, isIdentified: false };
    this.origin = flow;
    this.#connection = connection;
  }

  get flow(): string {
    return this.#client.flow;
  }

  /**
   * A second queue of this connection, always in the same flow. The etcd port computes responses there, so that it
   * keeps reading the connection's writes and window updates while a long list is throttled.
   */
  get forResponses(): TaskQueue {
    this.#forResponses ??= new TaskQueue(this.origin, this.#connection);
    this.#forResponses.#client = this.#client;
    return this.#forResponses;
  }

  /** Whether the client has gone. The task queue still runs its tasks, because some of them clean up. */
  get isClosed(): boolean {
    return this.#connection.destroyed;
  }

  /** Moves this queue to the flow of `principal`, where it shares time with that principal's other connections. */
  identify(principal: string): void {
    this.#client.flow = principal;
    this.#client.isIdentified = true;
  }

  /**
   * Moves this queue to the low-priority flow `UNAUTHENTICATED`, because a request lacked the required credentials.
   * Does nothing if an earlier request on this connection authenticated.
   */
  markAsUnauthenticated(): void {
    if (!this.#client.isIdentified) this.#client.flow = UNAUTHENTICATED;
  }

  /**
   * Runs `task` in the task queue's time slice, never synchronously. It must not throw, and should take under a
   * millisecond.
   */
  defer(task: () => void): void {
    scheduler.defer(this, task);
  }

  /** Like `defer`, for a task that has a result or may throw. */
  call<T>(task: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      this.defer(() => {
        try {
          resolve(task());
        } catch (error) {
          reject(error);
        }
      });
    });
  }

  /** Calls `step` until it returns false: at once while there is time, and then in the task queue's time slices. */
  repeat(step: () => boolean): void {
    const proceed = (): void => {
      while (step()) if (!scheduler.hasTime(this)) return this.defer(proceed);
    };
    if (scheduler.hasTime(this)) proceed();
    else this.defer(proceed);
  }

  /** Like `repeat`, with one step for each item. */
  each<T>(items: Iterable<T>, visit: (item: T) => void): void {
    const iterator = items[Symbol.iterator]();
    this.repeat(() => {
      const next = iterator.next();
      if (next.done !== true) visit(next.value);
      return next.done !== true;
    });
  }
}
