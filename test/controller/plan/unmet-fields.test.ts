import { expect, it } from "vitest";
import { restoreJob } from "../../../src/controller/manifests/restore-job.ts";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import type { PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import { claim, CREDENTIALS, NOW_MS, observe } from "./observation.ts";

function degraded(observed: Observed): string {
  const found = plan(observed).status?.conditions?.find(({ type }) => type === "Degraded");
  return `${found?.status}: ${found?.message}`;
}

const UNUSABLE = { ...CREDENTIALS, problems: [{ reason: "CredentialsUnusable" as const, message: "" }] };

it.each<[RegExp, Partial<PaxosClusterSpec>, Partial<Observed>]>([
  [/^False: No problems found.$/, { memory: { processMib: 512 }, replaceAfterSeconds: 60 }, { detectedDomain: "a" }],
  [/^True: spec.memory.processMib/, { memory: { processMib: 513 }, resources: { limits: { memory: "512Mi" } } }, {}],
  [/^True: spec.replaceAfterSeconds/, { replaceAfterSeconds: 60 }, { nodes: null }],
  [/^False: .* spec.service have no effect/, { service: { loadBalancerSourceRanges: ["10.0.0.0/8"] } }, {}],
  [/^False: .* spec.networkPolicy have no effect/, { networkPolicy: { enabled: false, clients: [] } }, {}],
  [/^False: spec.clusterDomain/, { clusterDomain: "cluster.local" }, { detectedDomain: "corp.test" }],
  [/^False: .* commonName app /, { etcd: { clients: ["app"] }, security: { access: [] } }, {}],
  [/^False: .* data-demo-0 has not grown/, {}, { claims: [claim(0, { capacity: "64Mi" }), claim(1), claim(2)] }],
  [/^False: See the condition Secure.$/, {}, { credentials: UNUSABLE }],
])("the condition Degraded says %s", (expected, spec, changes) => {
  expect(degraded({ ...observe({ spec }), ...changes })).toMatch(expected);
});

it("names a load balancer without an address, but gives it any time", () => {
  const observed = observe({ spec: { service: { type: "LoadBalancer" } } });
  const managedFields = [{ manager: "synod-controller", time: new Date(NOW_MS).toISOString() }];
  Object.assign(observed.objects.get("Service/demo")?.metadata ?? {}, { managedFields });
  expect(degraded(observed)).toMatch(/^False: No load balancer/);
  expect(degraded({ ...observed, nowMs: NOW_MS + 3_600_000 })).toMatch(/^False: No load balancer/);
});

it("restores a backup on a node where the first member may run", () => {
  const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [] } } };
  const job = restoreJob(observe({ spec: { affinity } }).cluster, { claimName: "backups" }, false);
  expect(job.spec?.template.spec?.affinity?.nodeAffinity).toEqual(affinity.nodeAffinity);
});
