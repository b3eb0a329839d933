import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAllYaml, loadYaml } from "@kubernetes/client-node";
import { CHART, helm, imageValues, KUBE_VERSION } from "../../harness/kubernetes/helm.ts";
import { IMAGE } from "../../harness/kubernetes/images.ts";
import { ROOT } from "../../harness/paths.ts";

type Scrape = Readonly<Record<string, unknown>>;

/** The scrape configuration from docs/how-to/monitoring.md, changed for a Prometheus outside the cluster. */
export function documentedScrape(namespace: string): Scrape {
  const text = readFileSync(join(ROOT, "docs/how-to/monitoring.md"), "utf8");
  const [scrape] = loadYaml<readonly Scrape[]>(/```yaml\n([^`]+)```/.exec(text)?.[1] ?? "");
  return { ...scrape, kubernetes_sd_configs: [discovery("pod", namespace)] };
}

function discovery(role: string, namespace: string): Scrape {
  return { role, kubeconfig_file: process.env["KUBECONFIG"], namespaces: { names: [namespace] } };
}

interface Relabeling {
  readonly sourceLabels: readonly string[];
  readonly action: string;
  readonly regex: string;
}

/** The fields of PodMonitors and ServiceMonitors that the chart uses. */
interface Monitor extends Manifest {
  readonly spec: {
    readonly selector: { readonly matchLabels: Readonly<Record<string, string>> };
    readonly podTargetLabels?: readonly string[];
    readonly targetLabels?: readonly string[];
    readonly podMetricsEndpoints?: readonly Endpoint[];
    readonly endpoints?: readonly Endpoint[];
  };
}

interface Endpoint {
  readonly port: string;
  readonly path: string;
  readonly relabelings?: readonly Relabeling[];
}

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
}

const meta = (label: string): string => label.replaceAll(/[^a-zA-Z0-9_]/g, "_");

/**
 * The scrape configuration that the Prometheus operator would generate for a monitor. It keeps only the metric `up`.
 */
export function scrapeOf({ kind, metadata, spec }: Monitor, namespace: string): Scrape {
  const pods = kind === "PodMonitor";
  const [endpoint] = spec.podMetricsEndpoints ?? spec.endpoints ?? [];
  const labelled = `__meta_kubernetes_${pods ? "pod" : "service"}_label_`;
  const targetLabels = spec.podTargetLabels ?? spec.targetLabels ?? [];
  return {
    job_name: `${kind}/${metadata.name}`,
    metrics_path: endpoint?.path,
    kubernetes_sd_configs: [discovery(pods ? "pod" : "endpointslice", namespace)],
    relabel_configs: [
      { source_labels: ["__meta_kubernetes_pod_phase"], regex: "(Failed|Succeeded)", action: "drop" },
      ...Object.entries(spec.selector.matchLabels).map(([label, value]) => ({
        source_labels: [labelled + meta(label)],
        regex: value,
        action: "keep",
      })),
      {
        source_labels: [`__meta_kubernetes_${pods ? "pod_container" : "endpointslice"}_port_name`],
        regex: endpoint?.port,
        action: "keep",
      },
      { source_labels: ["__meta_kubernetes_namespace"], target_label: "namespace" },
      { source_labels: ["__meta_kubernetes_pod_name"], target_label: "pod" },
      ...targetLabels.map((label) => ({
        source_labels: [labelled + meta(label)],
        target_label: meta(label),
        regex: "(.+)",
      })),
      ...(endpoint?.relabelings ?? []).map(({ sourceLabels, ...rest }) => ({ source_labels: sourceLabels, ...rest })),
    ],
    metric_relabel_configs: [{ source_labels: ["__name__"], regex: ".*", action: "drop" }],
  };
}

/** The chart's objects with PodMonitors or ServiceMonitors enabled. */
export async function rendered(by: "podMonitor" | "serviceMonitor", namespace: string): Promise<Manifest[]> {
  const args = ["template", "synod", CHART, "-n", namespace, "--kube-version", KUBE_VERSION];
  const values = { ...imageValues(IMAGE), controller: { replicas: 2 }, metrics: { [by]: { enabled: true } } };
  return (loadAllYaml(await helm(args, values)) as (Manifest | null)[]).filter((object) => object !== null);
}

export function monitorsIn(objects: readonly Manifest[]): Monitor[] {
  return objects.filter(({ kind }) => kind.endsWith("Monitor")) as Monitor[];
}
