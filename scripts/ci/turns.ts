import { matchesGlob } from "node:path";
import { type Suite, SUITES } from "./suites.ts";

/** The rest of 35 minutes after a new cluster, `npm test`, conformance and the slow tests that always run. */
export const BUDGET_MINUTES = 8;

export function matches(file: string, patterns: string): boolean {
  return patterns.split(/\s+/).some((pattern) => matchesGlob(file, pattern));
}

/**
 * The suites to run. Those whose subject changed always run, even beyond the budget. The others fill what is left, and
 * `turn` decides which of them comes first.
 */
export function chooseSuites(changed: readonly string[], turn: number): Suite[] {
  const code = changed.filter((file) => !matches(file, "{src,test}/**/README.md"));
  const chosen = SUITES.filter(({ tests, subject }) => code.some((file) => matches(file, `${tests} ${subject}`)));
  const first = turn % SUITES.length;
  for (const suite of [...SUITES.slice(first), ...SUITES.slice(0, first)])
    if (!chosen.includes(suite) && minutesOf(chosen) + suite.minutes <= BUDGET_MINUTES) chosen.push(suite);
  return chosen;
}

export function minutesOf(suites: readonly Suite[]): number {
  return suites.reduce((sum, { minutes }) => sum + minutes, 0);
}

/** Whether a test file belongs to one of the chosen suites, or to no suite at all. */
export function runs(file: string, chosen: readonly Suite[]): boolean {
  const suite = SUITES.find(({ tests }) => matches(file, tests));
  return suite === undefined || chosen.includes(suite);
}
