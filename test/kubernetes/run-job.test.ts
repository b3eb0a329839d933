import type { V1Pod } from "@kubernetes/client-node";
import { expect, it } from "vitest";
import { failureOf } from "../../src/kubernetes/run-job.ts";

const onNode = (state: object): object => ({
  spec: { nodeName: "a" },
  status: { containerStatuses: [{ name: "backup", state }] },
});
const ended = (reason: string, message = ""): object =>
  onNode({ terminated: { exitCode: reason === "Error" ? 1 : 137, reason, message } });
const unscheduled = (message: string): object => ({
  status: { conditions: [{ type: "PodScheduled", status: "False", reason: "Unschedulable", message }] },
});

it.each<[string, boolean, object, string?]>([
  ["exceeded quota", false, {}, 'pods "job" is forbidden: exceeded quota: tight'],
  ["restricted volume types", false, {}, "violates PodSecurity: restricted volume types"],
  ["Events", false, {}],
  [
    "Insufficient cpu",
    false,
    unscheduled("0/3 nodes are available: 1 Insufficient cpu, 2 node(s) had volume node affinity conflict."),
  ],
  [
    "untolerated taint",
    false,
    unscheduled("1 node(s) had untolerated taint, 2 node(s) didn't match PersistentVolume's node affinity."),
  ],
  ["pulling image", false, onNode({ waiting: { message: "Back-off pulling image" } })],
  ["OOMKilled", false, ended("OOMKilled")],
  ["Cannot list", false, ended("Error", "SYNOD_ERR_BUCKET: Cannot list s3://b")],
  ["unbound", true, unscheduled("0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.")],
  ["Events", true, onNode({ waiting: { reason: "ContainerCreating" } })],
  ["EIO", true, ended("Error", "SYNOD_ERR_DISK: EIO")],
])("a failed job names its cause (%s), and blames the volume: %s", (cause, blames, pod, refusal) => {
  const { message } = failureOf("The job failed.", pod as V1Pod, refusal, "Add --without.");
  expect([message, message.includes("--without")]).toEqual([expect.stringContaining(cause), blames]);
});
