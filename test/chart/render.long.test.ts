import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { checkValues } from "../../src/cli/strict-values.ts";
import { controllerCommand } from "../../src/cli/controller-command.ts";
import { byKind, CHART, clusterOf, HAS_HELM, type Manifest, only, render, ROOT, run, template } from "./helm.ts";

/** Values of the cluster that become fields of its spec unchanged. */
const COPIED = {
  replicas: 5,
  storage: { size: "2Gi", storageClassName: "fast", whenScaled: "Delete" },
  paused: true,
  timings: { heartbeatMs: 50, electionTimeoutMs: 500 },
  memory: { processMib: 1024, historyMinutes: 5 },
  logLevel: "debug",
  restartedAt: "now",
  clusterDomain: "k8s.example",
  networkPolicy: { enabled: false },
  security: { keyRotatedAt: "now" },
  podLabels: { team: "a" },
  priorityClassName: "high",
  nodeSelector: { disk: "ssd" },
  tolerations: [{ operator: "Exists" }],
  affinity: { podAntiAffinity: {} },
  topologySpreadConstraints: [{ maxSkew: 1, topologyKey: "zone", whenUnsatisfiable: "DoNotSchedule" }],
};

/** The ways to install the chart that change which objects it renders. */
const MODES: Readonly<Record<string, object>> = {
  "the defaults": {},
  "a controller for all namespaces": { controller: { clusterWide: true, replicas: 2 } },
  "the operator only": { cluster: { enabled: false } },
  "without RBAC": {
    rbac: { create: false },
    serviceAccount: { create: false, name: "mine" },
  },
  "pod monitors and alerts": { metrics: { podMonitor: { enabled: true }, prometheusRule: { enabled: true } } },
  "labels and annotations on everything": {
    commonLabels: { team: "a", release: "b" },
    commonAnnotations: { owner: "c" },
    controller: { podLabels: { team: "d" } },
    metrics: { podMonitor: { enabled: true, labels: { release: "prometheus" } } },
  },
  "service monitors": { metrics: { serviceMonitor: { enabled: true, labels: { release: "prometheus" } } } },
  "a cluster that is deleted with the release": {
    cluster: { deleteOnUninstall: true, storage: { whenDeleted: "Delete" } },
  },
  "every value of the cluster": {
    image: { digest: `sha256:${"a".repeat(64)}` },
    imagePullSecrets: [{ name: "registry" }],
    cluster: { name: "demo", ...COPIED, podAnnotations: { note: "b" } },
  },
};

interface PodTemplate {
  readonly metadata: { readonly labels: object };
  readonly spec: {
    readonly automountServiceAccountToken?: boolean;
    readonly serviceAccountName?: string;
    readonly securityContext: object;
    readonly containers: readonly {
      readonly securityContext: object;
      readonly resources?: object;
      readonly args: string[];
    }[];
  };
}

function podsOf(objects: readonly Manifest[]): PodTemplate[] {
  const templates = byKind(objects, "Deployment").map((object) => object["spec"].template as PodTemplate);
  return [...templates, ...byKind(objects, "Pod").map((pod) => pod as unknown as PodTemplate)];
}

interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
}

const rulesOf = (role: Manifest): Rule[] => role["rules"] as Rule[];

