import type { SynodError } from "../../base/errors/synod-error.ts";
import type { Query, QueryResult } from "../../store/queries.ts";
import type { Result } from "../../store/results.ts";
import type { SeededRandom } from "../scenario/seeded-random.ts";
import type { Violation } from "../scenario/violation.ts";
import type { Journal } from "./coordination/journal.ts";

/** The dependencies of each simulated client: time, random numbers and access to the cluster. */
export interface ClientDeps {
  readonly random: SeededRandom;
  readonly journal: Journal;
  nowMs(): number;
  stopped(): boolean;
  /** Runs a task after `ms`, or later if all clients are paused at that point. */
  after(ms: number, task: () => void): void;
  /** Sends a command to some member, once. The outcome is null if no response came. */
  send(command: Uint8Array, done: (outcome: Result | SynodError | null) => void): void;
  /** Asks some member for a linearizable read. */
  read(query: Query, done: (result: QueryResult | null) => void): void;
  fail(violation: Violation): void;
}
