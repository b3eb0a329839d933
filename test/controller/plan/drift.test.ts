import type { KubernetesObject } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { condition, observe, planned } from "./observation.ts";

type Fields = Record<string, unknown>;
interface Entry {
  readonly manager: string;
  readonly fields: Fields;
  readonly operation?: "Apply" | "Update";
}

/** A healthy cluster in which one live object has other values and these owners of its fields. */
function changed(key: string, edit: (object: Fields) => void, owners: readonly Entry[]): Observed {
  const healthy = observe({});
  const object = structuredClone(healthy.objects.get(key)) as KubernetesObject & Fields;
  edit(object);
  const managedFields = owners.map(({ manager, operation = "Apply", fields }) => ({
    manager,
    operation,
    fieldsV1: fields,
  }));
  object.metadata = { ...object.metadata, managedFields: managedFields as never };
  return { ...healthy, objects: new Map([...healthy.objects, [key, object]]) };
}

const container = (object: Fields): Fields =>
  (object as unknown as { spec: { template: { spec: { containers: Fields[] } } } }).spec.template.spec
    .containers[0] as Fields;
const inContainer = (fields: Fields): Fields => ({
  "f:spec": { "f:template": { "f:spec": { "f:containers": { 'k:{"name":"synod"}': { ".": {}, ...fields } } } } },
});
const ours = (fields: Fields): Entry => ({ manager: "synod-controller", fields });
const mirror = (object: Fields): void => void (container(object)["image"] = "mirror.test/synod:1");
const one = (object: Fields): void => void ((object["spec"] as Fields)["replicas"] = 1);

describe("what an admission webhook changes in an object", () => {
  it("is not applied again, and does not stop roll-outs", () => {
    const rewritten = changed("StatefulSet/demo", mirror, [ours(inContainer({ "f:image": {} }))]);
    expect(planned(rewritten)).toEqual([]);
    expect(condition(rewritten, "Degraded")).toBe("False AsExpected");
    const pods = rewritten.pods.map((pod) => ({ ...pod, revision: "r0" }));
    expect(planned({ ...rewritten, pods })).toEqual(["deletePod demo-2"]);
  });

  it("is sent again after the desired state has changed", () => {
    const rewritten = changed("StatefulSet/demo", mirror, [ours(inContainer({ "f:image": {} }))]);
    const { cluster } = rewritten;
    expect(planned({ ...rewritten, cluster: { ...cluster, spec: { ...cluster.spec, image: "synod:2" } } })).toEqual([
      "apply StatefulSet/demo",
    ]);
  });

  it("does not make the controller recreate the StatefulSet", () => {
    const resized = changed(
      "StatefulSet/demo",
      (object) => {
        const [claim] = (object["spec"] as { volumeClaimTemplates: { spec: Fields }[] }).volumeClaimTemplates;
        if (claim !== undefined) claim.spec["resources"] = { requests: { storage: "10Gi" } };
      },
      [ours({ "f:spec": { "f:volumeClaimTemplates": {} } })],
    );
    expect(planned(resized)).toEqual([]);
  });

  it("is reported if the cluster depends on it", () => {
    const shrunk = changed("StatefulSet/demo", one, [ours({ "f:spec": { "f:replicas": {} } })]);
    expect(planned(shrunk)).toEqual([]);
    expect(condition(shrunk, "Degraded")).toBe("True ObjectConflict");
    const selector = changed(
      "Service/demo",
      (object) => void ((object["spec"] as Fields)["selector"] = { app: "other" }),
      [ours({ "f:spec": { "f:selector": {} } })],
    );
    expect(planned(selector)).toEqual([]);
    expect(condition(selector, "Degraded")).toBe("True ObjectConflict");
  });

  it("can be the controller's own annotation", () => {
    const stripped = changed(
      "Service/demo",
      (object) => void delete (object as KubernetesObject).metadata?.annotations,
      [ours({ "f:metadata": { "f:annotations": { "f:synod.dev/desired": {} } } })],
    );
    expect(planned(stripped)).toEqual([]);
  });
});

describe("a field that somebody else changed", () => {
  const rival: Entry = { manager: "downscaler", operation: "Update", fields: { "f:spec": { "f:replicas": {} } } };
  const rest = { "f:spec": { "f:serviceName": {} } };

  it("is set again at once", () => {
    expect(planned(changed("StatefulSet/demo", one, [ours(rest), rival]))).toEqual(["apply StatefulSet/demo"]);
  });
});
