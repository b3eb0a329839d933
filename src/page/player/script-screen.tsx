import type { ComponentChildren, RefObject } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { Controls } from "./controls.tsx";
import { KeyHelp } from "./key-help.tsx";
import { type Lesson, lessonOf } from "../words/lesson.ts";
import { InThePaper, LessonView } from "./lesson-view.tsx";
import type { Runner } from "../runner/load-runner.ts";
import type { Frame } from "../runner/recording.ts";
import type { Place } from "../app/share.ts";
import { type Labels, labelsOf } from "../words/labels.ts";
import type { Timeline } from "../pictures/lanes.ts";
import { Stage } from "./stage.tsx";
import { useTime } from "./use-time.ts";

/** The elements that can receive the focus, in order of preference. */
const FOCUS_TARGETS = [".failure", ".question.open", ".moves .row button", ".main:not(:disabled)"];

/** Called whenever the reader moves to another step. `isFinished` means that the lesson is over, or the mission won. */
export type OnMove = (position: Omit<Place, "path">, isFinished: boolean) => void;

/** A reader's visit to a lesson. */
export interface Visit {
  /** The frame to begin with. */
  start: number;
  /** Shown above the title. */
  kicker?: string;
  /** The answers that came with a shared link. */
  answers?: Place["answers"];
  onMove?: OnMove | undefined;
  /** Replaces the Step button once the lesson is over. */
  end?: ComponentChildren;
}

/** Plays the script of a lesson. */
export function ScriptScreen({ runner, text, ...visit }: Visit & { runner: Runner; text: string }) {
  const recording = useMemo(() => runner.record(text), [runner, text]);
  const lesson = useMemo(() => lessonOf(recording), [recording]);
  /** The latest visible step. */
  const happened = (at: number) => lastShown(recording.frames, at);
  return (
    <LessonScreen
      {...visit}
      lesson={lesson}
      frames={recording.frames}
      why={(at) => whyOf(happened(at), labelsOf(recording, at))}
      stage={(at) => <Stage recording={recording} at={at} happened={happened(at)} labels={labelsOf(recording, at)} />}
    />
  );
}

interface Props extends Visit, Timeline {
  lesson: Lesson;
  why(at: number): ComponentChildren;
  stage(at: number): ComponentChildren;
  /** Extra content that appears at the lesson's last step. */
  children?: ComponentChildren;
}

export function LessonScreen(props: Props) {
  const { lesson, frames, why, stage, start, kicker, onMove, end, children } = props;
  const { title } = lesson;
  // Add a last step that says what "Paxos Made Simple" calls the lesson's idea. On a phone, that text would not fit
  // below the answer to a question.
  const recording = { frames: [...frames, { command: Infinity, isQuiet: false }] };
  const [answers, setAnswers] = useState<ReadonlyMap<number, number>>(new Map(props.answers));
  const time = useTime({ recording, lesson, answers, start, version: title });
  const { at, isAtEnd } = time;
  const answer = (part: number, choice: number): void => setAnswers(new Map(answers).set(part, choice));
  const main = useRef<HTMLElement>(null);
  useFocusRecovery(main);
  useNewTextInView(main);
  const reason = at > 0 && !isAtEnd && why(at);
  useLayoutEffect(() => {
    onMove?.({ script: null, isRuleOn: false, answers: [...answers], at }, isAtEnd);
  }, [lesson, answers, at]);

  return (
    <>
      <main ref={main} class="player">
        <div class="words">
          {kicker !== undefined && <p class="kicker">{kicker}</p>}
          <h1 tabIndex={-1}>{title}</h1>
          {reason && (
            <p class="why" aria-live="polite">
              {reason}
            </p>
          )}
          <div class="lesson" aria-live="polite">
            {isAtEnd ? (
              <InThePaper text={lesson.paper} />
            ) : (
              <LessonView lesson={lesson} at={at} answers={answers} onAnswer={answer} />
            )}
          </div>
          {isAtEnd && children}
          <KeyHelp hasMoves={false} />
        </div>
        {stage(Math.min(at, frames.length - 1))}
      </main>
      <Controls time={time} recording={recording} end={isAtEnd ? end : undefined} />
    </>
  );
}

/** The last frame up to `at` that the reader sees. Skips quiet frames, such as a heartbeat that changed nothing. */
export function lastShown(frames: readonly Frame[], at: number): Frame | undefined {
  return frames.findLast(({ isQuiet }, index) => index <= at && !isQuiet);
}

export function whyOf(frame: Frame | undefined, labels: Labels) {
  return (
    frame && (
      <>
        {frame.message !== null && <b>{labels.detail(frame.message)}</b>} {frame.why}
      </>
    )
  );
}

/** Moves the focus when a render removes or disables the focused button, so that keyboard users keep their place. */
export function useFocusRecovery(main: RefObject<HTMLElement | null>): void {
  const focused = document.activeElement;
  useLayoutEffect(() => {
    if (!(focused instanceof HTMLButtonElement) || (focused.isConnected && !focused.disabled)) return;
    const screen = main.current?.parentElement;
    const target = FOCUS_TARGETS.map((selector) => screen?.querySelector<HTMLElement>(selector)).find(Boolean);
    // Focus a move's button without scrolling, so that the picture of the cluster stays in view.
    target?.focus({ preventScroll: target.closest(".moves") !== null });
  });
}

/** Scrolls to the start of a lesson's text when it changes. Otherwise, a reader who has scrolled down would miss it. */
function useNewTextInView(main: RefObject<HTMLElement | null>): void {
  const known = useRef<string | null>(null);
  useLayoutEffect(() => {
    const text = main.current?.querySelector(".words:has(.lesson)")?.textContent ?? null;
    if (text === known.current) return;
    scrollTo(0, 0);
    // Scroll new text into view, except when the lesson opens: the page's header should be visible then.
    if (known.current !== null) main.current?.querySelector(".words")?.scrollIntoView({ block: "nearest" });
    // If not all of the text fits, the right answer matters most.
    main.current?.querySelector(".question:not(.past) .right")?.scrollIntoView({ block: "nearest" });
    known.current = text;
  });
}
