import { colorOf } from "./colors.ts";
import { OwlIcon } from "./owl.tsx";
import type { Arrow, LaneRow, Seat } from "./scene.ts";

export const ROW = 38;

/** A sequence diagram with one vertical lane per member. Text has its own column, so that no arrow crosses it. */
export function Lanes({ seats, rows }: { seats: readonly Seat[]; rows: readonly LaneRow[] }) {
  return (
    <div class="lane-view" style={{ "--row": `${ROW}px` }}>
      <div class="heads">
        {seats.map((seat, index) => (
          <OwlIcon key={seat.name} member={index + 1} {...seat} />
        ))}
      </div>
      <Diagram members={seats.length} rows={rows} width="100%" />
      <ol>
        {rows.map(({ text }, row) => (
          <li key={row} title={text}>
            <span>{text}</span>
          </li>
        ))}
      </ol>
    </div>
  );
}

/** Time flows downward. Each member has a lane, and each arrow runs from a message's send row to its arrival row. */
export function Diagram({
  members,
  rows,
  width,
}: {
  members: number;
  rows: readonly LaneRow[];
  width: number | string;
}) {
  return (
    <svg class="lanes" width={width} height={rows.length * ROW} aria-hidden="true">
      {Array.from({ length: members }, (_, index) => (
        <svg key={index} x={`${xOf(index + 1, members)}%`} overflow="visible">
          <Lane member={index + 1} rows={rows} />
        </svg>
      ))}
      {rows.flatMap(({ arrows }, row) =>
        arrows.map((arrow) => <Line key={arrow.key} arrow={arrow} row={row} members={members} />),
      )}
    </svg>
  );
}

/** The vertical center of a row, in pixels. */
export function yOf(row: number): number {
  return row < 0 ? 0 : (row + 0.5) * ROW;
}

/** A lane's position in percent. */
function xOf(member: number, members: number): number {
  return ((member - 0.5) / members) * 100;
}

const CROSS = "m-6 -6l12 12m0 -12l-12 12";

/** One member's timeline. A cross marks its death, and the line is dotted while it is down. */
function Lane({ member, rows }: { member: number; rows: readonly LaneRow[] }) {
  return rows.map(({ down, actor }, row) => {
    const isDown = down.includes(member);
    return (
      <g key={row}>
        <path class={isDown ? "lane down" : "lane"} d={`M0 ${row * ROW}v${ROW}`} />
        {isDown && rows[row - 1]?.down.includes(member) === false && (
          <path class="cross" d={`M0 ${yOf(row)}${CROSS}`} />
        )}
        {actor === member && <circle cy={yOf(row)} r={6} style={{ fill: colorOf(member) }} />}
      </g>
    );
  });
}

/** The fraction of the distance that a lost message travels. */
const LOST_AT = 0.7;

function Line({
  arrow: { from, to, sentIn, isLost, color },
  row,
  members,
}: {
  arrow: Arrow;
  row: number;
  members: number;
}) {
  const start = xOf(from, members);
  const end = start + (xOf(to, members) - start) * (isLost ? LOST_AT : 1);
  const tip = `tip-${color.replaceAll(/\W/g, "")}`;
  return (
    <g style={{ color }}>
      <marker id={tip} orient="auto" overflow="visible">
        <path class="tip" d="M1 0l-6 -2.5v5z" />
      </marker>
      <line
        class="wire"
        x1={`${start}%`}
        y1={yOf(sentIn)}
        x2={`${end}%`}
        y2={yOf(row)}
        marker-end={isLost ? undefined : `url(#${tip})`}
      />
      {isLost && (
        <svg x={`${end}%`} y={yOf(row)} overflow="visible">
          <path class="cross" d={CROSS} />
        </svg>
      )}
    </g>
  );
}
