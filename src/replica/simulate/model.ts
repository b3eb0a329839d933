import { wrong } from "../../base/input/checks.ts";
import type { SeededRandom } from "../../simulation/scenario/seeded-random.ts";
import { Violation } from "../../simulation/scenario/violation.ts";
import { applyCommand, describe, resultOf } from "../apply.ts";
import type { ApplyContext, Machine } from "../machine.ts";
import { guarded, screened } from "../state/built-ins.ts";
import { copy, weigh } from "../state/plain-data.ts";
import { State, synchronously } from "../state/state.ts";
import { differences, isSame, show } from "./difference.ts";
import { type Effect, Evaluation, type Input, outcomeOf } from "./evaluation.ts";
import type { SimulateOptions } from "./options.ts";
import { type Line, Mistake, type Story } from "./story.ts";
import { type Surroundings, within } from "./surroundings.ts";

/**
 * The messages of JavaScript's own errors, which show a bug in `apply`. The class is not enough, because `apply` may
 * throw a TypeError on purpose.
 */
const CRASHES = [
  /^(ReferenceError|DataCloneError|SynodError: An array|RangeError: (Maximum call|Invalid (time value|array length)))/,
  /^TypeError: Cannot ((read|set|destructure|create|add|assign to read only) propert|convert undefined|mix Big|use 'in')/,
  /^TypeError: .*(is not (a function|iterable)|constant variable|Reduce of empty|incompatible receiver|on proxy|built-ins)/,
];

/** A command that a client has sent. */
export interface Sent {
  readonly command: unknown;
  readonly title: Line;
  /** The queries that the client's routine has made since its previous command. */
  readonly queries: readonly Evaluation[];
  /** The command's position in the log, from 1 on. The first member that applies it sets this. */
  position?: number;
}

/** The single copy of the machine that the cluster pretends to be. It keeps all its states, and checks each. */
export class Model {
  /** The commands, in the order of the log. */
  readonly steps: Evaluation[] = [];
  /** About how many bytes all kept states take. */
  weight = 0;
  readonly #all: Evaluation[] = [];
  readonly #machine: Machine;
  readonly #initial: unknown;
  readonly #invariant: SimulateOptions["invariant"];
  readonly #random: SeededRandom;
  readonly story: Story;

  constructor(machine: Machine, invariant: SimulateOptions["invariant"], random: SeededRandom, story: Story) {
    this.#machine = machine;
    this.#initial = copy(machine.initial, ["initial"]);
    this.#invariant = invariant;
    this.#random = random;
    this.story = story;
  }

