import { expect, it } from "vitest";
import type { KubeClient } from "../../../src/controller/kube/client.ts";
import { restoreJob } from "../../../src/controller/manifests/restore-job.ts";
import { observeBackupPods } from "../../../src/controller/reconcile/observe-backup-pods.ts";
import { resource } from "../plan/resource.ts";

const failed = (message: string) => ({ terminated: { exitCode: 1, reason: "Error", message } });
const again = { state: { running: {} }, lastState: failed("SYNOD_ERR_BUCKET: HTTP 403") };
const fixed = { ...again, state: { terminated: { exitCode: 0 } } };

it.each([
  ["tries again", 1, [{ containerStatuses: [again] }], /^SYNOD_ERR_BUCKET/],
  ["fails its first container", 1, [{ initContainerStatuses: [again] }], /^SYNOD_ERR_BUCKET/],
  ["has passed its first container at last", 1, [{ initContainerStatuses: [fixed] }], /^$/],
  ["logs a secret", 1, [{ containerStatuses: [{ state: failed("sesame") }] }], /^(?!.*sesame).*exit code 1/],
  ["is about to start", 1, [{ phase: "Pending" }], /^$/],
])("describes a restore that %s", async (_, seconds, statuses, expected) => {
  const creationTimestamp = new Date(0);
  const job = restoreJob(resource(), { claimName: "backups" }, false);
  Object.assign(job.metadata ?? {}, { uid: "job", creationTimestamp });
  const metadata = { creationTimestamp, ownerReferences: [{ uid: "job", controller: true }] };
  const client = { list: async () => ({ items: statuses.map((status) => ({ metadata, status })) }) } as object;
  const observed = { objects: new Map([["Job/demo-restore", job]]), statefulSet: null };
  const { backupFaults } = await observeBackupPods(client as KubeClient, resource(), observed, seconds * 1_000);
  expect(backupFaults?.restore ?? "").toMatch(expected);
});
