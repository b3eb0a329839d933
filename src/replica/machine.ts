import {
  aFunction,
  anyObject,
  integerFrom,
  matching,
  object,
  optional,
  textLike,
  wrong,
} from "../base/input/checks.ts";
import { encode } from "./state/encoding.ts";
import { copy, isContainer, kindOf } from "./state/plain-data.ts";
import { Tree } from "./state/tree.ts";

/** What `apply` may know besides the state and the command. It comes from the log, so all members get the same. */
export interface ApplyContext {
  /** What `Date.now()` returned when the command was sent. Clocks differ, so a later command can have less. */
  readonly timeMs: number;
  /** The total time with a leader. It never decreases, and also runs while nobody writes. Use it for expiry. */
  readonly logTimeMs: number;
  /** A number from [0, 1), in place of `Math.random()`. It is not fit for secrets. */
  readonly random: () => number;
  /** The cluster's version. It rises once all members run a machine with a higher `version`, and never falls. */
  readonly version: number;
}

/** Named functions that read the state. Their changes are discarded. */
export type Queries<State> = Readonly<Record<string, (state: State, ...parameters: never[]) => unknown>>;

/** A machine's queries as its callers see them: without the state, and asynchronous. */
export type QueryCalls<Q> = {
  readonly [Name in keyof Q]: Q[Name] extends (state: never, ...parameters: infer P) => infer R
    ? (...parameters: P) => Promise<R>
    : never;
};

/** Your own format for snapshots, for example one that leaves out an index. */
export interface Snapshots<State, Part> {
  /** Returns the state in parts of plain data. With a generator, commands run in between, but `state` stays. */
  save(state: State): Iterable<Part>;
  /** Returns exactly the state that was saved, with its keys in the same order. `version` is that of the snapshot. */
  restore(parts: Part[], version: number): State;
}

/** A deterministic state machine. Its state, commands and results are plain data. */
export interface Machine<State = unknown, Command = never, Result = unknown, Q = unknown, Part = unknown> {
  /** Members refuse the directories and peers of a machine with another name, so never change it. Default: `machine`. */
  readonly name?: string;
  /** The state of a new cluster: an object, array, Map or Set of at most 1,000 KiB. An existing cluster ignores it. */
  readonly initial: State;
  /** Changes a draft of the state, and returns the command's result. If it throws, the old state stays. */
  apply(state: State, command: Command, context: ApplyContext): Result;
  readonly queries?: Q;
  /**
   * The version of the machine's code. Raise it whenever `apply` changes, and keep the old behaviour for older
   * versions. From 1 to 65,535. Default: 1.
   */
  readonly version?: number;
  readonly snapshots?: Snapshots<NoInfer<State>, Part>;
}

const synchronous = matching<never>(
  "a synchronous function",
  (value) => typeof value === "function" && !Object.prototype.toString.call(value).includes("Async"),
);
const ordinary = (value: unknown, path: string): never => synchronous(aFunction(value, path), path);

/** @internal */
export const checkMachine = object<Machine>(
  {
    name: optional(textLike(/^[\w.-]{1,50}$/, "1 to 50 letters, digits, dots or dashes")),
    initial(value, path) {
      new Tree().check(value, path);
      encode(value, path);
      if (isContainer(kindOf(value))) return value;
      throw wrong(path, "must be an object, array, Map or Set, so that apply can change it. Try { value: … }");
    },
    apply: ordinary,
    queries: optional((value, path) =>
      Object.entries(anyObject(value, path)).map(([name, query]) => ordinary(query, `${path}.${name}`)),
    ),
    version: optional(integerFrom(1, 0xffff)),
    snapshots: optional(
      object<Snapshots<unknown, unknown>>({ save: synchronous, restore: ordinary }, ["save", "restore"]),
    ),
  },
  ["initial", "apply"],
);

/**
 * Checks a machine, infers its types, and returns it unchanged. It cannot check that `apply` is deterministic: use
 * `simulate` for that.
 *
 * @example
 *   const counter = defineMachine({
 *     initial: { count: 0 },
 *     apply: (state, by: number) => (state.count += by),
 *     queries: { count: (state) => state.count },
 *   });
 *
 * @throws `SYNOD_ERR_BAD_REQUEST` if a field is wrong, such as an `async` function.
 * @throws `SYNOD_ERR_BAD_DATA` if `initial` is not a tree of plain data, or is too large.
 */
export function defineMachine<State extends object, Command, Result, Q extends Queries<State>, Part>(
  machine: Machine<State, Command, Result, Q, Part>,
): Machine<State, Command, Result, Q> {
  checkMachine(machine, "machine");
  return machine;
}

/**
 * Returns a deep copy of plain data, which shares no object with the original. Use it to store a part of the state in a
 * second place. A spread copies only one level, and `structuredClone` refuses the proxies of a draft.
 *
 * @example
 *   defineMachine({
 *     initial: { cart: { items: ["tea"] }, orders: [] as { items: string[] }[] },
 *     apply: (state) => state.orders.push(clone(state.cart)),
 *   });
 *
 * @throws `SYNOD_ERR_BAD_DATA` if the value is not plain data, or contains itself.
 */
export function clone<T>(value: T): T {
  return copy(value, ["value"]);
}
