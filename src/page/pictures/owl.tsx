import { CENTER, type Point } from "./geometry.ts";
import type { Seat } from "./scene.ts";

interface Props {
  seat: Omit<Seat, "notes">;
  member: number;
  /** The offset of the pupils from the middle of the eyes. */
  gaze?: Point;
}

/** The fill color of each member's owl. They are light, so that dark text is readable on them in both color schemes. */
const FEATHERS = ["#62aede", "#ee8f55", "#62bf98", "#e294bb", "#c4bb5c", "#93d0e6", "#dfae62", "#b9b9b9", "#b199e0"];

/** A member, about 60 units wide and 70 high, around (0, 0). */
export function Owl({ seat: { name, state, isLeader, wantsToLead }, member, gaze = CENTER }: Props) {
  const look = `owl ${state}${isLeader ? " leader" : ""}${wantsToLead ? " eager" : ""}`;
  return (
    <g class={look} style={{ "--feathers": FEATHERS[(member - 1) % FEATHERS.length] }}>
      <g class="figure">
        <path class="feet" d="M-14 35l4 -6l4 6zM6 35l4 -6l4 6z" />
        <path
          class="body"
          d="M-24 -32Q-17 -26 -11 -27Q0 -30 11 -27Q17 -26 24 -32Q28 -14 27 4C26 24 14 31 0 31S-26 24 -27 4Q-28 -14 -24 -32z"
        />
        <ellipse class="belly" cy={17} rx={15} ry={12} />
        {[-1, 1].map((side) => (
          <g key={side} transform={`scale(${side} 1)`}>
            <path class="wing" d="M26 -1Q34 12 24 25Q15 12 26 -1z" />
            <circle class="eye" cx={11} cy={-11} r={11} />
            {state === "awake" && <circle class="pupil" cx={11 + side * gaze.x} cy={gaze.y - 11} r={4.8} />}
            {state === "dead" && <path d="M7 -15l8 8m0 -8l-8 8" />}
            {state === "asleep" && <path d="M5 -11q6 6 12 0" />}
          </g>
        ))}
        <path class="beak" d="M0 -6l4 4l-4 7l-4 -7z" />
        {isLeader && <path class="crown" d="M-14 -28l-5 -21l11 9l8 -15l8 15l11 -9l-5 21q-14 -4 -28 0z" />}
        {/* A pod's name is too long for the belly, but it ends with its number. */}
        <text y={23}>{name.length <= 3 ? name : (/\d{1,3}$/.exec(name)?.[0] ?? member)}</text>
      </g>
    </g>
  );
}

/** An owl outside of the ring. It is decoration, so screen readers skip it. */
export function OwlIcon({ member, ...seat }: Partial<Props["seat"]> & { member: number }) {
  return (
    <svg class="owl-icon" viewBox="-44 -66 88 110" aria-hidden="true">
      <Owl member={member} seat={{ name: "", state: "awake", isLeader: false, wantsToLead: false, ...seat }} />
    </svg>
  );
}
