// Draws messages and network faults on the plate, the disc between the members.
import { CENTER, cracksOf, PLATE_RADIUS, type Point, seatAt, through, toward, translate } from "./geometry.ts";
import { type Cut, type Flight, FLIGHT_MS, type Letter } from "./scene.ts";

/** Arrows end at this radius, in front of the members. */
export const REACH = 92;

function Envelope() {
  return <path class="envelope" d="M-9 -6h18v13h-18zl9 7l9 -7" />;
}

function route(from: Point, to: Point): Record<string, string> {
  return { "--from": `${from.x}px ${from.y}px`, "--to": `${to.x}px ${to.y}px` };
}

export function Flights({ flights, members }: { flights: readonly Flight[]; members: number }) {
  return flights.map(({ key, from, to, kind }) => (
    <g
      key={key}
      class={`flight ${kind}`}
      style={{
        ...route(seatAt(from, members, REACH), seatAt(to, members, REACH)),
        animationDuration: `${FLIGHT_MS}ms`,
      }}
    >
      {kind === "answer" ? <circle r={4.5} /> : <Envelope />}
    </g>
  ));
}

/** Draws each message in flight as an envelope in front of its sender, offset toward its receiver. */
export function Waiting({ letters, members }: { letters: readonly Letter[]; members: number }) {
  return letters.map(({ key, from, to, color }) => {
    const place = toward(seatAt(from, members, REACH + 6), seatAt(to, members, REACH - 14), 40);
    return (
      <g key={key} class="waiting" style={{ ...route(seatAt(from, members), place), color }}>
        <Envelope />
      </g>
    );
  });
}

interface DeliveryProps {
  letter: Letter;
  label: string;
  isLost: boolean;
  members: number;
}

/** Draws the current step's message as a label in the ring's center, with lines from its sender and to its receiver. */
export function Delivery({ letter: { from, to, color }, label, isLost, members }: DeliveryProps) {
  const half = label.length * 3.9 + 10;
  const [start, end] = [seatAt(from, members, REACH + 8), seatAt(to, members, REACH - 8)];
  const edge = ({ x, y }: Point): Point => {
    const share = Math.min(1, half / Math.abs(x), 14 / Math.abs(y));
    return { x: x * share, y: y * share };
  };
  return (
    <g class={isLost ? "delivery lost" : "delivery"} style={{ color, ...route(start, CENTER) }}>
      <path class="wire" d={through(start, edge(start))} />
      <g class="onward">
        <path class="wire" d={through(edge(end), end)} />
        {isLost ? (
          <path class="cross" transform={translate(end)} d="M-9 -9l18 18m0 -18l-18 18" />
        ) : (
          <path
            class="tip"
            transform={`${translate(end)} rotate(${((to - 1) * 360) / members})`}
            d="M0 -12l8 14h-16z"
          />
        )}
      </g>
      <g class="open-letter">
        <rect x={-half} y={-14} width={2 * half} height={28} rx={6} />
        <text y={5}>{label}</text>
      </g>
    </g>
  );
}

/** Draws one of a step's several messages as an envelope that moves along a line. A cross marks a lost message. */
export function Trail({ letter: { from, to, color }, isLost, members }: Omit<DeliveryProps, "label">) {
  const [start, goal] = [seatAt(from, members, REACH), seatAt(to, members, REACH)];
  const end = isLost ? toward(goal, start, 30) : goal;
  return (
    <g class="trail" style={{ color }}>
      <path class="wire" d={through(start, end)} />
      {isLost && <path class="cross" transform={translate(end)} d="M-6 -6l12 12m0 -12l-12 12" />}
      <g class="flight" style={route(start, end)}>
        <Envelope />
      </g>
    </g>
  );
}

/** Draws a partition as cracks between the members, and any other cut link as a line that ends at a bar. */
export function Cuts({ cuts, members }: { cuts: readonly Cut[]; members: number }) {
  const cracks = cracksOf(cuts, members);
  if (cracks.length > 0)
    return cracks.map((member) => (
      <g key={member} class="crack" transform={`rotate(${((member - 0.5) * 360) / members})`}>
        <path d={`M-5 3l7 -25l-13 -19l14 -22l-14 -20l2 ${81 - PLATE_RADIUS}h18l-5 33l12 21l-15 22l12 19l-8 26z`} />
        <path class="edge" d="M0 0l7 -22l-12 -19l14 -22l-13 -21l6 -44" />
      </g>
    ));
  return cuts.map(([from, to]) => {
    const [start, goal] = [seatAt(from, members, REACH), seatAt(to, members, REACH)];
    const degrees = (Math.atan2(goal.y - start.y, goal.x - start.x) * 180) / Math.PI;
    return (
      <path
        key={`${from} ${to}`}
        class="cut"
        transform={`${translate(start)} rotate(${degrees})`}
        d="M4 0h26m0 -6v12"
      />
    );
  });
}
