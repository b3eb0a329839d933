import type { Command } from "../../simulation/scenario/script.ts";
import type { Frame, Recording } from "../runner/recording.ts";

export interface Choice {
  readonly text: string;
  /** The explanation, shown with the answer. */
  readonly why: string;
  readonly isRight: boolean;
}

/** Text that appears after a frame. -1 means before the first frame. */
export interface Passage {
  readonly type: "passage";
  readonly after: number;
  readonly text: string;
}

/** A question that stops the lesson after a frame. The frame `answeredIn` shows the answer. */
export interface Question {
  readonly type: "question";
  readonly after: number;
  readonly answeredIn: number;
  readonly text: string;
  readonly choices: readonly Choice[];
}

export interface Lesson {
  readonly title: string;
  readonly intro: string;
  readonly parts: readonly (Passage | Question)[];
  /** What "Paxos Made Simple" calls the idea of this lesson. */
  readonly paper: string;
}

const QUESTION = "? ";
const RIGHT = "+ ";
const WRONG = "- ";
const TOLD = "> ";
const PAPER = "= ";

/**
 * Reads the lesson in the comments of a scenario:
 *
 * - `# text`: shown at this point. The first comment holds the title, an empty line, and the introduction.
 * - `#? text`: a question. `#- text | why` below it is a wrong answer, and `#+ text | why` the right one.
 * - `#> text`: one step that stands for the commands up to the next comment or empty line.
 * - `#= text`: the last step. It gives the paper's `_term_` for what the lesson showed, and the section.
 * - `**term**`: the place that explains a term of the glossary. No lesson may show the term earlier.
 *
 * The first `expect` after a question proves its answer, and the page reveals the answer there.
 */
export function lessonOf({ script, frames }: Recording): Lesson {
  const [title = "", ...intro] = script.about;
  const parts: (Passage | Question)[] = [];
  let text: string[] = [];
  let last = -1;
  script.commands.forEach((command, index) => {
    if (index < script.about.length) return;
    const after = lastFrameBefore(frames, index);
    const isText = command.name === "#" && !isMarked(command);
    if (!isText || after !== last) {
      if (text.length > 0) parts.push({ type: "passage", after: last, text: text.join(" ") });
      text = [];
    }
    last = after;
    if (isText) text.push(wordsOf(command));
    else if (wordsOf(command).startsWith(QUESTION)) parts.push(questionAt(script.commands, index, frames));
  });
  if (text.length > 0) parts.push({ type: "passage", after: last, text: text.join(" ") });
  const paper = script.commands
    .filter((each) => isMarked(each, [PAPER]))
    .map((each) => wordsOf(each).slice(PAPER.length));
  return { title, intro: intro.join(" ").trim(), parts, paper: paper.join(" ") };
}

function wordsOf(command: Command): string {
  return command.name === "#" ? (command.words[0] ?? "") : "";
}

function isMarked(command: Command, marks = [QUESTION, RIGHT, WRONG, TOLD, PAPER]): boolean {
  const words = wordsOf(command);
  return marks.some((mark) => words.startsWith(mark));
}

function questionAt(commands: readonly Command[], at: number, frames: readonly Frame[]): Question {
  const choices: Choice[] = [];
  let next = at + 1;
  for (; isMarked(commands[next] ?? NOTHING, [RIGHT, WRONG]); next++) {
    const words = wordsOf(commands[next] as Command);
    const [text = "", why = ""] = words.slice(RIGHT.length).split(" | ");
    choices.push({ text, why, isRight: words.startsWith(RIGHT) });
  }
  const after = lastFrameBefore(frames, at);
  const proof = commands.findIndex(({ name }, index) => index > at && name === "expect");
  const answeredIn = lastFrameBefore(frames, proof);
  return {
    type: "question",
    after,
    answeredIn,
    text: wordsOf(commands[at] as Command).slice(QUESTION.length),
    choices,
  };
}

const NOTHING: Command = { line: 0, name: "", words: [], body: [] };

function lastFrameBefore(frames: readonly Frame[], command: number): number {
  return frames.findLastIndex((frame) => frame.command < command);
}

/** The parts of a lesson to show at frame `at`: the newest ones, and any question that this frame answers. */
export function partsAt({ parts }: Lesson, at: number): Lesson["parts"] {
  const newest = parts.findLast(({ after }) => after <= at);
  return parts.filter(
    (part) => part === newest || part.after === at || (part.type === "question" && part.answeredIn === at),
  );
}

/** The first question without an answer. The lesson stops there. */
export function openQuestion({ parts }: Lesson, answers: ReadonlyMap<number, number>): Question | null {
  const open = parts.find((part, index) => part.type === "question" && !answers.has(index));
  return open?.type === "question" ? open : null;
}

/** The first frame after `at` that has something new to read, or Infinity. A step must not skip it. */
export function nextStop(lesson: Lesson | null, at: number): number {
  const stops = (lesson?.parts ?? []).flatMap((part) =>
    part.type === "question" ? [part.after, part.answeredIn] : [part.after],
  );
  return Math.min(...stops.filter((frame) => frame > at));
}

/** Whether this frame has something new to read. */
export function stopsAt(lesson: Lesson, frame: number): boolean {
  return nextStop(lesson, frame - 1) === frame;
}