describe.skipIf(!HAS_HELM)("the chart (needs helm)", () => {
  it.each(Object.entries(MODES))("passes helm lint and has no duplicate objects: %s", (_mode, values) => {
    expect(run("helm", ["lint", "--strict", CHART, "--values", "-"], JSON.stringify(values))).toMatchObject({
      ok: true,
    });
    const names = render({ values }).map(({ kind, metadata }) => `${kind}/${metadata.namespace}/${metadata.name}`);
    expect(new Set(names).size).toBe(names.length);
  });

  it.each(Object.entries(MODES))("meets the restricted Pod Security Standard: %s", (_mode, values) => {
    const pods = podsOf(render({ values }));
    expect(pods.length).toBeGreaterThan(0);
    for (const { spec } of pods) {
      // Without a user id, so that OpenShift can choose one.
      expect(spec.securityContext).toEqual({ runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } });
      for (const { securityContext, resources } of spec.containers) {
        expect(securityContext).toEqual({
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ["ALL"] },
        });
        expect(resources).toHaveProperty("limits.memory");
      }
    }
  });

  it("has the same immutable selector, whatever the values", () => {
    for (const values of Object.values(MODES)) {
      expect(only(render({ values }), "Deployment")["spec"].selector).toEqual({
        matchLabels: {
          "app.kubernetes.io/name": "synod",
          "app.kubernetes.io/instance": "synod",
          "app.kubernetes.io/component": "controller",
        },
      });
    }
  });

  it("does not let pod labels override the selector of the Deployment", () => {
    const values = { controller: { podLabels: { "app.kubernetes.io/name": "other", team: "a" } } };
    expect(only(render({ values }), "Deployment")["spec"].template.metadata.labels).toMatchObject({
      "app.kubernetes.io/name": "synod",
      team: "a",
    });
  });

  it("copies each cluster value to the field of the same name", () => {
    const { spec, metadata } = clusterOf(render({ values: MODES["every value of the cluster"] ?? {} }));
    expect(metadata).toMatchObject({ name: "demo", namespace: "demo" });
    expect(spec).toEqual({
      ...COPIED,
      image: `synod@sha256:${"a".repeat(64)}`,
      imagePullPolicy: "IfNotPresent",
      imagePullSecrets: [{ name: "registry" }],
      resources: { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "512Mi" } },
      podAnnotations: {
        note: "b",
        "prometheus.io/scrape": "true",
        "prometheus.io/path": "/metrics",
        "prometheus.io/port": "7400",
      },
    });
  });

  it("leaves out values that are not set, so that an upgrade keeps what kubectl changed", () => {
    const { spec } = clusterOf(render());
    expect(Object.keys(spec as object).sort()).toEqual(["image", "imagePullPolicy", "podAnnotations", "resources"]);
  });

  it("lets all its pods out of a namespace that denies all traffic", () => {
    const objects = render();
    const policies = byKind(objects, "NetworkPolicy");
    expect(policies).toHaveLength(1);
    for (const { spec } of policies) {
      const [{ key, values }] = spec.podSelector.matchExpressions;
      expect(spec.egress).toEqual([{}]);
      expect(values).not.toContain("member");
      for (const { metadata } of podsOf(objects))
        expect(metadata.labels).toMatchObject({ ...spec.podSelector.matchLabels, [key]: expect.toBeOneOf(values) });
    }
  });

  it("sets the number of controllers only if it is given, so that kubectl can scale them", () => {
    expect(only(render(), "Deployment")["spec"]).not.toHaveProperty("replicas");
    expect(only(render({ values: { controller: { replicas: 0 } } }), "Deployment")["spec"].replicas).toBe(0);
  });

  it("passes the installer's grants in a form that the controller understands", () => {
    const [allow, namespaces] = [
      ["extraVolumes.csi", "connectConfigMaps"],
      ["a", "b"],
    ];
    const deployment = only(render({ values: { controller: { allow }, metrics: { namespaces } } }), "Deployment");
    const args: string[] = deployment["spec"].template.spec.containers[0].args;
    const command = controllerCommand().exitOverride();
    checkValues(command);
    command.parseOptions(args.map((arg) => arg.replace("$(POD_NAMESPACE)", "demo")));
    expect(command.opts()).toMatchObject({ allow, metricsNamespace: namespaces });
  });

  it("tells the controller which namespaces to manage", () => {
    const args = (values: object): string[] =>
      only(render({ values }), "Deployment")["spec"].template.spec.containers[0].args;
    expect(args({})).toContain("--namespace=$(POD_NAMESPACE)");
    expect(args({ controller: { clusterWide: true } })).toContain("--all-namespaces");
    expect(args({ controller: { clusterWide: true } }).join(" ")).not.toContain("--namespace=");
  });

  it("gives the objects of different releases different names, except for the CRD", () => {
    const names = (release: string, namespace: string): string[] =>
      render({ release, namespace, values: { controller: { clusterWide: true } } })
        .filter(({ kind }) => kind !== "CustomResourceDefinition")
        .map(({ kind, metadata }) => `${kind}/${metadata.namespace}/${metadata.name}`);
    const all = [...names("synod", "a"), ...names("synod", "b"), ...names("second", "a")];
    expect(new Set(all).size).toBe(all.length);
  });

  it("shortens names to what Kubernetes allows", () => {
    for (const { kind, metadata } of render({ release: "r".repeat(53), namespace: "n" })) {
      expect([kind, metadata.name.length <= (kind.includes("Role") ? 253 : 63)]).toEqual([kind, true]);
    }
    expect(clusterOf(render({ release: "synod" })).metadata.name).toBe("synod");
  });
});

