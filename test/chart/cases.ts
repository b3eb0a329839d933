import { VERSION } from "../../src/server/process/version.ts";
import { byKind, clusterOf, type Manifest, type Rendering } from "./helm.ts";

/** A feature that users want from the chart, the values that enable it, and the expected output. */
export interface Case extends Pick<Rendering, "values" | "release" | "namespace"> {
  readonly name: string;
  /** For each part of the result, what all of its objects must contain. */
  readonly gives: Readonly<Partial<Record<Part, object>>>;
}

/** The PaxosCluster's spec; the pod templates of the controller, or of the test; or objects of a kind. */
type Part = "cluster" | "controller" | "tests" | "Deployment" | "PodMonitor" | "ServiceMonitor" | "ConfigMap" | "Role";

export function partOf(part: string, objects: readonly Manifest[]): readonly object[] {
  if (part === "cluster") return [clusterOf(objects)["spec"] as object];
  if (part === "controller") return byKind(objects, "Deployment").map(({ spec }) => spec.template as object);
  return byKind(objects, part === "tests" ? "Pod" : part);
}

const image = (name: string): object => ({ spec: { containers: [{ image: name }] } });
const env = (...names: readonly object[]): object => ({ spec: { containers: [{ env: names }] } });
const POD_NAMESPACE = { name: "POD_NAMESPACE" };
const DIGEST = `sha256:${"a".repeat(64)}`;
const CA = {
  extraEnv: [{ name: "NODE_EXTRA_CA_CERTS", value: "/etc/company/ca.pem" }],
  extraVolumes: [{ name: "company", configMap: { name: "{{ .Release.Name }}-company" } }],
  extraVolumeMounts: [{ name: "company", mountPath: "/etc/company", readOnly: true }],
};
const MONITORING = { namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "monitoring" } } };

