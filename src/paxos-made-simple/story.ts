// One run of paxos.ts. `npm run paxos` prints it, and the page's last lesson steps through it.
import { type Agents, agentsOf, deliver, type Input, type Name, type Step, textOf } from "./agents.ts";
import * as paxos from "./paxos.ts";

/** Each move has a delivery, a piece of the line of paxos.ts that matters to it, and a comment. */
const MOVES = [
  ["A>A round 1", "const n =", "Phase 1a. Proposer A wants Anna. Round 1 and its id 1 make proposal number 11."],
  ["A>1 prepare 11", "this.promised = n", "Phase 1b. Acceptor 1 promises to accept nothing below 11."],
  ["A>2 prepare 11", "const report", "Acceptor 2 promises too. It has accepted nothing, so it reports nothing."],
  ["1>A promise 11", "!isMajority", "One promise is no majority, so A waits."],
  ["1>A promise 11", "this.promises[from]", "The same promise arrives again. A still waits."],
  ["2>A promise 11", "let highest", "Phase 2a. A majority has promised and reports nothing, so A proposes Anna."],
  ["A>1 accept 11", "this.accepted =", "Phase 2b. Acceptor 1 accepts the proposal, and tells the learner."],
  ["A>2 accept 11", 'type: "accepted"', "Acceptor 2 accepts too. Now Anna is chosen, but nobody knows it."],
  ["1>L accepted 11", "!isMajority", "The learner hears from acceptor 1. The message of acceptor 2 never arrives."],
  ["B>B round 1", 'type: "prepare"', "Proposer B wants Ben, and has never heard of Anna. Its number is 12."],
  ["B>3 prepare 12", "this.promised = n", "Acceptor 3 promises 12, and has nothing to report."],
  ["A>3 accept 11", "n < this.promised", "Proposal 11 comes too late. Acceptor 3 keeps its promise (P1a)."],
  ["B>2 prepare 12", "const report", "Acceptor 2 promises 12, and reports that it has accepted proposal 11."],
  ["3>B promise 12", "!isMajority", "B has one promise, and needs another."],
  ["2>B promise 12", "highest = proposal", "B wants Ben, but it must propose the reported value: Anna (P2c)."],
  ["B>3 accept 12", "this.accepted =", "Acceptor 3 accepts proposal 12."],
  ["3>L accepted 12", "this.votes[n]", "Proposals 11 and 12 have one vote each, so the learner waits."],
  ["B>2 accept 12", "this.accepted =", "Acceptor 2 accepts a second proposal. It has the same value as the first."],
  ["2>L accepted 12", 'type: "chosen"', "Proposal 12 has a majority. The learner knows that Anna is chosen."],
] as const;

export interface StoryStep extends Step {
  readonly from: Name;
  readonly code: string;
  readonly comment: string;
  /** The fields of all agents after this step. */
  readonly agents: Agents;
}

export function* story(agents: Agents = agentsOf(paxos)): Generator<StoryStep> {
  const start: Input = { type: "round", round: 1 };
  const sent: [from: Name, input: Input][] = [
    ["A", start],
    ["B", start],
  ];
  for (const [move, code, comment] of MOVES) {
    const [from, to, text] = [move[0] as Name, move[2] as Name, move.slice(4)];
    const input = sent.find(([sender, each]) => sender === from && textOf(each).startsWith(text))?.[1];
    if (input === undefined) throw new Error(`${from} never sent "${text}". Try \`npm run check paxos\`.`);
    const output = deliver(agents[to], input);
    if (output) sent.push([to, output]);
    yield { from, to, input, output, code, comment, agents: structuredClone(agents) };
  }
}
