import type { Finding } from "./finding.ts";
import { PLANTS } from "./plants.ts";
import { TRACES } from "./traces.ts";

/** Names of the rules, as docs/contributing/rules.md has them. */
const RULES: readonly (readonly [rule: string, name: string])[] = [
  ["1", "accepting is promising"],
  ["2", "exact ballot"],
  ["3", "adopt per slot"],
  ["3a", "when chosen"],
  ["4", "phase 1 below a snapshot"],
  ["5", "durable first"],
  ["5a", "one boot, one ballot"],
  ["5b", "sync what was read"],
  ["6", "same slot, same state"],
  ["7", "pre-vote"],
  ["8", "quorum-connected leader"],
  ["9", "stalled disk"],
  ["9a", "health"],
  ["10", "leadership from the log"],
  ["11", "linearizable reads"],
  ["11a", "no read before the replay"],
  ["12", "leadership transfer"],
  ["13", "lost disk, new member"],
  ["13a", "bootstrap and rejoin"],
  ["14", "corrupt disk"],
  ["15", "full disk"],
  ["16", "configuration in the log"],
  ["16a", "change done"],
  ["17", "learner first"],
  ["18", "leaver still helps"],
  ["19", "quorums meet"],
  ["20", "verified snapshot"],
  ["21", "promise outlives the log"],
  ["22", "exactly once"],
  ["23", "fencing tokens"],
  ["24", "watches without gaps"],
  ["25", "leases"],
  ["25a", "rolling updates"],
  ["26", "bounded work"],
];

/** The part of docs/contributing/plants.md that lists all traces with their bugs. The formatter wraps its lines. */
export function traceList(findings: Readonly<Record<string, Finding>>): string {
  return RULES.map(([rule, name]) => {
    const traces = TRACES.filter((trace) => trace.rule === rule).map(({ trace, plants }) =>
      [`- ${trace}`, ...plants.map((plant) => `  - \`${plant}\`: ${foundBy(plant, findings[plant])}`)].join("\n"),
    );
    return `### Rule ${rule}, ${name}\n\n${traces.join("\n")}\n`;
  }).join("\n");
}

function foundBy(name: string, finding: Finding | undefined): string {
  if (finding === undefined) return "not searched yet";
  if (finding.seed !== null) return `seed ${finding.seed}, ${finding.checker}`;
  const test = PLANTS.find((plant) => plant.name === name)?.test;
  if (test !== undefined && (finding.tests ?? []).length > 0) return `test \`${test}\``;
  return `scenario \`${finding.scenarios[0] ?? "none"}\``;
}
