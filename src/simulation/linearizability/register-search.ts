import { assert } from "../../base/codec/assert.ts";
import { elementAt } from "./element-at.ts";
import { EventList } from "./event-list.ts";
import { changesState, type Definite, type KeyHistory } from "./key-history.ts";
import type { Operation } from "./operation.ts";
import { ABSENT, after, allows, reachable, type RegisterState } from "./register-state.ts";

/** How much work a search may do before it gives up. Shared by all keys of a history. */
export interface SearchBudget {
  /** Number of operations to look at. About twenty million take a second. */
  steps: number;
  /** Number of dead ends to remember. Each takes about 250 bytes. */
  deadEnds: number;
}

export type SearchResult =
  | { readonly is: "linearizable" }
  | { readonly is: "exhausted" }
  /**
   * No ordering explains the key's history. On the longest partial order found, `stuck` could not be placed; `around`
   * lists the operations that were possible candidates there.
   */
  | {
      readonly is: "not-linearizable";
      readonly stuck: Operation;
      readonly around: readonly Operation[];
      readonly state: RegisterState;
      readonly placed: number;
    };

/** One way to continue: the next state, and the write that leads to it, if any. */
interface Choice {
  readonly state: RegisterState;
  readonly write: number | undefined;
}

/** A point to return to, with the choices not tried yet. */
interface Fork {
  readonly linearized: number;
  readonly untried: Choice[];
}

/**
 * Depth-first search for a linearization of one key.
 *
 * These shortcuts make it fast, and none of them misses a linearization:
 *
 * - An operation that only observes is placed as soon as it is possible. It does not change the state, so moving it
 *   forward past concurrent operations changes nothing for them.
 * - Writes with known revisions are placed in that order, because the store must assign growing revisions.
 * - Unseen writes are placed only where `reachable` shows that they can matter.
 * - A read of an overwritten revision can never be placed, so the search backtracks as soon as it meets one.
 * - Each fork is followed once (see DeadEnds). Its position is exact: the first remaining return, and the remaining
 *   operations called before it, determine which operations are already linearized.
 */
export class RegisterSearch {
  readonly #key: KeyHistory;
  readonly #budget: SearchBudget;
  readonly #list: EventList;
  /** Writes with a known revision, ascending. */
  readonly #writes: readonly number[];
  readonly #candidates: number[] = [];
  readonly #forks: Fork[] = [];
  readonly #deadEnds = new DeadEnds();
  #state: RegisterState = ABSENT;
  #writesPlaced = 0;
  #farthest: { stuck: number; around: number[]; state: RegisterState; placed: number } | undefined;

