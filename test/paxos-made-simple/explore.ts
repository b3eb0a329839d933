// Tries every run of paxos.ts, shortest first. A message that was sent stays in the network, and may arrive at any
// time, any number of times, or never. That covers reordering, duplication and loss. A crashed agent keeps its fields,
// so a crash is the same as lost messages.
import { agentsOf, type Input, type Name, rowOf, type Step, VALUES } from "../../src/paxos-made-simple/agents.ts";
import type * as Paxos from "../../src/paxos-made-simple/paxos.ts";
import { type AgentState, AgentStates } from "./agent-states.ts";

/** An edit can make the states endless, for example with a counter. */
const MAX_STATES = 2_000_000;

/** The acceptors run the same code. So two states are equal if they differ only in which acceptor has which number. */
const NUMBERINGS = ["123", "132", "213", "231", "312", "321"];

/** The state of all agents, with a shortest way to it. */
interface State {
  readonly agents: readonly AgentState[];
  readonly before: State | null;
  readonly step: Step | null;
  readonly depth: number;
}

export interface Counterexample {
  readonly steps: readonly Step[];
  readonly harm: string;
}

export interface Result {
  readonly states: number;
  /** The values that the learner learns in some run. */
  readonly learned: readonly string[];
  readonly counterexample: Counterexample | null;
}

/** A counterexample uses as few ballots as possible, and then as few steps. */
export function explore(paxos: typeof Paxos, { maxBallots = 3, numberings = NUMBERINGS } = {}): Result {
  const explorer = new Explorer(new AgentStates(agentsOf(paxos), numberings));
  for (let ballots = 1; ; ballots++) {
    const result = explorer.run(splitsOf(ballots));
    if (result.counterexample !== null || ballots === maxBallots) return result;
  }
}

export function print({ steps, harm }: Counterexample): string {
  return [...steps.map((step, index) => `${String(index + 1).padStart(2)}. ${rowOf(step)}`), harm].join("\n");
}

class Explorer {
  readonly #agents: AgentStates;
  readonly #verdicts = new Map<string, Counterexample | null>();
  readonly #learned = new Set<string>();

  constructor(agents: AgentStates) {
    this.#agents = agents;
  }

  run(splits: readonly string[]): Result {
    let states = 0;
    let counterexample: Counterexample | null = null;
    let shortest = Infinity;
    // Splits with both proposers fail sooner, and that shortens the other searches.
    for (const split of splits.toSorted((a, b) => new Set(b).size - new Set(a).size))
      for (const state of this.#reachable({ ...roundsOf(split), 1: [], 2: [], 3: [] })) {
        if (state.depth >= shortest) break;
        states += 1;
        const end = state.step?.output?.type === "accepted" ? this.#verdict(state, shortest) : null;
        if (end === null || state.depth + end.steps.length >= shortest) continue;
        counterexample = { steps: [...stepsTo(state), ...end.steps], harm: end.harm };
        shortest = counterexample.steps.length;
      }
    return { states, learned: [...this.#learned].toSorted(), counterexample };
  }

  /** A breadth-first search. Each of these agents may get its given inputs, and whatever any of them sends. */
  *#reachable(given: Partial<Record<Name, readonly Input[]>>): Generator<State> {
    const first = (Object.keys(given) as Name[]).map((name) => this.#agents.first(name));
    const states = new Map<string, State>();
    states.set(this.#agents.keyOf(first), { agents: first, before: null, step: null, depth: 0 });
    // The loop also visits the states that it adds.
    for (const state of states.values()) {
      yield state;
      if (states.size > MAX_STATES)
        throw new Error("There are too many states. Does a field grow with each repeated message?");
      state.agents.forEach((agent, index) => {
        const receive = (input: Input): void => {
          if (input.type === "promise" && !hasAsked(agent, input.n)) return;
          const step = this.#agents.move(agent, input);
          if (step.next === agent) return;
          const agents = state.agents.with(index, step.next);
          const key = this.#agents.keyOf(agents);
          if (!states.has(key)) states.set(key, { agents, before: state, step, depth: state.depth + 1 });
        };
        given[agent.name]?.forEach(receive);
        for (const { sent } of state.agents) sent.forEach(receive);
      });
    }
  }

  /** Checks the three safety requirements of section 2.1. They depend only on the votes so far. */
  #verdict({ agents }: State, maxSteps: number): Counterexample | null {
    const votes = agents.flatMap(({ sent }) => sent.filter((message) => message.type === "accepted"));
    return this.#verdicts.getOrInsertComputed(votes.map(({ from, n, value }) => `${from} ${n} ${value}`).join(), () => {
      const chosen = chosenBy(votes);
      const how = [...chosen.values()].join(" ");
      if (chosen.size > 1) return { steps: [], harm: `Two values are chosen. ${how}` };
      if ([...chosen.keys()].some((value) => !VALUES.some((wanted) => wanted === value)))
        return { steps: [], harm: `A value is chosen that no proposer wanted. ${how}` };
      // No other agent listens to the learner. So its steps can come last, in a search of their own.
      for (const state of this.#reachable({ L: votes })) {
        if (state.depth > maxSteps) break;
        const output = state.step?.output;
        if (output?.type !== "chosen") continue;
        if (!chosen.has(output.value))
          return { steps: stepsTo(state), harm: `The learner learns ${output.value}, but that value is not chosen.` };
        this.#learned.add(output.value);
      }
      return null;
    });
  }
}

/** A promise goes back only to a proposer that asked for it. */
function hasAsked({ sent }: AgentState, n: number): boolean {
  return sent.some((message) => message.type === "prepare" && message.n === n);
}

/** Each way to share ballots among the proposers. In "ABA", A owns the lowest and the highest. */
export function splitsOf(ballots: number): string[] {
  return ballots === 0 ? [""] : splitsOf(ballots - 1).flatMap((split) => [`${split}A`, `${split}B`]);
}

/** The lowest rounds that give this order of ballots. So the proposers share a round wherever they can. */
export function roundsOf(split: string): Record<"A" | "B", Input[]> {
  const rounds: Record<"A" | "B", Input[]> = { A: [], B: [] };
  let round = 0;
  for (const [index, owner] of [...split].entries()) {
    if (!(split[index - 1] === "A" && owner === "B")) round += 1;
    rounds[owner as "A" | "B"].push({ type: "round", round });
  }
  return rounds;
}

/** Each chosen value, and how it was chosen. This counts on its own, because paxos.ts may be broken. */
function chosenBy(votes: readonly { from: number; n: number; value: string }[]): Map<string, string> {
  const chosen = new Map<string, string>();
  for (const { n, value } of votes) {
    const voters = votes.filter((vote) => vote.n === n && vote.value === value).map(({ from }) => from);
    if (voters.length >= 2) chosen.set(value, `Acceptors ${voters.join(" and ")} accepted ${n} ${value}.`);
  }
  return chosen;
}

function stepsTo({ before, step }: State): Step[] {
  return before && step ? [...stepsTo(before), step] : [];
}
