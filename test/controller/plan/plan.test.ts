import type { KubernetesObject } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import { desiredObjects, objectKey } from "../../../src/controller/manifests/desired-objects.ts";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import type { PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import { configuration, liveObjects, observe, planned, pod, voter } from "./observation.ts";
import { resource } from "./resource.ts";

/** A cluster whose live objects still match an earlier spec. */
function changed(spec: Partial<PaxosClusterSpec>, previous: Partial<PaxosClusterSpec> = {}): Observed {
  return observe({ spec }, { objects: liveObjects(resource(previous), 3) });
}

describe("a healthy cluster", () => {
  it.each([1, 2, 3, 4, 5, 9])("of %i needs no action, and its status never changes", (replicas) => {
    const observed = observe({ spec: { replicas } });
    const { status, actions, notices } = plan(observed);
    expect({ actions, notices }).toEqual({ actions: [], notices: [] });
    expect(status?.conditions?.map(({ type, status }) => `${type} ${status}`)).toEqual([
      "Ready True",
      "Quorate True",
      "Reconciling False",
      "Degraded False",
      "Secure True",
      "Spread True",
    ]);
    const again = {
      ...observed,
      nowMs: observed.nowMs + 3_600_000,
      cluster: { ...observed.cluster, status: status ?? {} },
    };
    expect(plan(again)).toMatchObject({ actions: [], notices: [], status: null });
  });

  it("needs no action if the API server returns quantities in another notation", () => {
    const live = changed(
      { storage: { size: "1024Mi" }, resources: { requests: { cpu: "1000m", memory: "0.5Gi" } } },
      { resources: { requests: { cpu: "1", memory: "512Mi" } } },
    );
    const written = new Map(
      desiredObjects(live.cluster, 3).map((object) => [objectKey(object), object.metadata?.annotations]),
    );
    const objects = new Map(
      [...live.objects].map(([key, object]) => [
        key,
        { ...object, metadata: { ...object.metadata, annotations: written.get(key) } } as KubernetesObject,
      ]),
    );
    expect(planned({ ...live, objects })).toEqual([]);
  });

  it("reports the leader, its ballot and the members in its status", () => {
    expect(plan(observe({})).status).toMatchObject({
      leader: "demo-0",
      ballot: "7.5799",
      ready: "3/3",
      readyReplicas: 3,
      replicas: 3,
      observedGeneration: 1,
      members: [{ name: "demo-0", id: "i0", role: "voter", caughtUp: true }, { name: "demo-1" }, { name: "demo-2" }],
    });
  });
});

describe("the leader's label", () => {
  it("is set on the leader's pod and removed from all others, also while the cluster is paused", () => {
    const pods = [pod(0, { leaderLabel: false }), pod(1, { leaderLabel: true }), pod(2)];
    expect(planned(observe({}, { pods }))).toEqual(["labelLeader demo-0 true", "labelLeader demo-1 false"]);
    expect(planned(observe({ spec: { paused: true } }, { pods }))).toEqual([
      "labelLeader demo-0 true",
      "labelLeader demo-1 false",
    ]);
  });

  it("is removed from a terminating pod, but not set on one", () => {
    const labels = (...pods: ReturnType<typeof pod>[]) =>
      planned(observe({}, { pods })).filter((action) => action.startsWith("labelLeader"));
    expect(labels(pod(0), pod(1, { leaderLabel: true, terminating: true }), pod(2))).toEqual([
      "labelLeader demo-1 false",
    ]);
    expect(labels(pod(0, { leaderLabel: false, terminating: true }), pod(1), pod(2))).toEqual([]);
  });

  it("stays unchanged while no leader is known", () => {
    const pods = [pod(0, { leaderLabel: false }), pod(1, { leaderLabel: true }), pod(2)];
    expect(planned(observe({}, { pods, configuration: null }))).toEqual([]);
    expect(
      planned(
        observe({}, { pods, configuration: configuration([voter(0), voter(1), voter(2)], { fromLeader: false }) }),
      ),
    ).toEqual([]);
  });
});
