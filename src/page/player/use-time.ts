import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { nextFrame, previousFrame, type Timeline } from "../pictures/lanes.ts";
import { type Lesson, nextStop, openQuestion, stopsAt } from "../words/lesson.ts";
import { useVisible } from "../live/use-visible.ts";

/** Stands for the last frame of any recording. */
export const END: number = Number.MAX_SAFE_INTEGER;

/** How long automatic playback shows each step: about the time needed to read it. */
const STEP_MS = 1_100;

interface Played {
  readonly recording: Timeline;
  readonly lesson: Lesson | null;
  readonly answers: ReadonlyMap<number, number>;
  readonly start: number;
  /** Identifies the recording. When it changes, playback jumps to `start`. */
  readonly version: string;
}

/** The current position in a recording, and its controls. */
export interface Time {
  readonly at: number;
  readonly isPlaying: boolean;
  readonly isAtEnd: boolean;
  /** A question must be answered before the lesson continues. */
  readonly isAsked: boolean;
  step(): void;
  back(): void;
  go(frame: number): void;
  play(isPlaying: boolean): void;
}

export function useTime({ recording, lesson, answers, start, version }: Played): Time {
  const [moved, setMoved] = useState<{ version: string; to: number } | null>(null);
  const wanted = moved?.version === version ? moved.to : start;
  const isVisible = useVisible();
  const [isPlaying, setPlaying] = useState(false);
  const question = lesson === null ? null : openQuestion(lesson, answers);
  // Playback stops at the first unanswered question.
  const limit = Math.max(0, Math.min(recording.frames.length - 1, question?.after ?? Infinity));
  // Several key presses can arrive between two renders, so keep the position in a ref.
  const place = useRef({ at: 0, limit });
  place.current = { at: Math.min(wanted, limit), limit };
  const { at } = place.current;

  const go = (frame: number): void => {
    place.current.at = Math.min(frame, place.current.limit);
    setMoved({ version, to: place.current.at });
  };
  const step = (): void => go(Math.min(nextFrame(recording, place.current.at), nextStop(lesson, place.current.at)));
  const back = (): void => go(previousFrame(recording, place.current.at));

  useLayoutEffect(() => {
    if (!isPlaying || !isVisible) return;
    if (at >= limit) return setPlaying(false);
    const timer = setTimeout(() => {
      step();
      if (lesson !== null && stopsAt(lesson, place.current.at)) setPlaying(false);
    }, STEP_MS);
    return () => clearTimeout(timer);
  }, [isPlaying, isVisible, at, limit, version]);

  const isAsked = question !== null && at >= question.after;
  return { at, isPlaying, isAtEnd: at >= recording.frames.length - 1, isAsked, step, back, go, play: setPlaying };
}
