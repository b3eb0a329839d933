import { FairQueue } from "./fair-queue.ts";
import { throttle } from "./throttle.ts";

/** While nothing is queued, work runs as it arrives, for this long in each turn of the event loop. */
const DIRECT_MS = 8;
/** How long all queued work together runs in each turn (rule 26, bounded work). */
const QUEUED_MS = 3;
/** How long one queue runs before the next is chosen. */
const TIME_SLICE_MS = 0.5;
/** For how many time slices a task queue stays subject to throttling after `markAsHeavy`. */
const HEAVY_SLICES = 8;

/** The flow of all clients that have shown no credentials although they are required. */
export const UNAUTHENTICATED = "unauthenticated";
/** The time of unauthenticated clients counts this many times, so they get a small share while others have work. */
const UNAUTHENTICATED_COST = 8;

/** The queued work of one connection. Only the scheduler changes the fields after `tasks`. */
export interface ScheduledQueue {
  /** The name of its flow: a principal, an address, or `UNAUTHENTICATED`. It changes when the client authenticates. */
  readonly flow: string;
  readonly tasks: (() => void)[];
  usedMs: number;
  /** The flow in which this queue last waited. `usedMs` is comparable only with other queues of that flow. */
  queuedIn: Flow | null;
  /**
   * The number of time slices for which this queue still counts as heavy, and so may be throttled. `markAsHeavy` sets
   * it after expensive work.
   */
  heavySlices: number;
}

export interface Flow {
  readonly name: string;
  readonly queues: FairQueue<ScheduledQueue>;
  usedMs: number;
}

export interface EventLoop {
  nowMs(): number;
  /** Runs `task` after the input of this turn has been handled. */
  defer(task: () => void): void;
  schedule(ms: number, task: () => void): void;
  /** How long heavy queues must rest now; see `Throttle`. */
  restMs(): number;
}

/**
 * Shares the event loop's time: equally among the flows that have work, and within a flow equally among its queues. A
 * flow is a principal, or else an address, so a client with 100 connections gets no more time than a client with one.
 * Timers and messages of other members never pass through here, so queued work delays them by about `QUEUED_MS` at
 * most.
 */
export class Scheduler {
  readonly #loop: EventLoop;
  readonly #ready = new FairQueue<Flow>();
  /** The flows that are ready or running. */
  readonly #flows = new Map<string, Flow>();
  #running: ScheduledQueue | null = null;
  /** When the running queue or this turn's direct work must stop. Null before the first work of a turn. */
  #untilMs: number | null = null;
  #anticipatedMs = 0;
  #ranHeavyQueue = false;
  /** The queues with expensive work that are paused because the member is short of CPU. Null outside such a pause. */
  #resting: ScheduledQueue[] | null = null;

  constructor(loop: EventLoop) {
    this.#loop = loop;
  }

  /** Whether the caller may do another piece of work now. If not, it must `defer` the rest. */
  hasTime(queue?: ScheduledQueue): boolean {
    if (this.#running === null && (this.#ready.size > 0 || (queue !== undefined && queue.heavySlices > 0)))
      return false;
    return this.#nowMs() < (this.#untilMs ?? this.#beginTurn());
  }

  /**
   * Call this after expensive work, such as a step of a long list. For its next `HEAVY_SLICES` time slices, the queue
   * runs nothing directly, and rests if the member is short of CPU.
   */
  markAsHeavy(queue: ScheduledQueue): void {
    queue.heavySlices = HEAVY_SLICES;
  }

  /** Counts work that the caller has caused but that runs later in this turn, such as the reaction to a promise. */
  anticipate(ms: number): void {
    this.#anticipatedMs += ms;
  }

  /** Runs `task` in a time slice of the queue, after its earlier tasks. Never synchronously. */
  defer(queue: ScheduledQueue, task: () => void): void {
    if (this.#untilMs === null) this.#beginTurn();
    if (queue.tasks.push(task) === 1 && queue !== this.#running) this.#enqueue(queue);
  }

  #nowMs(): number {
    return this.#loop.nowMs() + this.#anticipatedMs;
  }

  #beginTurn(): number {
    this.#loop.defer(() => this.#runQueued());
    return (this.#untilMs = this.#nowMs() + DIRECT_MS);
  }

  #enqueue(queue: ScheduledQueue): void {
    let flow = this.#flows.get(queue.flow);
    if (flow === undefined) {
      // Reuse the queue's former flow object, so that a pause by `Throttle` does not reset the time that it has used.
      flow =
        queue.queuedIn?.name === queue.flow ? queue.queuedIn : { name: queue.flow, queues: new FairQueue(), usedMs: 0 };
      this.#flows.set(flow.name, flow);
      this.#ready.push(flow);
    }
    if (queue.queuedIn !== flow) queue.usedMs = 0;
    queue.queuedIn = flow;
    flow.queues.push(queue);
  }

  #runQueued(): void {
    const endMs = this.#nowMs() + QUEUED_MS;
    while (this.#ready.size > 0 && this.#nowMs() < endMs) this.#runTimeSlice();
    this.#untilMs = null;
    if (this.#ranHeavyQueue && this.#resting === null) this.#rest(this.#loop.restMs());
    this.#ranHeavyQueue = false;
    if (this.#ready.size > 0) this.#beginTurn();
  }

  #rest(ms: number): void {
    if (ms === 0) return;
    const resting: ScheduledQueue[] = (this.#resting = []);
    this.#loop.schedule(ms, () => {
      this.#resting = null;
      for (const queue of resting) this.#enqueue(queue);
      if (this.#untilMs === null) this.#beginTurn();
    });
  }

  #runTimeSlice(): void {
    const flow = this.#ready.pop();
    const queue = flow.queues.pop();
    const startMs = this.#nowMs();
    const rests = this.#resting !== null && queue.heavySlices > 0;
    if (rests) this.#resting?.push(queue);
    else this.#run(queue, startMs + TIME_SLICE_MS);
    const usedMs = this.#nowMs() - startMs;
    const [hasMore, stays] = [queue.tasks.length > 0 && !rests, queue.flow === flow.name];
    flow.queues.charge(queue, usedMs, hasMore && stays);
    this.#ready.charge(
      flow,
      flow.name === UNAUTHENTICATED ? usedMs * UNAUTHENTICATED_COST : usedMs,
      flow.queues.size > 0,
    );
    if (flow.queues.size === 0) this.#flows.delete(flow.name);
    if (hasMore && !stays) this.#enqueue(queue);
  }

  #run(queue: ScheduledQueue, untilMs: number): void {
    this.#running = queue;
    this.#untilMs = untilMs;
    do queue.tasks.shift()?.();
    while (queue.tasks.length > 0 && this.hasTime());
    this.#running = null;
    if (queue.heavySlices === 0) return;
    queue.heavySlices -= 1;
    this.#ranHeavyQueue = true;
  }
}

/** A process has one event loop, so it has one scheduler. */
export const scheduler = new Scheduler({
  nowMs: () => performance.now(),
  defer: (task) => void setImmediate(task),
  schedule: (ms, task) => void setTimeout(task, ms),
  restMs: () => throttle.restMs(),
});
