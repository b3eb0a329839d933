import { describe } from "../apply.ts";
import { guarded } from "../state/built-ins.ts";
import { draftOf } from "../state/draft.ts";
import { copy } from "../state/plain-data.ts";
import { synchronously } from "../state/state.ts";
import { Tree } from "../state/tree.ts";
import { type Difference, differences, show } from "./difference.ts";
import { type Line, Mistake } from "./story.ts";
import { type Surroundings, within } from "./surroundings.ts";

/** The effect of one call of the user's function. */
export interface Effect {
  readonly threw: boolean;
  /** The value that the user's function returned or threw. */
  readonly given: unknown;
  /** Like `given`, but a returned value is converted to plain data. */
  readonly value: unknown;
  readonly state: unknown;
  /** The fields of the state that the user's function read. */
  readonly read: ReadonlySet<unknown>;
  /** The sources of time and randomness that the user's function called. */
  readonly used: ReadonlySet<string>;
}

export interface Input {
  /** `apply`, or the name of a query as in `query.balance`. */
  readonly name: string;
  /** How the line about this call begins in the report of a failed simulation. */
  readonly title: Line;
  readonly state: unknown;
  readonly surroundings: Surroundings;
  readonly run: (draft: unknown) => unknown;
}

const OUTSIDE =
  "depends on something outside the state: a module's variable, a cache, or a clock or generator that simulate " +
  "does not trap. Each member has its own, and a restart loses it. Keep it in the state, or send it in the command.";

/** A command or a query on one state. Every repetition must have the same effect. */
export class Evaluation {
  readonly input: Input;
  readonly effect: Effect;
  readonly line: Line = () => `${this.input.title()} → ${outcomeOf(this.effect)}`;

  constructor(input: Input) {
    this.input = input;
    this.effect = this.on(input.state);
  }

  /** Runs the command or query on a draft of `state`, which stays unchanged. */
  on(state: unknown, surroundings = this.input.surroundings): Effect {
    // Build the draft as a real replica does: a query sees small objects as copies, and `apply` sees only proxies.
    const tree = new Tree(this.input.name === "apply" ? undefined : (node) => node);
    return this.onDraft(draftOf(state, tree).proxy, surroundings);
  }

  onDraft(draft: unknown, surroundings: Surroundings): Effect {
    const { name, run, state } = this.input;
    const [read, used] = [new Set<unknown>(), new Set<string>()];
    const watched = new Proxy(draft as object, { get: (target, key) => (read.add(key), Reflect.get(target, key)) });
    let result: unknown;
    try {
      result = within(surroundings, () => guarded(() => run(watched)), used);
      if (result === watched) result = draft;
    } catch (thrown) {
      return { threw: true, given: thrown, value: thrown, state, read, used };
    }
    try {
      const value = copy(synchronously(result), ["result"]);
      return {
        threw: false,
        given: result,
        value,
        state: name === "apply" ? copy(draft, ["state"]) : state,
        read,
        used,
      };
    } catch (cause) {
      throw this.unfit(cause);
    }
  }

  /** The `Mistake` for a call that returned normally, but that a real replica would fail with `error`. */
  unfit(error: unknown): Mistake {
    const { name, title } = this.input;
    return new Mistake(`${title()}, but no member can accept what ${name} did.`, describe(error).message);
  }

  /** Throws a `Mistake` if repeating the call had a different effect than its first run. */
  expect(again: Effect): void {
    const difference = this.#differenceTo(again);
    if (difference === null) return;
    const { name, state } = this.input;
    const [path, first, second] = difference;
    // Blame calls such as `Date.now()` only if a rerun with the original time and seed reproduces the first effect.
    // Such a call may be harmless, for example in a log line.
    const used = [...this.effect.used];
    const cause =
      used.length > 0 && name === "apply" && this.#differenceTo(this.on(state)) === null
        ? `calls ${used.join(" and ")}, which each member answers differently. Use timeMs or random of its third parameter.`
        : OUTSIDE;
    const finding = `${name} ran twice with the same state and input. First ${path} was ${first}, and then ${second}.`;
    throw new Mistake(finding, `${name} ${cause}`, [this.line]);
  }

  #differenceTo(again: Effect): Difference | null {
    const { effect } = this;
    if (effect.threw !== again.threw) return ["the outcome", outcomeOf(effect), outcomeOf(again)];
    // Thrown errors are not compared, because their messages may differ in production too.
    const difference = effect.threw
      ? null
      : (differences(effect.state, again.state, "state")[0] ??
        differences(effect.value, again.value, "result")[0] ??
        null);
    if (difference !== null || effect.used.size > 0) return difference;
    // Detect a cache outside the state. All simulated members share one module, so they agree even on a stale cache,
    // but only the first run reads the state to fill it.
    const cached = [...effect.read].find((key) => !again.read.has(key));
    return cached === undefined ? null : [`state.${String(cached)}`, "read", "not read"];
  }
}

export function outcomeOf({ threw, value }: Pick<Effect, "threw" | "value">): string {
  return threw ? `the error ${show(describe(value).message)}` : value === undefined ? "done" : show(value);
}
