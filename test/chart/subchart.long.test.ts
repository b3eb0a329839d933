import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dump } from "js-yaml";
import { afterAll, describe, expect, it } from "vitest";
import { VERSION } from "../../src/server/process/version.ts";
import { CHART, clusterOf, HAS_HELM, only, render, template } from "./helm.ts";

const directories: string[] = [];

/** Makes a chart that has this one as a dependency. */
function parent(dependency: object): string {
  const directory = mkdtempSync(join(tmpdir(), "synod-parent-"));
  directories.push(directory);
  const chart = { apiVersion: "v2", name: "shop", version: "1.0.0" };
  const dependencies = [{ name: "synod", version: VERSION, ...dependency }];
  writeFileSync(join(directory, "Chart.yaml"), dump({ ...chart, dependencies }));
  cpSync(CHART, join(directory, "charts", "synod"), { recursive: true });
  return directory;
}

describe.skipIf(!HAS_HELM)("the chart as a dependency of another chart (needs helm)", () => {
  afterAll(() => {
    for (const directory of directories) rmSync(directory, { recursive: true });
  });

  it("is switched on and off by its condition", () => {
    const chart = parent({ condition: "synod.enabled" });
    const kinds = (enabled: boolean): string[] =>
      render({ chart, release: "shop", values: { synod: { enabled } } }).map(({ kind }) => kind);
    expect(kinds(true)).toContain("Deployment");
    expect(kinds(false)).toEqual([]);
  });

  it("says what is missing if it is switched off without a condition", () => {
    const answer = template({ chart: parent({}), release: "shop", values: { synod: { enabled: false } } });
    expect(answer).toMatchObject({ ok: false, errors: expect.stringContaining("add `condition: synod.enabled`") });
  });

  it("uses the parent's global values, and Secrets named after the release", () => {
    const values = {
      global: { imageRegistry: "mirror.example.com", storageClass: "of another chart" },
      synod: { cluster: { extraEnvFrom: [{ secretRef: { name: "{{ .Release.Name }}-kv" } }] } },
    };
    const objects = render({ chart: parent({}), release: "blue", values });
    expect(clusterOf(objects)).toMatchObject({
      metadata: { name: "blue-synod" },
      spec: { image: `mirror.example.com/synod:${VERSION}`, extraEnvFrom: [{ secretRef: { name: "blue-kv" } }] },
    });
  });

  it("cuts the label with its name and version to a valid one", () => {
    const { metadata } = clusterOf(render({ chart: parent({ alias: "x".repeat(60) }) }));
    expect(metadata.labels?.["helm.sh/chart"]).toBe(`${"x".repeat(60)}-0`);
  });

  it("takes another name", () => {
    const chart = parent({ alias: "coordination", condition: "coordination.enabled" });
    const objects = render({ chart, release: "shop", values: { coordination: { enabled: true } } });
    expect(only(objects, "Deployment").metadata.name).toBe("shop-coordination-controller");
    expect(clusterOf(objects).metadata.name).toBe("shop-coordination");
  });
});
