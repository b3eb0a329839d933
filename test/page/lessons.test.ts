import { describe, expect, it } from "vitest";
import { lessonOf, partsAt, type Question } from "../../src/page/words/lesson.ts";
import { record } from "../../src/page/runner/recording.ts";
import { LESSON } from "../../src/page/one-screen/lesson.ts";
import { scriptsIn } from "./scripts.ts";

const lessons = scriptsIn("docs/lessons").map(([name, text]) => ({ name, text, recording: record(text) }));

describe("the lesson", () => {
  it.each(lessons)("$name plays to its end, so that everything it says is true", ({ recording }) => {
    expect(recording).toMatchObject({ failure: null, violation: null, harm: null });
  });

  it.each(lessons)("$name asks questions with exactly one right answer, and explains each answer", ({ recording }) => {
    const { title, intro, parts } = lessonOf(recording);
    expect(title).not.toBe("");
    expect(intro).not.toBe("");
    const questions = parts.filter((part): part is Question => part.type === "question");
    expect(questions.length).toBeGreaterThan(0);
    for (const { choices, after, answeredIn } of questions) {
      expect(choices.filter(({ isRight }) => isRight)).toHaveLength(1);
      for (const { why } of choices) expect(why).not.toBe("");
      expect(answeredIn).toBeGreaterThan(after);
    }
  });

  it.each([...lessons.map(({ recording }) => lessonOf(recording)), LESSON])(
    "$title ends with the paper's term, and a section that the paper has",
    ({ paper }) => {
      expect(paper).toMatch(/_[^_]+_/);
      expect(paper).toContain("section ");
      for (const [, section] of paper.matchAll(/section (\d+(\.\d+)?)/g)) expect(section).toMatch(/^(1|2\.[1-5]|3)$/);
    },
  );

  it("about a dead leader says that Anna is replaced only once the log shows it", () => {
    const recording = record(lessons.find(({ name }) => name === "09-no-answer")?.text ?? "");
    const { after, answeredIn } = lessonOf(recording).parts.findLast(({ type }) => type === "question") as Question;
    const values = [after, answeredIn].map((at) => recording.frames[at]?.members[0]?.cells.get(2)?.value);
    expect(values).toEqual(["Anna", "barrier(2.3)"]);
  });

  it("shows an answer before the text and the question that build on it", () => {
    const lesson = lessonOf(record("cluster 3\n#? First?\ncrash 1\nexpect no leader\n# Text.\n#? Second?\ncrash 2\n"));
    expect(partsAt(lesson, 1).map(({ text }) => text)).toEqual(["First?", "Text.", "Second?"]);
  });

  it.each(lessons)("$name gives each crash a step of its own", ({ recording: { script, frames } }) => {
    expect(frames.filter(({ command, isQuiet }) => isQuiet && script.commands[command]?.name === "crash")).toEqual([]);
  });

  it.each(lessons)("$name proves the answer to each question", ({ text }) => {
    const afterQuestions = text.split(/^#\? .*$/m).slice(1);
    for (const part of afterQuestions) expect(part).toMatch(/^expect /m);
  });
});
