import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { findTool } from "../../tools/install/path.ts";
import { inTemporaryDirectory, run } from "../../tools/programs.ts";
import { FAULTS, FIRST_STARTS, HEALTHY, type Series } from "./faults.ts";
import { readAlerts, RULE_FILES, RULES_DIRECTORY } from "./rules.ts";

const PROMTOOL = findTool("promtool");
/** Counts the alerts that have fired at any time. Two that differ only in another label count as two. */
const FIRED = 'count by (alertname, pod) (count_over_time(ALERTS{alertstate="firing"}[2h]))';

const casesOf = (table: typeof FAULTS, before: Series) =>
  Object.entries(table).flatMap(([alerts, faults]) =>
    Object.entries(faults).map(([name, effects]) => ({ name, alerts, before, effects })),
  );

function withTarget(series: string): string {
  if (series.includes("{namespace=")) return series;
  const isController = series.startsWith("synod_controller");
  return series.replace("{", isController ? '{namespace="system",' : '{namespace="n",app_kubernetes_io_instance="c",');
}

it("every alert has a fault that raises only it", () => {
  const alone = Object.keys(FAULTS).map((alerts) => `Synod${alerts.replace(/\/\w$/, "")}`);
  expect(alone).toEqual(expect.arrayContaining(RULE_FILES.flatMap(readAlerts).map(({ alert }) => alert)));
});

it.skipIf(PROMTOOL === null).each([...casesOf(FAULTS, HEALTHY), ...casesOf(FIRST_STARTS, {})])(
  "[needs promtool] if $name, exactly these alerts fire: $alerts",
  ({ alerts, before, effects }) =>
    inTemporaryDirectory(async (directory) => {
      const after: Series = Object.assign({}, before, ...effects);
      const series = Object.entries(after).map(([name, values]) => ({
        series: withTarget(name),
        values: `${before[name] ?? "_"} ${typeof values === "number" ? `${values}x90` : (values ?? "stale")}`,
      }));
      const fired = [...alerts.matchAll(/(\w+)(?:\/(\w))?/g)].map(([, name, pod]) => ({
        labels: `{alertname="Synod${name}"${pod === undefined ? "" : `, pod="${pod}"`}}`,
        value: 1,
      }));
      const tests = [
        { input_series: series, promql_expr_test: [{ expr: FIRED, eval_time: "90m", exp_samples: fired }] },
      ];
      const rules = {
        rule_files: [join(RULES_DIRECTORY, "*.yaml")],
        group_eval_order: ["synod-cluster", "synod-controller"],
      };
      const file = join(directory, "test.yaml");
      await writeFile(file, JSON.stringify({ ...rules, tests }));
      expect(await run(PROMTOOL as string, ["test", "rules", file])).toContain("SUCCESS");
    }),
);
