import { type RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { stepsUntil } from "./lanes.ts";
import type { Recording } from "./recording.ts";
import type { Time } from "./use-time.ts";

/** The playback buttons. They always stay in the same position. */
export function Controls({ time, recording }: { time: Time; recording: Recording }) {
  const { at, isPlaying, isAtEnd, isAsked } = time;
  const root = useRef<HTMLElement>(null);
  useKeys(root, {
    " ": time.step,
    ArrowRight: time.step,
    ArrowLeft: time.back,
    p: () => time.play(!isPlaying),
  });
  const last = recording.frames.length - 1;
  const cannotGoOn = isAsked || isAtEnd;
  return (
    <footer ref={root}>
      <nav class="time-buttons" aria-label="Time">
        <button type="button" title="Key: ←" onClick={time.back} disabled={at === 0}>
          ◀ Back
        </button>
        <button type="button" class="main" title="Key: → or space" onClick={time.step} disabled={cannotGoOn}>
          Step ▶
        </button>
        <button
          type="button"
          title="Key: P"
          onClick={() => time.play(!isPlaying)}
          disabled={cannotGoOn}
          aria-pressed={isPlaying}
        >
          {isPlaying ? "Pause" : "Play"}
        </button>
      </nav>
      <label class="time">
        {isAsked ? "Answer to continue" : `Step ${stepsUntil(recording, at)} of ${stepsUntil(recording, last)}`}
        <input
          type="range"
          min={0}
          max={Math.max(0, last)}
          value={at}
          onInput={({ currentTarget }) => time.go(Number(currentTarget.value))}
        />
      </label>
    </footer>
  );
}

/** On a slide, the demo responds only to keys pressed while it has the focus. */
function useKeys(root: RefObject<HTMLElement | null>, keys: Readonly<Record<string, () => void>>): void {
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const action = keys[event.key];
      if (action === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
      const { target } = event;
      const demo = root.current?.closest("synod-lesson");
      if (demo !== null && demo !== undefined && !(target instanceof Node && demo.contains(target))) return;
      if (target instanceof Element && needsKey(target, event.key)) return;
      event.preventDefault();
      action();
    };
    document.addEventListener("keydown", onKey);
    return () => document.removeEventListener("keydown", onKey);
  });
}

/** Whether the focused control uses this key itself. The menu keeps ↑ and ↓, so ← and → still control playback. */
function needsKey(control: Element, key: string): boolean {
  if (key === " ") return control.matches("button, summary, select, [type=checkbox]");
  return control.matches(key.startsWith("Arrow") ? "[type=range]" : "select");
}
