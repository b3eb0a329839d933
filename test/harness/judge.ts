import { mkdirSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { type Check, linearizability } from "../../src/chaos/checks.ts";
import { isAcknowledgedWrite, type Operation } from "../../src/simulation/linearizability/operation.ts";
import { HISTORY_DIRECTORY } from "./paths.ts";

export interface Summary {
  /** The number of acknowledged writes. */
  readonly writes: number;
  /** How often each outcome came with each code, such as `fail timeout`. */
  readonly codes: Readonly<Record<string, number>>;
}

export function summarise(operations: readonly Operation[]): Summary {
  const codes: Record<string, number> = {};
  for (const name of operations.flatMap((it) => (it.outcome === "ok" ? [] : `${it.outcome} ${it.code}`)))
    codes[name] = (codes[name] ?? 0) + 1;
  return { writes: operations.filter(isAcknowledgedWrite).length, codes };
}

/** Saves the history and throws, unless it has an acknowledged write and passes all checks. */
export function judge(
  name: string,
  operations: readonly Operation[],
  checks: Readonly<Record<string, Check>> = { linearizable: linearizability(operations) },
): Summary {
  const summary = summarise(operations);
  const problems = Object.entries(checks).flatMap(([claim, { violations, details }]) =>
    violations === 0 ? [] : [`The check "${claim}" ${violations === null ? "is undecided" : "failed"}:`, ...details],
  );
  if (summary.writes === 0) problems.push(`No write was acknowledged: ${JSON.stringify(summary.codes)}`);
  if (problems.length > 0) throw new Error([...problems, `History: ${saveHistory(name, operations)}`].join("\n"));
  return summary;
}

/** Writes one operation on each line, and returns the path of the file. */
export function saveHistory(name: string, operations: readonly Operation[]): string {
  const path = resolve(HISTORY_DIRECTORY, `${name.replaceAll(/\W+/g, "-")}-${Date.now()}-${process.pid}.jsonl`);
  mkdirSync(HISTORY_DIRECTORY, { recursive: true });
  writeFileSync(path, operations.map((operation) => `${JSON.stringify(operation)}\n`).join(""));
  return path;
}
