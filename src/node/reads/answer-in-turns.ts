import { SynodError } from "../../errors/synod-error.ts";
import type { Query, QueryResult } from "../../state/queries.ts";
import type { StateMachine } from "../../state/state-machine.ts";
import type { Steps } from "../../state/steps.ts";

/** Time budget per turn of the event loop, for one read and for all reads together (rule 26). */
const BUDGET_MS = 2;
const TURN_BUDGET_MS = 8;

type Done = (outcome: QueryResult | SynodError) => void;

/**
 * Answers queries. A query that scans many keys is spread over several turns of the event loop, and so is a burst of
 * queries: a client can send thousands at once, and heartbeats must not wait for their responses.
 */
export class AnswersInTurns {
  /** When this turn's time budget for reads runs out; 0 before the turn's first read. */
  #untilMs = 0;
  #waiting: (() => void)[] = [];

  answer(state: () => StateMachine, query: Query, done: Done): void {
    const run = (): void => continueAnswer(state().answerInSteps(query), done);
    if (this.#untilMs === 0) this.#beginTurn();
    if (this.#waiting.length > 0 || performance.now() >= this.#untilMs) this.#waiting.push(run);
    else run();
  }

  #beginTurn(): void {
    this.#untilMs = performance.now() + TURN_BUDGET_MS;
    setImmediate(() => {
      this.#untilMs = 0;
      if (this.#waiting.length > 0) this.#runWaiting();
    });
  }

  #runWaiting(): void {
    this.#beginTurn();
    const waiting = this.#waiting;
    let next = 0;
    while (next < waiting.length && performance.now() < this.#untilMs) waiting[next++]?.();
    this.#waiting = waiting.slice(next);
  }
}

function continueAnswer(steps: Steps<QueryResult>, done: Done): void {
  const outcome = run(steps);
  if (outcome === null) setImmediate(() => continueAnswer(steps, done));
  else done(outcome);
}

/** Returns null if time runs out before the result is complete. */
function run(steps: Steps<QueryResult>): QueryResult | SynodError | null {
  try {
    let step = steps.next();
    if (step.done === true) return step.value;
    for (const untilMs = performance.now() + BUDGET_MS; performance.now() < untilMs;) {
      step = steps.next();
      if (step.done === true) return step.value;
    }
    return null;
  } catch (error) {
    if (error instanceof SynodError) return error;
    throw error;
  }
}
