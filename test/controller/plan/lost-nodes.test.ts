import { describe, expect, it } from "vitest";
import type { ConfiguredMember, Observed, ObservedPod } from "../../../src/controller/plan/observed.ts";
import type { PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import {
  claim,
  condition,
  configuration,
  later,
  message,
  nodes,
  observe,
  planned,
  pod,
  replaced,
  voter,
  without,
} from "./observation.ts";

const PENDING = { node: null, running: false, ready: false, waiting: "Unschedulable" };
const DEAD = { live: false, caughtUp: false };
const ALLOWED = { replaceAfterSeconds: 60 };

/** A cluster in which the nodes of these members were deleted, and their pods find no other. */
function lost(spec: Partial<PaxosClusterSpec>, ...ordinals: readonly number[]): Observed {
  const healthy = observe({ spec });
  return {
    ...healthy,
    nodes: nodes("abcde", Object.fromEntries(ordinals.map((ordinal) => [ordinal, null]))),
    pods: replaced(healthy.pods, ...ordinals.map((ordinal) => pod(ordinal, PENDING))),
    members: without(healthy.members, ...ordinals),
    configuration: configuration(
      healthy.pods.map(({ ordinal }) => voter(ordinal, ordinals.includes(ordinal) ? DEAD : {})),
    ),
  };
}

const lastPod = (changes: Partial<ObservedPod>) => ({ pods: [pod(0), pod(1), pod(2, changes)] });
const followers = (one: Partial<ConfiguredMember>, two: Partial<ConfiguredMember>, pending = false) => ({
  configuration: configuration([voter(0), voter(1, one), voter(2, two)], { pending }),
});
const DOWN = { nodes: nodes("abc", { 2: { ready: false } }) };
const CORDONED = { nodes: nodes("abc", { 2: { cordoned: true } }) };

describe("the condition Degraded", () => {
  it.each<[string, Partial<Observed>, string, string]>([
    ["was deleted", {}, "NodeDown", "kubectl delete pvc data-demo-2 -n prod"],
    ["is dead", { ...DOWN, ...lastPod({ ready: false }) }, "NodeDown", "kubectl delete node node-2"],
    ["is dead, after the eviction", { ...DOWN, ...lastPod({ terminating: true }) }, "NodeDown", "Bring it back"],
    ["is drained", CORDONED, "NodeDown", "kubectl uncordon node-2"],
    ["still looks ready", { nodes: nodes("abc"), ...lastPod({}) }, "NodeDown", "kubectl get node node-2"],
    ["is drained and unreadable", { nodes: null }, "NodeDown", "kubectl get node node-2"],
    ["is dead and unreadable", { nodes: null, ...lastPod({ ready: false }) }, "NodeDown", "kubectl get node"],
  ])("names a node that %s, and the next step", (_, changes, reason, step) => {
    const observed = later({ ...lost({}, 2), ...changes }, 10);
    const text = later(observed, 0).cluster.status?.conditions?.find(({ type }) => type === "Degraded")?.message;
    expect(condition(observed, "Degraded")).toBe(`True ${reason}`);
    expect(text).toContain("node node-2");
    expect(text).toContain(step);
  });

  it("ignores a cordoned node whose member runs", () => {
    expect(condition(observe({}, CORDONED), "Degraded")).toBe("False AsExpected");
  });

  it("advises no deletion while the others have no majority", () => {
    expect(message(lost({}, 1, 2), "Degraded")).toContain("Keep its volume");
    expect(message(lost({}, 1, 2), "Degraded")).not.toContain("kubectl delete");
  });

  it("advises no deletion while a majority still runs on nodes that are not ready", () => {
    const observed = observe({}, { nodes: nodes("abc", { 1: { ready: false }, 2: { ready: false } }) });
    expect(message(observed, "Degraded")).not.toContain("kubectl delete");
  });

  it("names the dead node that holds up a stop", () => {
    const left = { ...DOWN, pods: [pod(2, { terminating: true })], members: [], configuration: null };
    const observed = observe({ spec: { replicas: 0 }, replicas: 3 }, left);
    expect(condition(observed, "Degraded")).toBe("True NodeDown");
    expect(message(observed, "Degraded")).toContain("Keep its volume");
  });

  it("names the dead node that holds up a start with fewer members", () => {
    const left = { ...DOWN, ...lastPod(PENDING), members: [], configuration: null };
    expect(condition(observe({ spec: { replicas: 1 }, replicas: 3 }, left), "Degraded")).toBe("True NodeDown");
  });
});

describe("a dead node", () => {
  it("ends Ready before Kubernetes notices it", () => {
    const observed = later({ ...lost({}, 2), nodes: nodes("abc"), ...lastPod({}) }, 10);
    expect(condition(observed, "Ready")).toBe("False MembersNotReady");
    expect(message(observed, "Ready")).toContain("2 of 3 members are ready voters. Not ready: demo-2.");
  });

  it.each([
    ["deleted", {}],
    ["not ready", DOWN],
  ])("ends the promise of Spread once it is %s", (_, changes) => {
    expect(condition({ ...lost({}, 2), ...changes }, "Spread")).toBe("Unknown CannotTell");
  });
});

describe("the volume of a member whose node is gone", () => {
  it("is abandoned after spec.replaceAfterSeconds, and never by default", () => {
    expect(planned(later(lost(ALLOWED, 2), 59))).toEqual([]);
    expect(planned(later(later(lost(ALLOWED, 2), 59), 1))).toEqual(["abandonClaim 2"]);
    expect(planned(later(lost({}, 2), 1e7))).toEqual([]);
  });

  it.each<[string, Partial<Observed>]>([
    ["the node only is not ready", DOWN],
    ["the node only is drained", CORDONED],
    ["the controller may not read nodes", { nodes: null }],
    ["the pod is still bound to the node", lastPod({ ready: false })],
    ["the scheduler has not tried the pod yet", lastPod({ ...PENDING, waiting: null })],
    ["the member still works", followers({}, {})],
    ["the leader has heard from it since", followers({}, { ...DEAD, heardMs: 59_000 })],
    ["another member is dead", followers(DEAD, DEAD)],
    ["another member lags", followers({ caughtUp: false }, DEAD)],
    ["another member still runs on a deleted node", { nodes: nodes("abc", { 1: null, 2: null }) }],
    ["a change is pending", followers({}, DEAD, true)],
    ["another volume is being deleted", { claims: [claim(0), claim(1, { terminating: true }), claim(2)] }],
  ])("is kept if %s", (_, changes) => {
    expect(planned({ ...later(lost(ALLOWED, 2), 600), ...changes })).toEqual([]);
  });

  it("is kept until the replacement of another member is done", () => {
    const two = later(lost({ ...ALLOWED, replicas: 5 }, 3, 4), 60);
    expect(planned(two)).toEqual(["abandonClaim 3"]);
    expect(planned({ ...two, claims: replaced(two.claims, claim(3, { terminating: true })) })).toEqual([]);
    expect(planned({ ...two, claims: without(two.claims, 3) })).toEqual(["touchStatefulSet"]);
    const moved = {
      claims: replaced(two.claims, claim(3, { node: "node-0" })),
      pods: replaced(two.pods, pod(3, { node: "node-0", ready: false })),
    };
    expect(planned({ ...two, ...moved })).toEqual([]);
  });
});
