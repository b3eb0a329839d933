import { describe, expect, it } from "vitest";
import { findTool } from "../../tools/install/path.ts";
import { later } from "../controller/plan/observation.ts";
import { ROLL_OUTS } from "../controller/plan/roll-outs.ts";
import { argoCdHealth, superfluous } from "../support/argo-cd.ts";
import { HAS_HELM, only, render } from "./helm.ts";

describe.skipIf(!HAS_HELM)("the chart as an Application of Argo CD (needs helm)", () => {
  it("has no hook or sync wave that could hold up a corrected value, and no bare pod but its test", () => {
    const special = render({ values: { demo: { enabled: true } } }).filter(
      ({ kind, metadata }) =>
        /^(Pod|Job|List)$/.test(kind) || /hook|sync-wave/.test(Object.keys(metadata.annotations ?? {}).join()),
    );
    expect(special).toMatchObject([{ metadata: { annotations: { "helm.sh/hook": "test" } } }]);
  });

  it.each(["CustomResourceDefinition", "PaxosCluster"])("does not prune the %s when the chart loses it", (kind) => {
    const object = only(render(), kind);
    // Argo CD sets its label on everything that it syncs.
    const live = { ...object, metadata: { ...object.metadata, labels: { "app.kubernetes.io/instance": "synod" } } };
    expect(superfluous("synod", [], [live])).toEqual([{ object: `${kind}/${object.metadata.name}`, pruned: false }]);
  });
});

describe.skipIf(findTool("glua") === null || !HAS_HELM)("the health check for Argo CD (needs glua and helm)", () => {
  it.each(ROLL_OUTS)("judges the controller's status: %s", (_name, observed, _progress, health, cause) => {
    const { cluster } = later(observed, 0);
    expect(argoCdHealth(cluster)).toEqual({ status: health, message: expect.stringContaining(cause) });
    const changed = { ...cluster, metadata: { ...cluster.metadata, generation: cluster.metadata.generation + 1 } };
    expect(argoCdHealth(changed).status).toBe("Progressing");
  });

  it("leads to the missing image while the status is the CRD's default", () => {
    const { status } = only(render(), "CustomResourceDefinition")["spec"].versions[0].schema.openAPIV3Schema.properties;
    expect(argoCdHealth({ ...only(render(), "PaxosCluster"), status: status.default })).toEqual({
      status: "Progressing",
      message: expect.stringContaining("kind load docker-image"),
    });
  });
});
