import type { Status } from "../../../src/engine/cluster/types.ts";
import { longestGap } from "../../../src/simulation/linearizability/write-gap.ts";

/** The clients' view of a scene, without Prometheus. Times are milliseconds since 1970. */
export interface Seen {
  readonly fromMs: number;
  readonly electionsBefore: number;
  readonly acknowledgedMs: readonly number[];
  /** Null: the member did not answer. */
  readonly answers: readonly { readonly atMs: number; readonly status: Status | null }[];
}

/** The truth around one moment. A tile may show any moment within `slackMs` of it. */
export function around({ fromMs, electionsBefore, acknowledgedMs, answers }: Seen, atMs: number, slackMs: number) {
  const isNear = (ms: number): boolean => Math.abs(ms - atMs) <= slackMs;
  const near = answers.filter((answer) => isNear(answer.atMs));
  const statuses = near.flatMap(({ status }) => status ?? []);
  const acknowledgedNs = acknowledgedMs.map((ms) => ms * 1e6);
  const pauseMs = (from: number, to: number): number => longestGap(acknowledgedNs, from * 1e6, to * 1e6).lengthMs;
  const electionsBy = (ms: number): number =>
    Math.max(0, ...answers.map((one) => (one.atMs > ms ? 0 : (one.status?.leaderChanges ?? 0) - electionsBefore)));
  const leaders = statuses.filter(({ leader }) => leader !== null);
  const elections = [electionsBy(atMs - slackMs), electionsBy(atMs + slackMs)] as const;
  const pauses = [pauseMs(fromMs, atMs) - slackMs, pauseMs(fromMs, atMs) + slackMs] as const;
  return {
    wrote: acknowledgedMs.some(isNear),
    waited: pauseMs(atMs - slackMs, atMs + slackMs) > 1_000 || elections[0] < elections[1],
    allAnswered: new Set(statuses.map(({ name }) => name)).size === 3,
    oneFailed: near.some(({ status }) => status?.health.ready !== true),
    leaders: [...new Set(leaders.map(({ leader }) => leader))],
    rounds: [...new Set(leaders.map(({ ballot }) => ballot.round))],
    elections,
    pauses,
  };
}

const within = (value: number, [least, most]: readonly [number, number]): boolean => value >= least && value <= most;

/** Whether the text of each tile is true. */
export const ORACLES: Readonly<Record<string, (text: string, truth: ReturnType<typeof around>) => boolean>> = {
  Quorum: (text, { wrote, waited, allAnswered, oneFailed }) =>
    ({
      "all voters (green)": wrote && allAnswered,
      "degraded (yellow)": wrote && oneFailed,
      "no quorum (red)": waited,
    })[text] === true,
  Leader: (text, { leaders, waited }) => (text.startsWith("none") ? waited : leaders.includes(text)),
  Ballot: (text, { rounds }) => rounds.includes(Number(text)),
  Elections: (text, { elections }) => within(Number(text), elections),
  "Longest pause": (text, { pauses }) => within(Number(text) * 1_000, pauses),
};