  constructor(key: KeyHistory, budget: SearchBudget) {
    this.#key = key;
    this.#budget = budget;
    this.#list = new EventList(key.definite);
    this.#writes = key.definite
      .map((_, index) => index)
      .filter((index) => changesState(this.#step(index)))
      .sort((a, b) => this.#revision(a) - this.#revision(b));
  }

  run(): SearchResult {
    for (;;) {
      const front = this.#placeObservers();
      if (this.#list.isEmpty) return { is: "linearizable" };
      if (this.#budget.steps <= 0 || this.#budget.deadEnds <= 0) return { is: "exhausted" };
      let choices = this.#choices(front.returnNs);
      if (choices.length > 1 && !this.#rememberFork(front.operation)) choices = [];
      this.#noteProgress(front.operation);
      const choice = this.#fork(choices);
      if (choice === undefined) return this.#failure();
      this.#take(choice);
    }
  }

  #step(index: number): Definite["step"] {
    return elementAt(this.#key.definite, index).step;
  }

  #revision(index: number): number {
    const step = this.#step(index);
    return changesState(step) ? step.revision : 0;
  }

  /** Places every observation that is possible now. Returns the first remaining return. */
  #placeObservers(): { readonly operation: number; readonly returnNs: number } {
    for (;;) {
      if (this.#list.isEmpty) return { operation: -1, returnNs: Infinity };
      const front = this.#list.candidates(this.#candidates);
      this.#budget.steps -= this.#candidates.length;
      const before = this.#list.linearized;
      for (const candidate of this.#candidates) {
        const step = this.#step(candidate);
        if (!changesState(step) && allows(this.#state, step)) this.#list.lift(candidate);
      }
      if (this.#list.linearized === before) return front;
    }
  }

  /** The ways to continue, most promising first: the next write, then unseen writes that enable another operation. */
  #choices(untilNs: number): Choice[] {
    const choices: Choice[] = [];
    if (this.#candidates.some((index) => this.#isGone(this.#step(index)))) return choices;
    const next = this.#writes[this.#writesPlaced];
    const nextRevision = next === undefined ? Infinity : this.#revision(next);
    const nextIsCandidate = next !== undefined && this.#candidates.includes(next);
    if (nextIsCandidate) this.#addWrite(choices, this.#state, next);
    for (const state of reachable(this.#state, this.#key.unseen, untilNs, this.#key.ghosts)) {
      if (state.floor >= nextRevision) continue;
      const helps = this.#candidates.some(
        (index) => !changesState(this.#step(index)) && allows(state, this.#step(index)),
      );
      if (helps) choices.push({ state, write: undefined });
      else if (nextIsCandidate && !allows(this.#state, this.#step(next))) this.#addWrite(choices, state, next);
    }
    return choices;
  }

  /** Whether this is a read of an overwritten revision. Call it only after placing all reads that are possible now. */
  #isGone(step: Definite["step"]): boolean {
    return step.is === "saw" && step.revision <= this.#state.floor;
  }

  #addWrite(choices: Choice[], state: RegisterState, write: number): void {
    const step = this.#step(write);
    if (changesState(step) && allows(state, step)) choices.push({ state: after(state, step), write });
  }

  #rememberFork(front: number): boolean {
    const position = `${front};${this.#candidates.join()};${this.#state.revision}`;
    if (!this.#deadEnds.visit(position, this.#state)) return false;
    this.#budget.deadEnds--;
    return true;
  }

  #noteProgress(front: number): void {
    const placed = this.#list.linearized;
    if (this.#farthest !== undefined && this.#farthest.placed >= placed) return;
    this.#farthest = { stuck: front, around: [...this.#candidates], state: this.#state, placed };
  }

  /** Takes the first choice. Without one, backtracks to the last fork and takes its next choice. */
  #fork(choices: Choice[]): Choice | undefined {
    const [first, ...untried] = choices;
    if (first !== undefined) {
      if (untried.length > 0) this.#forks.push({ linearized: this.#list.linearized, untried });
      return first;
    }
    const fork = this.#forks.at(-1);
    if (fork === undefined) return undefined;
    this.#list.restoreTo(fork.linearized);
    const choice = fork.untried.shift();
    if (fork.untried.length === 0) this.#forks.pop();
    return choice;
  }

  #take({ state, write }: Choice): void {
    this.#state = state;
    if (write !== undefined) this.#list.lift(write);
    this.#writesPlaced = this.#countWritesPlaced();
  }

  /** How many writes are linearized so far. They are placed in revision order, so count those up to `state.floor`. */
  #countWritesPlaced(): number {
    let placed = this.#writesPlaced;
    const revisionAt = (index: number): number => this.#revision(elementAt(this.#writes, index));
    while (placed > 0 && revisionAt(placed - 1) > this.#state.floor) placed--;
    while (placed < this.#writes.length && revisionAt(placed) <= this.#state.floor) placed++;
    return placed;
  }

  #failure(): SearchResult {
    assert(this.#farthest !== undefined, "a failed search has recorded how far it got");
    const { stuck, around, state, placed } = this.#farthest;
    const operationOf = (index: number): Operation => elementAt(this.#key.definite, index).operation;
    return { is: "not-linearizable", stuck: operationOf(stuck), around: around.map(operationOf), state, placed };
  }
}

/**
 * Search positions that were fully explored. A position consists of the operations left to place and the register's
 * revision. Its cost is the revision floor and the number of unseen writes used so far. Reaching a position at a higher
 * cost opens no new continuations, so only the cheapest visits are kept.
 */
class DeadEnds {
  readonly #costs = new Map<string, RegisterState[]>();

  /** Records a visit. Returns false if an earlier visit cost no more, so that this one can be skipped. */
  visit(position: string, state: RegisterState): boolean {
    const known = this.#costs.get(position);
    if (known === undefined) this.#costs.set(position, [state]);
    else if (known.some((other) => costsNoMore(other, state))) return false;
    else this.#costs.set(position, [...known.filter((other) => !costsNoMore(state, other)), state]);
    return true;
  }
}

const costsNoMore = (one: RegisterState, other: RegisterState): boolean =>
  one.floor <= other.floor &&
  one.putsUsed <= other.putsUsed &&
  one.createsUsed <= other.createsUsed &&
  one.deletesUsed <= other.deletesUsed;
