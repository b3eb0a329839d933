import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Hour, NAMES } from "../harness/age/old-cluster.ts";
import { Program } from "../harness/program.ts";
import { RULES_DIRECTORY } from "../monitoring/rules.ts";

/**
 * The chart's alerts whose condition holds at any of the scrapes, however briefly. promtool gets the scrapes a minute
 * apart, so that the window of each rule sees every increase of a counter.
 */
export async function alertsIn(hours: readonly Hour[], directory: string): Promise<string[]> {
  const minutes = `${hours.length}m`;
  const expr = `count by (alertname) (count_over_time(ALERTS[${minutes}]))`;
  const tests = [
    { input_series: seriesOf(hours), promql_expr_test: [{ expr, eval_time: `${hours.length - 1}m`, exp_samples: [] }] },
  ];
  const file = join(directory, "alerts.json");
  writeFileSync(file, JSON.stringify({ rule_files: [join(RULES_DIRECTORY, "cluster.yaml")], tests }));
  const promtool = new Program(["promtool", "test", "rules", file]);
  if ((await promtool.ended) === 0) return [];
  return promtool.output.match(/(?<=alertname=")\w+/g) ?? [promtool.output];
}

function seriesOf(hours: readonly Hour[]): { series: string; values: string }[] {
  const all = new Map<string, string[]>();
  for (const [hour, { members }] of hours.entries())
    for (const [index, { metrics }] of members.entries())
      for (const [, name, labels = "", value = ""] of metrics.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
        const series = `${name}{namespace="age",app_kubernetes_io_instance="synod",pod="${NAMES[index]}",${labels}}`;
        const values = all.get(series) ?? hours.map(() => "_");
        values[hour] = value;
        all.set(series, values);
      }
  return Array.from(all, ([series, values]) => ({ series, values: values.join(" ") }));
}
