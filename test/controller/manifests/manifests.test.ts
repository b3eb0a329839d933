import type { V1PodDisruptionBudget, V1Service, V1StatefulSet } from "@kubernetes/client-node";
import { describe, expect, it } from "vitest";
import { archiver } from "../../../src/controller/manifests/archiver.ts";
import { restoreJob } from "../../../src/controller/manifests/restore-job.ts";
import { desiredObjects, objectKey, podDisruptionBudget } from "../../../src/controller/manifests/desired-objects.ts";
import { memberLabels, selectorText } from "../../../src/controller/manifests/labels.ts";
import { statefulSet } from "../../../src/controller/manifests/stateful-set.ts";
import type { PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import { resource } from "../plan/resource.ts";

const STABLE = {
  "app.kubernetes.io/name": "synod",
  "app.kubernetes.io/instance": "demo",
  "app.kubernetes.io/component": "member",
};
const podOf = (spec: Partial<PaxosClusterSpec> = {}) => {
  const set = statefulSet(resource(spec), 3);
  const [container] = set.spec?.template.spec?.containers ?? [];
  if (set.spec?.template.spec === undefined || container === undefined)
    throw new Error("A StatefulSet has a container.");
  return { set: set.spec, template: set.spec.template, pod: set.spec.template.spec, container };
};

describe("the StatefulSet", () => {
  it("starts all pods at once, never replaces pods by itself, and keeps all volumes", () => {
    expect(podOf().set).toMatchObject({
      replicas: 3,
      podManagementPolicy: "Parallel",
      updateStrategy: { type: "OnDelete" },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain", whenScaled: "Retain" },
    });
  });

  it("complies with the restricted Pod Security Standard", () => {
    const { pod, container } = podOf();
    // Without a user id, so that the platform can choose one.
    expect(pod.securityContext).toEqual({
      runAsNonRoot: true,
      fsGroup: 65_532,
      seccompProfile: { type: "RuntimeDefault" },
    });
    expect(container.securityContext).toEqual({
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      runAsNonRoot: true,
      capabilities: { drop: ["ALL"] },
    });
    expect(pod.volumes?.every((volume) => volume.secret !== undefined)).toBe(true);
    expect([
      pod.hostNetwork,
      pod.hostPID,
      pod.hostIPC,
      container.securityContext?.privileged,
      container.ports?.[0]?.hostPort,
    ]).toEqual(Array(5).fill(undefined));
  });

  it("gives its pods no API server access and no environment variables of other Services", () => {
    expect(podOf().pod).toMatchObject({
      serviceAccountName: "demo-member",
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: 30,
    });
  });

  it("uses constant labels wherever labels are immutable", () => {
    for (const spec of [{}, { image: "synod:9", podLabels: { team: "a", "app.kubernetes.io/name": "other" } }]) {
      const { set, template } = podOf(spec);
      expect(set.selector.matchLabels).toEqual(STABLE);
      expect(set.volumeClaimTemplates?.[0]?.metadata?.labels).toEqual(STABLE);
      expect(template.metadata?.labels).toMatchObject(STABLE);
    }
    expect(podOf({ podLabels: { team: "a" } }).template.metadata?.labels).toMatchObject({ team: "a" });
  });

  it("passes the settings to the member's command line", () => {
    const { container } = podOf({
      timings: { heartbeatMs: 50, electionTimeoutMs: 400 },
      memory: { processMib: 1024, historyMinutes: 5 },
      logLevel: "debug",
    });
    expect(container.args?.join(" ")).toBe(
      "node --name $(POD_NAME) --data /var/lib/synod/data --listen [::]:7400 --key-dir /etc/synod/key --wait-for-directory 120 --heartbeat-ms 50 --election-timeout-ms 400 --memory-mib 1024 --history-minutes 5 --log-level debug --secure",
    );
    expect(podOf().container.args?.join(" ")).not.toMatch(/heartbeat|memory|history|log-level/);
  });

  it("passes the host names that the operator of the cluster allows", () => {
    const { env } = podOf({ security: { allowedHosts: ["kv.example.com", "synod.test"] } }).container;
    expect(env).toContainEqual({ name: "SYNOD_ALLOW_HOST", value: "kv.example.com,synod.test" });
  });

  it("passes the state version to hold in the environment", () => {
    const { env, args } = podOf({ holdStateVersion: 1 }).container;
    expect(env).toContainEqual({ name: "SYNOD_HOLD_STATE_VERSION", value: "1" });
    expect(args).toEqual(podOf().container.args);
    expect(podOf().container.env?.map(({ name }) => name)).toEqual(["POD_NAME", "SYNOD_KEY_DIR"]);
  });

  it("checks the event loop for liveness, and the ability to serve for readiness", () => {
    const { container } = podOf();
    expect(
      [container.startupProbe, container.livenessProbe, container.readinessProbe].map((probe) => probe?.httpGet?.path),
    ).toEqual(["/healthz", "/healthz", "/readyz"]);
  });

  it("applies the scheduling and pod settings of the resource, and changes its template for a restart", () => {
    const spec = {
      tolerations: [{ key: "k", operator: "Exists" }],
      nodeSelector: { disk: "ssd" },
      priorityClassName: "high",
      imagePullSecrets: [{ name: "pull" }],
      affinity: { nodeAffinity: {} },
      resources: { requests: { cpu: "1" } },
      imagePullPolicy: "Never" as const,
      podAnnotations: { a: "b" },
    };
    const { pod, container, template } = podOf(spec);
    const { resources, imagePullPolicy, podAnnotations, ...placed } = spec;
    expect(pod).toMatchObject(placed);
    expect(container).toMatchObject({ resources, imagePullPolicy });
    expect(template.metadata?.annotations).toMatchObject({ ...podAnnotations, "prometheus.io/scrape": "true" });
    expect(podOf({ restartedAt: "now" }).template).not.toEqual(podOf().template);
  });

  it("prefers other zones and then other nodes, unless the resource spreads the members itself", () => {
    const apart = (spec: Partial<PaxosClusterSpec>) => podOf(spec).pod.affinity?.podAntiAffinity;
    const labelSelector = { matchLabels: STABLE };
    expect(apart({ affinity: { nodeAffinity: {} } })).toEqual({
      preferredDuringSchedulingIgnoredDuringExecution: [
        { weight: 100, podAffinityTerm: { labelSelector, topologyKey: "topology.kubernetes.io/zone" } },
        { weight: 30, podAffinityTerm: { labelSelector, topologyKey: "kubernetes.io/hostname" } },
      ],
    });
    expect(apart({ affinity: { podAntiAffinity: {} } })).toEqual({});
    expect(apart({ topologySpreadConstraints: [] })).toBeUndefined();
  });

  it("keeps members and backups off Windows nodes", () => {
    const spec = { nodeSelector: { disk: "ssd" }, backup: { claimName: "backups" } };
    for (const pod of [podOf(spec).pod, archiver(resource(spec))?.spec?.template.spec])
      expect(pod?.nodeSelector).toEqual({ disk: "ssd", "kubernetes.io/os": "linux" });
  });

  it("spreads the members, unless the resource selects other pods", () => {
    const zones = { maxSkew: 1, topologyKey: "zone", whenUnsatisfiable: "DoNotSchedule" };
    const others = { ...zones, labelSelector: { matchLabels: { app: "shop" } } };
    expect(podOf({ topologySpreadConstraints: [zones, others] }).pod.topologySpreadConstraints).toEqual([
      { ...zones, labelSelector: { matchLabels: STABLE } },
      others,
    ]);
  });

  it("adds environment variables, volumes and security settings of the resource to its own", () => {
    const spec = {
      extraEnv: [{ name: "NODE_OPTIONS", value: "--report-on-fatalerror" }],
      extraEnvFrom: [{ secretRef: { name: "settings" } }],
      extraVolumes: [{ name: "ca", configMap: { name: "ca" } }],
      extraVolumeMounts: [{ name: "ca", mountPath: "/etc/ca" }],
      podSecurityContext: { fsGroup: 1_000 },
      securityContext: { seLinuxOptions: { level: "s0:c1,c2" } },
    };
    const [plain, extended] = [podOf(), podOf(spec)];
    expect(extended.container).toMatchObject({
      env: [...(plain.container.env ?? []), ...spec.extraEnv],
      envFrom: spec.extraEnvFrom,
      volumeMounts: [...(plain.container.volumeMounts ?? []), ...spec.extraVolumeMounts],
      securityContext: { ...plain.container.securityContext, ...spec.securityContext },
    });
    expect(extended.pod.volumes).toEqual([...(plain.pod.volumes ?? []), ...spec.extraVolumes]);
    expect(extended.pod.securityContext).toEqual({ ...plain.pod.securityContext, fsGroup: 1_000 });
  });

  it("stays out of service meshes, unless the resource says otherwise", () => {
    const injected = (spec: Partial<PaxosClusterSpec>): unknown[] => {
      const { labels, annotations } = podOf(spec).template.metadata ?? {};
      return [
        labels?.["sidecar.istio.io/inject"],
        labels?.["istio.io/dataplane-mode"],
        annotations?.["linkerd.io/inject"],
      ];
    };
    expect(injected({})).toEqual(["false", "none", "disabled"]);
    const podLabels = { "sidecar.istio.io/inject": "true", "istio.io/dataplane-mode": "ambient" };
    expect(injected({ podLabels, podAnnotations: { "linkerd.io/inject": "enabled" } })).toEqual([
      "true",
      "ambient",
      "enabled",
    ]);
  });

  it("requests the volumes that the resource describes", () => {
    const storage = { size: "5Gi", storageClassName: "fast" };
    expect(podOf({ storage }).set.volumeClaimTemplates?.[0]?.spec).toEqual({
      accessModes: ["ReadWriteOnce"],
      storageClassName: "fast",
      resources: { requests: { storage: "5Gi" } },
    });
  });
});

describe("every object", () => {
  const objects = desiredObjects(resource(), 3);

  it("is owned by its PaxosCluster", () => {
    for (const { metadata } of objects) {
      expect(metadata?.ownerReferences).toEqual([
        {
          apiVersion: "synod.dev/v1alpha1",
          kind: "PaxosCluster",
          name: "demo",
          uid: "cluster-uid",
          controller: true,
          blockOwnerDeletion: true,
        },
      ]);
      expect(metadata).toMatchObject({ namespace: "prod", labels: STABLE });
    }
  });

  it("has the common labels and annotations, but keeps those that synod needs", () => {
    const commonLabels = { team: "a", "app.kubernetes.io/name": "other" };
    const spec = { commonLabels, commonAnnotations: { owner: "b" } };
    for (const { metadata } of desiredObjects(resource(spec), 3)) {
      expect(metadata).toMatchObject({ labels: { ...STABLE, team: "a" }, annotations: { owner: "b" } });
      expect(metadata?.annotations).toHaveProperty(["synod.dev/desired"]);
    }
    const { template, set } = podOf(spec);
    expect(template.metadata).toMatchObject({ labels: { ...STABLE, team: "a" }, annotations: { owner: "b" } });
    // Claim templates cannot be changed, and the claims outlive the cluster.
    expect(set.volumeClaimTemplates?.[0]?.metadata?.labels).not.toHaveProperty("team");
  });

  it("contains no version, so that an upgrade of the controller changes nothing", () => {
    expect(JSON.stringify(objects.map(({ metadata }) => metadata))).not.toMatch(/version"|chart/);
  });

  it("has a unique kind and name", () => {
    expect(new Set(objects.map(objectKey)).size).toBe(objects.length);
  });
});

describe("the Services", () => {
  const service = (name: string): V1Service["spec"] =>
    (desiredObjects(resource(), 3).find((object) => objectKey(object) === `Service/${name}`) as V1Service).spec;

  it("publish every member in DNS, ready or not, with SRV records", () => {
    expect(service("demo-members")).toMatchObject({
      clusterIP: "None",
      publishNotReadyAddresses: true,
      selector: STABLE,
      ports: [{ name: "synod", port: 7_400 }],
    });
  });

  it("direct clients to ready members and to the leader", () => {
    expect(service("demo")).toMatchObject({ type: "ClusterIP", selector: STABLE });
    expect(service("demo")?.publishNotReadyAddresses).toBeUndefined();
    expect(service("demo-leader")?.selector).toEqual({ ...STABLE, "synod.dev/role": "leader" });
  });
});

describe("the disruption budget", () => {
  it.each([
    [1, null],
    [2, null],
    [3, 1],
    [4, 1],
    [5, 2],
    [6, 2],
    [7, 3],
    [8, 3],
    [9, 4],
  ])("of %i members allows %s to be unavailable", (members, spare) => {
    const budget: V1PodDisruptionBudget | null = podDisruptionBudget(resource(), members);
    expect(budget?.spec?.maxUnavailable ?? null).toBe(spare);
    if (budget !== null)
      expect(budget.spec).toMatchObject({
        selector: { matchLabels: memberLabels("demo") },
        unhealthyPodEvictionPolicy: "AlwaysAllow",
      });
  });

  it("counts all pods while the cluster scales down", () => {
    const kinds = (replicas: number) => desiredObjects(resource({ replicas: 1 }), replicas).map(({ kind }) => kind);
    expect(kinds(3)).toContain("PodDisruptionBudget");
    expect(kinds(1)).not.toContain("PodDisruptionBudget");
  });
});

describe("the archiver", () => {
  const backup = { claimName: "backups" };
  const archiverPod = (spec: Partial<PaxosClusterSpec> = {}) => archiver(resource({ backup, ...spec }))?.spec?.template;

  it("exists only with spec.backup, and gets its retention", () => {
    expect(archiver(resource())).toBeNull();
    const [container] = archiverPod({ backup: { ...backup, retention: "36h" } })?.spec?.containers ?? [];
    expect(container?.args?.slice(-2)).toEqual(["--retention", "36h"]);
  });

  it("draws the restore of another cluster to the node that has its claim", () => {
    const other = { ...resource(), metadata: { ...resource().metadata, name: "copy" } };
    const { podAffinity } = restoreJob(other, backup, false).spec?.template.spec?.affinity ?? {};
    const [{ podAffinityTerm } = {}] = podAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
    expect(podAffinityTerm?.topologyKey).toBe("kubernetes.io/hostname");
    const wanted = podAffinityTerm?.labelSelector?.matchLabels ?? {};
    expect(archiverPod()?.metadata?.labels).toMatchObject(wanted);
    expect(archiverPod({ backup: { claimName: "other" } })?.metadata?.labels).not.toMatchObject(wanted);
  });

  it("writes to the cluster's directory on the volume, as a pod that no Service or StatefulSet selects", () => {
    const pod = archiverPod({ resources: { limits: { memory: "512Mi" } } });
    expect(pod?.metadata?.labels).not.toMatchObject(memberLabels("demo"));
    expect(pod?.spec?.volumes).toContainEqual({
      name: "synod-backups",
      persistentVolumeClaim: { claimName: "backups" },
    });
    expect(pod?.spec?.containers[0]).toMatchObject({
      args: ["backup", "run", "/var/lib/synod-backups/demo"],
      resources: { limits: { memory: "672Mi" } },
    });
  });

  it.each(["Accept", "Require"] as const)("has a token instead of the cluster key with %s", (clients) => {
    const pod = archiverPod({ security: { clients } })?.spec;
    expect(pod?.serviceAccountName).toBe("demo-backup");
    expect(pod?.volumes?.map(({ name }) => name)).toEqual(["synod", "synod-scratch", "synod-backups"]);
    expect(pod?.containers[0]?.args).not.toContain("--key-dir");
  });

  it("writes to the cluster's directory in a bucket, with credentials that stay in their Secret", () => {
    const s3 = {
      bucket: "all",
      prefix: "eu/",
      endpoint: "https://s3.test",
      credentialsSecret: "s3",
      caConfigMap: "ca",
    };
    const pod = archiverPod({ backup: { s3 } })?.spec;
    expect(pod?.containers[0]?.args).toContain(`s3://all/eu/${resource().metadata.namespace}/demo`);
    expect(pod?.containers[0]?.env).toEqual(
      expect.arrayContaining([
        { name: "AWS_ENDPOINT_URL_S3", value: "https://s3.test" },
        { name: "AWS_EC2_METADATA_DISABLED", value: "true" },
        { name: "SYNOD_BUCKET_CREDENTIALS", value: pod?.containers[0]?.volumeMounts?.at(-1)?.mountPath },
      ]),
    );
    const sources = [{ secret: { name: "s3" } }, { configMap: { name: "ca", items: [{ path: "ca.crt" }] } }];
    expect(pod?.volumes?.at(-1)).toMatchObject({ projected: { sources } });
    expect(pod?.volumes?.filter((volume) => "persistentVolumeClaim" in volume)).toEqual([]);
  });

  it("leaves a dead node within seconds, even if the members tolerate everything", () => {
    expect(archiverPod({ tolerations: [{ operator: "Exists" }] })?.spec?.tolerations).toMatchObject([
      { key: "node.kubernetes.io/unreachable", tolerationSeconds: 5 },
      { key: "node.kubernetes.io/not-ready", tolerationSeconds: 5 },
      { operator: "Exists" },
    ]);
  });
});

describe("the selector", () => {
  it("has the format of kubectl", () => {
    expect(selectorText("demo")).toBe(
      "app.kubernetes.io/name=synod,app.kubernetes.io/instance=demo,app.kubernetes.io/component=member",
    );
  });

  it("matches the StatefulSet's selector", () => {
    const set: V1StatefulSet = statefulSet(resource(), 3);
    expect(
      Object.entries(set.spec?.selector.matchLabels ?? {})
        .map((pair) => pair.join("="))
        .join(","),
    ).toBe(selectorText("demo"));
  });
});

describe("members and the archiver", () => {
  const backup = { claimName: "backups" };

  it.each([
    [{}, { cpu: "100m", memory: "256Mi" }],
    [{ resources: { limits: { memory: "200Mi" } } }, { cpu: "100m" }],
    [{ resources: { requests: { cpu: "0" } } }, { cpu: "0", memory: "256Mi" }],
  ])("with %j request %j", (spec, requests) => {
    const cluster = resource({ ...spec, backup });
    for (const owner of [statefulSet(cluster, 3), archiver(cluster)])
      expect(owner?.spec?.template.spec?.containers[0]?.resources?.requests).toEqual(requests);
  });
});
