import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAllYaml, loadYaml } from "@kubernetes/client-node";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { readDashboard } from "../monitoring/dashboards.ts";
import { Prometheus } from "../monitoring/prometheus.ts";
import { RULE_FILES } from "../monitoring/rules.ts";
import { findTool } from "../../scripts/tools/path.ts";
import { labelsOf, namesOfFiring, Shown } from "../monitoring/shown-dashboard.ts";
import { testCluster } from "./cluster/chosen.ts";
import { CHART, helm, imageValues, KUBE_VERSION } from "./support/helm.ts";
import { IMAGE } from "./support/images.ts";
import { apply } from "./support/kubectl.ts";
import { LoadRun } from "./support/load-run.ts";
import { Release } from "./support/release.ts";
import { scene } from "./support/scene.ts";
import { until } from "./support/until.ts";

const START_BOUND_MS = 120_000;
const SHOWN_BOUND_MS = 60_000;

const PROMETHEUS = findTool("prometheus");
/** Prometheus runs on this machine, and has to reach the pods. */
const WHY_NOT = PROMETHEUS === null ? "prometheus is not installed" : testCluster.lacks["pod addresses"];

type Scrape = Readonly<Record<string, unknown>>;

/** The scrape configuration from docs/metrics.md, changed for a Prometheus outside the cluster. */
function documentedScrape(namespace: string): Scrape {
  const text = readFileSync(join(import.meta.dirname, "../../docs/metrics.md"), "utf8");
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
function scrapeOf({ kind, metadata, spec }: Monitor, namespace: string): Scrape {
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
async function rendered(by: "podMonitor" | "serviceMonitor", namespace: string): Promise<Manifest[]> {
  const args = ["template", "synod", CHART, "-n", namespace, "--kube-version", KUBE_VERSION];
  const values = { ...imageValues(IMAGE), controller: { replicas: 2 }, metrics: { [by]: { enabled: true } } };
  return (loadAllYaml(await helm(args, values)) as (Manifest | null)[]).filter((object) => object !== null);
}

function monitorsIn(objects: readonly Manifest[]): Monitor[] {
  return objects.filter(({ kind }) => kind.endsWith("Monitor")) as Monitor[];
}

describe.skipIf(WHY_NOT)(WHY_NOT === undefined ? "monitoring" : `monitoring (${WHY_NOT})`, () => {
  const here = scene("monitoring");
  let release: Release;
  let prometheus: Prometheus;
  let load: LoadRun;
  let ofCluster: Shown;
  let ofController: Shown;

  beforeAll(async () => {
    const { place } = here();
    // The dashboard has the time of the last backup, if there is a schedule.
    const backup = { schedule: "0 0 1 1 *", claimName: "backups" };
    const values = { controller: { replicas: 2 }, cluster: { backup } };
    release = await Release.apply(place, values);
    const services = await rendered("serviceMonitor", place.namespace);
    // ServiceMonitors need these Services. The monitors themselves are not applied: the cluster may lack their CRD.
    await apply(...services.filter(({ kind }) => kind === "Service"));
    const monitors = [...monitorsIn(await rendered("podMonitor", place.namespace)), ...monitorsIn(services)];
    expect(monitors.map(({ kind }) => kind)).toEqual(["PodMonitor", "PodMonitor", "ServiceMonitor", "ServiceMonitor"]);
    const scrapes = [
      documentedScrape(place.namespace),
      ...monitors.map((monitor) => scrapeOf(monitor, place.namespace)),
    ];
    prometheus = await Prometheus.start(PROMETHEUS as string, scrapes, RULE_FILES);
    ofCluster = new Shown(prometheus, readDashboard("cluster.json"), {
      namespace: place.namespace,
      cluster: release.cluster.name,
    });
    ofController = new Shown(prometheus, readDashboard("controller.json"), { namespace: place.namespace, cluster: "" });
    await release.cluster.untilFullStrength(START_BOUND_MS);
    load = await LoadRun.start(release.cluster, { seed: 7, workers: 3, thinkMs: 20 });
  });

  afterAll(async () => {
    await prometheus?.stop();
  });

  const untilFiring = (wanted: readonly string[]): Promise<number> =>
    until(`these alerts fire: ${wanted.join(", ")}`, SHOWN_BOUND_MS, async () => {
      const firing = namesOfFiring(await prometheus.firing());
      return firing.join() === [...wanted].sort().join() ? null : firing.join(", ");
    });

  test("finds every pod exactly once, by each way to scrape, and no alert fires", async () => {
    const { cluster, controller } = release;
    const pods = [...cluster.pods.map(({ metadata }) => metadata?.name ?? ""), ...controller.podNames].sort();
    for (const jobs of ["pods", "PodMonitor/.*", "ServiceMonitor/.*"]) {
      await until(`${jobs} finds all`, SHOWN_BOUND_MS, async () => {
        const found = labelsOf(await prometheus.query(`up{job=~"${jobs}"} == 1`), "pod");
        return found.join() === pods.join() ? null : `it finds ${found.join(", ")}, not ${pods.join(", ")}`;
      });
      const clusters = labelsOf(
        await prometheus.query(`up{job=~"${jobs}", pod=~"${cluster.name}-[0-9]+"}`),
        "app_kubernetes_io_instance",
      );
      expect(new Set(clusters), jobs).toEqual(new Set([cluster.name]));
    }
    await untilFiring([]);
  });

  test("shows a killed leader in the alerts, on the dashboard and in the leader ConfigMap", async () => {
    const { cluster } = release;
    const old = await cluster.leader();
    expect(labelsOf(await ofCluster.panel("Leader"), "pod")).toEqual([old]);
    await cluster.delete("pod", old, "--force", "--grace-period=0");
    await until("the alert for the member", SHOWN_BOUND_MS, async () => {
      const firing = namesOfFiring(await prometheus.firing());
      return firing.includes(`SynodMemberDown/${old}`) ? null : firing.join(", ");
    });
    await until("dashboard and ConfigMap show the same new leader", SHOWN_BOUND_MS, async () => {
      const published = cluster.published["leader"] ?? "none";
      const leaders = labelsOf(await ofCluster.panel("Leader"), "pod");
      return leaders.join() === published && published !== old
        ? null
        : `they show ${leaders.join(", ")} and ${published}`;
    });
    await until("the election is marked", SHOWN_BOUND_MS, async () => {
      const blank = await ofCluster.blankSoFar();
      return blank.includes("Election won") ? "it is not" : null;
    });
    await cluster.untilFullStrength(START_BOUND_MS);
    await untilFiring([]);
  });

  test("alerts about missing members while the cluster grows", async () => {
    await release.cluster.scale(4);
    await untilFiring(["SynodMembersNotAsDesired"]);
    await release.cluster.untilFullStrength(START_BOUND_MS);
    await untilFiring([]);
  });

  test("has had data for every query of both dashboards", async () => {
    for (const shown of [ofCluster, ofController]) {
      await until("every query has had data", SHOWN_BOUND_MS, async () => {
        const blank = await shown.blankSoFar();
        return blank.length === 0 ? null : blank.join(", ");
      });
    }
  });

  test("alerts about a missing controller, while the cluster keeps serving", async () => {
    const { place } = here();
    await place.kubectl("scale", "deployment", "-l", "app.kubernetes.io/component=controller", "--replicas=0");
    await untilFiring(["SynodControllerDown"]);
    await load.acknowledged(50, SHOWN_BOUND_MS);
    await place.kubectl("scale", "deployment", "-l", "app.kubernetes.io/component=controller", "--replicas=2");
    await untilFiring([]);
    await load.end();
  });
});
