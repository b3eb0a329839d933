import type { KubernetesObject } from "@kubernetes/client-node";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { APPS, claim, CLUSTERS, CORE, Fixture, pod } from "./fixture.ts";

const EVENTS = "/apis/events.k8s.io/v1/namespaces/n/events";

describe("the observation of a cluster", () => {
  let fixture: Fixture;
  beforeEach(async () => {
    fixture = await Fixture.start(3);
  });
  afterEach(() => fixture.close());

  const observe = async (): Promise<Observed> => {
    const seen: Observed[] = [];
    const nothing = { actions: [], notices: [], status: null, againMs: null };
    await fixture.reconciler((observed) => (seen.push(observed), nothing)).pass("n/x");
    if (seen[0] === undefined) throw new Error("nothing was observed");
    return seen[0];
  };
  const event = (name: string, note: string, deprecatedLastTimestamp: string): KubernetesObject =>
    ({ apiVersion: "events.k8s.io/v1", kind: "Event", metadata: { name }, note, deprecatedLastTimestamp }) as never;
  const unready = (seconds: number): void => {
    const lastTransitionTime = new Date(fixture.clock.wallMs() - seconds * 1_000).toISOString();
    const conditions = [{ type: "Ready", status: "False", reason: "x", message: "", lastTransitionTime }];
    fixture.server.put(CLUSTERS, { ...fixture.cluster, status: { conditions } } as KubernetesObject);
  };

  it("names the claims that have the labels of their StatefulSet, and a pass protects them", async () => {
    const reconciler = await fixture.settle();
    expect((await observe()).exposed).toEqual([]);
    const claims = `${CORE}/persistentvolumeclaims`;
    const object = fixture.server.get(claims, "data-x-1");
    fixture.server.put(claims, { ...object, metadata: { ...object?.metadata, ...claim("data-x-1").metadata } });
    expect((await observe()).exposed.map(({ name }) => name)).toEqual(["data-x-1"]);
    await reconciler.pass("n/x");
    expect((await observe()).exposed).toEqual([]);
    const labels = fixture.server.get(`${CORE}/persistentvolumeclaims`, "data-x-1")?.metadata.labels;
    expect(labels).not.toHaveProperty(["app.kubernetes.io/instance"]);
    expect((await observe()).claims).toHaveLength(3);
  });

  it("quotes the latest event about a missing pod, but only after a while", async () => {
    await fixture.settle();
    fixture.server.remove(`${CORE}/pods`, "x-2");
    const refusal = 'pods "x-2" is forbidden: exceeded quota: small';
    const prefix = "create Pod x-2 in StatefulSet x failed error: ";
    fixture.server.put(EVENTS, event("b", `${prefix}${refusal}`, "2026-01-01T00:02:00Z"));
    fixture.server.put(EVENTS, event("a", "create Pod x-2 in StatefulSet x successful", "2026-01-01T00:01:00Z"));
    unready(5);
    expect((await observe()).reports).toEqual(new Map());
    unready(30);
    expect((await observe()).reports).toEqual(new Map([["StatefulSet/x", expect.objectContaining({ note: refusal })]]));
    const asked = fixture.server.requests.filter(({ path }) => path === EVENTS).at(-1);
    expect(asked?.query.get("fieldSelector")).toBe("regarding.kind=StatefulSet,regarding.name=x");
  });

  it.each([
    [
      'starting\nSYNOD_ERR_DISK: no access to "/data"\nIt is safe to try again.\n',
      'SYNOD_ERR_DISK: no access to "/data"',
    ],
    [
      "password=hunter2\nSYNOD_ERR_hunter2",
      'The member ended with exit code 1 (Error). "kubectl describe pod" shows its last lines.',
    ],
  ])("quotes only synod's own errors from the log of a member that crashed: %j", async (message, explanation) => {
    await fixture.settle();
    const containerStatuses = [
      {
        name: "synod",
        state: { waiting: { reason: "CrashLoopBackOff" } },
        lastState: { terminated: { exitCode: 1, message } },
      },
    ];
    fixture.server.put(`${CORE}/pods`, { ...pod("x-1"), status: { containerStatuses } } as KubernetesObject);
    expect((await observe()).pods[1]).toMatchObject({
      waiting: "CrashLoopBackOff",
      explanation,
    });
  });

  it("asks once whether the platform chooses the users of pods, as OpenShift does, and then names none", async () => {
    const group = "/apis/security.openshift.io";
    fixture.server.fault = ({ path }) => (path === group ? { status: 200, body: { kind: "APIGroup" } } : null);
    await fixture.settle();
    const set = fixture.server.get(`${APPS}/statefulsets`, "x") as unknown as {
      spec: { template: { spec: { securityContext: object } } };
    };
    expect(set.spec.template.spec.securityContext).toEqual({
      runAsNonRoot: true,
      seccompProfile: { type: "RuntimeDefault" },
    });
    expect(fixture.server.requests.filter(({ path }) => path === group)).toHaveLength(1);
  });

  it("does not grow with the size that somebody gives the StatefulSet, or with the number in a pod's name", async () => {
    fixture.server.put(`${APPS}/statefulsets`, {
      kind: "StatefulSet",
      metadata: { name: "x" },
      spec: { replicas: 2 ** 31 - 1 },
    } as never);
    fixture.server.put(`${CORE}/pods`, pod("x-999999"));
    expect(await observe()).toMatchObject({ statefulSet: { replicas: 100 }, pods: [] });
  });
});
