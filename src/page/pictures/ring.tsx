import type { ComponentChildren } from "preact";
import { CENTER, PLATE_RADIUS, type Point, seatAt, toward, translate } from "./geometry.ts";
import { Owl } from "./owl.tsx";
import type { Note, Seat } from "./scene.ts";
import { Tappable, type Target } from "./targets.tsx";

interface Props {
  seats: readonly Seat[];
  /** The number of the member toward which the owls turn their eyes. With 0, they look at the ring's center. */
  watched: number;
  /** Whether the notes beside the members are single words, which leaves room for a larger ring. */
  isBrief?: boolean;
  /** Turns each owl into a button. */
  targets?: readonly Target[] | undefined;
  /** What to draw between the members, such as messages. */
  children?: ComponentChildren;
}

const LINE = 21;
const MAX_VALUE_LENGTH = 11;
const MEANDERS = 40;

/** Draws the members as owls around a disc. Messages stay on the disc and text outside, so no line crosses text. */
export function Ring({ seats, watched, isBrief = false, targets, children }: Props) {
  const at = (member: number): Point => seatAt(member, seats.length);
  const half = isBrief ? 226 : 276;
  const bottom = Math.max(PLATE_RADIUS + 8, ...seats.map((_, index) => at(index + 1).y + 50));
  const target = watched === 0 ? CENTER : at(watched);
  return (
    <svg
      class="ring"
      viewBox={`${-half} -204 ${2 * half} ${204 + bottom}`}
      role={targets ? "group" : "img"}
      aria-label={describe(seats)}
    >
      {PLATE}
      {children}
      {seats.map((seat, index) => {
        const place = at(index + 1);
        const gaze = toward(CENTER, { x: target.x - place.x, y: target.y - place.y }, 4);
        const owl = <Owl seat={seat} member={index + 1} gaze={gaze} />;
        const button = targets?.[index];
        return (
          <g key={seat.name} class="seat" transform={translate(place)}>
            {button ? (
              <Tappable target={button} radius={40}>
                {owl}
              </Tappable>
            ) : (
              owl
            )}
            <Notes notes={seat.notes} place={place} />
          </g>
        );
      })}
    </svg>
  );
}

function describe(seats: readonly Seat[]): string {
  return seats
    .map(({ name, notes }) => `${[`Member ${name}`, ...notes.map(({ text }) => text)].join(", ")}.`)
    .join(" ");
}

const PLATE = (
  <g class="plate">
    <circle class="rim" r={PLATE_RADIUS} />
    <circle class="well" r={PLATE_RADIUS - 19} />
    {Array.from({ length: MEANDERS }, (_, index) => (
      <path key={index} transform={`rotate(${(index * 360) / MEANDERS})`} d="M8 -101h-16l-.6 -11h13v7h-8v-3h4" />
    ))}
  </g>
);

function Notes({ notes, place }: { notes: readonly Note[]; place: Point }) {
  const side = place.x < 0 ? -1 : 1;
  const height = (notes.length - 1) * LINE;
  // Center the notes vertically. For a member at the top or bottom, extend them away from the ring instead.
  const top = place.x !== 0 ? -height / 2 : place.y < 0 ? 6 - height : -10;
  return notes.map(({ text, look }, line) => {
    const isValue = look.startsWith("value");
    const shown = isValue && text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH - 1)}…` : text;
    const width = shown.length * 8 + 16;
    const x = side * (42 + (isValue ? width / 2 : 0));
    return (
      <g key={line} class={`note ${look}`} transform={translate({ x, y: top + line * LINE })}>
        {isValue && <rect x={-width / 2} y={-9.5} width={width} height={19} rx={5} />}
        <text y={5} text-anchor={isValue ? "middle" : side < 0 ? "end" : "start"}>
          {shown}
        </text>
      </g>
    );
  });
}
