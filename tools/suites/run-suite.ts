import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import type { JsonTestResults } from "vitest/node";
import { inTemporaryDirectory, ROOT } from "../programs.ts";
import type { Suite } from "./table.ts";

export interface Result {
  readonly seconds: number;
  readonly passed: number;
  /** The name of each failed test, with its message. */
  readonly failed: readonly string[];
  readonly skipped: readonly string[];
}

/** The message of a failed test says for example how to replay a seed. The stack trace after it is left out. */
const messageOf = (text: string): string => text.replace(/\n {4}at [^]*/, "").slice(0, 1_000);

/**
 * Runs a suite on this terminal. A command that fails or leaves no report counts as a failure, whatever its tests did.
 * CI must run the same tests every time, so with `ci` a skipped test is a failure too, unless it needs something that
 * the Kubernetes cluster never has.
 */
export function runSuite({ name, command }: Suite, ci: boolean): Promise<Result> {
  return inTemporaryDirectory(async (directory) => {
    const report = join(directory, "report.json");
    const begunMs = performance.now();
    const [program, ...args] = command;
    const options = { cwd: ROOT, env: { ...process.env, SYNOD_TEST_REPORT: report } };
    const { status } = spawnSync(program, args, { ...options, stdio: "inherit" });
    const files = existsSync(report) ? (JSON.parse(readFileSync(report, "utf8")) as JsonTestResults).testResults : [];
    const { passed, failed, skipped } = count(files, ci);
    if ((status !== 0 || files.length === 0) && failed.length === 0) failed.push(`${name}: it failed outside any test`);
    return { seconds: Math.round((performance.now() - begunMs) / 1_000), passed, failed, skipped };
  });
}

function count(
  files: JsonTestResults["testResults"],
  ci: boolean,
): { passed: number; failed: string[]; skipped: string[] } {
  const total = { passed: 0, failed: [] as string[], skipped: [] as string[] };
  for (const { name, message, assertionResults } of files) {
    const file = relative(ROOT, name);
    if (message) total.failed.push(`${file}: ${messageOf(message)}`);
    for (const { status, fullName, failureMessages, meta } of assertionResults) {
      const test = `${file}: ${fullName}`;
      if (status === "passed") total.passed++;
      else if (status === "failed") total.failed.push([test, ...(failureMessages ?? []).map(messageOf)].join("\n"));
      else if (ci && !("clusterLacks" in (meta ?? {})))
        total.failed.push(`${test}\nIt was skipped. Is a tool missing?`);
      else total.skipped.push(test);
    }
  }
  return total;
}
