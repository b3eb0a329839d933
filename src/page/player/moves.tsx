import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { ignoreSecondClick } from "../app/double-click.ts";
import { expertMoves, letterMoves, memberMoves, movableLetters, type Move } from "../runner/moves.ts";
import type { Frame } from "../runner/recording.ts";
import { letterOf } from "../pictures/frame-scene.ts";
import type { LetterTarget, Target } from "../pictures/targets.tsx";
import { messageText } from "../words/message-text.ts";
import { useKeys } from "./use-keys.ts";

type Piece = Target & { readonly moves: readonly Move[] };

/** The members (drawn as owls) and messages (drawn as letters) that the player can select. */
export interface Pieces {
  readonly owls: readonly Piece[];
  readonly letters: readonly (Piece & LetterTarget)[];
  readonly picked: Piece | undefined;
  putDown(): void;
}

/** Tracks which member or message the player has selected, and lists the moves for each. */
export function usePieces(frame: Frame | undefined, person: string, isFreePlay: boolean): Pieces {
  const [picked, setPicked] = useState<string | null>(null);
  const piece = (label: string, moves: Move[]): Piece => {
    const isPicked = label === picked;
    return { label, moves, isPicked, pick: () => setPicked(isPicked ? null : label) };
  };
  const putDown = (): void => setPicked(null);
  if (frame === undefined) return { owls: [], letters: [], picked: undefined, putDown };
  const owls = frame.members.map((member) =>
    piece(`Member ${member.number}`, [
      ...memberMoves(member, person),
      ...(isFreePlay ? expertMoves(member, frame) : []),
    ]),
  );
  const letters = movableLetters(frame).map((letter) => ({
    ...piece(`${messageText(letter.envelope)}${letter.held ? " (held back)" : ""}`, letterMoves(letter)),
    ...letterOf(letter.envelope),
    isHeld: letter.held,
  }));
  return { owls, letters, picked: [...owls, ...letters].find(({ isPicked }) => isPicked), putDown };
}

interface Props {
  pieces: Pieces;
  /** The moves while nothing is picked. */
  otherwise: readonly Move[];
  /** The text while nothing is picked. */
  children: ComponentChildren;
  act(command: string): void;
}

/** Shows the moves for the member or message that the player has selected. */
export function Moves({ pieces: { owls, picked, putDown }, otherwise, children, act }: Props) {
  const root = useRef<HTMLDivElement>(null);
  const close = (): void => {
    root.current?.closest("main")?.querySelector<SVGElement>('.target[aria-pressed="true"]')?.focus();
    putDown();
  };
  useKeys({ ...Object.fromEntries(owls.map(({ pick }, index) => [index + 1, pick])), Escape: close });
  useLayoutEffect(() => {
    if (picked !== undefined) root.current?.querySelector<HTMLElement>(".row button")?.focus({ preventScroll: true });
  }, [picked?.label]);
  return (
    <div
      ref={root}
      class="moves"
      role="group"
      aria-label={picked?.label ?? "Your move"}
      onClickCapture={ignoreSecondClick}
    >
      <div aria-live="polite">
        {picked === undefined ? (
          children
        ) : (
          <p class="picked">
            {picked.label}
            <button type="button" class="plain" onClick={close}>
              Cancel
            </button>
          </p>
        )}
      </div>
      <div class="row">
        {(picked?.moves ?? otherwise).map(([label, command]) => (
          <button key={label} type="button" onClick={() => act(command)}>
            {label}
          </button>
        ))}
      </div>
    </div>
  );
}
