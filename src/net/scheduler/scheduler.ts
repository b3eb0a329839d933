import { FairQueue } from "./fair-queue.ts";
import { throttle } from "./throttle.ts";

/** While nothing is queued, work runs as it arrives, for this long in each turn of the event loop. */
const DIRECT_MS = 8;
/** How long all queued work together runs in each turn (rule 26, bounded work). */
const SLICE_MS = 3;
/** How long one flow runs before the next is chosen. */
const QUANTUM_MS = 0.5;
/** For how many of its quanta a flow counts as heavy after its last piece of heavy work. */
const HEAVY_QUANTA = 8;

/** The party of all callers that have shown no credentials although they are required. */
export const UNAUTHENTICATED = "unauthenticated";
/** Their time counts this many times, so they get a small share while others have work. */
const UNAUTHENTICATED_COST = 8;

/** The queued work of one connection. Only the scheduler changes the fields after `tasks`. */
export interface Flow {
  /** An identity, an address, or `UNAUTHENTICATED`. It may change. */
  readonly party: string;
  readonly tasks: (() => void)[];
  usedMs: number;
  /** The party on whose clock `usedMs` counts. */
  queuedIn: Party | null;
  /** The flow is heavy while this is above 0. */
  heavyQuanta: number;
}

export interface Party {
  readonly name: string;
  readonly flows: FairQueue<Flow>;
  usedMs: number;
}

export interface EventLoop {
  nowMs(): number;
  /** Runs `task` after the input of this turn has been handled. */
  defer(task: () => void): void;
  schedule(ms: number, task: () => void): void;
  /** How long heavy flows must rest now; see `Throttle`. */
  restMs(): number;
}

/**
 * Shares the event loop's time: equally among the parties that have work, and within a party equally among its flows.
 * Timers and messages of other members never pass through here, so they wait for one slice at most.
 */
export class Scheduler {
  readonly #loop: EventLoop;
  readonly #queue = new FairQueue<Party>();
  /** The parties that are in the queue or running. */
  readonly #parties = new Map<string, Party>();
  #running: Flow | null = null;
  /** When the running flow or this turn's direct work must stop. Null before the first work of a turn. */
  #untilMs: number | null = null;
  #anticipatedMs = 0;
  #ranHeavyFlow = false;
  /** The heavy flows that wait for the end of a rest. Null if there is no rest. */
  #resting: Flow[] | null = null;

  constructor(loop: EventLoop) {
    this.#loop = loop;
  }

  /** Whether the caller may do another piece of work now. If not, it must `defer` the rest. */
  hasTime(flow?: Flow): boolean {
    if (this.#running === null && (this.#queue.size > 0 || (flow !== undefined && flow.heavyQuanta > 0))) return false;
    return this.#nowMs() < (this.#untilMs ?? this.#beginTurn());
  }

  /** For a moment, all work of the flow waits for its turns, and rests if the member is short of CPU. */
  markAsHeavy(flow: Flow): void {
    flow.heavyQuanta = HEAVY_QUANTA;
  }

  /** Counts work that the caller has caused but that runs later in this turn, such as the reaction to a promise. */
  anticipate(ms: number): void {
    this.#anticipatedMs += ms;
  }

  /** Runs `task` when it is the flow's turn, after the flow's earlier tasks. Never synchronously. */
  defer(flow: Flow, task: () => void): void {
    if (this.#untilMs === null) this.#beginTurn();
    if (flow.tasks.push(task) === 1 && flow !== this.#running) this.#enqueue(flow);
  }

  #nowMs(): number {
    return this.#loop.nowMs() + this.#anticipatedMs;
  }

  #beginTurn(): number {
    this.#loop.defer(() => this.#runSlice());
    return (this.#untilMs = this.#nowMs() + DIRECT_MS);
  }

  #enqueue(flow: Flow): void {
    let party = this.#parties.get(flow.party);
    if (party === undefined) {
      // A party that comes back after a rest keeps its place, and so do its flows.
      party =
        flow.queuedIn?.name === flow.party ? flow.queuedIn : { name: flow.party, flows: new FairQueue(), usedMs: 0 };
      this.#parties.set(party.name, party);
      this.#queue.push(party);
    }
    if (flow.queuedIn !== party) flow.usedMs = 0;
    flow.queuedIn = party;
    party.flows.push(flow);
  }

  #runSlice(): void {
    const endMs = this.#nowMs() + SLICE_MS;
    while (this.#queue.size > 0 && this.#nowMs() < endMs) this.#runQuantum();
    this.#untilMs = null;
    if (this.#ranHeavyFlow && this.#resting === null) this.#rest(this.#loop.restMs());
    this.#ranHeavyFlow = false;
    if (this.#queue.size > 0) this.#beginTurn();
  }

  #rest(ms: number): void {
    if (ms === 0) return;
    const resting: Flow[] = (this.#resting = []);
    this.#loop.schedule(ms, () => {
      this.#resting = null;
      for (const flow of resting) this.#enqueue(flow);
      if (this.#untilMs === null) this.#beginTurn();
    });
  }

  #runQuantum(): void {
    const party = this.#queue.pop();
    const flow = party.flows.pop();
    const startMs = this.#nowMs();
    const rests = this.#resting !== null && flow.heavyQuanta > 0;
    if (rests) this.#resting?.push(flow);
    else this.#run(flow, startMs + QUANTUM_MS);
    const usedMs = this.#nowMs() - startMs;
    const [hasMore, stays] = [flow.tasks.length > 0 && !rests, flow.party === party.name];
    party.flows.charge(flow, usedMs, hasMore && stays);
    this.#queue.charge(
      party,
      party.name === UNAUTHENTICATED ? usedMs * UNAUTHENTICATED_COST : usedMs,
      party.flows.size > 0,
    );
    if (party.flows.size === 0) this.#parties.delete(party.name);
    if (hasMore && !stays) this.#enqueue(flow);
  }

  #run(flow: Flow, untilMs: number): void {
    this.#running = flow;
    this.#untilMs = untilMs;
    do flow.tasks.shift()?.();
    while (flow.tasks.length > 0 && this.hasTime());
    this.#running = null;
    if (flow.heavyQuanta === 0) return;
    flow.heavyQuanta -= 1;
    this.#ranHeavyFlow = true;
  }
}

/** A process has one event loop, so it has one scheduler. */
export const scheduler = new Scheduler({
  nowMs: () => performance.now(),
  defer: (task) => void setImmediate(task),
  schedule: (ms, task) => void setTimeout(task, ms),
  restMs: () => throttle.restMs(),
});
