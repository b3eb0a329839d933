import { describe, expect, it } from "vitest";
import { archiver } from "../../../src/controller/manifests/archiver.ts";
import { restoreJob } from "../../../src/controller/manifests/restore-job.ts";
import { statefulSet } from "../../../src/controller/manifests/stateful-set.ts";
import { taskJob } from "../../../src/controller/manifests/task-job.ts";
import { resource } from "../plan/resource.ts";

const PROXY = { name: "HTTPS_PROXY", value: "http://proxy:3128" };
const SHARED = { priorityClassName: "high", nodeSelector: { disk: "ssd" }, imagePullSecrets: [{ name: "registry" }] };
const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [] };
const backup = { s3: { bucket: "b", region: "own", credentialsSecret: "s3" } };
const cluster = resource({
  ...SHARED,
  backup,
  tolerations: [{ key: "dedicated" }],
  affinity: { nodeAffinity, podAntiAffinity: {} },
  topologySpreadConstraints: [],
  podSecurityContext: { runAsUser: 7 },
  securityContext: { runAsGroup: 8 },
  extraEnv: [PROXY, { name: "AWS_REGION", value: "other" }],
  extraEnvFrom: [{ configMapRef: { name: "settings" } }],
  extraVolumes: [{ name: "ca", emptyDir: {} }],
  extraVolumeMounts: [
    { name: "ca", mountPath: "/ca" },
    { name: "ca", mountPath: "/tmp" },
    { name: "data", mountPath: "/dumps", subPath: "dumps" },
  ],
});
const job = { name: "job", task: { step: "read", data: "" }, limits: {} } as const;

describe.each([
  ["a member", statefulSet(cluster, 3)],
  ["the archiver", archiver(cluster)],
  ["a restore with its check", restoreJob(cluster, { ...backup, revision: 7 }, false)],
  ["a job on a volume", taskJob(cluster, { ...job, ordinal: 1 }, false)],
  ["a job on the archive", taskJob(cluster, { ...job, place: backup }, false)],
])("the pod of %s", (role, workload) => {
  const pod = workload?.spec?.template.spec ?? expect.fail();
  const containers = [...(pod.initContainers ?? []), ...pod.containers];

  it("gets the spec's settings for all pods", () => {
    expect(pod).toMatchObject({
      ...SHARED,
      affinity: { nodeAffinity },
      securityContext: { runAsUser: 7, runAsNonRoot: true },
    });
    expect(pod.tolerations).toContainEqual({ key: "dedicated" });
    for (const { env, envFrom, securityContext, volumeMounts } of containers) {
      expect(env).toContainEqual(PROXY);
      expect(envFrom).toEqual(cluster.spec.extraEnvFrom);
      expect(securityContext).toMatchObject({ runAsGroup: 8, readOnlyRootFilesystem: true });
      expect(volumeMounts).toContainEqual({ name: "ca", mountPath: "/ca" });
    }
  });

  it("has the members' spread and all their mounts only if it is one", () => {
    const rules = [pod.affinity?.podAntiAffinity, pod.topologySpreadConstraints];
    if (role === "a member") expect(containers[0]?.volumeMounts?.slice(2)).toEqual(cluster.spec.extraVolumeMounts);
    expect(rules).toEqual(role === "a member" ? [{}, []] : [undefined, undefined]);
  });

  it("has no name twice, and no mount without a volume", () => {
    const volumes = (pod.volumes ?? []).map(({ name }) => name).concat(role === "a member" ? "data" : []);
    for (const { env, volumeMounts = [] } of containers) {
      for (const names of [volumes, env?.map(({ name }) => name), volumeMounts.map(({ mountPath }) => mountPath)])
        expect(names).toEqual([...new Set(names)]);
      for (const { name } of volumeMounts) expect(volumes).toContain(name);
    }
  });
});
