// The last lesson. It runs src/paxos-made-simple/paxos.ts, while all others run the production core.
import { story, type StoryStep } from "../../paxos-made-simple/story.ts";
import type { Choice, Lesson, Passage, Question } from "../words/lesson.ts";

export const ONE_SCREEN = "16-paxos-on-one-screen";

/** The steps of one example run of paxos.ts. Frame 0 shows the initial state, so frame n shows `STEPS[n - 1]`. */
export const STEPS: readonly StoryStep[] = [...story()];

/** The index of the line of paxos.ts to highlight for a step, within the method that handles the step's input. */
export function lineOf(lines: readonly string[], { input: { type }, code }: StoryStep): number {
  const method = lines.findIndex((line) =>
    line.toLowerCase().startsWith(type === "round" ? "  prepare(" : `  on${type}(`),
  );
  return lines.findIndex((line, index) => index > method && line.includes(code));
}

const right = (text: string, why: string): Choice => ({ text, why, isRight: true });
const wrong = (text: string, why: string): Choice => ({ text, why, isRight: false });
const tell = (after: number, text: string): Passage => ({ type: "passage", after, text });
const ask = (after: number, text: string, ...choices: Choice[]): Question => ({
  type: "question",
  after,
  answeredIn: after + 1,
  text,
  choices,
});

export const LESSON: Lesson = {
  title: "Paxos on one screen",
  intro:
    "One short file holds all of Paxos for one value. Each owl plays one role. A **proposer** suggests a value, an **acceptor** votes, and the **learner** finds out what is chosen.",
  parts: [
    tell(1, "Each attempt has a **proposal number**. Other lessons write 11 as ballot 1.1."),
    ask(
      4,
      "The network repeats that promise. Does A have a majority then?",
      wrong("Yes. It has two promises.", "Both come from acceptor 1."),
      right("No.", "A keeps one promise for each acceptor."),
    ),
    tell(6, "A **proposal** is a number and a value."),
    ask(
      11,
      "Now A's proposal 11 reaches acceptor 3. What does it do?",
      right("It ignores the proposal.", "11 is below its promise."),
      wrong("It accepts, because Anna is chosen.", "It cannot know that."),
    ),
    tell(13, "Acceptor 2 is in both majorities, so it is the witness."),
    ask(
      14,
      "The promise of acceptor 2 arrives next. Whom does B propose?",
      wrong("Ben, because 12 beats 11.", "Then two values could be chosen."),
      right("Anna.", "For all B knows, she may be chosen already."),
    ),
    ask(
      16,
      "Next, the learner gets its second vote for Anna. Is that enough?",
      wrong("Yes. Two of three are a majority.", "Votes for different numbers prove nothing."),
      right("No.", "A majority must accept the same proposal."),
    ),
    tell(18, "Several proposals can be chosen, but they all have the same value."),
  ],
  paper:
    "This is the _synod algorithm_ (section 1). The end of section 2.2 states its two phases. Other texts call it single-decree Paxos.",
};