export const CASES: readonly Case[] = [
  {
    name: "volumes without a storage class",
    values: { cluster: { storage: { storageClassName: "" } } },
    gives: { cluster: { storage: { storageClassName: "" } } },
  },
  {
    name: "no pod on a Windows node",
    values: { controller: { nodeSelector: { role: "batch" } } },
    gives: {
      controller: { spec: { nodeSelector: { "kubernetes.io/os": "linux" } } },
      tests: { spec: { nodeSelector: { "kubernetes.io/os": "linux", role: "batch" } } },
    },
  },
  {
    name: "a stopped cluster",
    values: { cluster: { replicas: 0 } },
    gives: { cluster: { replicas: 0 } },
  },
  {
    name: "a tag of digits, and a large quota",
    values: {
      image: { tag: "58467965" },
      cluster: { security: { access: [{ namespace: "a", may: "read", maxBytes: 5e9 }] } },
    },
    gives: { cluster: { image: "synod:58467965", security: { access: [{ maxBytes: 5e9 }] } } },
  },
  {
    name: "a cluster that goes on after it was paused with kubectl",
    values: { cluster: { paused: false } },
    gives: { cluster: { paused: false } },
  },
  {
    name: "all images from a mirror, for all charts of the release",
    values: { global: { imageRegistry: "mirror.example.com/hub" } },
    gives: {
      controller: image(`mirror.example.com/hub/synod:${VERSION}`),
      tests: image(`mirror.example.com/hub/synod:${VERSION}`),
      cluster: { image: `mirror.example.com/hub/synod:${VERSION}` },
    },
  },
  {
    name: "images from a registry of one's own",
    values: { image: { registry: "localhost:5000", tag: "dev" } },
    gives: { controller: image("localhost:5000/synod:dev"), cluster: { image: "localhost:5000/synod:dev" } },
  },
  {
    name: "the registry in the repository, as it is usual elsewhere, also with a mirror for the other charts",
    values: { global: { imageRegistry: "mirror.example.com" }, image: { repository: "ghcr.io/shop/synod" } },
    gives: { controller: image(`ghcr.io/shop/synod:${VERSION}`), cluster: { image: `ghcr.io/shop/synod:${VERSION}` } },
  },
  {
    name: "an image that cannot change, by its digest",
    values: { image: { registry: "registry.example.com", digest: DIGEST } },
    gives: { tests: image(`registry.example.com/synod@${DIGEST}`) },
  },
  {
    name: "Secrets for a private registry, as names or as objects",
    values: {
      global: { imagePullSecrets: ["shared", { name: "own" }] },
      imagePullSecrets: [{ name: "own" }, { name: "{{ .Release.Name }}-pull" }],
    },
    gives: {
      controller: { spec: { imagePullSecrets: [{ name: "shared" }, { name: "own" }, { name: "synod-pull" }] } },
      tests: { spec: { imagePullSecrets: [{ name: "shared" }, { name: "own" }, { name: "synod-pull" }] } },
      cluster: { imagePullSecrets: [{ name: "shared" }, { name: "own" }, { name: "synod-pull" }] },
    },
  },
  {
    name: "a backup to a bucket",
    values: { cluster: { backup: { s3: { bucket: "backups", credentialsSecret: "s3" } } } },
    gives: { cluster: { backup: { s3: { bucket: "backups", credentialsSecret: "s3" } } } },
  },
  {
    name: "a restore to a revision of a restored cluster",
    values: { cluster: { restoreFrom: { claimName: "backups", revision: 1_798_603_200_000_007 } } },
    gives: { cluster: { restoreFrom: { claimName: "backups", revision: 1_798_603_200_000_007 } } },
  },
  {
    name: "a backup to a volume",
    values: { cluster: { backup: { claimName: "backups" } } },
    gives: { cluster: { backup: { claimName: "backups" } } },
  },
  {
    name: "a label for the costs on everything, as a policy may demand",
    values: { commonLabels: { "example.com/cost-center": "4711", "app.kubernetes.io/part-of": "shop" } },
    gives: {
      Deployment: { metadata: { labels: { "example.com/cost-center": "4711", "app.kubernetes.io/part-of": "shop" } } },
      Role: { metadata: { labels: { "example.com/cost-center": "4711" } } },
      controller: { metadata: { labels: { "example.com/cost-center": "4711" } } },
      tests: { metadata: { labels: { "example.com/cost-center": "4711" } } },
      cluster: { commonLabels: { "example.com/cost-center": "4711" } },
    },
  },
  {
    name: "an annotation with the owner on everything",
    values: { commonAnnotations: { owner: "shop@example.com" } },
    gives: {
      ConfigMap: { metadata: { annotations: { owner: "shop@example.com" } } },
      tests: { metadata: { annotations: { owner: "shop@example.com" } } },
      cluster: { commonAnnotations: { owner: "shop@example.com" } },
    },
  },
  {
    name: "a restart of the controller by Reloader",
    values: { controller: { annotations: { "reloader.stakater.com/auto": "true" } } },
    gives: { Deployment: { metadata: { annotations: { "reloader.stakater.com/auto": "true" } } } },
  },
  {
    name: "a company's certificate authority for the controller and the members",
    values: { controller: CA, cluster: CA },
    gives: {
      controller: {
        spec: {
          volumes: [{ name: "company", configMap: { name: "synod-company" } }],
          containers: [{ volumeMounts: CA.extraVolumeMounts, env: [POD_NAMESPACE, ...CA.extraEnv] }],
        },
      },
      cluster: { ...CA, extraVolumes: [{ name: "company", configMap: { name: "synod-company" } }] },
    },
  },
  {
    name: "a proxy in the environment of the controller, without losing its own variables",
    values: { controller: { extraEnv: [{ name: "HTTPS_PROXY", value: "http://proxy.example.com:3128" }] } },
    gives: { controller: env(POD_NAMESPACE, { name: "HTTPS_PROXY", value: "http://proxy.example.com:3128" }) },
  },
  {
    name: "environment variables from a Secret of the parent chart",
    values: {
      controller: { extraEnvFrom: [{ secretRef: { name: "{{ .Release.Name }}-env" } }] },
      cluster: { extraEnvFrom: [{ secretRef: { name: "{{ .Release.Name }}-env" }, prefix: "SHOP_" }] },
    },
    gives: {
      controller: { spec: { containers: [{ envFrom: [{ secretRef: { name: "synod-env" } }] }] } },
      cluster: { extraEnvFrom: [{ secretRef: { name: "synod-env" }, prefix: "SHOP_" }] },
    },
  },
  {
    name: "options for Node.js in the members",
    values: { cluster: { extraEnv: [{ name: "NODE_OPTIONS", value: "--report-on-fatalerror" }] } },
    gives: { cluster: { extraEnv: [{ name: "NODE_OPTIONS", value: "--report-on-fatalerror" }] } },
  },
  {
    name: "a scratch directory in the members, for heap snapshots",
    values: {
      cluster: {
        extraVolumes: [{ name: "scratch", emptyDir: { sizeLimit: "1Gi" } }],
        extraVolumeMounts: [{ name: "scratch", mountPath: "/scratch" }],
      },
    },
    gives: { cluster: { extraVolumes: [{ name: "scratch", emptyDir: { sizeLimit: "1Gi" } }] } },
  },
  {
    name: "members and controller with user ids of one's own",
    values: {
      podSecurityContext: { runAsUser: 1000, runAsGroup: 1000 },
      cluster: { podSecurityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 } },
    },
    gives: {
      controller: { spec: { securityContext: { runAsNonRoot: true, runAsUser: 1000 } } },
      tests: { spec: { securityContext: { runAsNonRoot: true, runAsUser: 1000 } } },
      cluster: { podSecurityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 } },
    },
  },
  {
    name: "an AppArmor profile for the members",
    values: { cluster: { securityContext: { appArmorProfile: { type: "RuntimeDefault" } } } },
    gives: { cluster: { securityContext: { appArmorProfile: { type: "RuntimeDefault" } } } },
  },
  {
    name: "a test that ends in a namespace with a service mesh",
    values: {},
    gives: {
      tests: {
        metadata: {
          labels: { "sidecar.istio.io/inject": "false", "istio.io/dataplane-mode": "none" },
          annotations: { "linkerd.io/inject": "disabled" },
        },
      },
    },
  },
  {
    name: "a controller and members inside the mesh",
    values: {
      controller: { podLabels: { "sidecar.istio.io/inject": "true" } },
      cluster: { podLabels: { "sidecar.istio.io/inject": "true" }, networkPolicy: { enabled: false } },
    },
    gives: {
      controller: { metadata: { labels: { "sidecar.istio.io/inject": "true" } } },
      tests: { metadata: { labels: { "sidecar.istio.io/inject": "false" } } },
      cluster: { podLabels: { "sidecar.istio.io/inject": "true" }, networkPolicy: { enabled: false } },
    },
  },
  {
    name: "everything on nodes for infrastructure",
    values: {
      controller: { nodeSelector: { role: "infra" }, tolerations: [{ key: "infra", operator: "Exists" }] },
      cluster: { nodeSelector: { role: "infra" }, tolerations: [{ key: "infra", operator: "Exists" }] },
    },
    gives: {
      controller: { spec: { nodeSelector: { role: "infra" }, tolerations: [{ key: "infra" }] } },
      tests: { spec: { nodeSelector: { role: "infra" }, tolerations: [{ key: "infra" }] } },
      cluster: { nodeSelector: { role: "infra" }, tolerations: [{ key: "infra" }] },
    },
  },
  {
    name: "two controllers on different nodes, for all namespaces",
    values: {
      controller: {
        replicas: 2,
        clusterWide: true,
        topologySpreadConstraints: [
          { maxSkew: 1, topologyKey: "kubernetes.io/hostname", whenUnsatisfiable: "DoNotSchedule" },
        ],
      },
    },
    gives: {
      Deployment: { spec: { replicas: 2 } },
      controller: {
        spec: {
          topologySpreadConstraints: [
            { labelSelector: { matchLabels: { "app.kubernetes.io/component": "controller" } } },
          ],
        },
      },
    },
  },
  {
    name: "never two members on one node",
    values: {
      cluster: {
        affinity: {
          podAntiAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: [
              {
                topologyKey: "kubernetes.io/hostname",
                labelSelector: { matchLabels: { "app.kubernetes.io/component": "member" } },
              },
            ],
          },
        },
      },
    },
    gives: { cluster: { affinity: { podAntiAffinity: {} } } },
  },
  {
    name: "one member in each of five zones",
    values: {
      cluster: {
        replicas: 5,
        topologySpreadConstraints: [
          {
            maxSkew: 1,
            topologyKey: "topology.kubernetes.io/zone",
            whenUnsatisfiable: "DoNotSchedule",
          },
        ],
      },
    },
    gives: { cluster: { replicas: 5, topologySpreadConstraints: [{ topologyKey: "topology.kubernetes.io/zone" }] } },
  },
  {
    name: "members that are evicted last",
    values: {
      cluster: { priorityClassName: "system-cluster-critical" },
      controller: { allow: ["priorityClassName.system"] },
    },
    gives: { cluster: { priorityClassName: "system-cluster-critical" } },
  },
  {
    name: "members with guaranteed resources, as GKE Autopilot makes them",
    values: {
      cluster: { resources: { requests: { cpu: "500m", memory: "1Gi" }, limits: { cpu: "500m", memory: "1Gi" } } },
    },
    gives: {
      cluster: { resources: { requests: { cpu: "500m", memory: "1Gi" }, limits: { cpu: "500m", memory: "1Gi" } } },
    },
  },
  {
    name: "a CPU limit for every pod, as a ResourceQuota can demand",
    values: {
      controller: { resources: { limits: { cpu: "1" } } },
      tests: { resources: { limits: { cpu: "1" } } },
      cluster: { resources: { limits: { cpu: "2" } } },
    },
    gives: {
      controller: { spec: { containers: [{ resources: { limits: { cpu: "1", memory: "384Mi" } } }] } },
      tests: { spec: { containers: [{ resources: { limits: { cpu: "1", memory: "256Mi" } } }] } },
      cluster: { resources: { limits: { cpu: "2", memory: "512Mi" } } },
    },
  },
  {
    name: "no memory limit for the controller, by removing the default",
    values: { controller: { resources: { limits: null } } },
    gives: { controller: { spec: { containers: [{ resources: { requests: { cpu: "50m", memory: "128Mi" } } }] } } },
  },
  {
    name: "large volumes on fast disks that disappear with the cluster",
    values: { cluster: { storage: { size: "20Gi", storageClassName: "fast", whenDeleted: "Delete" } } },
    gives: { cluster: { storage: { size: "20Gi", storageClassName: "fast", whenDeleted: "Delete" } } },
  },
  {
    name: "one member, for a test",
    values: { cluster: { replicas: 1, storage: { size: "64Mi" } } },
    gives: { cluster: { replicas: 1, storage: { size: "64Mi" } } },
  },
  {
    name: "clients in another namespace",
    values: { cluster: { networkPolicy: { clients: [{ podSelector: {} }, MONITORING] } } },
    gives: { cluster: { networkPolicy: { clients: [{ podSelector: {} }, MONITORING] } } },
  },
  {
    name: "metrics for an agent that is not Prometheus",
    values: { cluster: { networkPolicy: { monitoring: [MONITORING] } } },
    gives: { cluster: { networkPolicy: { monitoring: [MONITORING] } } },
  },
  {
    name: "an Ingress in front of the members",
    values: { cluster: { security: { allowedHosts: ["kv.example.com"] } } },
    gives: { cluster: { security: { allowedHosts: ["kv.example.com"] } } },
  },
  {
    name: "PodMonitors that the kube-prometheus-stack finds, together with a common label of the same name",
    values: {
      commonLabels: { release: "shop" },
      metrics: { podMonitor: { enabled: true, labels: { release: "prometheus" } } },
    },
    gives: { PodMonitor: { metadata: { labels: { release: "prometheus" } } } },
  },
  {
    name: "ServiceMonitors instead",
    values: { metrics: { serviceMonitor: { enabled: true, interval: "30s" }, scrapeAnnotations: false } },
    gives: {
      ServiceMonitor: { spec: { endpoints: [{ interval: "30s" }] } },
      cluster: { podAnnotations: { "prometheus.io/scrape": "false" } },
    },
  },
  {
    name: "dashboards in a folder of Grafana",
    values: { cluster: { enabled: false }, dashboards: { annotations: { grafana_folder: "Databases" } } },
    gives: { ConfigMap: { metadata: { annotations: { grafana_folder: "Databases" } } } },
  },
  {
    name: "RBAC and the ServiceAccount from somebody who may create them",
    values: { rbac: { create: false }, serviceAccount: { create: false, name: "synod-operator" } },
    gives: { controller: { spec: { serviceAccountName: "synod-operator" } } },
  },
  {
    name: "a slow network between the members",
    values: { cluster: { timings: { heartbeatMs: 250, electionTimeoutMs: 1500 } } },
    gives: { cluster: { timings: { heartbeatMs: 250, electionTimeoutMs: 1500 } } },
  },
  {
    name: "detailed logs",
    values: { controller: { logLevel: "debug" }, cluster: { logLevel: "trace" } },
    gives: { cluster: { logLevel: "trace" } },
  },
  {
    name: "a release and a namespace whose names look like numbers",
    values: { cluster: { name: "kv" } },
    release: "2024",
    namespace: "1e3",
    gives: {
      Deployment: {
        metadata: { name: "2024-synod-controller", namespace: "1e3", labels: { "app.kubernetes.io/instance": "2024" } },
      },
      controller: { metadata: { labels: { "app.kubernetes.io/instance": "2024" } } },
    },
  },
  {
    name: "an upgrade with --reuse-values from a release that lacked these values",
    values: {
      ...{ enabled: null, commonLabels: null, commonAnnotations: null, tests: null },
      global: { imageRegistry: null, imagePullSecrets: null },
      image: { registry: null },
      controller: {
        ...{ annotations: null, extraEnv: null, extraEnvFrom: null, extraVolumes: null, extraVolumeMounts: null },
      },
      cluster: {
        ...{ extraEnv: null, extraEnvFrom: null, extraVolumes: null, extraVolumeMounts: null },
        ...{ podSecurityContext: null, securityContext: null },
      },
    },
    gives: {
      controller: image(`synod:${VERSION}`),
      tests: image(`synod:${VERSION}`),
      cluster: { image: `synod:${VERSION}` },
    },
  },
];
