import { badRequest } from "../../base/input/checks.ts";
import { DEFAULT_TIMINGS } from "../../paxos/interface.ts";
import type { NodeOptions } from "../process/start-node.ts";
import { defined, type Given } from "./given-options.ts";
import { parseDuration } from "../../base/input/go-duration.ts";

/** The interval of a watch's progress notifications: etcd's default, etcd's minimum, and our maximum. */
const PROGRESS = { usualMs: 600_000, leastMs: 100, mostMs: 3_600_000 };
/** etcd demands this many heartbeats in an election timeout. */
const HEARTBEATS = 5;

/** Timers, and how long history is kept. */
export function timeOptions(given: Given): Partial<NodeOptions> {
  const heartbeat = positive(given, "heartbeat-interval");
  const election = positive(given, "election-timeout");
  // Raise the heartbeat interval to at least one tick of our clock. etcd allows shorter ones.
  const { tickMs } = DEFAULT_TIMINGS;
  const heartbeatMs = Math.max(heartbeat ?? DEFAULT_TIMINGS.heartbeatMs, tickMs);
  const usualElectionMs = Math.max(DEFAULT_TIMINGS.electionTimeoutMs, HEARTBEATS * heartbeatMs);
  const progressMs = given.number("watch-progress-notify-interval") || PROGRESS.usualMs;
  return defined({
    timings: { heartbeatMs, electionTimeoutMs: Math.max(election ?? usualElectionMs, HEARTBEATS * tickMs) },
    etcdMinLeaseTtl: election && Math.ceil((1.5 * election) / 1_000),
    etcdProgressMs: Math.min(Math.max(progressMs, PROGRESS.leastMs), PROGRESS.mostMs),
    retention: retention(given),
  });
}

function positive(given: Given, name: "heartbeat-interval" | "election-timeout"): number | undefined {
  const ms = given.number(name);
  if (ms !== undefined && ms <= 0) throw badRequest(`--${name} must be above 0.`);
  return ms;
}

function retention(given: Given): NodeOptions["retention"] {
  const text = given.text("auto-compaction-retention") ?? "0";
  const isCount = /^\d+$/.test(text);
  const ms = parseDuration(isCount ? `${text}h` : text);
  if (ms === null)
    throw badRequest(`--auto-compaction-retention must be a number or a time such as 5m, not ${JSON.stringify(text)}.`);
  if (ms === 0) return { ms: Infinity };
  if (given.text("auto-compaction-mode") !== "revision") return { ms };
  if (isCount) return { revisions: Number(text) };
  given.warnings.push(`As in etcd, the mode revision reads the retention ${text} as its number of nanoseconds.`);
  return { revisions: Math.round(ms * 1e6) };
}
