import type { ComponentChildren } from "preact";
import { endOfNextCommand, endOfPreviousCommand, stepsUntil, type Timeline } from "../pictures/lanes.ts";
import { useKeys } from "./use-keys.ts";
import type { Time } from "./use-time.ts";

interface Props {
  time: Time;
  recording: Timeline;
  /** Replaces the Step button. */
  end?: ComponentChildren;
  /** Shown in place of all playback buttons. */
  buttons?: ComponentChildren;
}

/** The playback buttons. They always stay in the same position. */
export function Controls({ time, recording, end, buttons }: Props) {
  const { at, isPlaying, isAtEnd, isAsked } = time;
  useKeys({
    " ": time.step,
    ArrowRight: time.step,
    ArrowLeft: time.back,
    "Shift+ArrowRight": () => time.go(endOfNextCommand(recording, at)),
    "Shift+ArrowLeft": () => time.go(endOfPreviousCommand(recording, at)),
    p: () => time.play(!isPlaying),
  });
  const last = recording.frames.length - 1;
  const stops = recording.frames.flatMap(({ isQuiet }, index) => (isQuiet && index > 0 && index < last ? [] : [index]));
  const cannotGoOn = isAsked || isAtEnd;
  return (
    <footer>
      <nav class="time-buttons" aria-label="Time">
        {buttons ?? (
          <>
            <button type="button" title="Key: ←" onClick={time.back} disabled={at === 0}>
              Back
            </button>
            {end ?? (
              <button type="button" class="main" title="Key: → or space" onClick={time.step} disabled={cannotGoOn}>
                Step ▶
              </button>
            )}
            <button
              type="button"
              title="Key: P"
              onClick={() => time.play(!isPlaying)}
              disabled={cannotGoOn}
              aria-pressed={isPlaying}
            >
              {isPlaying ? "Pause" : "Play"}
            </button>
          </>
        )}
      </nav>
      <label class="time">
        {isAsked ? "Answer to continue" : `Step ${stepsUntil(recording, at)} of ${stepsUntil(recording, last)}`}
        <input
          type="range"
          min={0}
          max={Math.max(0, stops.length - 1)}
          value={stops.findLastIndex((stop) => stop <= at)}
          onInput={({ currentTarget }) => time.go(stops[Number(currentTarget.value)] ?? 0)}
        />
      </label>
    </footer>
  );
}
