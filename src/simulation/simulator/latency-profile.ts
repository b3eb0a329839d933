import { SeededRandom } from "../scenario/seeded-random.ts";

/**
 * How fast links and disks are from one moment on. Each list has one entry per computer, and its last entry also holds
 * for all further computers. A link is as slow as the slower of its two ends.
 */
export interface Period {
  readonly fromMs: number;
  readonly roundTripMs: readonly number[];
  /** Megabits per second in each direction of a link. Infinity means no limit. */
  readonly mbits: readonly number[];
  readonly syncMs: readonly number[];
}

/** The lasting speed of links and disks. Faults add their delays to it, but it never heals. Periods are in order. */
export type LatencyProfile = readonly [Period, ...Period[]];

const FAST: Period = { fromMs: 0, roundTripMs: [0], mbits: [Infinity], syncMs: [0] };
export const FAST_PROFILE: LatencyProfile = [FAST];
const BYTES_PER_MS_AT_ONE_MBIT = 125;
/** The share of seeds with a fast latency profile. Those runs get the most done, so they find most bugs of safety. */
const FAST_SHARE = 0.8;
/** A drawn latency profile changes within this time from the start. */
const CHANGES_WITHIN_MS = 20_000;

export function periodAt(profile: LatencyProfile, nowMs: number): Period {
  return profile.length === 1 ? profile[0] : (profile.findLast(({ fromMs }) => fromMs <= nowMs) ?? profile[0]);
}

export function oneWayMs({ roundTripMs }: Period, from: number, to: number): number {
  return Math.max(entryOf(roundTripMs, from), entryOf(roundTripMs, to)) / 2;
}

export function bytesPerMs({ mbits }: Period, from: number, to: number): number {
  return Math.min(entryOf(mbits, from), entryOf(mbits, to)) * BYTES_PER_MS_AT_ONE_MBIT;
}

export function syncMsOf({ syncMs }: Period, computer: number): number {
  return entryOf(syncMs, computer);
}

function entryOf(list: readonly number[], computer: number): number {
  return list[Math.min(computer, list.length) - 1] as number;
}

/**
 * One round trip with `bytes` and one sync, at the slowest that the latency profile ever gets. 0 in the fast latency
 * profile.
 */
export function slowestStepMs(profile: LatencyProfile, bytes: number): number {
  const stepMs = ({ roundTripMs, mbits, syncMs }: Period): number =>
    Math.max(...roundTripMs) + Math.max(...syncMs) + bytes / (Math.min(...mbits) * BYTES_PER_MS_AT_ONE_MBIT);
  return Math.ceil(Math.max(...profile.map(stepMs)));
}

/**
 * The latency profile of a seed, or the one that `wanted` describes: `fast`, `slow`, or periods as for
 * `parseLatencyProfile`.
 */
export function drawLatencyProfile(seed: number, wanted?: string): LatencyProfile {
  const random = new SeededRandom(seed ^ 0x2b7e1c00);
  const usual = random.chance(FAST_SHARE) ? "fast" : "slow";
  if ((wanted ?? usual) === "fast") return FAST_PROFILE;
  if (wanted !== undefined && wanted !== "slow") return parseLatencyProfile(wanted);
  const changesMs = Array.from({ length: random.pick([0, 0, 0, 1, 2]) }, () => random.below(CHANGES_WITHIN_MS));
  const later = changesMs.sort((a, b) => a - b).map((fromMs) => drawPeriod(random, fromMs));
  return [drawPeriod(random, 0), ...later];
}

function drawPeriod(random: SeededRandom, fromMs: number): Period {
  /** Draws a setting such as sync time: one value for all computers, or five that mix fast and slow ones. */
  const draw = (fast: number, slow: readonly number[]): number[] => {
    const value = random.pick([fast, ...slow]);
    const choices = random.pick([null, null, [fast, value], [fast, ...slow]]);
    return choices === null ? [value] : Array.from({ length: 5 }, () => random.pick(choices));
  };
  return {
    fromMs,
    roundTripMs: draw(0, [10, 60, 110, 200, 300]),
    mbits: draw(Infinity, [20, 100]),
    syncMs: draw(0, [0, 10, 50, 250, 500, 1_000]),
  };
}

/**
 * Parses periods such as `rtt=110,mbit=20+at=10,sync=0/0/250`. `+` separates periods, and `/` separates computers. `at`
 * is in seconds, `rtt` and `sync` in milliseconds. An omitted setting is fast. Throws a `RangeError`.
 */
export function parseLatencyProfile(text: string): LatencyProfile {
  const periods = text.split("+").map(parsePeriod);
  return [FAST, ...periods.sort((a, b) => a.fromMs - b.fromMs)];
}

function parsePeriod(text: string): Period {
  return text.split(",").reduce((period, setting): Period => {
    const [, name, list = ""] = /^(at|rtt|mbit|sync)=([\d.]+(?:\/[\d.]+)*)$/.exec(setting) ?? [];
    const values = list.split("/").map(Number);
    if (name === undefined || values.some((value) => Number.isNaN(value) || (name === "mbit" && value === 0)))
      throw new RangeError(`"${setting}" is not a setting such as rtt=110, sync=0/0/250, mbit=20 or at=10.`);
    if (name === "at") return { ...period, fromMs: (values[0] as number) * 1_000 };
    return { ...period, [name === "rtt" ? "roundTripMs" : name === "mbit" ? "mbits" : "syncMs"]: values };
  }, FAST);
}
