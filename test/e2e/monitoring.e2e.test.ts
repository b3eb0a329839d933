import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { inTemporaryDirectory } from "../../tools/programs.ts";
import type { Result } from "../../src/chaos/result.ts";
import { Prometheus } from "../monitoring/prometheus.ts";
import { RULE_FILES } from "../monitoring/rules.ts";
import { findTool } from "../../tools/install/path.ts";
import { labelsOf, namesOfFiring, Shown } from "../monitoring/shown-dashboard.ts";
import { kubernetesCluster } from "../harness/kubernetes/cluster/chosen.ts";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { apply } from "../harness/kubernetes/kubectl.ts";
import { LoadRun } from "../harness/kubernetes/load-run.ts";
import { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { run } from "../harness/kubernetes/run-command.ts";
import { useNamespace } from "./support/use-namespace.ts";
import { documentedScrape, monitorsIn, rendered, scrapeOf } from "./support/scrapes.ts";
import { until } from "../harness/kubernetes/until.ts";
import { ROOT } from "../harness/paths.ts";

const START_BOUND_MS = 120_000;
const SHOWN_BOUND_MS = 60_000;

const PROMETHEUS = findTool("prometheus");
/** Prometheus runs on this machine, and has to reach the pods. */
const WHY_NOT = PROMETHEUS === null ? "prometheus is not installed" : kubernetesCluster.lacks["pod addresses"];

function runChaos({ name, namespace }: PaxosUnderTest): Promise<Result> {
  const command = [join(ROOT, "bin/synod.mjs"), "chaos", "--kubernetes", name, "--namespace", namespace];
  return inTemporaryDirectory(async (directory) => {
    const options = ["--yes", "--faults", "3", "--json", "--report", join(directory, "report.html")];
    return JSON.parse(await run(process.execPath, [...command, ...options], { timeoutMs: 240_000 })) as Result;
  });
}

function untilTile(shown: Shown, title: string, wanted: string | undefined, atMs?: number): Promise<number> {
  return until(`"${title}" says ${wanted}`, SHOWN_BOUND_MS, async () => {
    const text = await shown.tile(title, atMs);
    return text === wanted ? null : text;
  });
}

describe.skipIf(WHY_NOT)(WHY_NOT === undefined ? "monitoring" : `monitoring (${WHY_NOT})`, () => {
  const here = useNamespace("monitoring");
  let release: Release;
  let prometheus: Prometheus;
  let load: LoadRun;
  /** A second cluster in the same namespace. */
  let other: PaxosUnderTest;
  let details: Shown[];

  function open(dashboard: string, cluster = release.cluster.name): Shown {
    const { namespace } = here().place;
    return new Shown(prometheus, dashboard, { namespace, cluster, controller: namespace });
  }

  beforeAll(async () => {
    const { place } = here();
    // The dashboard shows the archive, if there is one.
    const backup = { claimName: "backups" };
    await apply({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: backup.claimName, namespace: place.namespace },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "64Mi" } } },
    });
    // A busy machine does not reach this timeout, so only faults cause elections.
    const timings = { electionTimeoutMs: 3_000 };
    const values = { controller: { replicas: 2 }, cluster: { backup, timings } };
    release = await Release.apply(place, values);
    other = new PaxosUnderTest(place.api, place.view, place.namespace, "other");
    const metadata = { name: other.name, namespace: place.namespace };
    await apply({
      apiVersion: "synod.dev/v1alpha1",
      kind: "PaxosCluster",
      metadata,
      spec: { replicas: 1, image: IMAGE, timings },
    });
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
    details = [open("cluster"), open("controller")];
    await Promise.all([release.cluster, other].map((cluster) => cluster.untilFullStrength(START_BOUND_MS)));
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
    const pods = [
      ...cluster.pods.map(({ metadata }) => metadata?.name ?? ""),
      "other-0",
      ...controller.podNames,
    ].sort();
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

  describe("after `synod chaos`", () => {
    let shown: Shown;
    let beside: Shown;
    let happened: Result;

    beforeAll(async () => {
      [shown, beside] = [open("elections"), open("elections", other.name)];
      await untilTile(shown, "Elections", "0");
      happened = await runChaos(release.cluster);
      await untilTile(shown, "Leader", happened.leaders.at(-1)?.name);
      await untilTile(shown, "Quorum", "all voters (green)");
    });

    test("the dashboard has never shown two leaders, nor a leader or a ballot that did not exist", async () => {
      const tile = await shown.overTime("Leader");
      expect(new Set(tile.map(({ atMs }) => atMs)).size).toBe(tile.length);
      const chart = (await shown.overTime("Leaders over time")).filter(({ text }) => text === "leader");
      expect(new Set(chart.map(({ atMs }) => atMs)).size).toBe(chart.length);
      const ballots = new Set(tile.filter(({ value }) => value > 0).map(({ value, text }) => `${value}.${text}`));
      expect(happened.leaders.map(({ ballot, name }) => `${Number.parseInt(ballot)}.${name}`)).toEqual(
        expect.arrayContaining([...ballots]),
      );
      expect(ballots.size).toBeGreaterThan(1);
      await untilTile(shown, "Ballot", happened.leaders.at(-1)?.ballot.split(".")[0]);
    });

    test("it has the exact number of elections, and whole numbers of messages", async () => {
      await untilTile(shown, "Elections", String(happened.leaders.length - 1));
      const messages = (await shown.overTime("Prepares, promises and rejections")).filter(({ value }) => value !== 0);
      expect(labelsOf(messages, "type")).toEqual(expect.arrayContaining(["prepare", "promise"]));
      expect(messages.filter(({ value }) => !Number.isInteger(value) || value < 0)).toEqual([]);
    });

    test("it shows each deleted pod as down", async () => {
      const down = (await shown.overTime("Leaders over time")).filter(({ text }) => text === "down");
      expect(labelsOf(down, "pod")).toEqual(expect.arrayContaining(happened.faults.flatMap(({ members }) => members)));
      expect(await shown.blank()).toEqual([]);
    });

    test("the dashboard of the other cluster shows nothing of it", async () => {
      await untilTile(beside, "Leader", "other-0");
      expect(await beside.tile("Elections")).toBe("0");
      expect(await beside.tile("Longest pause")).toBe("0");
      expect(new Set(labelsOf(await beside.overTime("Leaders over time"), "pod"))).toEqual(new Set(["other-0"]));
    });

    test("`kubectl describe` lists each election once, with its ballot and its reason", async () => {
      const { cluster } = release;
      await until("the Events", SHOWN_BOUND_MS, async () => {
        const text = await cluster.kubectl("describe", "synod", cluster.name);
        for (const { name, ballot } of happened.leaders)
          expect(text.split(`${name} was elected leader with the ballot ${ballot}, because `), text).toHaveLength(2);
        expect(text).toContain(`${happened.leaders[1]?.ballot}, because the previous leader handed over.`);
        return null;
      });
    });
  });

  test("alerts about missing members while the cluster grows", async () => {
    await release.cluster.scale(4);
    await untilFiring(["SynodConditionUnhealthy"]);
    await release.cluster.untilFullStrength(START_BOUND_MS);
    await untilFiring([]);
  });

  test("has data for every query of the linked dashboards", async () => {
    load = await LoadRun.start(release.cluster, { seed: 7, workers: 3, restMs: 20 });
    for (const shown of details) {
      await until("every query has data", SHOWN_BOUND_MS, async () => {
        const blank = await shown.blank();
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

  test("turns red within two scrapes without a quorum, and keeps no value when all pods are gone", async () => {
    const { cluster } = release;
    const shown = open("elections");
    await untilTile(shown, "Quorum", "all voters (green)");
    await cluster.kubectl("create", "quota", "no-new-pods", "--hard=pods=0");
    await cluster.kubectl("wait", "quota/no-new-pods", "--for=jsonpath={.status.hard.pods}=0");
    const survivor = await cluster.leader();
    await cluster.kubectl("delete", "pod", ...(await cluster.followers()));
    const lostAtMs = Date.now();
    const scrapesMs = async (): Promise<number[]> => {
      const points = await prometheus.range(`timestamp(up{job="pods", pod="${survivor}"})`, lostAtMs, 100);
      return [...new Set(points.map(({ value }) => Math.ceil(value * 1_000)))].filter((atMs) => atMs > lostAtMs);
    };
    await until("two scrapes", SHOWN_BOUND_MS, async () => ((await scrapesMs()).length < 2 ? "fewer" : null));
    await untilTile(shown, "Quorum", "no quorum (red)", (await scrapesMs())[1]);

    await cluster.kubectl("delete", "pod", survivor);
    await untilFiring(["SynodUnavailable"]);
    const tiles = await Promise.all(["Leader", "Ballot", "Quorum"].map((title) => shown.tile(title)));
    expect(tiles).toEqual(["none (red)", "No data", "no quorum (red)"]);
    await untilTile(open("elections", other.name), "Quorum", "all voters (green)");
  });
});
