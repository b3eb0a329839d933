import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { statefulSet } from "../../src/controller/manifests/stateful-set.ts";
import { plan } from "../../src/controller/plan/plan.ts";
import { type Answer, clusterOf, type Manifest, only, render } from "../chart/helm.ts";
import { kubectl } from "../chart/kubectl.ts";
import { partOf, CASES } from "../chart/cases.ts";
import { observe } from "../controller/plan/observation.ts";
import { resource } from "../controller/plan/resource.ts";

const SUFFIX = randomBytes(4).toString("hex");
const NAMESPACE = `synod-chart-${SUFFIX}`;
/** The test uses a copy of the CRD in a group of its own, because the real CRD is shared by the whole cluster. */
const GROUP = `chart-${SUFFIX}.synod.dev`;
const PLURAL = `paxosclusters.${GROUP}`;

/** Enough for three kubectl calls that each take their full timeout. */
const HOOK_MS = 100_000;

function copyOfCrd(): object {
  const crd = only(render(), "CustomResourceDefinition");
  return {
    ...crd,
    metadata: { name: PLURAL },
    spec: { ...crd["spec"], group: GROUP, names: { ...crd["spec"].names, shortNames: [] } },
  };
}

function cluster(name: string, spec: object): object {
  return {
    apiVersion: `${GROUP}/v1alpha1`,
    kind: "PaxosCluster",
    metadata: { name, namespace: NAMESPACE },
    spec: { image: "synod:dev", ...spec },
  };
}

function must({ ok, output, errors }: Answer): string {
  if (!ok) throw new Error(errors);
  return output;
}

/** `--force-conflicts` because somebody else may have created the CRD. */
const applyDry = (object: object): Answer =>
  kubectl(["apply", "--server-side", "--force-conflicts", "--dry-run=server", "--validate=strict", "-f", "-"], object);

const applyAllDry = (items: readonly Manifest[]): Answer => applyDry({ apiVersion: "v1", kind: "List", items });

