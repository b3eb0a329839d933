import { globSync } from "node:fs";
import { expect, it } from "vitest";
import { SUITES } from "../../scripts/ci/suites.ts";
import { BUDGET_MINUTES, chooseSuites, minutesOf, runs } from "../../scripts/ci/turns.ts";
import { ROOT } from "../support/paths.ts";

const filesOf = (patterns: string): string[] => globSync(patterns.split(/\s+/), { cwd: ROOT });

/** Turns `{a,b}/c` into `a/c` and `b/c`. */
function expand(pattern: string): string[] {
  const [group, names] = /\{(.*?)\}/.exec(pattern) ?? [];
  return names?.split(",").flatMap((name) => expand(pattern.replace(group ?? "", name))) ?? [pattern];
}

it("every pattern of a suite matches a file, and no test is in two suites", () => {
  const patterns = SUITES.flatMap(({ tests, subject }) => `${tests} ${subject}`.split(/\s+/)).flatMap(expand);
  expect(patterns.filter((pattern) => filesOf(pattern).length === 0)).toEqual([]);
  const files = SUITES.flatMap(({ tests }) => filesOf(tests));
  expect(files).toEqual([...new Set(files)]);
});

it("every suite gets its turn, within the budget", () => {
  const turns = SUITES.map((_, turn) => chooseSuites(["README.md"], turn));
  expect(new Set(turns.flat())).toEqual(new Set(SUITES));
  expect(Math.max(...turns.map(minutesOf))).toBeLessThanOrEqual(BUDGET_MINUTES);
});

it.each(["subject", "tests"] as const)("a change of its %s runs a suite, whatever the budget", (kind) => {
  const changed = SUITES.flatMap((suite) =>
    filesOf(suite[kind])
      .filter((path) => /(?<!README)\.\w+$/.test(path))
      .slice(0, 1),
  );
  expect(chooseSuites(changed, 0)).toEqual(SUITES);
});

it("a test outside all suites always runs", () => {
  expect(["test/new.long.test.ts", "test/page/page.long.test.ts"].map((file) => runs(file, []))).toEqual([true, false]);
});
