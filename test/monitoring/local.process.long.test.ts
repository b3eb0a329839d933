import { expect, it } from "vitest";
import { type TestCluster, until, withCluster } from "../harness/process/cluster.ts";
import { call } from "../harness/process/http.ts";
import { underLoad } from "../harness/process/load-run.ts";
import { metricsIn } from "../../tools/dashboards/read.ts";
import { Prometheus } from "./prometheus.ts";
import { readAlerts } from "./rules.ts";
import { findTool } from "../../tools/install/path.ts";
import { labelsOf, namesOfFiring, Shown } from "./shown-dashboard.ts";
import { corruptLog } from "../process/corruption.ts";

const PROMETHEUS = findTool("prometheus");

/** The labels that the chart's PodMonitor adds. */
const LABELS = { namespace: "test", app_kubernetes_io_instance: "demo" };
const CHOICE = { namespace: "test", cluster: "demo" };
const RULES = "cluster.yaml";
const ALERTS = readAlerts(RULES);

async function withPrometheus(cluster: TestCluster, body: (prometheus: Prometheus) => Promise<void>): Promise<void> {
  const targets = cluster
    .list()
    .map(({ name, url }) => ({ targets: [new URL(url).host], labels: { ...LABELS, pod: name } }));
  const prometheus = await Prometheus.start(
    PROMETHEUS as string,
    [{ job_name: "synod", static_configs: targets }],
    [RULES],
  );
  try {
    await body(prometheus);
  } finally {
    await prometheus.stop();
  }
}

/** Waits until exactly these alerts fire. */
function untilFiring(prometheus: Prometheus, wanted: readonly string[]): Promise<void> {
  return until(`these alerts fire: ${wanted.join(", ")}`, async () => {
    const firing = namesOfFiring(await prometheus.firing());
    return firing.join() === [...wanted].sort().join() ? null : firing.join(", ");
  });
}

function untilTile(shown: Shown, title: string, wanted: string): Promise<void> {
  return until(`"${title}" says ${wanted}`, async () => {
    const text = await shown.tile(title);
    return text === wanted ? null : text;
  });
}

it.skipIf(PROMETHEUS === null)(
  "[needs prometheus] every panel shows the data of a real cluster under load, and alerts fire for the right problems",
  () =>
    withCluster({ nodes: 3, disk: "real", electionTimeoutMs: 2_000 }, (cluster) =>
      withPrometheus(cluster, async (prometheus) => {
        await underLoad(cluster, { name: "monitored", seed: 1, clients: 4 }, async (load) => {
          const shown = new Shown(prometheus, "cluster", CHOICE);
          await until("every query of the dashboard has data", async () => {
            const blank = await shown.blank();
            // Election data appears only after the first election.
            return blank.every((title) => title === "Election") ? null : blank.join(", ");
          });
          for (const { alert, expr } of ALERTS) {
            // A local cluster has no controller.
            for (const metric of metricsIn(expr).filter((name) => !name.startsWith("synod_controller_"))) {
              const series = await prometheus.query(`{__name__=~"${metric}(_bucket)?"}`);
              expect(series.length, `${alert}: ${metric}`).toBeGreaterThan(0);
            }
          }
          expect(namesOfFiring(await prometheus.firing())).toEqual([]);
          await followsTheLeader(cluster, prometheus, shown, () => load.acknowledged(20));
          await showsAnOutage(cluster, prometheus);
          await firesAlerts(cluster, prometheus);
        });
      }),
    ),
);

async function followsTheLeader(
  cluster: TestCluster,
  prometheus: Prometheus,
  shown: Shown,
  progress: () => Promise<void>,
): Promise<void> {
  const { name: leader } = await cluster.leader();
  const elections = new Shown(prometheus, "elections", CHOICE);
  await untilTile(elections, "Leader", leader);
  await untilTile(elections, "Elections", "0");
  expect(labelsOf(await shown.panel("Replication lag"), "peer")).toEqual(
    cluster.names.filter((name) => name !== leader),
  );
  expect((await shown.panel("Connections")).map(({ value }) => value)).toEqual([1, 1, 1, 1, 1, 1]);

  await cluster.kill(leader);
  await untilFiring(prometheus, [`SynodMemberDown/${leader}`]);
  await progress();
  const { name: next } = await cluster.leader();
  await untilTile(elections, "Leader", next);
  await untilTile(elections, "Quorum", "degraded (yellow)");
  await until("every panel has data, and the election is marked", async () => (await elections.blank()).join() || null);
  await cluster.start(leader);
  await cluster.untilServing(leader);
  await untilFiring(prometheus, []);
}

async function showsAnOutage(cluster: TestCluster, prometheus: Prometheus): Promise<void> {
  const elections = new Shown(prometheus, "elections", CHOICE);
  await untilTile(elections, "Elections", "0");
  const { name: survivor, url } = await cluster.leader();
  const others = cluster.names.filter((name) => name !== survivor);
  await Promise.all(others.map((name) => cluster.kill(name)));
  const lostAtMs = Date.now();
  const write = call(`${url}/v1/kv/waits`, { method: "PUT", body: "x" }).catch(() => null);
  await untilFiring(prometheus, ["SynodUnavailable"]);
  await untilTile(elections, "Quorum", "no quorum (red)");
  await until("the pause grows while a write waits", async () => {
    const seconds = await elections.tile("Longest pause");
    return Number(seconds) >= 2 ? null : seconds;
  });
  await Promise.all([cluster.kill(survivor), write]);
  await untilFiring(prometheus, ["SynodUnavailable"]);

  const downMs = Date.now() - lostAtMs;

  // No process that saw the earlier elections is left.
  await Promise.all(cluster.names.map((name) => cluster.start(name)));
  await Promise.all(cluster.names.map((name) => cluster.untilServing(name)));
  await untilFiring(prometheus, []);
  await untilTile(elections, "Elections", "1");
  await untilTile(elections, "Quorum", "all voters (green)");
  expect(1_000 * Number(await elections.tile("Longest pause"))).toBeGreaterThan(downMs);
}

async function firesAlerts(cluster: TestCluster, prometheus: Prometheus): Promise<void> {
  // Leadership moves faster than Prometheus scrapes.
  const elections = new Shown(prometheus, "elections", CHOICE);
  await untilTile(elections, "Elections", "0");
  for (let transfer = 0; transfer < 8; transfer++) {
    const { name, url } = await cluster.leader();
    const next = cluster.names.find((other) => other !== name);
    expect((await call(`${url}/v1/members/${next}/transfer-leadership`, { method: "POST" })).status).toBe(200);
  }
  await until("SynodSlow fires", async () =>
    (await prometheus.firing()).some(({ name }) => name === "SynodSlow") ? null : "no",
  );
  await untilTile(elections, "Elections", "8");
  const leaders = await elections.overTime("Leader");
  expect(new Set(leaders.map(({ atMs }) => atMs)).size).toBe(leaders.length);

  // A corrupt WAL: the member runs and reports why it does not vote, but has no connections.
  const { name: leader } = await cluster.leader();
  const [broken = ""] = cluster.names.filter((name) => name !== leader);
  await cluster.kill(broken);
  await corruptLog(cluster.dataDir(broken));
  await cluster.start(broken);
  await untilFiring(prometheus, [`SynodDiskFailing/${broken}`]);
  const fenced = (await prometheus.firing()).find(({ name }) => name === "SynodDiskFailing");
  expect(fenced).toMatchObject({
    labels: { severity: "warning" },
    annotations: { summary: `Member ${broken} of test/demo cannot rely on its disk` },
  });
}
