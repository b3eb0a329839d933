import type { Checks } from "./checks.ts";
import type { Leader } from "./leaders.ts";
import { formatMs } from "./time.ts";

export interface FaultRecord {
  name: string;
  members: readonly string[];
  readonly atMs: number;
  /** When the cluster was at full strength again. Null if the run ended before. */
  recoveredAtMs: number | null;
  /** The longest time without an acknowledged write between the fault and the recovery. */
  pauseMs: number;
}

/** Why a run ended early. */
export interface Ending {
  readonly verdict: "failed" | "undecided" | "interrupted";
  readonly reason: string;
}

export type Verdict = "passed" | Ending["verdict"];

/** The output of `--json`. Points in time are milliseconds since 1970. */
export interface Result {
  readonly verdict: Verdict;
  /** Why the run ended early, or null. */
  readonly reason: string | null;
  readonly cluster: string;
  /** The release that the members run. */
  readonly version: string;
  readonly members: readonly string[];
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  /** The number of acknowledged writes. */
  readonly acknowledged: number;
  readonly longestPauseMs: number;
  /** The longest time for which the command itself stood still, as on a laptop that sleeps. 0 if that was brief. */
  readonly stalledMs: number;
  /** For how long `synod chaos` could not see the cluster's state. Pauses and recovery times may include this time. */
  readonly blindMs: number;
  /** The number of requests that ended with each error code, after the client's retries. */
  readonly errors: Readonly<Record<string, number>>;
  readonly checks: Checks;
  /** The faults whose effect this command observed. */
  readonly faults: readonly FaultRecord[];
  /** The leaders in order of election, beginning with the one that led when the run started. */
  readonly leaders: readonly Leader[];
}

export const EXIT_CODES: Readonly<Record<Verdict, number>> = { passed: 0, undecided: 1, failed: 30, interrupted: 130 };

/** A violation counts however the run ended. Only a complete run with all checks decided can pass. */
export function verdictOf(checks: Checks, ending: Ending | null): Verdict {
  const counts = Object.values(checks).map(({ violations }) => violations);
  if (counts.some((count) => count !== null && count > 0)) return "failed";
  return ending?.verdict ?? (counts.includes(null) ? "undecided" : "passed");
}

export function verdictLine({ verdict, faults, acknowledged, checks, longestPauseMs }: Result): string {
  const [lost, illegal] = [checks.durable.violations, checks.linearizable.violations];
  const parts = [
    `${faults.length} ${faults.length === 1 ? "fault" : "faults"}`,
    `${formatCount(acknowledged)} writes acknowledged`,
    lost === null ? "losses unknown" : `${formatCount(lost)} lost`,
    illegal === null ? "linearizability unknown" : illegal === 0 ? "linearizable" : "NOT linearizable",
    `longest pause ${formatMs(longestPauseMs)}`,
  ];
  return `${verdict.toUpperCase()}: ${parts.join(", ")}`;
}

/**
 * The report mentions that the cluster could not be observed only if that lasted this long, because clients may need
 * this time to reconnect after an outage.
 */
const BRIEF_MS = 2_000;

/** Sentences that a reader needs beside the verdict. */
export function remarksOn({ reason, stalledMs, blindMs }: Result): readonly string[] {
  const stall = `This command itself stood still for ${formatMs(stalledMs)}. The pauses include that time.`;
  const blind = `For ${formatMs(blindMs)}, this command could not see the cluster's state. Pauses and recoveries may include that time.`;
  return [reason ?? [], stalledMs === 0 ? [] : stall, blindMs < BRIEF_MS ? [] : blind].flat();
}

export const formatCount = (count: number): string => count.toLocaleString("en");
