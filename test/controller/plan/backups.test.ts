import type { V1Deployment } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import type { ArchiveStatus } from "../../../src/engine/cluster/types.ts";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { condition, later, member, message, observe, planned, UNSTARTED } from "./observation.ts";
import { resource } from "./resource.ts";

const backup = { claimName: "backups" };
const KEY = "Deployment/demo-backup";
const WORKING = {
  name: "spec.backup",
  expected: true,
  unarchivedMs: 0,
  revision: 7,
  error: null,
  choose: null,
  warning: null,
};
const choose = "synod backup choose /archive --cluster c.2";

/** A cluster whose members report this about the archive, and whose Deployment has this status. */
function archiving(
  report: Partial<ArchiveStatus>,
  status: object = { readyReplicas: 1 },
  others: ArchiveStatus[] = [],
): Observed {
  const archive = { ...WORKING, ...report };
  const archives = archive.expected ? [...others, archive] : [];
  const members = [0, 1, 2].map((each) => member(each, { archive: archives[0] ?? archive, archives }));
  const observed = observe({ spec: { backup } }, { members });
  Object.assign(observed.objects.get(KEY) ?? {}, { status });
  return observed;
}

describe("the condition BackedUp", () => {
  const overQuota = { conditions: [{ type: "ReplicaFailure", message: "exceeded quota" }] };

  it.each([
    ["True AsExpected", "every write", archiving({ unarchivedMs: 2_000 })],
    ["Unknown InProgress", "first full backup", archiving({ revision: null })],
    ["Unknown InProgress", "does not run", archiving({}, {})],
    ["True AsExpected", "A file is corrupt.", archiving({ warning: "A file is corrupt." })],
    ["True AsExpected", "every write", archiving({}, undefined, [{ ...WORKING, name: "b", error: "full", choose }])],
    ["False BackupFailing", "Only other archives", archiving({ name: "b" })],
    ["False BackupFailing", "older than 30 seconds", archiving({ name: "", expected: false, unarchivedMs: 31_000 })],
    [
      "False Contested",
      `run: kubectl exec -it -n ${resource().metadata.namespace} deployment/demo-backup -- ${choose}`,
      archiving({ choose }),
    ],
    ["False Contested", "c.2? id", archiving({ choose: `${choose}; id` })],
    ["Unknown CannotTell", "No member", { ...archiving({}), members: [] }],
    ["False BackupFailing", "older than 10 minutes", archiving({ unarchivedMs: 700_000 })],
    ["False InProgress", "older than 30 seconds", archiving({ unarchivedMs: 31_000, revision: null }, {})],
    ["False BackupFailing", "HTTP 403", archiving({ error: "SYNOD_ERR_BUCKET: HTTP 403" })],
    ["False BackupFailing", "exceeded quota", archiving({}, overQuota)],
    ["False BackupFailing", "OOMKilled", { ...archiving({}, {}), backupFaults: { archiver: "OOMKilled" } }],
  ])("is %s, and says %j", (expected, text, observed) => {
    expect(condition(observed, "BackedUp")).toBe(expected);
    expect(message(observed, "BackedUp")).toContain(text);
  });

  it.each([
    ["an hour of writes", 0, (second: number) => ({ revision: second, unarchivedMs: (second * 37) % 3_000 })],
    ["an hour without an archive", 3, (second: number) => ({ unarchivedMs: second * 1_000 })],
  ])("changes during %s %d times", (_, changes, reportAt) => {
    let observed = archiving({});
    let written = 0;
    for (let second = 30; second < 3_600; second += 30) {
      observed = { ...later(observed, 30), members: archiving(reportAt(second)).members };
      if (plan(observed).status !== null) written++;
    }
    expect(written).toBe(changes);
  });

  it("does not exist without spec.backup, and then neither does the archiver", () => {
    const observed = { ...archiving({}), cluster: resource() };
    expect(message(observed, "BackedUp")).toBeUndefined();
    expect(planned(observed)).toContain(`deleteObject ${KEY}`);
  });
});

it.each([
  [1, "a running cluster", observe({ spec: { backup } }, { objects: new Map() })],
  [0, "a stopped cluster", { ...archiving({}), cluster: resource({ backup, replicas: 0 }) }],
  [0, "a restore from its claim", observe({ spec: { backup, restoreFrom: backup } }, UNSTARTED)],
])("runs %d archivers beside %s", (replicas, _, observed) => {
  const applied = plan(observed).actions.flatMap((action) => (action.type === "apply" ? [action.object] : []));
  expect((applied.find(({ kind }) => kind === "Deployment") as V1Deployment).spec?.replicas).toBe(replicas);
});

it("makes the members forget a removed archiver, but not one that somebody else runs", () => {
  const cluster = { ...later(archiving({}), 1).cluster, spec: resource().spec };
  const removed = later({ ...archiving({}), cluster }, 1);
  const behind = { ...removed, members: archiving({ unarchivedMs: 31_000 }).members };
  expect(planned(removed)).not.toContain("forgetArchive");
  expect(planned(behind)).toContain("forgetArchive");
  expect(planned({ ...behind, cluster: resource() })).not.toContain("forgetArchive");
  for (const report of [{ expected: false }, { name: "b" }])
    expect(message({ ...removed, members: archiving(report).members }, "BackedUp")).toBeUndefined();
});