  surroundings(nowMs: number): Surroundings {
    return { nowMs, seed: this.#random.below(2 ** 32) };
  }

  /** The clock and seed for repeating a command, as if another member applied it a moment or years later. */
  #later({ input }: Evaluation): Surroundings {
    if (input.name !== "apply") return input.surroundings;
    return this.surroundings(input.surroundings.nowMs + Math.ceil(10 ** (12 * this.#random.next())));
  }

  stateAt(position: number): unknown {
    return this.steps[position - 1]?.effect.state ?? this.#initial;
  }

  /** Applies a command to a member's draft, and compares the effect with the model's. */
  repeat(position: number, draft: unknown): Effect {
    const step = this.steps[position - 1] as Evaluation;
    const effect = step.onDraft(draft, this.#later(step));
    step.expect(effect);
    return effect;
  }

  /** Applies the next command of the log, and returns its position. */
  append({ command, title, queries }: Sent, context: ApplyContext): number {
    const draws: number[] = [];
    const run = (draft: unknown): unknown => {
      let drawn = 0;
      const random = (): number => (draws[drawn++] ??= context.random());
      return this.#machine.apply(draft, screened(copy(command, [])) as never, { ...context, random });
    };
    const state = this.stateAt(this.steps.length);
    const step = this.evaluate({ name: "apply", title, state, run, surroundings: this.surroundings(context.timeMs) });
    this.steps.push(step);
    if (step.effect.threw) this.#checkRejected(step);
    else this.#checkAccepted(step, context);
    this.checkState(context.timeMs, queries);
    return this.steps.length;
  }

  #checkRejected({ effect: { value: cause }, line }: Evaluation): void {
    const { name, message } = describe(cause);
    if (!CRASHES.some((words) => words.test(`${name}: ${message}`))) return;
    const advice = "a bug in apply. See this error's cause. To reject a command, throw an error of your own.";
    throw new Mistake(`apply crashed with a ${name}: ${message}`, advice, [line], { cause });
  }

  /**
   * Checks that a real replica would accept the command too. It rejects some for which `apply` returns, for example if
   * the new state is not a tree.
   */
  #checkAccepted(step: Evaluation, context: ApplyContext): void {
    let effect = step.effect;
    const apply = (draft: unknown): unknown => (effect = step.onDraft(draft, this.#later(step))).given;
    const outcome = applyCommand({ ...this.#machine, apply }, new State(copy(step.input.state, []), 0), null, context);
    step.expect(effect);
    try {
      resultOf(outcome);
    } catch (error) {
      throw step.unfit(error);
    }
  }

  /**
   * Evaluates a call twice, to check that it is deterministic. It also repeats a random earlier call, whose effect
   * would differ if this one had changed a variable outside the state.
   */
  evaluate(input: Input): Evaluation {
    const evaluation = new Evaluation(input);
    // In the report, list a query before the command that changed the state it saw, even if it was answered later.
    const next = this.steps.findLast((step) => step.input.state === input.state && !step.effect.threw);
    this.story.add(evaluation.line, next?.line);
    this.#all.push(evaluation);
    this.weight += weigh(evaluation.effect.state) + (evaluation.effect.threw ? 0 : weigh(evaluation.effect.value));
    for (const each of [evaluation, this.#random.pick(this.#all)])
      each.expect(each.on(each.input.state, this.#later(each)));
    return evaluation;
  }

  /**
   * The first log position at or after `from` at which the model had `state`. Throws if there is none, because the
   * query that saw `state` was then not linearizable.
   */
  positionOf(state: unknown, from: number): number {
    for (let position = from; position <= this.steps.length; position++)
      if (isSame(state, this.stateAt(position))) return position;
    throw new Violation("a query saw a stale state");
  }

  /**
   * Checks the user's invariant and snapshot functions on the newest state. `queries` are those that the client made
   * before the newest command, for the failure report.
   */
  checkState(nowMs: number, queries: readonly Evaluation[] = []): void {
    const state = this.stateAt(this.steps.length);
    within(this.surroundings(nowMs), () => this.#checkSnapshot(state));
    let verdict: unknown;
    try {
      verdict = within(this.surroundings(nowMs), () => this.#invariant?.(copy(state, [])));
    } catch (cause) {
      throw this.#broken(`threw ${show(describe(cause).message)}`, queries, { cause });
    }
    try {
      synchronously(verdict);
    } catch {
      throw wrong("options.invariant", "must be synchronous, but it returned a promise");
    }
    // An invariant that returns an object passes, because some assertion libraries return one on success.
    if (verdict !== true && verdict !== undefined && Object(verdict) !== verdict)
      throw this.#broken(`returned ${show(verdict)}`, queries);
  }

  /** Checks that `snapshots.save` and `restore` preserve this state, because a snapshot may follow any command. */
  #checkSnapshot(state: unknown): void {
    const { snapshots, version = 1 } = this.#machine;
    if (snapshots === undefined) return;
    let restored: unknown;
    try {
      const save = (draft: unknown): unknown[] => {
        const parts = [];
        for (const part of synchronously(snapshots.save(draft))) parts.push(copy(part, ["part"]));
        return parts;
      };
      const parts = new State(state, 0).read(save);
      restored = copy(
        guarded(() => synchronously(snapshots.restore(screened(parts), version))),
        ["state"],
      );
    } catch (cause) {
      const advice = `snapshots.save or snapshots.restore cannot handle the state ${show(state)}.`;
      throw new Mistake(`A snapshot failed with ${show(describe(cause).message)}.`, advice, [], { cause });
    }
    const [path, before, after] = differences(state, restored, "state")[0] ?? [];
    if (path === undefined) return;
    throw new Mistake(
      `A restart would change the state. ${path} is ${before} before a snapshot, and ${after} after it.`,
      "snapshots.save leaves out this field, or snapshots.restore does not bring it back as it was.",
    );
  }

  #broken(how: string, queries: readonly Evaluation[], options?: ErrorOptions): Mistake {
    const step = this.steps.at(-1);
    const broken = `The invariant ${how} for the state ${show(this.stateAt(this.steps.length))}.`;
    if (step === undefined) return new Mistake(broken, "the initial state breaks the invariant.", [], options);
    const changes = differences(step.input.state, step.effect.state, "state").map(
      ([path, before, after]) => `The last command changed ${path} from ${before} to ${after}.`,
    );
    const finding = [broken, ...changes].join("\n");
    for (const query of queries) {
      const differs = (...states: [unknown, unknown]): boolean => {
        const [first, second] = states
          .map((state) => query.on(state))
          .map((each) => (each.threw ? outcomeOf(each) : each.value));
        return !isSame(first, second);
      };
      if (!differs(query.input.state, step.input.state)) continue;
      const since = this.steps.findIndex(({ input }) => input.state === query.input.state);
      const between = this.steps.slice(since, -1).filter(({ input, effect }) => differs(input.state, effect.state));
      const advice =
        `a read followed by a write. ${query.input.name} answered ${outcomeOf(query.effect)}, but that had become ` +
        `${outcomeOf(query.on(step.input.state))} when the command was applied. Check the condition inside apply.`;
      return new Mistake(
        finding,
        advice,
        [query, ...between.slice(-3), step].map(({ line }) => line),
        options,
      );
    }
    return new Mistake(finding, "apply must reject the last command, or handle it differently.", [step.line], options);
  }
}
