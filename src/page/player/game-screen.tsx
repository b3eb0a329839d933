import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { continueFrom, unusedValue } from "../runner/edit.ts";
import type { Runner } from "../runner/load-runner.ts";
import { networkMoves } from "../runner/moves.ts";
import { labelsOf } from "../words/labels.ts";
import { Controls } from "./controls.tsx";
import { KeyHelp } from "./key-help.tsx";
import { Moves, usePieces } from "./moves.tsx";
import { type OnMove, useFocusRecovery, lastShown, whyOf } from "./script-screen.tsx";
import { Stage } from "./stage.tsx";
import { END, useTime } from "./use-time.ts";
import type { Frame, Recording } from "../runner/recording.ts";
import { chosenTexts, isPerson } from "../words/value-text.ts";

const HOW_TO_MOVE = "Tap an owl or a letter in the ring to make a move.";

/** What the game screen needs for a mission, beyond what it needs for free play. */
interface Attempt {
  readonly isRuleOn: boolean;
  /** The script that prepares the scene. */
  readonly scene: string;
  /** Shown below the title. */
  readonly goal: ComponentChildren;
  /** Advice for the player, shown in place of the explanation of the last step. Null if there is none. */
  readonly advice: string | null;
  /** Replaces the playback buttons. */
  buttons(jump: (script: string) => void, hasWon: boolean): ComponentChildren;
}

interface Props {
  runner: Runner;
  title: string;
  script: string;
  /** The frame to begin with. */
  start: number;
  attempt?: Attempt;
  /** Switches to the player's own script. */
  play(script: string): void;
  onMove?: OnMove | undefined;
}

/** The screen for a mission, a scenario or free play. The player extends its script by tapping members and messages. */
export function GameScreen({ runner, title, script, start, attempt, play, onMove }: Props) {
  const recording = useMemo(() => runner.record(script), [runner, script]);
  const isRuleOn = attempt?.isRuleOn === true;
  const isRuleOff = attempt?.isRuleOn === false;
  const time = useTime({ recording, lesson: null, answers: new Map(), start, version: `${isRuleOn} ${script}` });
  const { at, isAtEnd } = time;
  const outcome = isAtEnd ? outcomeText(recording, isRuleOff) : null;
  const hasWon = isAtEnd && isRuleOff && recording.harm !== null;
  const frame = outcome === null ? recording.frames[at] : undefined;
  const isUntouched = isAtEnd && script === attempt?.scene;
  const happened = isUntouched ? undefined : lastShown(recording.frames, at);
  const labels = labelsOf(recording, at);
  const pieces = usePieces(frame, unusedValue(recording), attempt === undefined);
  const jump = (changed: string): void => {
    // Move playback to the last frame. A changed script does that by itself, but redoing an undone move changes none.
    time.go(END);
    pieces.putDown();
    play(changed);
  };
  const main = useRef<HTMLElement>(null);
  useFocusRecovery(main);
  useLayoutEffect(() => onMove?.({ script, isRuleOn, answers: [], at }, hasWon), [recording, isRuleOn, at]);
  const advice = (isAtEnd ? attempt?.advice : null) ?? (isUntouched ? HOW_TO_MOVE : null);

  return (
    <>
      <main ref={main} class={attempt === undefined ? "player game" : "player game mission"}>
        <div class="words">
          <div class="goal">
            <h1 tabIndex={-1}>{title}</h1>
            {attempt?.goal ?? <p>{HOW_TO_MOVE}</p>}
          </div>
          <Moves
            pieces={pieces}
            otherwise={frame === undefined ? [] : networkMoves(frame)}
            act={(command) => jump(continueFrom(recording, at, command))}
          >
            {outcome === null ? (
              <p class={advice ? "advice" : "why"}>{advice ?? whyOf(happened, labels)}</p>
            ) : (
              <p role="alert" tabIndex={-1} class={hasWon ? "failure won" : "failure"}>
                {hasWon && <b>You win!</b>} {outcome}
              </p>
            )}
          </Moves>
          <details class="script">
            <summary>Show as a script</summary>
            <pre>{script}</pre>
          </details>
          <KeyHelp hasMoves />
        </div>
        <Stage recording={recording} at={at} happened={happened} labels={labels} pieces={pieces} />
      </main>
      <Controls time={time} recording={recording} buttons={attempt?.buttons(jump, hasWon)} />
    </>
  );
}

/** Says how a game ended: with harm, a broken guarantee, or an error. Null while the player can go on. */
function outcomeText({ frames, failure, violation, harm }: Recording, isRuleOff: boolean): string | null {
  if (isRuleOff && harm !== null)
    return `${harm} ${causeOf(frames.at(-1)?.chosen ?? [])}. Now switch the rule on, and compare.`;
  if (violation === null) return failure && `The script has an error in ${failure.message}.`;
  if (isRuleOff) return failure && "A member noticed the conflict and stopped. Undo, and try another move.";
  return `You have found a bug in synod: ${violation}. Please send us the script.`;
}

/** Explains a violation: a stale read, or two values chosen in one slot. One may be a new leader's empty entry. */
function causeOf(chosen: Frame["chosen"]): string {
  const slots = chosen.map(chosenTexts);
  const values = slots.find((texts) => texts.length > 1);
  if (values === undefined) return "The read missed a chosen value";
  const names = values.filter(isPerson);
  const both =
    names.length === 1 ? `${names[0]} and a leader's empty entry, which sells nothing` : values.join(" and ");
  return `Slot ${slots.indexOf(values) + 1} chose both ${both}`;
}
