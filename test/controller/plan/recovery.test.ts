import { expect, it } from "vitest";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { clientRules } from "../../../src/controller/resource/access.ts";
import { type Recovery, RECOVERY_ANNOTATION } from "../../../src/controller/resource/recovery.ts";
import { blank, claim, CLUSTER, condition, member, message, observe, planned, UNSTARTED } from "./observation.ts";
import { NEW_CLUSTER, withRecovery } from "./resource.ts";

const during = (observed: Observed, changes: Partial<Recovery> = {}): Observed => ({
  ...observed,
  cluster: withRecovery(observed.cluster, changes),
});
const scalesTo = (replicas: number): unknown => ({
  type: "apply",
  object: expect.objectContaining({ kind: "StatefulSet", spec: expect.objectContaining({ replicas }) }),
});
const stopped = observe({ replicas: 0, status: { clusterId: CLUSTER } }, { claims: [claim(4)], configuration: null });

it("stops the members whatever the spec says, keeps the old id, and names the command", () => {
  const observed = during(observe({}));
  expect(plan(observed).actions).toContainEqual(scalesTo(0));
  expect(plan(observed).status?.clusterId).toBe(CLUSTER);
  expect(condition(observed, "Ready")).toBe("False Recovering");
  expect(message(observed, "Ready")).toContain("synod recover --kubernetes demo");
});

it.each([
  [{}, false],
  [{ [RECOVERY_ANNOTATION]: "cancelled" }, true],
])("starts the members after a cancellation, but not after the loss of the record: %o", (annotations, starts) => {
  const metadata = { ...stopped.cluster.metadata, annotations };
  const after = (last: Observed): Observed => ({
    ...stopped,
    cluster: { ...stopped.cluster, metadata, status: plan(last).status ?? {} },
  });
  const observed = after(after(during(stopped)));
  expect(planned(observed).includes("apply StatefulSet/demo")).toBe(starts);
  expect(condition(observed, "Ready") === "False Recovering").toBe(!starts);
});

it("does not advise deleting the volume that an abandoned recovery has written", () => {
  const origin = {
    how: "recovered",
    at: "",
    revision: 7,
    ancestors: [{ cluster: CLUSTER, revision: 7, slot: 9 }],
  } as const;
  const { members, ...rest } = observe({});
  const observed = { ...rest, members: members.map((each) => ({ ...each, cluster: NEW_CLUSTER, origin })) };
  expect(message(observed, "Degraded")).toContain("synod recover --kubernetes demo");
  expect(message(observed, "Degraded")).not.toContain("delete the claim");
});

it("starts no restore job of its own meanwhile", () => {
  const unstarted = observe({ spec: { restoreFrom: { claimName: "b" } } }, { ...UNSTARTED, bootstrap: null });
  expect(planned(unstarted)).toContain("apply Job/demo-restore");
  expect(planned(during(unstarted))).not.toContain("apply Job/demo-restore");
});

it("forgets the old cluster, and only then starts a pod on every volume", () => {
  const written = during(stopped, { written: true });
  expect(planned(written)).toContain("deleteObject ConfigMap/demo-bootstrap");
  expect(plan(written).actions).not.toContainEqual(scalesTo(5));
  const { actions, status } = plan({ ...written, bootstrap: null });
  expect(actions).toContainEqual(scalesTo(5));
  expect(status?.clusterId).toBe(NEW_CLUSTER);
});

it("does not show the origin of the old cluster for the new one", () => {
  const status = { clusterId: CLUSTER, origin: { how: "bootstrapped", at: "", revision: 0 } } as const;
  const old = { ...stopped, bootstrap: null, cluster: { ...stopped.cluster, status } };
  expect([old, during(old, { written: true })].map((each) => plan(each).status?.origin)).toEqual([
    status.origin,
    undefined,
  ]);
});

it("applies the archive's rules before a member starts, and keeps them in the status", () => {
  const rules = [{ namespace: "shop", may: "read" }] as const;
  const written = during(stopped, { written: true, rules });
  expect(clientRules(written.cluster)).toEqual(rules);
  expect(plan(written).status?.restoredAccess).toEqual(rules);
  expect(plan(during(stopped, { rules })).status?.restoredAccess).toBeUndefined();
});

it.each([{ uid: "of a copied manifest" }, { kept: "../data" }])("ignores a record with %o", (changes) => {
  expect(planned(during(observe({}), changes))).toEqual([]);
});

it("reports the loss of all volumes although a removed member has left one behind", () => {
  const members = [blank(0), blank(1), blank(2), member(3, { role: "removed" })];
  expect(condition(observe({ replicas: 4 }, { members, configuration: null }), "Degraded")).toBe("True AllVolumesLost");
});