describe.skipIf(!HAS_HELM)("RBAC (needs helm)", () => {
  const documented = readFileSync(join(ROOT, "src/controller/README.md"), "utf8");

  /** `group resource: verbs` for each resource, so that the order and grouping of rules do not matter. */
  function flat(rules: readonly Rule[]): string[] {
    return rules
      .flatMap(({ apiGroups, resources, verbs }) =>
        apiGroups.flatMap((group) =>
          resources.map((resource) => `${group === "" ? "core" : group} ${resource}: ${verbs.join(", ")}`),
        ),
      )
      .sort();
  }

  it("gives the controller exactly the permissions that its README lists", () => {
    const rows = [...documented.matchAll(/^\| (?:`([\w.]+)`|core) +\| `([\w/]+)` +\| ([a-z, ]+?) +\|/gm)];
    expect(rows.length).toBeGreaterThan(10);
    const needed = rows.map(([, group = "core", resource, verbs]) => `${group} ${resource}: ${verbs}`).sort();
    expect(flat(rulesOf(only(render(), "Role", "synod-controller")))).toEqual(needed);
    const wide = flat(
      rulesOf(only(render({ values: { controller: { clusterWide: true } } }), "ClusterRole", "demo-synod-controller")),
    );
    expect(wide).toEqual(
      [
        ...needed,
        "coordination.k8s.io leases: list",
        "core nodes: get, list",
        "scheduling.k8s.io priorityclasses: get",
        "storage.k8s.io storageclasses: get",
      ].sort(),
    );
  });

  it("has no permissions outside its namespace without rbac.clusterRole", () => {
    const objects = render({ values: { rbac: { clusterRole: false } } });
    expect(objects.filter(({ kind }) => kind.startsWith("ClusterRole"))).toEqual([]);
  });

  it("grants no wildcards, no listing of Secrets and no changes of RBAC", () => {
    for (const values of Object.values(MODES)) {
      for (const role of render({ values }).filter(({ kind }) => kind === "Role" || kind === "ClusterRole")) {
        for (const { apiGroups, resources, verbs } of rulesOf(role)) {
          expect([...apiGroups, ...resources, ...verbs]).not.toContain("*");
          expect(apiGroups).not.toContain("rbac.authorization.k8s.io");
          if (resources.includes("secrets"))
            expect(verbs.filter((verb) => verb === "list" || verb === "watch")).toEqual([]);
        }
      }
    }
  });

  it("mounts a token only in pods that call the API server", () => {
    for (const { spec } of podsOf(render())) {
      const [{ args: [command] = [] } = { args: [] }] = spec.containers;
      const calls = command !== "check";
      expect([command, spec.automountServiceAccountToken]).toEqual([command, calls]);
    }
  });
});

describe.skipIf(!HAS_HELM)("monitoring (needs helm)", () => {
  it("refuses PodMonitors together with ServiceMonitors", () => {
    const both = template({
      values: { metrics: { podMonitor: { enabled: true }, serviceMonitor: { enabled: true } } },
    });
    expect(both).toMatchObject({ ok: false, errors: expect.stringContaining("cannot both be enabled") });
  });

  it("adds scrape annotations unless they are disabled", () => {
    const scraped = (values: object): unknown[] => {
      const objects = render({ values });
      return [
        only(objects, "Deployment")["spec"].template.metadata.annotations["prometheus.io/port"],
        clusterOf(objects)["spec"].podAnnotations?.["prometheus.io/port"],
        clusterOf(objects)["spec"].podAnnotations?.["prometheus.io/scrape"],
      ];
    };
    expect(scraped({})).toEqual(["7480", "7400", "true"]);
    // The controller would add the annotations to the members, unless the PaxosCluster has its own.
    expect(scraped({ metrics: { scrapeAnnotations: false } })).toEqual([undefined, undefined, "false"]);
    for (const monitor of ["podMonitor", "serviceMonitor"])
      expect(scraped({ metrics: { [monitor]: { enabled: true } } }), monitor).toEqual([undefined, undefined, "false"]);
  });

  it("monitors the controller and the members in all managed namespaces", () => {
    for (const [kind, values] of [
      ["PodMonitor", { podMonitor: { enabled: true } }],
      ["ServiceMonitor", { serviceMonitor: { enabled: true } }],
    ] as const) {
      expect(byKind(render({ values: { metrics: values } }), kind).map(({ metadata }) => metadata.name)).toEqual([
        "synod-controller",
        "synod-members",
      ]);
      const wide = render({ values: { metrics: values, controller: { clusterWide: true } } });
      expect(only(wide, kind, "synod-members")["spec"].namespaceSelector).toEqual({ any: true });
    }
  });

  it("also monitors the controller of another release in its namespace, which can hold their Lease", () => {
    const { labels } = only(render({ release: "other" }), "Deployment", "other-synod-controller")["spec"].template
      .metadata;
    const rendered = (monitor: string) => render({ values: { metrics: { [monitor]: { enabled: true } } } });
    const { matchLabels } = only(rendered("podMonitor"), "PodMonitor", "synod-controller")["spec"].selector;
    expect(labels).toMatchObject(matchLabels);
    expect(only(rendered("serviceMonitor"), "Service", "synod-controller")["spec"].selector).toEqual(matchLabels);
  });

  it("includes every dashboard and every rule file", () => {
    const files = (directory: string, ending: string): string[] =>
      readdirSync(join(CHART, "files", directory))
        .filter((name) => name.endsWith(ending))
        .map((name) => name.slice(0, -ending.length))
        .sort();
    const objects = render({ values: MODES["pod monitors and alerts"] ?? {} });
    expect(
      byKind(objects, "PrometheusRule")
        .map(({ metadata }) => metadata.name)
        .sort(),
    ).toEqual(files("rules", ".yaml").map((name) => `synod-${name}`));
    const dashboards = byKind(objects, "ConfigMap").filter(
      ({ metadata }) => metadata.labels?.["grafana_dashboard"] === "1",
    );
    expect(dashboards.map(({ metadata }) => metadata.name).sort()).toEqual(
      files("dashboards", ".json").map((name) => name.replace("synod-", "synod-dashboard-")),
    );
    for (const { data } of dashboards)
      for (const text of Object.values(data as Record<string, string>)) JSON.parse(text);
  });
});
