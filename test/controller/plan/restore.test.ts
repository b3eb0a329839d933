import type { KubernetesObject, V1Container, V1Job } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import type { Plan } from "../../../src/controller/plan/actions.ts";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { accessRules, clientRules } from "../../../src/controller/resource/access.ts";
import type { RestoreSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import { claim, condition, observe, UNSTARTED } from "./observation.ts";

const FROM_VOLUME: RestoreSpec = { claimName: "backups" };
const ARCHIVE = "/var/lib/synod-backups/demo";

const taskOf = (container?: V1Container): unknown => container && JSON.parse(container.args?.[2] ?? "");

/** A PaxosCluster that was just created, with a job of this status if there is one. */
function created(restoreFrom: RestoreSpec, job?: { made: KubernetesObject; status: V1Job["status"] }): Observed {
  const observed = observe({ spec: { restoreFrom } }, UNSTARTED);
  if (job === undefined) return observed;
  const live = { ...job.made, metadata: { ...job.made.metadata, uid: "job" }, status: job.status };
  return { ...observed, claims: [claim(0)], objects: new Map([["Job/demo-restore", live as KubernetesObject]]) };
}

const applied = ({ actions }: Plan): readonly KubernetesObject[] =>
  actions.flatMap((action) => (action.type === "apply" ? [action.object] : []));
const kinds = (planned: Plan): readonly (string | undefined)[] => applied(planned).map(({ kind }) => kind);

describe("a new cluster that starts from a backup", () => {
  const first = plan(created(FROM_VOLUME));
  const made = applied(first).find(({ kind }) => kind === "Job") as V1Job;

  it("first gets a volume with the newest backup, and no pods", () => {
    expect(kinds(first)).toEqual(expect.arrayContaining(["PersistentVolumeClaim", "Job"]));
    expect(kinds(first)).not.toContain("StatefulSet");
    const [container] = made.spec?.template.spec?.containers ?? [];
    expect(taskOf(container)).toMatchObject({
      step: "restore",
      location: ARCHIVE,
      data: "/var/lib/synod/data",
      name: "demo-0",
      address: expect.stringMatching(/^demo-0\./),
    });
    expect(container?.volumeMounts?.filter(({ readOnly }) => !readOnly)).toMatchObject([{ name: "data" }]);
    expect(made.spec?.template.spec?.restartPolicy).toBe("OnFailure");
    expect(first.status?.conditions?.find(({ type }) => type === "Reconciling")?.reason).toBe("InProgress");
  });

  it("waits until that is done, and then starts", () => {
    expect(kinds(plan(created(FROM_VOLUME, { made, status: { active: 1 } })))).not.toContain("StatefulSet");
    expect(kinds(plan(created(FROM_VOLUME, { made, status: { succeeded: 1 } })))).toContain("StatefulSet");
  });

  it("names fields of the spec where the job's error names options", () => {
    const restore = "SYNOD_ERR_NO_RESTORE_POINT: The archive has several timelines. Choose one with --cluster: a, b.";
    const { status } = plan({ ...created(FROM_VOLUME, { made, status: { active: 1 } }), backupFaults: { restore } });
    expect(status?.conditions?.find(({ type }) => type === "Degraded")?.message).toContain(
      "with spec.restoreFrom.cluster: a",
    );
  });

  it("does not start empty if the backup cannot be restored, and tries again with another one", () => {
    const status = { conditions: [{ type: "Failed", status: "True" }] };
    const failed = created(FROM_VOLUME, { made, status });
    expect(condition(failed, "Degraded")).toBe("True RestoreFailed");
    expect(kinds(plan(failed))).not.toContain("StatefulSet");
    const corrected = plan(created({ ...FROM_VOLUME, path: "other.backup" }, { made, status }));
    expect(corrected.actions).toContainEqual(expect.objectContaining({ type: "deleteObject", name: "demo-restore" }));
  });

  it("stops a job that keeps trying when nobody asks for the restore any more", () => {
    const { actions } = plan({
      ...created(FROM_VOLUME, { made, status: { active: 1 } }),
      cluster: observe({}).cluster,
    });
    expect(actions).toContainEqual(expect.objectContaining({ type: "deleteObject", name: "demo-restore" }));
  });

  it.each([
    [{ path: "demo/" }, undefined, ["backups"]],
    [{ revision: 7 }, { revision: 7 }, ["backups"]],
    [{ path: "etcd.db" }, {}, ["backups"]],
    [{ claimName: "other", revision: 7 }, {}, ["backups", "other"]],
  ])("checks %j against its own archive at the point %j", (more, point, claims) => {
    const observed = observe({ spec: { backup: FROM_VOLUME, restoreFrom: { ...FROM_VOLUME, ...more } } }, UNSTARTED);
    const pod = (applied(plan(observed)).find(({ kind }) => kind === "Job") as V1Job).spec?.template.spec;
    const [check] = pod?.initContainers ?? [];
    expect(taskOf(check)).toEqual(point && { step: "refuse-stale", location: ARCHIVE, point });
    const mount = expect.objectContaining({ name: pod?.volumes?.at(1)?.name, readOnly: true });
    expect(check?.volumeMounts).toEqual(point && [mount]);
    expect(pod?.volumes?.map((each) => each.persistentVolumeClaim?.claimName)).toEqual(["data-demo-0", ...claims]);
  });

  it("leaves somebody else's job with that name alone, and does not mistake its success for its own", () => {
    const foreign = { ...made, metadata: { name: "demo-restore", namespace: "prod" } };
    const planned = plan(created(FROM_VOLUME, { made: foreign, status: { succeeded: 1 } }));
    expect(planned.actions.map(({ type }) => type)).not.toContain("deleteObject");
    expect(kinds(planned)).not.toContain("StatefulSet");
    expect(planned.status?.conditions?.find(({ type }) => type === "Degraded")?.reason).toBe("ObjectConflict");
  });

  it("is not restored again once it has started", () => {
    expect(kinds(plan(observe({ spec: { restoreFrom: FROM_VOLUME } })))).toEqual([]);
    const withoutSet = observe({ spec: { restoreFrom: FROM_VOLUME } }, { statefulSet: null, objects: new Map() });
    expect(kinds(plan(withoutSet))).toContain("StatefulSet");
    expect(kinds(plan(withoutSet))).not.toContain("Job");
  });

  describe("with access rules in the backup", () => {
    const rules = [{ namespace: "shop", prefix: "locks/", may: "write" }] as const;
    const done: Observed = { ...created(FROM_VOLUME, { made, status: { succeeded: 1 } }), backupRules: rules };
    const recorded: Observed = { ...done, cluster: { ...done.cluster, status: plan(done).status ?? {} } };

    it("starts only when the status and the Secret have them", () => {
      expect(kinds(plan(done))).not.toContain("StatefulSet");
      const credentials = { ...recorded.credentials, outdated: ["Secret/demo-key"] };
      expect(kinds(plan({ ...recorded, credentials }))).not.toContain("StatefulSet");
      expect(kinds(plan(recorded))).toContain("StatefulSet");
    });

    it("uses them after the job is gone, unless the spec has its own", () => {
      const cluster = { ...recorded.cluster, status: plan({ ...recorded, backupRules: undefined }).status ?? {} };
      expect(clientRules(cluster)).toEqual(rules);
      expect(clientRules({ ...cluster, spec: { ...cluster.spec, security: { access: [] } } })).toEqual([]);
    });

    it("has the same rules after each restore", () => {
      const { cluster } = observe({ spec: { backup: FROM_VOLUME } });
      const restoredAccess = accessRules(cluster);
      expect(accessRules({ ...cluster, status: { restoredAccess } })).toEqual(restoredAccess);
    });

    it("does not fall back to the default rules if it cannot read them", () => {
      expect(kinds(plan({ ...done, backupRules: "unreadable" }))).not.toContain("StatefulSet");
      expect(condition({ ...done, backupRules: "unreadable" }, "Degraded")).toBe("True RestoreFailed");
      expect(kinds(plan({ ...done, backupRules: "none" }))).toContain("StatefulSet");
    });
  });
});
