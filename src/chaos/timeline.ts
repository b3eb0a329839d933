import { isAcknowledgedWrite, type Operation } from "../simulation/linearizability/operation.ts";
import { type Html, markup } from "./html.ts";
import type { Result } from "./result.ts";
import { formatElapsed, formatMs, msOf } from "./time.ts";

// All lengths are in pixels.
const LEFT = 120;
const TOP = 34;
const LANE = 30;
const DECADE = 40;
const BAR = 3;
const CHARACTER = 7;
/** The grid lines of the logarithmic latency axis. The last one is the clients' request timeout. */
const SCALE_MS = [1, 10, 100, 1_000, 10_000];
/** The steps that the time axis may have. */
const TICKS_S = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1_200];
/** The shortest write pause that the chart marks. Shorter ones are normal, because clients rest between requests. */
const MARKED_PAUSE_MS = 500;

/** Maps a point in time to its x coordinate in the chart. */
type Scale = (atMs: number) => number;

/** An SVG with a lane for each member and the latencies below, on one time axis. A long run gets a wider picture. */
export function renderTimeline(result: Result, operations: readonly Operation[]): Html {
  const { startedAtMs, endedAtMs, members, faults } = result;
  const width = Math.max(820, 50 * faults.length);
  const spanMs = Math.max(1, endedAtMs - startedAtMs);
  const x: Scale = (atMs) => LEFT + width * Math.min(1, Math.max(0, (atMs - startedAtMs) / spanMs));
  const bottom = TOP + members.length * LANE + 20 + (SCALE_MS.length - 0.5) * DECADE;
  const tickMs = 1_000 * (TICKS_S.find((seconds) => (seconds * 1_000 * width) / spanMs >= 70) ?? spanMs);
  const ticks = Array.from({ length: Math.floor(spanMs / tickMs) + 1 }, (_, index) => index * tickMs);
  const markers = faults.map(
    ({ name, atMs }, index) => markup`<g class="fault" transform="translate(${x(atMs)})"><title>${name}</title>
      <path d="M0 14V${bottom}"/><circle cy="14" r="11"/><text class="middle" y="18">${index + 1}</text></g>`,
  );
  return markup`<svg viewBox="0 0 ${LEFT + width + 20} ${bottom + 26}" style="min-width:${0.8 * width}px" role="img"
      aria-label="Faults, leaders and latencies over time. The table below lists the faults.">
    ${label(18, "fault")}
    ${members.map((member, index) => lane(result, member, TOP + index * LANE, x))}
    ${pauses(operations, endedAtMs, bottom, x)}
    ${latencies(operations, bottom, width, x)}
    ${markers}
    ${ticks.map(
      (ms) => markup`<text class="middle" x="${x(startedAtMs + ms)}" y="${bottom + 18}">${formatElapsed(ms)}</text>`,
    )}
  </svg>`;
}

function label(y: number, text: string): Html {
  const fits = Math.floor(LEFT / CHARACTER) - 2;
  const shown = text.length > fits ? `…${text.slice(1 - fits)}` : text;
  return markup`<text text-anchor="end" x="${LEFT - 10}" y="${y}">${shown}</text>`;
}

function lane({ startedAtMs, endedAtMs, leaders, faults }: Result, member: string, y: number, x: Scale): Html {
  const bar = (kind: string, fromMs: number, toMs: number, ...texts: readonly string[]): Html => {
    const width = Math.max(1, x(toMs) - x(fromMs));
    const text = texts.find(({ length }) => length * CHARACTER + 8 <= width) ?? "";
    return markup`<g class="${kind}" transform="translate(${x(fromMs)} ${y})"><title>${texts[0] ?? kind}</title>
      <rect width="${width}" height="${LANE - 6}" rx="3"/><text x="6" y="16">${text}</text></g>`;
  };
  const own = faults.filter(({ members }) => members.includes(member));
  const reigns = leaders.flatMap(({ name, ballot, atMs, untilMs = endedAtMs }, index) => {
    if (name !== member) return [];
    const endMs = Math.min(
      untilMs,
      leaders[index + 1]?.atMs ?? untilMs,
      own.find((it) => it.atMs > atMs)?.atMs ?? untilMs,
    );
    return bar("leader", atMs, endMs, `ballot ${ballot}`, ballot, String(Number.parseInt(ballot)));
  });
  const downs = own.map(({ atMs, recoveredAtMs }) => bar("down", atMs, recoveredAtMs ?? endedAtMs));
  return markup`${label(y + 16, member)}${bar("follower", startedAtMs, endedAtMs)}${downs}${reigns}`;
}

function pauses(operations: readonly Operation[], endedAtMs: number, bottom: number, x: Scale): readonly Html[] {
  const times = operations.filter(isAcknowledgedWrite).map(({ returnNs }) => Math.min(endedAtMs, msOf(returnNs)));
  const height = (SCALE_MS.length - 0.5) * DECADE;
  return times.flatMap((fromMs, index) => {
    const toMs = times[index + 1] ?? endedAtMs;
    if (toMs - fromMs < MARKED_PAUSE_MS) return [];
    const [width, text] = [x(toMs) - x(fromMs), formatMs(toMs - fromMs)];
    return markup`<rect class="pause" x="${x(fromMs)}" y="${bottom - height}" width="${width}" height="${height}"/>
      <text class="middle" x="${x(fromMs) + width / 2}" y="${bottom - 35}">${width > 5 * CHARACTER ? text : ""}</text>`;
  });
}

/** Draws the latencies, one bar per time bucket, so that the file does not grow with the number of requests. */
function latencies(operations: readonly Operation[], bottom: number, width: number, x: Scale): Html {
  const y = (ms: number): number => bottom - DECADE * Math.min(4.5, Math.max(0.05, 0.5 + Math.log10(ms)));
  const groups = [...Map.groupBy(operations, ({ invokeNs }) => Math.floor(x(msOf(invokeNs)) / BAR) * BAR)];
  const bars = groups.map(([left, group]) => ({
    left,
    times: group.map(({ invokeNs, returnNs }) => (returnNs - invokeNs) / 1e6).sort((a, b) => a - b),
    failed: group.some(({ outcome }) => outcome !== "ok"),
  }));
  const path = (kind: string, quantile: number, shown = bars): Html =>
    markup`<path class="${kind}" d="${shown.map(
      ({ left, times }) =>
        markup`M${left} ${bottom}V${y(times[Math.floor(quantile * (times.length - 1))] ?? 0)}h${BAR}V${bottom}z`,
    )}"/>`;
  const grid = SCALE_MS.map(
    (ms) =>
      markup`<path class="grid" d="M${LEFT} ${y(ms)}h${width}"/>${label(y(ms) + 4, formatMs(ms).replace(".0", ""))}`,
  );
  const failures = bars.filter(({ failed }) => failed);
  return markup`${grid}${path("slowest", 1)}${path("median", 0.5)}${path("error", 1, failures)}`;
}
