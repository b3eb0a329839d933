import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { REASONS } from "../../src/controller/resource/reasons.ts";
import { PROBLEMS } from "../../src/engine/member/status.ts";
import { exposedFamilies } from "../../tools/reference/metric-families.ts";
import { metricsIn } from "../../tools/dashboards/read.ts";
import { readAlerts, readRules, RULE_FILES, RULES_DIRECTORY } from "./rules.ts";
import { findTool } from "../../tools/install/path.ts";

const DOCS = join(import.meta.dirname, "../../docs");
const RUNBOOKS = join(DOCS, "runbooks");
const ALERTS = RULE_FILES.flatMap(readAlerts);
const PROMTOOL = findTool("promtool");

describe("the alerts", () => {
  it("query only metrics that exist", async () => {
    const known = new Set((await exposedFamilies()).map((family) => family.name));
    const rules = RULE_FILES.flatMap(readRules);
    expect(rules.flatMap(({ expr }) => metricsIn(expr)).filter((metric) => !known.has(metric))).toEqual([]);
  });

  it("name only alerts and reasons that exist", () => {
    const text = RULE_FILES.flatMap(readRules)
      .map(({ expr }) => expr)
      .join();
    const named = (pattern: RegExp): string[] =>
      [...text.matchAll(pattern)].flatMap(([, names = ""]) => names.split("|"));
    expect([...REASONS, ...PROBLEMS]).toEqual(expect.arrayContaining(named(/reason[=!~]+"(.*?)"/g)));
    for (const name of named(/alertname=~?"Synod\(?([\w|]+)/g))
      expect(ALERTS.map(({ alert }) => alert)).toContain(`Synod${name}`);
  });

  it("have one runbook each, listed in the table of runbooks with its severity", () => {
    const pages = readdirSync(RUNBOOKS)
      .filter((name) => name !== "README.md")
      .map((name) => name.replace(/\.md$/, ""));
    expect(pages.sort()).toEqual([...new Set(ALERTS.map(({ alert }) => alert))].sort());
    const listed = readFileSync(join(RUNBOOKS, "README.md"), "utf8").matchAll(
      /^\| \[(\w+)\]\(\.\/\w+\.md\) +\| (\w+) +\|/gm,
    );
    expect([...listed].map(([, alert, severity]) => `${alert} ${severity}`).sort()).toEqual(
      ALERTS.map(({ alert, labels }) => `${alert} ${labels["severity"]}`).sort(),
    );
  });

  it.each(ALERTS.map((alert) => [alert.alert, alert] as const))(
    "%s has a delay, a severity and a description",
    (_, alert) => {
      expect(alert.for).toMatch(/^\d+m$/);
      expect(alert.labels).toEqual({ severity: expect.stringMatching(/^(critical|warning)$/) });
      expect(alert.annotations).toEqual({
        summary: expect.stringMatching(/\S/),
        description: expect.stringMatching(/\S/),
      });
    },
  );
});

describe.skipIf(PROMTOOL === null)("promtool (skipped if it is not installed)", () => {
  const promtool = (...args: string[]): string =>
    execFileSync(PROMTOOL ?? "promtool", args, { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });

  it("accepts all rules", () => {
    const checked = promtool(
      "check",
      "rules",
      "--lint=all",
      "--lint-fatal",
      ...RULE_FILES.map((name) => join(RULES_DIRECTORY, name)),
    );
    expect(checked.match(/SUCCESS: (\d+) rules found/g)).toEqual(
      RULE_FILES.map((name) => `SUCCESS: ${readRules(name).length} rules found`),
    );
  });
});
