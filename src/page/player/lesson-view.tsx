import { type Lesson, partsAt, type Question } from "../words/lesson.ts";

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
  const parts = partsAt(lesson, at);
  return (
    <>
      {parts.length === 0 && <Text text={lesson.intro} />}
      {parts.map((part) => {
        const index = lesson.parts.indexOf(part);
        if (part.type === "passage") return <Text key={index} text={part.text} />;
        const answer = (choice: number): void => onAnswer(index, choice);
        return <QuestionView key={index} question={part} answer={answers.get(index)} at={at} onAnswer={answer} />;
      })}
      {at === 0 && <p class="hint">Press Step to begin.</p>}
    </>
  );
}

export function InThePaper({ text }: { text: string }) {
  return (
    <section class="paper">
      <h2>In the paper</h2>
      <Text text={text} />
      <cite>Leslie Lamport, “Paxos Made Simple”</cite>
    </section>
  );
}

function Text({ text }: { text: string }) {
  return (
    <p>{text.split(/\*\*|_/).map((piece, index) => (index % 2 === 0 ? piece : <dfn key={piece}>{piece}</dfn>))}</p>
  );
}

interface QuestionProps {
  question: Question;
  answer: number | undefined;
  at: number;
  onAnswer(choice: number): void;
}

function QuestionView({ question: { text, choices, answeredIn }, answer, at, onAnswer }: QuestionProps) {
  const isOpen = answer === undefined;
  const isShown = at >= answeredIn;
  const look = at > answeredIn ? "question past" : "question";
  // Once the reader has answered, show only their choice, plus the right one when the lesson reveals it.
  const shown = [...choices.entries()].filter(
    ([index, { isRight }]) => isOpen || index === answer || (isShown && isRight),
  );
  return (
    <fieldset class={isOpen ? "question open" : look} tabIndex={-1}>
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
