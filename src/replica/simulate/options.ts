import type { QueryCalls } from "../machine.ts";

/** The argument of `commands`. Its numbers follow from the seed, and each of its calls goes to a random member. */
export interface SimulatedClient<Command = unknown, Result = unknown, Q = unknown> {
  /** A number from [0, 1). */
  readonly random: () => number;
  /** An integer from `low` to `high`, inclusive. */
  readonly integer: (low: number, high: number) => number;
  /** One item of a list that is not empty. */
  readonly pick: <const T>(items: readonly T[]) => T;
  /** The simulated time, in place of `Date.now()`. */
  readonly nowMs: () => number;
  /** Waits for at least so many simulated milliseconds, up to a year. A long sleep costs no more than a short one. */
  readonly sleep: (ms: number) => Promise<void>;
  /**
   * Applies a command exactly once, as on a replica.
   *
   * @throws `SYNOD_ERR_REJECTED` if `apply` throws.
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if a fault, such as a crash, ends the wait.
   */
  readonly execute: (command: Command) => Promise<Result>;
  /** The machine's queries, as on a replica. */
  readonly query: QueryCalls<Q>;
}

/** Returns a command to execute. Or it is `async`, and makes its own calls. It may await nothing but `client`. */
export type Routine<Command = unknown, Result = unknown, Q = unknown> = (
  client: SimulatedClient<Command, Result, Q>,
) => Command | Promise<unknown>;

/** The options of `simulate`. */
export interface SimulateOptions<State = unknown, Command = unknown, Result = unknown, Q = unknown> {
  /** Several clients run this at once, again and again. From a list, they pick at random. */
  readonly commands: Routine<Command, Result, Q> | readonly (Command | Routine<Command, Result, Q>)[];
  /** Gets the initial state, and the state after each command. It returns false or throws if that is wrong. */
  readonly invariant?: (state: State) => boolean | void;
  /** The seed of the first run, from 0 to 2³² - 1. Each further run has the next one. Default: a random seed. */
  readonly seed?: number;
  /** How many clusters to simulate, one after another. In most of them, hours pass. Default: 5. */
  readonly runs?: number;
}

/** The totals of all runs. */
export interface SimulateReport {
  /** The seed of the first run. */
  seed: number;
  /** The commands for which `apply` returned. */
  applied: number;
  /** The commands for which `apply` threw. */
  rejected: number;
  /** The queries that were answered. */
  queries: number;
  /** Killed processes and power cuts. */
  crashes: number;
  /** Cuts in the network. */
  partitions: number;
  /** The snapshots that members wrote. */
  snapshots: number;
}
