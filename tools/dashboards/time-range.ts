// These queries sum up the chosen time range. If Prometheus has missed a part of it, a tile shows no number.
import { HAS_LEADER, QUORUM } from "./health.ts";
import { elections, OF } from "./queries.ts";

const BEFORE = "[1d] offset $__range";
/** The count of elections when the range began, or when the cluster did. A Prometheus that came later has none. */
const AT_FIRST = `(${elections("max", BEFORE)} or ${elections("min", "[$__range]")} == 1)`;
const AT_LAST = elections("max", "[$__range]");
const ifComplete = (value: string): string => `(${value}) unless on () (${AT_LAST} unless ${AT_FIRST})`;

/** Only members with a leader know the count. */
export const ELECTIONS = ifComplete(`sum(${AT_LAST} - ${AT_FIRST}) and ${HAS_LEADER}`);

/** The last reports of living and dead members about one end of each outage. See src/server/metrics/outages.ts. */
const reports = (end: "start" | "end", windows: readonly string[]): string =>
  windows.map((window) => `last_over_time(synod_outage_${end}_timestamp_seconds{${OF}}${window})`).join(" or ");

/** The latest election as a label, unless it is the cluster's first, for which no member reports an outage. */
const LATEST = `count_values by (cluster_id) ("election", max by (cluster_id) (synod_leader_changes_total{${OF}}) > 1)`;

/** The longest wait for a member's answer in `range`, or for a leader in the last `seconds`. */
function longestPause(range: string, seconds: string, windows: readonly string[]): string {
  const start = `max by (cluster_id, election) (${reports("start", windows)})`;
  const end = `min by (cluster_id, election) (${reports("end", windows)})`;
  const ongoing = `time() - max(${start}) and ${QUORUM} == 0`;
  // The leader reports when the outage ended. A member that missed the election does not, and may be scraped first.
  const endIsAwaited = `(${LATEST} unless ${end})`;
  const pauses = [
    `max_over_time(synod_write_pause_seconds{${OF}}[${range}]) or synod_write_pause_seconds{${OF}}`,
    `(${end} > time() - (${seconds})) - ${start}`,
    ongoing,
  ];
  return `max(${pauses.join(" or ")}) and ((${QUORUM} > 0 unless on () ${endIsAwaited}) or ${ongoing})`;
}

export const LONGEST_PAUSE = ifComplete(longestPause("$__range", "$__range_s", ["[$__range]", BEFORE]));
/** An outage shows for 30 s, like the pause that a member measures. */
export const RECENT_PAUSE = longestPause("$__interval", "30 + $__interval_ms / 1000", ["[1d]"]);
