import type { KubernetesObject, V1Job } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import { restoreJob } from "../../../src/controller/manifests/restore-job.ts";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import type { RestoreSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import {
  blank,
  claim,
  CLUSTER,
  condition,
  inShort,
  later,
  member,
  message,
  observe,
  UNSTARTED,
} from "./observation.ts";
import { resource } from "./resource.ts";

const SOURCE = { claimName: "backups" };
const JOB = "Job/demo-restore";
const COMMAND = `synod backup restore --kubernetes demo -n ${resource().metadata.namespace}`;
const ANCESTOR = { cluster: "a".repeat(32), slot: 9, revision: 7 };
const ORIGIN = { how: "restored", at: "2026-01-01T00:00:00Z", revision: 7, ancestors: [ANCESTOR] } as const;

function succeeded(job: KubernetesObject, metadata: object = {}): V1Job {
  return { ...job, metadata: { ...job.metadata, uid: "job", ...metadata }, status: { succeeded: 1 } };
}

/** Has one letter for each claim: `d` has data, `e` is empty, and `-` is gone. */
type Volumes = string;

/** Plans, and does the work of Kubernetes, until the members run or the job fails. Says whether a job has restored. */
function start(first: Observed, volumes: Volumes): { observed: Observed; restored: boolean } {
  let observed = first;
  let restored = false;
  for (let pass = 0; pass < 5; pass++) {
    const next = plan(observed);
    const actions = inShort(next);
    const cluster = { ...observed.cluster, status: next.status ?? observed.cluster.status ?? {} };
    const objects = new Map(restored ? observed.objects : []);
    observed = { ...observed, cluster, objects, ...(actions.includes("deleteBootstrap") && { bootstrap: null }) };
    if (actions.includes(`apply ${JOB}`)) {
      if (volumes[0] === "d")
        return { observed: { ...observed, backupFaults: { restore: "SYNOD_ERR_ALREADY_BOOTSTRAPPED: x" } }, restored };
      objects.set(JOB, succeeded(restoreJob(cluster, cluster.spec.restoreFrom ?? {}, false)));
      restored = true;
    }
    if (!actions.includes("apply StatefulSet/demo")) continue;
    // The old data came from a restore too, so its origin proves nothing.
    const members = [0, 1, 2].map((at) =>
      volumes[at] === "d" || (restored && at === 0) ? member(at, { origin: ORIGIN }) : blank(at),
    );
    return { observed: observe(cluster, { members, bootstrap: observed.bootstrap, configuration: null }), restored };
  }
  throw new Error("The cluster neither starts nor fails.");
}

describe("spec.restoreFrom, with any leftovers of an earlier cluster", () => {
  const old = restoreJob({ ...resource(), metadata: { ...resource().metadata, uid: "old" } }, SOURCE, false);
  const jobs = [[], [succeeded(old)], [succeeded(old, { ownerReferences: [] })]];
  const { bootstrap, secret, ...base } = observe({});

  it.each(["---", "ddd", "eee", "d--", "e--", "-dd", "edd"])("restores, or names the command: %s", (volumes) => {
    const claims = [0, 1, 2].filter((at) => volumes[at] !== "-").map((at) => claim(at));
    for (const job of jobs)
      for (let bits = 0; bits < 16; bits++) {
        const [hasRecord, hasSecret, hasStatus, allowEmpty] = [1, 2, 4, 8].map((bit) => (bits & bit) > 0);
        const leftovers = {
          cluster: {
            ...resource({ restoreFrom: { ...SOURCE, allowEmpty: allowEmpty === true } }),
            status: hasStatus ? { clusterId: CLUSTER } : {},
          },
          claims,
          bootstrap: hasRecord ? bootstrap : null,
          secret: hasSecret ? secret : null,
          objects: new Map(job.map((each) => [JOB, each])),
        };
        const { observed, restored } = start({ ...base, ...UNSTARTED, ...leftovers }, volumes);
        const last = plan(observed);
        const says = (type: string) => last.status?.conditions?.find((each) => each.type === type);
        expect(restored).toBe(!hasStatus && (volumes === "---" || (volumes === "e--" && !hasRecord)));
        expect(says("Restored")?.status === "True").toBe(restored);
        expect(inShort(last).join()).not.toContain("createBootstrap");
        const isExpected = allowEmpty && observed.members.some(({ cluster }) => cluster !== null);
        if (!restored) expect(says(isExpected ? "Restored" : "Degraded")?.message).toContain(COMMAND);
      }
  });
});

describe("a cluster that was restored to a revision", () => {
  const first = start(observe({ spec: { restoreFrom: { ...SOURCE, revision: 7 } } }, UNSTARTED), "---");
  const { status } = later(first.observed, 1).cluster;
  const asking = (more: RestoreSpec): Observed => observe({ spec: { restoreFrom: { ...SOURCE, ...more } }, status });

  it("shows that revision after the job is gone", () => {
    expect(status?.origin).toMatchObject({ how: "restored", revision: 7, cluster: ANCESTOR.cluster });
    expect(message(asking({ revision: 7 }), "Restored")).toMatch(/revision 7 .* later writes were left out/);
  });

  it.each([
    [{}, "False AsExpected"],
    [{ revision: 5 }, "True RestoreSkipped"],
    [{ revision: 5, allowEmpty: true }, "True RestoreSkipped"],
    [{ path: "other.backup" }, "True RestoreSkipped"],
  ])("answers a change to %j with Degraded %s", (more, expected) => {
    expect(condition(asking(more), "Degraded")).toBe(expected);
  });
});

describe("the finished job, whose pod holds the first claim", () => {
  const spec = { restoreFrom: SOURCE };
  const withJob = (observed: Observed): Observed => ({
    ...observed,
    objects: new Map([...observed.objects, [JOB, succeeded(restoreJob(observed.cluster, SOURCE, false))]]),
  });
  const deletes = (observed: Observed): boolean =>
    plan(withJob(observed)).actions.some((action) => action.type === "deleteObject" && action.kind === "Job");

  it("goes as soon as the status has its outcome", () => {
    const started = observe({ spec, status: {} });
    expect(deletes(started)).toBe(false);
    const { status = {} } = later(withJob(started), 1).cluster;
    expect(status.restoredFrom).toBeDefined();
    expect(deletes(observe({ spec, status }))).toBe(true);
  });

  it.each([false, true])("goes before the first start only if its claim is deleted: %s", (terminating) => {
    const claims = [{ ...claim(0), terminating }];
    expect(deletes(observe({ spec, status: {} }, { ...UNSTARTED, claims }))).toBe(terminating);
  });
});
