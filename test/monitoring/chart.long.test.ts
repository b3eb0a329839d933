import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { loadYaml } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import { ROOT } from "../../tools/programs.ts";
import { BLOCKS } from "../docs/snippets/blocks.ts";
import { CHART, HAS_HELM, type Manifest, render } from "../chart/helm.ts";
import { readAlerts, RULE_FILES } from "./rules.ts";

/** Finds an object by its kind and the end of its name. */
function withEnd(objects: readonly Manifest[], kind: string, end: string): Manifest {
  const found = objects.find((object) => object.kind === kind && object.metadata.name.endsWith(`-${end}`));
  if (found === undefined) throw new RangeError(`no ${kind} …-${end}`);
  return found;
}

describe.skipIf(!HAS_HELM)("the chart (skipped without helm)", () => {
  const objects = HAS_HELM ? render({ values: { metrics: { prometheusRule: { enabled: true } } } }) : [];

  it.each(RULE_FILES)("contains the rules of %s unchanged, including Prometheus templates", (name) => {
    const rules = withEnd(objects, "PrometheusRule", name.replace(/\.yaml$/, ""));
    expect(rules["spec"]).toEqual(loadYaml(readFileSync(join(CHART, "files/rules", name), "utf8")));
  });

  it.each(RULE_FILES)("links each alert of %s to its runbook, if it knows their address", (name) => {
    const prometheusRule = { enabled: true, runbooksUrl: "https://example.com/runbooks/" };
    const { spec } = withEnd(render({ values: { metrics: { prometheusRule } } }), "PrometheusRule", name.slice(0, -5));
    expect(
      spec.groups.flatMap((group: { rules: object[] }) => group.rules.filter((rule) => "alert" in rule)),
    ).toMatchObject(
      readAlerts(name).map(({ alert }) => ({
        annotations: { runbook_url: `https://example.com/runbooks/${alert}.md` },
      })),
    );
  });

  it("labels its monitors and rules for the kube-prometheus-stack that the guide installs", () => {
    const commands =
      BLOCKS.find(({ code }) => code.startsWith("helm install monitoring"))
        ?.code.trim()
        .split(/(?<!\\)\n/) ?? [];
    expect(commands).toHaveLength(4);
    expect(commands[1], "it must keep values such as image.registry").toContain("--reset-then-reuse-values");
    const [, release, file = ""] = /^helm install (\S+) .* -f (\S+)/s.exec(commands.join(" ")) ?? [];
    const found = render({ values: loadYaml(readFileSync(join(ROOT, file), "utf8")) }).filter(
      ({ metadata }) => metadata.labels?.["release"] === release,
    );
    expect(found.map(({ kind }) => kind)).toEqual(["PodMonitor", "PodMonitor", "PrometheusRule", "PrometheusRule"]);
  });

  it.each(readdirSync(join(CHART, "files/dashboards")))("contains the dashboard %s unchanged", (name) => {
    const { data } = withEnd(objects, "ConfigMap", `dashboard-${name.replace(/^synod-|\.json$/g, "")}`);
    expect(name, "the name must differ from those of other charts").toMatch(/^synod-/);
    expect(data).toEqual({ [name]: readFileSync(join(CHART, "files/dashboards", name), "utf8") });
  });
});
