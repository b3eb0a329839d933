import { dump, loadAll } from "js-yaml";
import { spawnSync } from "node:child_process";
import { join } from "node:path";

const CHART = join(import.meta.dirname, "../..", "helm", "synod");
const OPERATOR_NAMESPACE = "synod-system";
const CLUSTER_NAME = "synod";

/** `helm template` needs a version. The result is the same for every version that the chart supports. */
const KUBE_VERSION = "1.34.0";

interface Manifest {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    labels?: Record<string, string>;
    annotations?: Record<string, string>;
    namespace?: string;
  };
  spec?: { template?: { metadata?: { labels?: Record<string, string> } } };
}

/** Renders the chart to the files below `k8s`, keyed by path. Throws if helm is missing or fails. */
export function renderKustomizations(): ReadonlyMap<string, string> {
  // Dashboards as ConfigMaps are useful only with Grafana's sidecar, which people install with Helm anyway.
  const values = { controller: { clusterWide: true }, cluster: { enabled: false }, dashboards: { enabled: false } };
  const objects = template(OPERATOR_NAMESPACE, values);
  const operator = new Map(
    objects.map((object) => [`${object.kind}-${object.metadata.name}.yaml`.toLowerCase(), object]),
  );
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: OPERATOR_NAMESPACE, labels: RESTRICTED } };
  const files = new Map<string, string>([["operator/namespace.yaml", text(namespace)]]);
  for (const [name, object] of operator) files.set(`operator/${name}`, text(withoutHelm(object)));
  files.set("operator/kustomization.yaml", kustomization(["namespace.yaml", ...operator.keys()], OPERATOR_NAMESPACE));
  files.set("cluster/paxoscluster.yaml", text(withoutHelm(cluster())));
  files.set("cluster/kustomization.yaml", kustomization(["paxoscluster.yaml"], null));
  return files;
}

const RESTRICTED = { "pod-security.kubernetes.io/enforce": "restricted" };

/** The PaxosCluster of a release, without a namespace. */
function cluster(): Manifest {
  const resource = template("default", { cluster: { deleteOnUninstall: true } }).find(
    ({ kind }) => kind === "PaxosCluster",
  );
  if (resource === undefined) throw new Error("the chart has no PaxosCluster");
  delete resource.metadata.namespace;
  return resource;
}

function template(namespace: string, values: object): Manifest[] {
  const args = [
    "template",
    CLUSTER_NAME,
    CHART,
    "--namespace",
    namespace,
    "--include-crds",
    "--skip-tests",
    "--kube-version",
    KUBE_VERSION,
    "--values",
    "-",
  ];
  const { status, stdout, stderr, error } = spawnSync("helm", args, {
    input: JSON.stringify(values),
    encoding: "utf8",
  });
  if (status !== 0) throw new Error(error?.message ?? stderr);
  return (loadAll(stdout) as (Manifest | null)[]).filter((object) => object !== null);
}

/** Removes the labels and annotations by which Helm recognises its objects. */
function withoutHelm(object: Manifest): Manifest {
  const labels = { ...object.metadata.labels };
  delete labels["helm.sh/chart"];
  delete labels["app.kubernetes.io/managed-by"];
  const annotations = Object.fromEntries(
    Object.entries(object.metadata.annotations ?? {}).filter(
      ([name]) => !name.startsWith("helm.sh/") && name !== "synod.dev/last-applied-spec",
    ),
  );
  const { annotations: _, ...metadata } = object.metadata;
  return {
    ...object,
    metadata: { ...metadata, labels, ...(Object.keys(annotations).length === 0 ? {} : { annotations }) },
  };
}

function kustomization(resources: readonly string[], namespace: string | null): string {
  return text({
    apiVersion: "kustomize.config.k8s.io/v1beta1",
    kind: "Kustomization",
    ...(namespace === null ? {} : { namespace }),
    resources: [...resources].sort(),
  });
}

function text(object: object): string {
  return `# Generated from the chart by \`npm run generate k8s\`. Do not edit.\n${dump(object, { lineWidth: -1, noRefs: true })}`;
}
