import { describe, expect, it } from "vitest";
import { agentsOf, deliver, type Input } from "../../src/paxos-made-simple/agents.ts";
import { type Counterexample, explore, print } from "./explore.ts";
import { isStatement, LINES, load, SOURCE } from "./source.ts";

/** The source without the line that holds `code`. */
function without(code: string): string {
  const rest = LINES.filter((line) => !`${line}\n`.includes(code));
  if (rest.length !== LINES.length - 1) throw new Error(`Exactly one line of paxos.ts must hold: ${code}`);
  return rest.join("\n");
}

function replaced(code: string, by: string): string {
  if (SOURCE.split(code).length !== 2) throw new Error(`paxos.ts must hold this exactly once: ${code}`);
  return SOURCE.replace(code, by);
}

/** Each safety rule, and the source without it. */
const RULES: Readonly<Record<string, string>> = {
  "A majority is more than half": replaced("> ACCEPTORS / 2", ">= Math.floor(ACCEPTORS / 2)"),
  "A proposer has a value of its own": without("this.ownValue = ownValue"),
  "1a: Proposers share no number": replaced("round + this.id", "round"),
  "1a: A proposer never uses a number twice": without("n <= this.n"),
  "1a: A new number needs new promises": without("this.promises = {}"),
  "1b: Promises only rise": without("n <= this.promised"),
  "1b: An acceptor remembers its promise": without("this.promised = n;\n"),
  "1b: A promise reports the accepted proposal": replaced("accepted: this.accepted", "accepted: null"),
  "2a: A promise counts only for its number": without("n !== this.n"),
  "2a: A number gets only one value": without("if (isMajority(this.promises))"),
  "2a: A repeated promise counts once": replaced("promises[from]", "promises[Object.keys(this.promises).length]"),
  "2a: A majority must promise": without("!isMajority(this.promises)"),
  "2a: The proposer takes a reported value (P2c)": without("highest = proposal"),
  "2a: The highest-numbered report wins (P2c)": replaced(" && proposal.n > highest.n", ""),
  "2b: An acceptor keeps its promise (P1a)": without("n < this.promised"),
  "2b: No lower proposal replaces an accepted one": without("this.promised = n; //"),
  "2b: An acceptor remembers what it accepted": without("this.accepted = {"),
  "The learner counts each proposal separately": replaced("this.votes[n]", "this.votes[value]"),
  "The learner counts a repeated vote once": replaced("voters[from]", "voters[Object.keys(voters).length]"),
  "The learner waits for a majority": without("!isMajority(voters)"),
};

/** Plays a counterexample on fresh agents, so that it does not depend on the explorer's shortcuts. */
function replay(source: string, { steps }: Counterexample): void {
  const agents = agentsOf(load(source));
  const sent: (Input | null)[] = [];
  for (const { to, input, output } of steps) {
    if (input.type !== "round") expect(sent).toContainEqual(input);
    expect(deliver(agents[to], input)).toEqual(output);
    sent.push(output);
  }
}

function canLearn(source: string): boolean {
  try {
    return explore(load(source), { maxBallots: 2 }).learned.length > 0;
  } catch (error) {
    // The line declared a name, or opened a block.
    if (error instanceof ReferenceError || error instanceof SyntaxError) return false;
    throw error;
  }
}

const found = new Map<string, Counterexample>();

function counterexampleOf(source: string): Counterexample {
  return found.getOrInsertComputed(
    source,
    () => explore(load(source)).counterexample ?? expect.unreachable("No run does harm."),
  );
}

describe("paxos.ts", () => {
  it.each(Object.entries(RULES))("has a counterexample without the rule %j", (_rule, source) => {
    replay(source, counterexampleOf(source));
  });

  it("has its counterexamples in a file for students; `vitest --update` writes it", async () => {
    const texts = Object.entries(RULES).map(
      ([rule, source]) => `Without the rule "${rule}"\n\n${print(counterexampleOf(source))}\n`,
    );
    await expect(texts.join("\n\n")).toMatchFileSnapshot("counterexamples.txt");
  });

  const others = LINES.map((line, index) => ({ line, source: LINES.toSpliced(index, 1).join("\n") })).filter(
    ({ line, source }) => isStatement(line) && !Object.values(RULES).includes(source),
  );
  it.each(others)("learns no value in two ballots without $line", ({ source }) => {
    expect(canLearn(source)).toBe(false);
  });
});
