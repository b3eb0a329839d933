import { QUIRKS } from "./exceptions.ts";
import { REFERENCE, type Server, SERVERS } from "./servers.ts";
import { failures, reasonFor, type Result, shortfalls } from "./verdict.ts";

const ran = (result: Result): boolean => SERVERS.some((server) => server in result);
const passes = (result: Result, server: Server): boolean => result[server]?.[result.test] === "passed";
const fails = (result: Result): boolean => failures(result, QUIRKS).length > 0;
const isQuirk = (result: Result): boolean => !fails(result) && shortfalls(result).length > 0;

/** A suite in which no server passes anything is broken, and proves nothing. */
export function succeeded(results: readonly Result[]): boolean {
  const suites = [...Map.groupBy(results.filter(ran), ({ suite }) => suite).values()];
  const works = (result: Result) => isQuirk(result) || SERVERS.some((server) => passes(result, server));
  return suites.length > 0 && suites.every((suite) => suite.some(works)) && !results.some(fails);
}

export function remarks(result: Result): string[] {
  const { suite, test, synod, etcd } = result;
  const lines = shortfalls(result).map((name) => {
    const quirk = reasonFor(QUIRKS, suite, name);
    if (quirk !== undefined) return `quirk   ${suite} ${name}: ${quirk}`;
    return `FAILED  ${suite} ${name} (${synod?.[name] ?? "never ran"})`;
  });
  if (etcd === undefined || passes(result, "etcd")) return lines;
  const beside = synod === undefined ? "" : `; synod: ${synod[test] ?? "never ran"}`;
  return [...lines, `etcd    ${suite} ${test} (${etcd[test] ?? "never ran"}${beside})`];
}

export function table(results: readonly Result[]): string {
  const head = ["Suite        ", "Tests", "Left out", `etcd ${REFERENCE} passes`, "synod passes", "Quirks", "Failures"];
  const rows = [...Map.groupBy(results, ({ suite }) => suite)].map(([suite, tests]) => {
    const count = (server: Server, holds: (result: Result, server: Server) => boolean) =>
      tests.some((test) => server in test) ? tests.filter((test) => holds(test, server)).length : "-";
    const counts = [count("etcd", passes), count("synod", passes), count("synod", isQuirk), count("synod", fails)];
    return [suite, tests.length, tests.filter((test) => !ran(test)).length, ...counts].map(String);
  });
  const pad = (cell: string, column: number) => cell[column === 0 ? "padEnd" : "padStart"](head[column]?.length ?? 0);
  return [head, ...rows].map((row) => row.map(pad).join("  ")).join("\n");
}

/** The fields of vitest's JSON report that `tools/suites` reads. */
export function asVitestReport(results: readonly Result[]): object {
  const assertionResults = results.filter(ran).map((result) => ({
    fullName: `${result.suite} ${result.test}`,
    status: fails(result) ? "failed" : passes(result, "synod") ? "passed" : "skipped",
    failureMessages: remarks(result),
  }));
  return { testResults: [{ name: import.meta.dirname, assertionResults }] };
}
