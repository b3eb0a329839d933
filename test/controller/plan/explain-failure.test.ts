import { describe, expect, it } from "vitest";
import type { Observed, ObservedPod } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { NOW_MS, observe, pod } from "./observation.ts";

const AGE_MS = 60_000;

/** The message of Degraded for a new cluster whose pods have not started for a minute. */
function degraded(changes: Partial<ObservedPod>, others: Partial<Observed> = {}, condition = "Degraded"): string {
  const stuck = { running: false, ready: false, ip: null, leaderLabel: false, createdMs: NOW_MS - AGE_MS, ...changes };
  const ready = {
    type: "Ready",
    status: "False",
    reason: "NotBootstrapped",
    message: "",
    observedGeneration: 1,
    lastTransitionTime: new Date(NOW_MS - AGE_MS).toISOString(),
  } as const;
  const observed = observe(
    { status: { conditions: [ready] } },
    { pods: [0, 1, 2].map((at) => pod(at, stuck)), members: [], configuration: null, bootstrap: null, ...others },
  );
  return plan(observed).status?.conditions?.find(({ type }) => type === condition)?.message ?? "";
}

describe("the condition Degraded says why pods do not start", () => {
  it.each(["ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull"])("no node has the image: %s", (waiting) => {
    const message = degraded({ waiting, image: "synod:7" });
    expect(message).toContain("do not have the image synod:7");
    expect(message).toContain("kind load docker-image synod:7");
    expect(message.match(/kind load/g)).toHaveLength(1);
    expect(message).toContain("demo-0, demo-1, demo-2");
  });

  it("and so does Ready, whose message Helm 4 prints", () => {
    expect(degraded({ waiting: "ErrImagePull", image: "synod:7" }, {}, "Ready")).toContain("the image synod:7");
  });

  it.each([
    ["EACCES: permission denied, mkdir '/var/lib/synod/data'", true],
    ["EACCES: permission denied, open '/etc/synod/key/key'", false],
    ["EROFS: read-only file system, mkdir '/var/lib/synod/data'", false],
  ])("the disk answers %s, and another owner cures that: %s", (explanation, cures) => {
    const message = degraded({ waiting: "CrashLoopBackOff", explanation });
    expect(message).toContain(explanation);
    expect(message.match(/chown -R 65532 \S+\/data-demo-\?/g) ?? []).toHaveLength(cures ? 1 : 0);
  });

  it("the scheduler finds no node", () => {
    const explanation = "0/3 nodes are available: 3 Insufficient memory.";
    expect(degraded({ waiting: "Unschedulable", explanation })).toContain(explanation);
  });

  it("there is no storage class", () => {
    const why = "no persistent volumes available for this claim and no storage class is set";
    const reports = new Map(
      [0, 1, 2].map((at) => [`PersistentVolumeClaim/data-demo-${at}`, { note: why, failed: true }]),
    );
    const explanation = "pod has unbound immediate PersistentVolumeClaims";
    expect(degraded({ waiting: "Unschedulable", explanation }, { reports })).toContain(`${why}.`);
  });

  it("the kubelet cannot mount something", () => {
    const why = "Multi-Attach error for volume pvc-1";
    const reports = new Map([0, 1, 2].map((at) => [`Pod/demo-${at}`, { note: why, failed: true }]));
    expect(degraded({ waiting: "ContainerCreating" }, { reports })).toContain(why);
  });

  it("a quota refuses them", () => {
    const why = 'pods "demo-0" is forbidden: exceeded quota: small, requested: pods=1, used: pods=0, limited: pods=0';
    const message = degraded({}, { pods: [], reports: new Map([["StatefulSet/demo", { note: why, failed: true }]]) });
    expect(message).toBe(`Kubernetes has not created demo-0, demo-1, demo-2. ${why}.`);
  });

  it("nobody reports a failure, so only Ready says where to look", () => {
    expect(degraded({ waiting: "ContainerCreating" }, {}, "Ready")).toContain('"kubectl describe pod demo-0"');
  });
});

describe("a pod is missing in a cluster that has been unready for a minute", () => {
  const planWith = (...reports: { note: string; failed: boolean }[]): string => {
    const lastTransitionTime = new Date(NOW_MS - AGE_MS).toISOString();
    const ready = {
      type: "Ready",
      status: "False",
      reason: "PodFailing",
      message: "",
      observedGeneration: 1,
      lastTransitionTime,
    } as const;
    const changes = { pods: [pod(0), pod(1)], reports: new Map(reports.map((report) => ["StatefulSet/demo", report])) };
    return JSON.stringify(plan(observe({ status: { conditions: [ready] } }, changes)));
  };

  it("is reported if Kubernetes refuses it", () => {
    expect(planWith({ note: "exceeded quota", failed: true })).toContain("has not created demo-2. exceeded quota");
  });

  it("is not reported while it is only being replaced", () => {
    expect(planWith({ note: "create Pod demo-2 in StatefulSet demo successful", failed: false })).not.toContain(
      "has not created",
    );
    // Kubernetes deletes an Event after an hour.
    expect(planWith()).not.toContain("has not created");
  });
});

it("protects claims that Argo CD could delete before it does anything else", () => {
  const exposed = [{ name: "data-demo-0", uid: "1" }] as const;
  expect(plan(observe({}, { exposed, objects: new Map() })).actions[0]).toEqual({ type: "protect", ...exposed[0] });
});
