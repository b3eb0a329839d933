import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { inTemporaryDirectory } from "../../tools/programs.ts";
import { findTool } from "../../tools/install/path.ts";
import { chartLabels } from "../../src/controller/manifests/labels.ts";
import { RULE_FILES } from "../monitoring/rules.ts";
import { byKind, HAS_HELM, type Manifest, only, render, run, template } from "./helm.ts";

/* test/e2e/demo.e2e.test.ts runs the demo. */

const demo = { enabled: true };
const isDemo = ({ metadata }: Manifest): boolean => metadata.labels?.["app.kubernetes.io/component"] === "demo";
const withDemo = (values: object = {}): Manifest[] => render({ values: { demo, ...values } });
const podsOf = (values?: object) =>
  byKind(withDemo(values).filter(isDemo), "Deployment").map(({ spec }) => spec.template);

describe.skipIf(!HAS_HELM)("the demo (needs helm)", () => {
  it.each([{}, { cluster: { security: { access: [] }, networkPolicy: { clients: [], monitoring: [] } } }])(
    "changes no other object, and the members admit its pods, with %j",
    (values) => {
      const without = render({ values });
      expect(withDemo(values).filter((object) => !isDemo(object))).toEqual(without);
      expect(podsOf(values)).toMatchObject(
        Array.from({ length: 3 }, () => ({ metadata: { labels: chartLabels("demo") } })),
      );
    },
  );

  it("limits all memory and all data, and is not exposed", () => {
    for (const { spec } of podsOf()) {
      expect(spec.containers[0].resources).toHaveProperty("limits.memory");
      for (const { emptyDir } of spec.volumes) if (emptyDir) expect(emptyDir).toHaveProperty("sizeLimit");
    }
    expect(byKind(withDemo(), "Service").map(({ spec }) => spec.type)).toEqual([undefined, undefined]);
    const { ingress, podSelector } = only(withDemo(), "NetworkPolicy", "synod-demo")["spec"];
    expect(ingress).toEqual([{ from: [{ podSelector }] }]);
  });

  it("has its dashboards even if they are switched off for a sidecar", () => {
    const objects = withDemo({ dashboards: { enabled: false } });
    const { sources } = only(objects, "Deployment", "synod-demo-grafana")["spec"].template.spec.volumes.at(
      -1,
    ).projected;
    expect(sources).toHaveLength(3);
    for (const { configMap } of sources)
      expect(only(objects, "ConfigMap", configMap.name).metadata.labels).not.toHaveProperty("grafana_dashboard");
  });

  it("takes all images from a mirror", () => {
    const images = podsOf({ global: { imageRegistry: "mirror.test" } }).map(({ spec }) => spec.containers[0].image);
    expect(images).toEqual(Array(3).fill(expect.stringMatching(/^mirror\.test\/[a-z/]+:v?\d+\.\d+\.\d+$/)));
  });

  it("has no writer without a cluster", () => {
    const names = podsOf({ cluster: { enabled: false } }).map(({ spec }) => spec.containers[0].name);
    expect(names).toEqual(["grafana", "prometheus"]);
  });

  it("refuses a release in which it cannot work", () => {
    expect(template({ values: { demo, rbac: { create: false } } }).errors).toContain("needs rbac.create");
    expect(template({ release: "2024", values: { demo, cluster: { name: "kv" } } }).errors).toContain(
      "fullnameOverride",
    );
  });

  it.skipIf(findTool("promtool") === null)("gives Prometheus a valid configuration with all alerts", () =>
    inTemporaryDirectory(async (directory) => {
      const { data } = only(withDemo(), "ConfigMap", "synod-demo-prometheus");
      for (const [name, text] of Object.entries<string>(data)) writeFileSync(join(directory, name), text);
      expect(run("promtool", ["check", "config", join(directory, "prometheus.yml")])).toMatchObject({
        ok: true,
        output: expect.stringContaining(`${RULE_FILES.length} rule files found`),
      });
    }),
  );
});
