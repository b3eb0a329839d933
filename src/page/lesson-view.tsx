import type { Lesson, Question } from "./lesson.ts";

/** How long a lesson takes. */
const MINUTES = 2;

interface Props {
  lesson: Lesson;
  /** The frame that is shown. */
  at: number;
  /** The reader's choice for each question, by part index. -1 means "show me". */
  answers: ReadonlyMap<number, number>;
  onAnswer(part: number, choice: number): void;
}

/** The lesson's current text and question. */
export function LessonView({ lesson, at, answers, onAnswer }: Props) {
  const heard = lesson.parts.map((part, index) => ({ part, index })).filter(({ part }) => part.after <= at);
  const passage = heard.findLast(({ part }) => part.type === "passage")?.part;
  const questions = heard.flatMap(({ part, index }) => (part.type === "question" ? [{ ...part, index }] : []));
  // An answer stays visible until the lesson shows new text. The same step may already ask the next question.
  const shown = questions.filter(
    ({ index, answeredIn }) => !answers.has(index) || (passage?.after ?? -1) <= answeredIn,
  );
  return (
    <div class="lesson" aria-live="polite">
      <p>{passage?.text ?? lesson.intro}</p>
      {at === 0 && <p class="hint">{lengthOf(lesson)} Press Step to begin.</p>}
      {shown.map((question) => (
        <QuestionView
          key={question.index}
          question={question}
          answer={answers.get(question.index)}
          isShown={at >= question.answeredIn}
          onAnswer={(choice) => onAnswer(question.index, choice)}
        />
      ))}
    </div>
  );
}

function lengthOf({ parts }: Lesson): string {
  const questions = parts.filter(({ type }) => type === "question").length;
  return `About ${MINUTES} minutes, with ${questions} question${questions === 1 ? "" : "s"}.`;
}

interface QuestionProps {
  question: Question;
  answer: number | undefined;
  isShown: boolean;
  onAnswer(choice: number): void;
}

function QuestionView({ question: { text, choices }, answer, isShown, onAnswer }: QuestionProps) {
  const isOpen = answer === undefined;
  // Until the answer is revealed, show only the reader's guess, to leave room for the steps.
  const shown = [...choices.entries()].filter(([index]) => isOpen || isShown || index === answer);
  return (
    <fieldset class={isOpen ? "question open" : "question"} tabIndex={-1}>
      <legend>{text}</legend>
      {shown.map(([index, choice]) => (
        <button
          key={choice.text}
          type="button"
          class={lookOf(choice.isRight, index === answer, !isOpen && isShown)}
          disabled={!isOpen}
          onClick={() => onAnswer(index)}
        >
          {!isOpen && isShown && (choice.isRight ? "✓ " : "✗ ")}
          {choice.text}
          {!isOpen && isShown && choice.why !== "" && <small>{choice.why}</small>}
        </button>
      ))}
      {isOpen && (
        <button type="button" class="plain" onClick={() => onAnswer(-1)}>
          I don't know. Show me
        </button>
      )}
      {!isOpen && !isShown && <p>Let's see. Press Step.</p>}
    </fieldset>
  );
}

function lookOf(isRight: boolean, isChosen: boolean, isShown: boolean): string {
  const look = isChosen ? "choice chosen" : "choice";
  return isShown ? `${look} ${isRight ? "right" : "wrong"}` : look;
}