describe("a real API server", () => {
  beforeAll(() => {
    const labels = {
      "pod-security.kubernetes.io/enforce": "restricted",
      "pod-security.kubernetes.io/warn": "restricted",
    };
    must(
      kubectl(["create", "-f", "-"], { apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE, labels } }),
    );
    must(kubectl(["create", "-f", "-"], copyOfCrd()));
    must(kubectl(["wait", "--for=condition=Established", `crd/${PLURAL}`, "--timeout=30s"]));
  }, HOOK_MS);

  afterAll(() => {
    kubectl(["delete", "crd", PLURAL]);
    kubectl(["delete", "namespace", NAMESPACE, "--wait=false"]);
  }, HOOK_MS);

  describe("accepts everything that the chart renders, without warnings", () => {
    it.each([
      ["the defaults", {}],
      ["a controller for all namespaces", { controller: { clusterWide: true } }],
      ["the operator only", { cluster: { enabled: false } }],
      ["long names", { fullnameOverride: "x".repeat(40), imagePullSecrets: [{ name: "registry" }] }],
    ])("%s", (_mode, values) => {
      const items = render({ values, namespace: NAMESPACE });
      expect(applyAllDry(items)).toMatchObject({ ok: true, errors: "" });
    });

    it("everything that people want from it", () => {
      const items = CASES.flatMap(({ values = {}, release = "synod" }) => {
        const objects = render({ values, release, namespace: NAMESPACE });
        // The cluster may lack the Prometheus operator. The CRD is tested above.
        return objects.filter(({ apiVersion }) => !/^(monitoring.coreos.com|apiextensions.k8s.io)/.test(apiVersion));
      });
      expect(items.length).toBeGreaterThan(CASES.length);
      // One call for all of them, because kubectl takes longer to start than the API server to answer.
      expect(applyAllDry(items)).toMatchObject({ ok: true, errors: "" });
    });

    it("the PaxosCluster with every value set", () => {
      const { commonLabels, commonAnnotations, ...own } = EVERYTHING;
      const { spec } = clusterOf(render({ values: { commonLabels, commonAnnotations, cluster: own } }));
      expect(applyDry(cluster("demo", spec as object))).toMatchObject({ ok: true, errors: "" });
    });
  });

  describe("keeps the webhook of a service mesh away from synod's pods", () => {
    const name = `sidecars-${SUFFIX}.synod.dev`;
    /** Selects pods as Istio's webhook does. Nobody answers it, so the API server refuses every pod that it selects. */
    const webhook = {
      name,
      admissionReviewVersions: ["v1"],
      sideEffects: "None",
      timeoutSeconds: 1,
      failurePolicy: "Fail",
      clientConfig: { url: "https://127.0.0.1:1/inject" },
      rules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"] }],
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": NAMESPACE } },
      objectSelector: { matchExpressions: [{ key: "sidecar.istio.io/inject", operator: "NotIn", values: ["false"] }] },
    };
    beforeAll(() => {
      const kind = "MutatingWebhookConfiguration";
      const configuration = { apiVersion: "admissionregistration.k8s.io/v1", kind, metadata: { name } };
      must(kubectl(["create", "-f", "-"], { ...configuration, webhooks: [webhook] }));
    });
    afterAll(() => void kubectl(["delete", "mutatingwebhookconfiguration", name]));

    it("by the labels of the controller, the test and the members", () => {
      const objects = render({ namespace: NAMESPACE });
      const { apiVersion, kind, spec } = only(objects, "Pod", "synod-test");
      const create = (labels: object = {}): Answer => {
        const pod = { apiVersion, kind, metadata: { name: "tried", namespace: NAMESPACE, labels }, spec };
        return kubectl(["create", "--dry-run=server", "-f", "-"], pod);
      };
      // The webhook takes effect a moment after its creation.
      for (let attempt = 0; create().ok; attempt++) expect(attempt).toBeLessThan(50);
      expect(create().errors).toContain(name);
      const members = statefulSet(resource(), 3).spec?.template ?? {};
      const templates = [members, ...partOf("controller", objects), ...partOf("tests", objects)] as Manifest[];
      expect(templates.length).toBe(3);
      for (const { metadata } of templates) expect(create(metadata.labels)).toMatchObject({ ok: true, errors: "" });
    });
  });

  describe("sets defaults", () => {
    it("for a cluster that sets only its image", () => {
      const made = JSON.parse(
        must(kubectl(["create", "--dry-run=server", "-o", "json", "-f", "-"], cluster("demo", {}))),
      ) as Manifest;
      expect(made["spec"]).toEqual({
        replicas: 3,
        image: "synod:dev",
        imagePullPolicy: "IfNotPresent",
        paused: false,
        logLevel: "info",
        storage: { size: "1Gi", whenScaled: "Retain", whenDeleted: "Retain" },
        networkPolicy: { enabled: true },
      });
    });
  });

  describe("refuses invalid clusters and says why", () => {
    it.each<[string, string, object, RegExp]>([
      ["a negative size", "demo", { replicas: -1 }, /spec\.replicas.*greater than or equal to 0/],
      ["ten members", "demo", { replicas: 10 }, /spec\.replicas.*less than or equal to 9/],
      ["a long name", "a".repeat(53), {}, /at most 52/],
      ["a name that begins with a digit", "9lives", {}, /start with a letter/],
      ["a name with a dot", "a.b", {}, /lower-case letters, digits and dashes/],
      ["a name that collides with a Service", "demo-leader", {}, /Service of another cluster/],
      ["an image without a name", "demo", { image: "" }, /spec\.image/],
      ["an image with a space", "demo", { image: "a b" }, /spec\.image/],
      ["an image that ends with a line break", "demo", { image: "a\n" }, /spec\.image/],
      ["a misspelt field", "demo", { replica: 3 }, /unknown field "spec.replica"/],
      [
        "a misspelt field of a pod",
        "demo",
        { tolerations: [{ kee: "a" }] },
        /unknown field "spec.tolerations\[0\].kee"/,
      ],
      ["an invalid size", "demo", { storage: { size: "much" } }, /storage\.size must be a quantity/],
      ["a volume that is too small", "demo", { storage: { size: "32Mi" } }, /at least 64Mi/],
      ["an unknown volume policy", "demo", { storage: { whenScaled: "Keep" } }, /spec\.storage\.whenScaled/],
      [
        "an election timeout below three heartbeats",
        "demo",
        { timings: { heartbeatMs: 100, electionTimeoutMs: 299 } },
        /at least three times heartbeatMs/,
      ],
      [
        "a heartbeat too slow for the default timeout",
        "demo",
        { timings: { heartbeatMs: 134 } },
        /at least three times heartbeatMs/,
      ],
      [
        "a timeout too short for the default heartbeat",
        "demo",
        { timings: { electionTimeoutMs: 239 } },
        /at least three times heartbeatMs/,
      ],
      [
        "pod labels that selectors use",
        "demo",
        { podLabels: { "app.kubernetes.io/name": "x" } },
        /podLabels must not contain/,
      ],
      [
        "pod labels that the controller uses",
        "demo",
        { podLabels: { "synod.dev/role": "leader" } },
        /podLabels must not contain/,
      ],
      ["an invalid label key", "demo", { podLabels: { "a b": "c" } }, /a label key must have/],
      ["an invalid label prefix", "demo", { podLabels: { "A.b/c": "c" } }, /a label key must have/],
      ["a label key that is too long", "demo", { podLabels: { ["a".repeat(64)]: "c" } }, /a label key must have/],
      ["an invalid label value", "demo", { podLabels: { team: "a b" } }, /spec\.podLabels\.team/],
      ["an invalid domain", "demo", { clusterDomain: "Cluster Local" }, /spec\.clusterDomain/],
      ["an unknown log level", "demo", { logLevel: "loud" }, /spec\.logLevel/],
      ["common labels that selectors use", "demo", { commonLabels: { "app.kubernetes.io/name": "x" } }, /commonLabels/],
      ["a variable that the controller sets", "demo", { extraEnv: [{ name: "POD_NAME", value: "x" }] }, /POD_NAME/],
      ["a variable twice", "demo", { extraEnv: [{ name: "A" }, { name: "A" }] }, /Duplicate value/],
      ["a misspelt source of a variable", "demo", { extraEnv: [{ name: "A", from: {} }] }, /unknown field.*from/],
      [
        "a volume in place of the data",
        "demo",
        { extraVolumes: [{ name: "data", emptyDir: {} }] },
        /named data or key/,
      ],
      [
        "a mount that hides the data",
        "demo",
        { extraVolumeMounts: [{ name: "a", mountPath: "/var/lib/synod/data" }] },
        /must not cover/,
      ],
      ["a misspelt security setting", "demo", { podSecurityContext: { runAsuser: 1 } }, /unknown field.*runAsuser/],
      ["a rule for nobody", "demo", { security: { access: [{ may: "read" }] } }, /a rule needs either/],
      [
        "a backup of a prefix",
        "demo",
        { security: { access: [{ namespace: "a", prefix: "a", may: "backup" }] } },
        /cannot have a prefix/,
      ],
      ["duplicate pull secrets", "demo", { imagePullSecrets: [{ name: "a" }, { name: "a" }] }, /Duplicate value/],
    ])("%s", (_what, name, spec, message) => {
      const { ok, errors } = kubectl(
        ["create", "--dry-run=server", "--validate=strict", "-f", "-"],
        cluster(name, spec),
      );
      expect(errors).toMatch(message);
      expect(ok).toBe(false);
    });

    it.each<[string, string, object]>([
      ["the longest name", "a".repeat(52), {}],
      ["nine members", "demo", { replicas: 9 }],
      ["the smallest size in another unit", "demo", { storage: { size: "0.0625Gi" } }],
      ["an election timeout of three heartbeats", "demo", { timings: { heartbeatMs: 100, electionTimeoutMs: 300 } }],
      [
        "other pod labels",
        "demo",
        {
          podLabels: {
            team: "a",
            "example.org/Cost_Center.1": "",
            [`${"a".repeat(253)}/${"b".repeat(63)}`]: "x".repeat(63),
          },
        },
      ],
      ["an image with a digest", "demo", { image: `registry.example:5000/a/synod@sha256:${"0".repeat(64)}` }],
    ])("accepts %s", (_what, name, spec) => {
      expect(
        kubectl(["create", "--dry-run=server", "--validate=strict", "-f", "-"], cluster(name, spec)),
      ).toMatchObject({ ok: true });
    });
  });

  describe("refuses impossible changes", () => {
    beforeAll(() => {
      must(kubectl(["create", "-f", "-"], cluster("without-class", { storage: { size: "1Gi" } })));
      must(
        kubectl(["create", "-f", "-"], cluster("with-class", { storage: { size: "1Gi", storageClassName: "fast" } })),
      );
    });

    const patch = (name: string, spec: object): Answer =>
      kubectl([
        "-n",
        NAMESPACE,
        "patch",
        `${PLURAL}/${name}`,
        "--dry-run=server",
        "--type=merge",
        "-p",
        JSON.stringify({ spec }),
      ]);

    it.each<[string, string, object, RegExp]>([
      ["shrinking the volumes", "without-class", { storage: { size: "1023Mi" } }, /volumes cannot shrink/],
      [
        "adding a storage class",
        "without-class",
        { storage: { storageClassName: "fast" } },
        /storageClassName cannot be changed/,
      ],
      [
        "removing the storage class",
        "with-class",
        { storage: { storageClassName: null } },
        /storageClassName cannot be changed/,
      ],
      [
        "changing the storage class",
        "with-class",
        { storage: { storageClassName: "slow" } },
        /storageClassName cannot be changed/,
      ],
    ])("%s", (_what, name, spec, message) => {
      const { ok, errors } = patch(name, spec);
      expect(errors).toMatch(message);
      expect(ok).toBe(false);
    });

    it.each<[string, object]>([
      ["growing the volumes", { storage: { size: "1025Mi" } }],
      ["the same size in another unit", { storage: { size: "1024Mi" } }],
      ["changing the number of members", { replicas: 9 }],
      ["changing the domain", { clusterDomain: "k8s.example" }],
      ["changing the volume policy", { storage: { whenDeleted: "Delete" } }],
    ])("accepts %s", (_what, spec) => {
      expect(patch("without-class", spec)).toMatchObject({ ok: true });
    });

    it("accepts the previous size once the controller reports that the volumes cannot grow", () => {
      const larger = { storage: { size: "2Gi" } };
      const { status } = plan({
        ...observe({ spec: larger }),
        rejection: { message: "it cannot be resized", permanent: true },
      });
      must(kubectl(["create", "-f", "-"], cluster("stuck", larger)));
      const report = ["--subresource=status", "--type=merge", "-p", JSON.stringify({ status })];
      must(kubectl(["-n", NAMESPACE, "patch", `${PLURAL}/stuck`, ...report]));
      expect(patch("stuck", { storage: { size: "1Gi" } })).toMatchObject({ ok: true });
    });
  });

  describe("supports kubectl", () => {
    const name = `${PLURAL}/shown`;
    beforeAll(() => must(kubectl(["create", "-f", "-"], cluster("shown", {}))));

    it("scale: changes spec.replicas and reports pods and selector", () => {
      const status = { replicas: 3, selector: "a=b", ready: "2/3", leader: "shown-1", ballot: "7.4821" };
      must(
        kubectl([
          "-n",
          NAMESPACE,
          "patch",
          name,
          "--subresource=status",
          "--type=merge",
          "-p",
          JSON.stringify({ status }),
        ]),
      );
      must(kubectl(["-n", NAMESPACE, "scale", name, "--replicas=5"]));
      const path = `/apis/${GROUP}/v1alpha1/namespaces/${NAMESPACE}/paxosclusters/shown/scale`;
      expect(JSON.parse(must(kubectl(["get", "--raw", path])))).toMatchObject({
        spec: { replicas: 5 },
        status: { replicas: 3, selector: "a=b" },
      });
      expect(kubectl(["-n", NAMESPACE, "scale", name, "--replicas=10"])).toMatchObject({ ok: false });
    });

    it("get: shows ready members and the leader", () => {
      const [head = "", row = ""] = must(kubectl(["-n", NAMESPACE, "get", name])).split("\n");
      expect(head.split(/\s+/).slice(0, 5)).toEqual(["NAME", "READY", "LEADER", "BALLOT", "AGE"]);
      expect(row.split(/\s+/).slice(0, 4)).toEqual(["shown", "2/3", "shown-1", "7.4821"]);
    });

    it("wait: sees conditions of the current generation", () => {
      const { metadata } = JSON.parse(must(kubectl(["-n", NAMESPACE, "get", name, "-o", "json"]))) as {
        metadata: { generation: number };
      };
      const condition = {
        type: "Ready",
        status: "True",
        reason: "Serving",
        message: "m",
        observedGeneration: metadata.generation,
        lastTransitionTime: "2026-01-01T00:00:00Z",
      };
      must(
        kubectl([
          "-n",
          NAMESPACE,
          "patch",
          name,
          "--subresource=status",
          "--type=merge",
          "-p",
          JSON.stringify({ status: { conditions: [condition] } }),
        ]),
      );
      expect(kubectl(["-n", NAMESPACE, "wait", "--for=condition=Ready", name, "--timeout=1s"])).toMatchObject({
        ok: true,
      });
    });

    it("explain: describes fields", () => {
      const explained = (path: string): string =>
        must(kubectl(["explain", `paxosclusters.${path}`, `--api-version=${GROUP}/v1alpha1`])).replaceAll(/\s+/g, " ");
      expect(explained("spec")).toMatch(/restartedAt <string> Any text.*restarted one at a time/);
      expect(explained("spec.paused")).toMatch(/does not scale, update, replace or repair anything/);
      expect(explained("spec.affinity.podAntiAffinity")).toMatch(/preferredDuringScheduling/);
    });

    it("apply: keeps two members of the same name, as during a replacement", () => {
      const member = (id: string, role: string): object => ({ name: "shown-1", id, role, caughtUp: true });
      const status = { members: [member("a", "voter"), member("b", "learner")] };
      const object = {
        apiVersion: `${GROUP}/v1alpha1`,
        kind: "PaxosCluster",
        metadata: { name: "shown", namespace: NAMESPACE },
        status,
      };
      must(
        kubectl(
          ["apply", "--server-side", "--subresource=status", "--field-manager=synod-controller", "-f", "-"],
          object,
        ),
      );
      const read = JSON.parse(must(kubectl(["-n", NAMESPACE, "get", name, "-o", "json"]))) as Manifest;
      expect(read["status"].members.length).toBe(2);
    });
  });
});

