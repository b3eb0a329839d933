import {
  type Agent,
  type Agents,
  deliver,
  type Input,
  type Name,
  type Step,
} from "../../src/paxos-made-simple/agents.ts";
import type { Message } from "../../src/paxos-made-simple/paxos.ts";

/** An id must fit into one character of a key. */
const MAX_AGENT_STATES = 0xffff;

/** The fields of one agent, with all that it has sent. */
export interface AgentState {
  readonly id: number;
  readonly name: Name;
  readonly agent: Agent;
  readonly sent: readonly Message[];
  /** Inputs that lead here. */
  readonly history: readonly Input[];
  readonly moves: Map<Input, Move>;
  /** The id of this state under each numbering of the acceptors. */
  twins: readonly number[] | null;
}

interface Move extends Step {
  readonly next: AgentState;
}

/** Keeps one object for equal states of an agent. So paxos.ts runs only once for each state and input. */
export class AgentStates {
  readonly #fresh: Agents;
  readonly #numberings: readonly string[];
  readonly #messages = new Map<string, Message>();
  readonly #states = new Map<string, AgentState>();

  constructor(fresh: Agents, numberings: readonly string[]) {
    this.#fresh = fresh;
    this.#numberings = numberings;
  }

  first(name: Name): AgentState {
    return this.#state(name, this.#fresh[name], [], []);
  }

  move({ name, agent, sent, history, moves }: AgentState, input: Input): Move {
    const known = moves.get(input);
    if (known) return known;
    const copy: Agent = Object.setPrototypeOf(structuredClone(agent), Object.getPrototypeOf(agent));
    const reply = deliver(copy, input);
    const output = reply ? this.#message(reply) : null;
    const allSent = output === null || sent.includes(output) ? sent : [...sent, output];
    const move = { to: name, input, output, next: this.#state(name, copy, allSent, [...history, input]) };
    moves.set(input, move);
    return move;
  }

  /** Two lists have the same key only if they are equal, apart from how the acceptors are numbered. */
  keyOf(agents: readonly AgentState[]): string {
    // The learner searches alone, among fixed votes. There the numbers matter.
    if (agents.length === 1) return String(agents[0]?.id);
    const twins = agents.map((state) => (state.twins ??= this.#numberings.map((each) => this.#twin(state, each).id)));
    // Any rule will do that makes twins pick the same numbering.
    let [best, least] = [0, Infinity];
    for (let numbering = 0; numbering < this.#numberings.length; numbering++) {
      let weight = 0;
      for (const ids of twins) weight += (ids[numbering] as number) ** 2;
      if (weight < least) [best, least] = [numbering, weight];
    }
    return String.fromCharCode(...twins.map((ids) => ids[best] as number).sort((a, b) => a - b));
  }

  /** Replays an agent's history with renumbered acceptors. */
  #twin({ name, history }: AgentState, numbering: string): AgentState {
    return history
      .map((input) => ("from" in input ? this.#message({ ...input, from: Number(numbering[input.from - 1]) }) : input))
      .reduce(
        (state, input) => this.move(state, input).next,
        this.first((numbering[Number(name) - 1] ?? name) as Name),
      );
  }

  #message(message: Message): Message {
    return this.#messages.getOrInsertComputed(json(message), () => message);
  }

  #state(name: Name, agent: Agent, sent: readonly Message[], history: readonly Input[]): AgentState {
    const id = this.#states.size;
    if (id > MAX_AGENT_STATES) throw new Error("An agent has too many states. Does a field grow without end?");
    const key = `${name} ${json(agent)} ${sent.map(json).toSorted()}`;
    return this.#states.getOrInsertComputed(key, () => ({
      id,
      name,
      agent,
      sent,
      history,
      moves: new Map(),
      twins: null,
    }));
  }
}

/** Plain JSON would hide the contents of a set or a map that an edit adds. */
function json(data: unknown): string {
  return JSON.stringify(data, (_key, value) => (value instanceof Set || value instanceof Map ? [...value] : value));
}
