import type { V1StatefulSet } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { claim, CLUSTER, condition, later, message, observe, planned, pod, replaced } from "./observation.ts";

const STOP = { replicas: 0, storage: { size: "1Gi", whenScaled: "Delete" } } as const;

function podCount(observed: Observed): number | undefined {
  const objects = plan(observed).actions.flatMap((action) => (action.type === "apply" ? [action.object] : []));
  return (objects.find(({ kind }) => kind === "StatefulSet") as V1StatefulSet | undefined)?.spec?.replicas;
}

describe("spec.replicas: 0", () => {
  const {
    cluster: { status },
    claims,
  } = later(observe({}), 0);
  const stopped = observe({ spec: STOP, status }, { claims, configuration: null });

  it("removes the pods, but no member", () => {
    const running = observe({ spec: STOP, replicas: 3 });
    expect(planned(running)).toEqual(["apply StatefulSet/demo", "deleteObject PodDisruptionBudget/demo"]);
    expect(podCount(running)).toBe(0);
  });

  it("keeps the volumes and the members, and has no condition Ready for Helm to wait for", () => {
    expect(plan(stopped)).toMatchObject({
      actions: [],
      notices: [],
      status: { clusterId: CLUSTER, members: status?.members },
    });
    expect(condition(stopped, "Quorate")).toBe("False Stopped");
    expect(message(stopped, "Ready")).toBeUndefined();
  });

  it("overwrites the CRD's default for Ready once, because server-side apply could not remove it otherwise", () => {
    const unseen = {
      type: "Ready",
      status: "Unknown",
      reason: "NoController",
      message: "",
      lastTransitionTime: "",
    } as const;
    const created = observe({ spec: STOP, status: { conditions: [unseen] } }, { claims, configuration: null });
    expect(condition(created, "Ready")).toBe("False Stopped");
    expect(plan(created).againMs).not.toBeNull();
    expect(message(later(created, 0), "Ready")).toBeUndefined();
  });

  it("bootstraps nothing", () => {
    expect(planned(observe({ spec: STOP }, { bootstrap: null, configuration: null }))).toEqual([]);
  });

  it("ends with a pod on every volume, even if fewer members are wanted", () => {
    const { cluster, ...rest } = later(stopped, 86_400);
    const started = { ...rest, cluster: { ...cluster, spec: { ...cluster.spec, replicas: 1 } } };
    expect(podCount(started)).toBe(3);
    expect(condition(started, "Degraded")).toBe("False AsExpected");
  });
});

describe("claims that were deleted under running pods", () => {
  const claims = [0, 1, 2].map((ordinal) => claim(ordinal, { terminating: true }));

  it("are reported at once, with the way out", () => {
    expect(condition(observe({}, { claims }), "Degraded")).toBe("True VolumesBeingDeleted");
    expect(message(observe({}, { claims }), "Degraded")).toContain("one at a time");
  });

  it.each([
    [0, []],
    [1, ["removeMember i1"]],
  ])("make scaling down count member %i as dead while its pod terminates", (ordinal, expected) => {
    const observed = observe({ spec: { replicas: 1 }, replicas: 3 });
    const ending = {
      pods: replaced(observed.pods, pod(ordinal, { terminating: true })),
      claims: replaced(observed.claims, claim(ordinal, { terminating: true })),
    };
    expect(planned({ ...observed, ...ending })).toEqual(expected);
  });

  it.each([
    ["a rolling update", observe({}, { pods: [pod(0), pod(1), pod(2, { revision: "r0" })] })],
    [
      "the update of a crashed pod",
      observe({}, { pods: [pod(0), pod(1), pod(2, { revision: "r0", running: false })] }),
    ],
    ["scaling down", observe({ spec: { replicas: 1 }, replicas: 3 })],
    ["a stop while a pod is missing", observe({ spec: STOP, replicas: 3 }, { pods: [pod(0), pod(1)] })],
    ["a stop", observe({ spec: STOP, replicas: 3 })],
  ])("hold up %s", (_, observed) => {
    expect(planned(observed)).not.toEqual([]);
    expect(planned({ ...observed, claims })).toEqual([]);
  });
});
