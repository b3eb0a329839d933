import type { KubernetesObject } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import type { PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import {
  claim,
  condition,
  configuration,
  liveObjects,
  member,
  message,
  NOW_MS,
  observe,
  planned,
  pod,
  UNSTARTED,
  voter,
} from "./observation.ts";
import { resource } from "./resource.ts";

/** A cluster whose live objects still match an earlier spec. */
function changed(spec: Partial<PaxosClusterSpec>, previous: Partial<PaxosClusterSpec> = {}): Observed {
  return observe({ spec }, { objects: liveObjects(resource(previous), 3) });
}

/** A healthy cluster in which one live object was changed. */
function edited(key: string, change: (object: KubernetesObject) => KubernetesObject): Observed {
  const healthy = observe({});
  const object = healthy.objects.get(key);
  if (object === undefined) throw new Error(`There is no ${key}.`);
  return { ...healthy, objects: new Map([...healthy.objects, [key, change(object)]]) };
}

const owned =
  (uid: string, kind = "PaxosCluster", name = "demo") =>
  (object: KubernetesObject): KubernetesObject => ({
    ...object,
    metadata: {
      ...object.metadata,
      ownerReferences: [{ apiVersion: "synod.dev/v1alpha1", kind, name, uid, controller: true }],
    },
  });

describe("Kubernetes objects", () => {
  it("are created with the StatefulSet last, followed by the key", () => {
    const bare = observe({}, { ...UNSTARTED, secret: null });
    expect(planned(bare)).toEqual([
      "apply ServiceAccount/demo-member",
      "apply Service/demo-members",
      "apply Service/demo",
      "apply Service/demo-leader",
      "apply NetworkPolicy/demo",
      "apply PodDisruptionBudget/demo",
      "apply StatefulSet/demo",
      "createKey",
    ]);
  });

  it.each([
    "ServiceAccount/demo-member",
    "Service/demo-members",
    "Service/demo",
    "Service/demo-leader",
    "NetworkPolicy/demo",
    "PodDisruptionBudget/demo",
  ])("are recreated after a deletion: %s", (key) => {
    const healthy = observe({});
    expect(planned({ ...healthy, objects: new Map([...healthy.objects].filter(([other]) => other !== key)) })).toEqual([
      `apply ${key}`,
    ]);
  });

  it("are recreated after a deletion: the StatefulSet, with a pod for every configured member", () => {
    const healthy = observe(
      { spec: { replicas: 3 } },
      { configuration: configuration([voter(0), voter(1), voter(2), voter(3)]), statefulSet: null },
    );
    const objects = new Map([...healthy.objects].filter(([key]) => !key.startsWith("StatefulSet")));
    expect(plan({ ...healthy, objects }).actions.at(-1)).toMatchObject({
      type: "apply",
      object: { kind: "StatefulSet", spec: { replicas: 4 } },
    });
  });

  it("are applied only if they differ from the desired ones", () => {
    expect(planned(changed({ image: "synod:2" }))).toEqual(["apply StatefulSet/demo"]);
    expect(planned(changed({ restartedAt: "now" }))).toEqual(["apply StatefulSet/demo"]);
    expect(planned(edited("Service/demo", (object) => ({ ...object, spec: { selector: {} } })))).toEqual([
      "apply Service/demo",
    ]);
  });

  it("do not start a rollout in the pass that changes the pod template, because the new revision is unknown", () => {
    const observed = changed({ image: "synod:2" });
    expect(planned({ ...observed, pods: observed.pods.map((each) => ({ ...each, revision: "r0" })) })).toEqual([
      "apply StatefulSet/demo",
    ]);
  });

  it("are deleted once they are no longer wanted, if they belong to the cluster", () => {
    expect(planned(changed({ networkPolicy: { enabled: false } }))).toEqual(["deleteObject NetworkPolicy/demo"]);
    const small = observe({ spec: { replicas: 1 } });
    const budget = observe({}).objects.get("PodDisruptionBudget/demo") as KubernetesObject;
    expect(planned({ ...small, objects: new Map([...small.objects, ["PodDisruptionBudget/demo", budget]]) })).toEqual([
      "deleteObject PodDisruptionBudget/demo",
    ]);
    expect(
      planned({ ...small, objects: new Map([...small.objects, ["PodDisruptionBudget/demo", owned("other")(budget)]]) }),
    ).toEqual([]);
  });

  it("of a deleted PaxosCluster of the same name are left to terminate first", () => {
    expect(planned(edited("Service/demo", owned("former-uid")))).toEqual([]);
    expect(planned(edited("StatefulSet/demo", owned("former-uid")))).toEqual([]);
    expect(plan(edited("StatefulSet/demo", owned("former-uid"))).againMs).toBeLessThanOrEqual(1_000);
  });

  it("of other owners stay unchanged, and the conflict is reported", () => {
    const taken = edited("Service/demo", owned("x", "Gateway", "front"));
    expect(planned(taken)).toEqual([]);
    expect(plan(taken).notices).toMatchObject([{ type: "Warning", reason: "ObjectConflict" }]);
  });

  it("without an owner are adopted if they have the cluster's labels, as after an orphaning deletion", () => {
    expect(
      planned(
        edited("Service/demo", (object) => ({ ...object, metadata: { ...object.metadata, ownerReferences: [] } })),
      ),
    ).toEqual(["apply Service/demo"]);
  });

  it.each(["Service/demo", "StatefulSet/demo", "ConfigMap/demo-leader"])(
    "without an owner and without the cluster's labels stay unchanged, and the conflict is reported: %s",
    (key) => {
      const [kind, name] = key.split("/") as [string, string];
      const healthy = observe({});
      const foreign = {
        apiVersion: "v1",
        kind,
        metadata: { name, namespace: "space", uid: "by-hand", labels: { "app.kubernetes.io/name": "shop" } },
        spec: { selector: { app: "shop" } },
      };
      const taken = { ...healthy, objects: new Map<string, KubernetesObject>([...healthy.objects, [key, foreign]]) };
      expect(planned(taken)).toEqual([]);
      expect(plan(taken).notices).toMatchObject([
        { type: "Warning", reason: "ObjectConflict", message: expect.stringContaining(key) },
      ]);
    },
  );

  it("are updated with the current volume size if the storage class does not allow volumes to grow", () => {
    const larger = changed({ storage: { size: "2Gi" }, image: "synod:2" });
    const { actions } = plan(larger);
    expect(actions).toMatchObject([
      {
        type: "apply",
        object: {
          kind: "StatefulSet",
          spec: {
            template: { spec: { containers: [{ image: "synod:2" }] } },
            volumeClaimTemplates: [{ spec: { resources: { requests: { storage: "1Gi" } } } }],
          },
        },
      },
      { type: "resizeClaim" },
      { type: "resizeClaim" },
      { type: "resizeClaim" },
    ]);
    const applied = (actions[0] as { readonly object: KubernetesObject }).object;
    const after = {
      ...larger,
      objects: new Map([...larger.objects, ["StatefulSet/demo", applied]]),
      rejection: { message: "only dynamically provisioned pvc can be resized", permanent: true },
    };
    expect(planned(after).filter((step) => step.includes("StatefulSet"))).toEqual([]);
    expect(plan(after).notices).toMatchObject([
      { reason: "VolumesCannotGrow", message: expect.stringContaining("allowVolumeExpansion: true") },
    ]);
    expect(
      planned({ ...after, cluster: { ...after.cluster, spec: { ...after.cluster.spec, replicas: 5 } } }),
    ).toContain("apply StatefulSet/demo");
  });

  it("with immutable fields are recreated: the StatefulSet, once all claims have the new size", () => {
    const larger = changed({ storage: { size: "2Gi" } });
    expect(planned(larger)).toEqual([
      "apply StatefulSet/demo",
      "resizeClaim data-demo-0 2Gi",
      "resizeClaim data-demo-1 2Gi",
      "resizeClaim data-demo-2 2Gi",
    ]);
    expect(planned({ ...larger, claims: [0, 1, 2].map((ordinal) => claim(ordinal, { size: "2Gi" })) })).toEqual([
      "recreateStatefulSet",
    ]);
    const after = observe({ spec: { storage: { size: "2Gi" } } });
    expect(planned(after)).toEqual([
      "resizeClaim data-demo-0 2Gi",
      "resizeClaim data-demo-1 2Gi",
      "resizeClaim data-demo-2 2Gi",
    ]);
    expect(
      planned({
        ...after,
        claims: [claim(0, { size: "2048Mi" }), claim(1, { size: "3Gi" }), claim(2, { size: "2Gi" })],
      }),
    ).toEqual([]);
  });

  it.each<[string, Partial<PaxosClusterSpec>]>([
    ["a node selector", { nodeSelector: { disk: "fast" } }],
    ["a toleration", { tolerations: [{ key: "a", operator: "Exists" }] }],
    ["a label of the pods", { podLabels: { team: "x" } }],
    ["a limit", { resources: { limits: { memory: "512Mi" } } }],
  ])("are updated when the spec no longer has %s", (_, previous) => {
    expect(planned(changed({}, previous))).toContain("apply StatefulSet/demo");
  });

  it("that Kubernetes rejects are reported in the condition Degraded", () => {
    expect(
      condition({ ...observe({}), rejection: { message: "limits are below requests", permanent: true } }, "Degraded"),
    ).toBe("True SpecRefused");
  });

  it("include pods: the creation of a missing one is retried every 10 s, because Kubernetes backs off for minutes", () => {
    const at = (secondsAgo: number) => new Date(NOW_MS - 1_000 * secondsAgo).toISOString();
    const missing = (
      unreadySeconds: number,
      madeSeconds: number,
      annotations: Record<string, string> = {},
    ): Observed => {
      const conditions = [
        {
          type: "Ready" as const,
          status: "False" as const,
          reason: "MembersNotReady" as const,
          message: "",
          observedGeneration: 1,
          lastTransitionTime: at(unreadySeconds),
        },
      ];
      const observed = edited("StatefulSet/demo", (object) => ({
        ...object,
        metadata: {
          ...object.metadata,
          creationTimestamp: at(madeSeconds) as never,
          annotations: { ...object.metadata?.annotations, ...annotations },
        },
      }));
      return {
        ...observed,
        pods: [pod(0), pod(1)],
        members: [member(0), member(1)],
        cluster: { ...observed.cluster, status: { ...observed.cluster.status, conditions } },
      };
    };
    const retries = (observed: Observed): readonly string[] =>
      planned(observed).filter((step) => step === "touchStatefulSet");
    expect(retries(missing(4, 60))).toEqual([]);
    expect(retries(missing(60, 9))).toEqual([]);
    expect(retries(missing(6, 11))).toEqual(["touchStatefulSet"]);
    expect(retries(missing(60, 60, { "synod.dev/pod-creation-retried-at": at(9) }))).toEqual([]);
    expect(retries(missing(60, 60, { "synod.dev/pod-creation-retried-at": at(11) }))).toEqual(["touchStatefulSet"]);
    expect(retries({ ...missing(60, 60), pods: [pod(0), pod(1), pod(2)] })).toEqual([]);
  });

  it("include pods: a pod that Kubernetes refuses to create is reported after 30 s", () => {
    const ready = (secondsAgo: number) => [
      {
        type: "Ready" as const,
        status: "False" as const,
        reason: "MembersNotReady" as const,
        message: "",
        observedGeneration: 1,
        lastTransitionTime: new Date(NOW_MS - 1_000 * secondsAgo).toISOString(),
      },
    ];
    const without2 = {
      pods: [pod(0), pod(1)],
      members: [member(0), member(1)],
      configuration: configuration([voter(0), voter(1), voter(2, { live: false })]),
      reports: new Map([["StatefulSet/demo", { note: "exceeded quota", failed: true }]]),
    };
    expect(condition(observe({ status: { conditions: ready(10) } }, without2), "Degraded")).toBe("False AsExpected");
    expect(condition(observe({ status: { conditions: ready(40) } }, without2), "Degraded")).toBe("True PodFailing");
    const held = { ...without2, claims: [claim(0), claim(1), claim(2, { terminating: true })] };
    expect(message(observe({ status: { conditions: ready(40) } }, held), "Degraded")).toMatch(
      /describe pvc .* data-demo-2"/,
    );
  });

  it("stay unchanged while the PaxosCluster is being deleted or paused", () => {
    const observed = changed({ image: "synod:2" });
    const deleted = {
      ...observed.cluster,
      metadata: { ...observed.cluster.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" as never },
    };
    expect(plan({ ...observed, cluster: deleted })).toEqual({ actions: [], notices: [], status: null, againMs: null });
    expect(planned(changed({ image: "synod:2", paused: true }))).toEqual([]);
  });
});