const EVERYTHING = {
  replicas: 5,
  image: "synod:other",
  storage: { size: "2Gi", storageClassName: "fast", whenScaled: "Delete", whenDeleted: "Delete" },
  paused: true,
  clusterDomain: "k8s.example",
  timings: { heartbeatMs: 50, electionTimeoutMs: 500 },
  logLevel: "debug",
  restartedAt: "now",
  networkPolicy: {
    enabled: true,
    clients: [{ podSelector: { matchLabels: { app: "shop" } }, namespaceSelector: {} }],
    monitoring: [{ ipBlock: { cidr: "192.0.2.0/24", except: ["192.0.2.1/32"] } }],
  },
  security: {
    keyRotatedAt: "now",
    caRotatedAt: "now",
    clients: "Accept",
    tlsSecret: "issued",
    access: [
      { namespace: "shop", prefix: "a/", may: "read" },
      { commonName: "patroni", may: "write" },
    ],
  },
  etcd: { clients: ["patroni"] },
  podLabels: { team: "a" },
  podAnnotations: { note: "b" },
  commonLabels: { team: "a" },
  commonAnnotations: { note: "b" },
  extraEnv: [
    { name: "A", value: "b" },
    { name: "B", valueFrom: { secretKeyRef: { name: "a", key: "b", optional: true } } },
    { name: "C", valueFrom: { configMapKeyRef: { name: "a", key: "b" } } },
    { name: "D", valueFrom: { fieldRef: { apiVersion: "v1", fieldPath: "status.hostIP" } } },
    {
      name: "E",
      valueFrom: { resourceFieldRef: { containerName: "synod", resource: "limits.memory", divisor: "1Mi" } },
    },
  ],
  extraEnvFrom: [{ prefix: "A_", configMapRef: { name: "a" } }, { secretRef: { name: "b", optional: true } }],
  extraVolumes: [{ name: "a", projected: { sources: [{ configMap: { name: "a" } }] } }],
  extraVolumeMounts: [{ name: "a", mountPath: "/a", subPath: "b", readOnly: true }],
  podSecurityContext: { runAsUser: 1, supplementalGroups: [2], sysctls: [{ name: "net.core.somaxconn", value: "9" }] },
  securityContext: { capabilities: { drop: ["ALL"] }, seccompProfile: { type: "RuntimeDefault" } },
  priorityClassName: "high",
  nodeSelector: { disk: "ssd" },
  tolerations: [{ key: "a", operator: "Equal", value: "b", effect: "NoExecute", tolerationSeconds: 5 }],
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: "disk", operator: "In", values: ["ssd"] }] }],
      },
    },
    podAntiAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [
        {
          weight: 1,
          podAffinityTerm: {
            topologyKey: "zone",
            labelSelector: { matchExpressions: [{ key: "a", operator: "Exists" }] },
          },
        },
      ],
    },
  },
  topologySpreadConstraints: [
    { maxSkew: 1, topologyKey: "zone", whenUnsatisfiable: "DoNotSchedule", labelSelector: { matchLabels: { a: "b" } } },
  ],
};
