import { matchesGlob } from "node:path";
import type { Entry } from "./exceptions.ts";
import type { Outcomes } from "./outcomes.ts";
import type { SuiteName } from "./suites.ts";

export interface Result {
  readonly suite: SuiteName;
  readonly test: string;
  /** Each is missing if that server did not take part. */
  synod?: Outcomes;
  etcd?: Outcomes;
}

/** The reason of the entry that names this test, or a test above it. */
export function reasonFor(entries: readonly Entry[], suite: SuiteName, test: string): string | undefined {
  const matches = (name: string) => matchesGlob(test, `${name}{,/**}`);
  return entries.find((entry) => entry.suite === suite && entry.tests.split(/\s+/).some(matches))?.reason;
}

/**
 * The innermost tests that etcd passes and synod does not. If etcd did not run the test, it counts as passing it, and
 * every subtest that synod does not skip.
 */
export function shortfalls({ test, synod, etcd }: Result): string[] {
  if (synod === undefined) return [];
  const names = Object.keys({ [test]: null, ...etcd, ...synod }).filter((name) => `${name}/`.startsWith(`${test}/`));
  const missed = names.filter((name) => {
    if (synod[name] === "passed") return false;
    if (etcd?.[test] === undefined) return name === test || synod[name] === "failed";
    // The names of some subtests differ from run to run.
    if (synod[name] === undefined && synod[test] === "passed") return false;
    return (etcd[name] ?? etcd[test]) === "passed";
  });
  return missed.filter((name) => !missed.some((other) => other.startsWith(`${name}/`)));
}

/** Why this result fails the command. It is empty if it does not. */
export function failures(result: Result, quirks: readonly Entry[]): string[] {
  return shortfalls(result).filter((name) => reasonFor(quirks, result.suite, name) === undefined);
}
