import type { ComponentChildren, RefObject } from "preact";
import { useContext, useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { Actions, ToMoves } from "./actions.tsx";
import { Controls } from "./controls.tsx";
import { continueFrom, unusedValue } from "../engine/edit.ts";
import { KeyHelp } from "./key-help.tsx";
import { lessonOf } from "../words/lesson.ts";
import { LessonView } from "./lesson-view.tsx";
import type { Engine } from "../engine/load-engine.ts";
import { Mirror, useMirrored } from "../talk/mirror.ts";
import { type Attempt, Outcome } from "./outcome.tsx";
import type { Frame } from "../engine/recording.ts";
import type { Place } from "../app/share.ts";
import { type Labels, labelsOf } from "../words/labels.ts";
import { Stage } from "./stage.tsx";
import { END, useTime } from "./use-time.ts";

/** The elements that can receive the focus, in order of preference. */
const FOCUS_TARGETS = [".failure", ".question.open", ".actions h2", ".main:not(:disabled)"];

/** Hears of each step. `isFinished` says that the lesson is over, or the mission is won. */
export type OnMove = (position: Omit<Place, "path">, isFinished: boolean) => void;

interface Props {
  engine: Engine;
  text: string;
  /** By default the first line of the script. */
  title?: string;
  /** The frame to begin with. */
  start: number;
  /** Shown above the title. */
  kicker?: string;
  /** The answers that came with a shared link. */
  answers?: Place["answers"];
  attempt?: Attempt;
  /** Switches to the player's own script, and jumps to its end. A lesson has none. */
  play?(script: string): void;
  onMove?: OnMove | undefined;
  /** Shown below the title. */
  children?: ComponentChildren;
  /** Replaces the Step button once the lesson is over, or the mission is won. */
  end?: ComponentChildren;
}

/** Plays one script: a lesson, a scenario, a mission, or free play. */
export function ScriptScreen(props: Props) {
  const { engine, text, start, kicker, attempt, play, onMove, children, end } = props;
  const recording = useMemo(() => engine.record(text), [engine, text]);
  const lesson = useMemo(() => (play === undefined ? lessonOf(recording) : null), [recording]);
  const title = props.title ?? recording.script.about[0] ?? "";
  const [answers, setAnswers] = useMirrored<ReadonlyMap<number, number>>(`${title}: answers`, new Map(props.answers));
  const isRuleOff = attempt?.isRuleOff ?? false;
  const time = useTime({ recording, lesson, answers, start, title, version: `${isRuleOff} ${text}` });
  const { at, isAtEnd } = time;
  const frame = recording.frames[at];
  /** The latest visible step. */
  const happened = recording.frames.findLast(({ isQuiet }, index) => index <= at && !isQuiet);
  const answer = (part: number, choice: number): void => setAnswers(new Map(answers).set(part, choice));
  const act = (command: string): void => {
    // Redoing an undone move produces the same script, so playback would not jump to the end automatically.
    time.go(END);
    play?.(continueFrom(recording, at, command));
  };
  const canAct = lesson === null && !(isAtEnd && (recording.failure ?? recording.harm) !== null);
  const main = useRef<HTMLElement>(null);
  useFocusRecovery(main);
  useNewTextInView(main);
  const labels = labelsOf(recording, at);
  const isOver = isAtEnd && !time.isAsked;
  const isFinished = isOver && (attempt === undefined || (isRuleOff && recording.harm !== null));
  const toMoves = isOver && canAct && end !== undefined ? <ToMoves /> : undefined;
  useLayoutEffect(() => {
    onMove?.({ script: lesson === null ? text : null, isRuleOff, answers: [...answers], at }, isFinished);
  }, [recording, answers, at]);

  return (
    <>
      <main ref={main} class="player">
        <div class="words">
          {kicker !== undefined && <p class="kicker">{kicker}</p>}
          <h1 tabIndex={-1}>{title}</h1>
          {children}
          {happened !== undefined && (lesson === null || at > 0) && <Why frame={happened} labels={labels} />}
          {lesson !== null && <LessonView lesson={lesson} at={at} answers={answers} onAnswer={answer} />}
          {isAtEnd && <Outcome recording={recording} attempt={attempt} />}
          {canAct && frame !== undefined && <Actions frame={frame} value={unusedValue(recording)} act={act} />}
          {lesson === null && <ScriptText text={text} />}
          <KeyHelp hasMoves={lesson === null} />
        </div>
        <Stage recording={recording} at={at} happened={happened} labels={labels} />
      </main>
      <Controls time={time} recording={recording} end={isFinished ? end : toMoves} />
    </>
  );
}

function Why({ frame: { message, why }, labels }: { frame: Frame; labels: Labels }) {
  return (
    <p class="why" aria-live="polite">
      {message !== null && <b>{labels.detail(message)}</b>} {why}
    </p>
  );
}

/** The same history as text. It can be saved as a scenario file. */
function ScriptText({ text }: { text: string }) {
  return (
    <details class="script">
      <summary>Show as a script</summary>
      <pre>{text}</pre>
    </details>
  );
}

/** Moves the focus when a render removes or disables the focused button, so that keyboard users keep their place. */
function useFocusRecovery(main: RefObject<HTMLElement | null>): void {
  const focused = document.activeElement;
  useLayoutEffect(() => {
    if (!(focused instanceof HTMLButtonElement) || (focused.isConnected && !focused.disabled)) return;
    const screen = main.current?.parentElement;
    const target = FOCUS_TARGETS.map((selector) => screen?.querySelector<HTMLElement>(selector)).find(Boolean);
    // The list of moves must not scroll away under the pointer.
    target?.focus({ preventScroll: target.localName === "h2" });
  });
}

/** Scrolls to the start of a lesson's text when it changes. Otherwise, a reader who has scrolled down would miss it. */
function useNewTextInView(main: RefObject<HTMLElement | null>): void {
  const isOnSlide = useContext(Mirror) !== null;
  const known = useRef<string | null>(null);
  useLayoutEffect(() => {
    const text = main.current?.querySelector(".words:has(.lesson)")?.textContent ?? null;
    if (isOnSlide || text === known.current) return;
    scrollTo(0, 0);
    // A lesson opens with the header in view. Later, the header makes room for a long text.
    if (known.current !== null) main.current?.querySelector(".words")?.scrollIntoView({ block: "nearest" });
    known.current = text;
  });
  // On a phone, the end of a mission would appear behind the picture.
  useLayoutEffect(() => {
    if (!isOnSlide) main.current?.querySelector(".failure")?.scrollIntoView({ block: "nearest" });
  });
}
