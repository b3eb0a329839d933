import type { Frame, Recording } from "../runner/recording.ts";

/** How many recent steps the sequence diagram shows. More would push the log table below it off a laptop screen. */
export const MAX_ROWS = 9;
/** How many recent steps the sequence diagram shows on a phone. */
export const FEW_ROWS = 4;

/** One row of the drawing: a visible step. */
export interface Row {
  readonly index: number;
  readonly frame: Frame;
  /** The row in which the message was sent; -1 if that is above the drawing. */
  readonly sentInRow: number;
}

/** The recent steps at frame `at`. */
export function lanesAt({ frames }: Recording, at: number, maxRows: number): Row[] {
  const shown: number[] = [];
  for (let index = at; index >= 0 && shown.length < maxRows; index--)
    if (!(frames[index] as Frame).isQuiet) shown.unshift(index);
  return rowsOf(frames, shown);
}

/** One row for each of these frames. */
export function rowsOf(frames: readonly Frame[], shown: readonly number[]): Row[] {
  return shown.map((index) => {
    const frame = frames[index];
    if (frame === undefined) throw new RangeError(`the recording has no frame ${index}`);
    return { index, frame, sentInRow: rowSending(frames, shown, frame.sentIn) };
  });
}

/** The row in which the arrow starts for a message that was sent in frame `sentIn`. */
function rowSending(frames: readonly Frame[], shown: readonly number[], sentIn: number): number {
  const row = shown.findLastIndex((index) => index <= sentIn);
  // If the sending frame is hidden because its command is shown as one step, start the arrow in that step's row.
  const [sender, next] = [frames[sentIn], frames[shown[row + 1] ?? -1]];
  const isFolded = sender?.isQuiet === true && next?.message === null && next.command === sender.command;
  return isFolded ? row + 1 : row;
}

/** The part of a recording that is needed to step through it. */
export interface Timeline {
  readonly frames: readonly Pick<Frame, "command" | "isQuiet">[];
}

/** The next visible frame, or the last frame if there is none. */
export function nextFrame({ frames }: Timeline, at: number): number {
  const next = frames.findIndex((frame, index) => index > at && !frame.isQuiet);
  return next === -1 ? frames.length - 1 : next;
}

/** Counts the visible frames up to `at`. */
export function stepsUntil({ frames }: Timeline, at: number): number {
  return frames.filter(({ isQuiet }, index) => index <= at && !isQuiet).length;
}

/** The previous visible frame, or the first frame if there is none. */
export function previousFrame({ frames }: Timeline, at: number): number {
  return Math.max(
    0,
    frames.findLastIndex((frame, index) => index < at && !frame.isQuiet),
  );
}

/** The last frame of the command that the next step belongs to. */
export function endOfNextCommand(recording: Timeline, at: number): number {
  const next = recording.frames[nextFrame(recording, at)];
  return Math.max(
    0,
    recording.frames.findLastIndex(({ command }) => command === next?.command),
  );
}

/** The last frame before the current command, or the first frame if there is none. */
export function endOfPreviousCommand({ frames }: Timeline, at: number): number {
  return Math.max(0, frames.findIndex(({ command }) => command === frames[at]?.command) - 1);
}
