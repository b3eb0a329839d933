// The things in the ring that a player can tap.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { CENTER, type Point, seatAt, toward, translate } from "./geometry.ts";
import type { Letter } from "./scene.ts";

export interface Target {
  readonly label: string;
  readonly isPicked: boolean;
  pick(): void;
}

export interface LetterTarget extends Letter, Target {
  readonly isHeld: boolean;
}

/** The radius of a tap target. On a phone, the target is then as wide as a fingertip. */
const RADIUS = 34;
const SPOTS = Array.from({ length: 6 }, (_, index) => seatAt(index + 1.5, 6, 2 * RADIUS));

/** A round button. SVG has no buttons of its own. */
export function Tappable(props: { target: Target; radius?: number; children: ComponentChildren }) {
  const { label, isPicked, pick } = props.target;
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    event.stopPropagation();
    pick();
  };
  return (
    <g
      class="target"
      role="button"
      tabindex={0}
      aria-label={label}
      aria-pressed={isPicked}
      onClick={pick}
      onKeyDown={onKeyDown}
    >
      <circle class="halo" r={props.radius ?? RADIUS} />
      {props.children}
    </g>
  );
}

/** Draws the messages in flight as buttons, each near its path. If not all fit, a button in the center pages on. */
export function Letters({ letters, members }: { letters: readonly LetterTarget[]; members: number }) {
  const [turns, setTurns] = useState(0);
  const first = (turns % Math.ceil(letters.length / SPOTS.length)) * SPOTS.length;
  const shown = letters.slice(first, first + SPOTS.length);
  const rest = letters.length - shown.length;
  const free = rest > 0 ? [...SPOTS] : [...SPOTS, CENTER];
  const take = ({ from, to }: Letter): Point => {
    const wish = toward(seatAt(from, members), seatAt(to, members), 2 * RADIUS);
    const distance = ({ x, y }: Point): number => Math.hypot(x - wish.x, y - wish.y);
    return free.sort((a, b) => distance(a) - distance(b)).shift() as Point;
  };
  return (
    <>
      {shown.map((letter) => (
        <g
          key={letter.key}
          class={letter.isHeld ? "letter held" : "letter"}
          transform={translate(take(letter))}
          style={{ color: letter.color }}
        >
          <Tappable target={letter}>
            <path class="envelope" d="M-26 -19h52v38h-52zl26 13l26 -13" />
            <text y={13}>{`${letter.from}→${letter.to}`}</text>
          </Tappable>
        </g>
      ))}
      {rest > 0 && (
        <g class="letter">
          <Tappable target={{ label: `${rest} more`, isPicked: false, pick: () => setTurns(turns + 1) }}>
            <circle class="envelope" r={22} />
            <text y={6}>{`+${rest}`}</text>
          </Tappable>
        </g>
      )}
    </>
  );
}
