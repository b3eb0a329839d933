import { checkHistory, type Verdict } from "../../../src/simulation/linearizability/checker.ts";
import { isAcknowledgedWrite, type Operation } from "../../../src/simulation/linearizability/operation.ts";
import { longestGap } from "../../../src/simulation/linearizability/write-gap.ts";
import { formatOperation } from "./history-line.ts";

/** Totals of a run, regardless of whether it was correct. */
export interface Summary {
  readonly operations: number;
  readonly ok: number;
  readonly fail: number;
  readonly unknown: number;
  /** Acknowledged writes, without refused ones. */
  readonly writes: number;
  /** Longest time without an acknowledged write, in milliseconds, between the first call and the last return. */
  readonly longestGapMs: number;
  /** How often each error code occurred. */
  readonly codes: ReadonlyMap<string, number>;
}

export function summarise(operations: readonly Operation[]): Summary {
  const counts = { ok: 0, fail: 0, unknown: 0 };
  const codes = new Map<string, number>();
  const returns: number[] = [];
  let beginNs = Infinity;
  let endNs = 0;
  for (const it of operations) {
    counts[it.outcome]++;
    if (it.outcome !== "ok") codes.set(`${it.outcome} ${it.code}`, (codes.get(`${it.outcome} ${it.code}`) ?? 0) + 1);
    if (isAcknowledgedWrite(it)) returns.push(it.returnNs);
    beginNs = Math.min(beginNs, it.invokeNs);
    endNs = Math.max(endNs, it.returnNs);
  }
  return {
    operations: operations.length,
    ...counts,
    writes: returns.length,
    longestGapMs: longestGap(returns, beginNs, endNs).lengthMs,
    codes,
  };
}

/** Formats the summary as lines of text. */
export function describeSummary(summary: Summary): string[] {
  const { operations, ok, fail, unknown, writes, longestGapMs: gapMs, codes } = summary;
  const lines = [
    `${operations} operations: ${ok} ok, ${fail} fail, ${unknown} unknown; ${writes} acknowledged writes`,
    `longest time without an acknowledged write: ${gapMs.toFixed(0)} ms`,
  ];
  return [...lines, ...[...codes].sort((a, b) => b[1] - a[1]).map(([code, count]) => `  ${count} ${code}`)];
}

/** Formats the verdict as lines of text, with the operations that show a violation. */
export function describeVerdict(verdict: Verdict): string[] {
  switch (verdict.verdict) {
    case "ok":
      return [`linearizable: ok (${verdict.operations} operations on ${verdict.keys} keys)`];
    case "undecided":
      return [`linearizable: undecided, ${verdict.reason}`];
    case "violation":
      return verdict.violations.flatMap(({ key, reason, operations }) => [
        `NOT LINEARIZABLE: ${key === undefined ? "across keys" : `key ${key}`}: ${reason}`,
        ...operations.map((it) => `  ${formatOperation(it)}`),
      ]);
  }
}

/**
 * Checks a history. Throws an error with the reason if it is not linearizable, or if no write succeeded, because such a
 * history proves nothing.
 */
export function requireLinearizable(operations: readonly Operation[]): Summary {
  const verdict = checkHistory(operations);
  const summary = summarise(operations);
  if (verdict.verdict !== "ok") throw new Error(describeVerdict(verdict).join("\n"));
  if (summary.writes === 0)
    throw new Error(["the history proves nothing: no write was acknowledged", ...describeSummary(summary)].join("\n"));
  return summary;
}
