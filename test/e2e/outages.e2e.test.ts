import { join } from "node:path";
import { setTimeout as rest } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { Status } from "../../src/engine/cluster/types.ts";
import { isAcknowledgedWrite } from "../../src/simulation/linearizability/operation.ts";
import { kubernetesCluster } from "../harness/kubernetes/cluster/chosen.ts";
import { LoadRun } from "../harness/kubernetes/load-run.ts";
import type { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { run } from "../harness/kubernetes/run-command.ts";
import { ROOT } from "../harness/paths.ts";
import { findTool } from "../../tools/install/path.ts";
import { inTemporaryDirectory } from "../../tools/programs.ts";
import { Prometheus } from "../monitoring/prometheus.ts";
import { FIRST_TILES, Shown } from "../monitoring/shown-dashboard.ts";
import { useNamespace } from "./support/use-namespace.ts";
import { documentedScrape } from "./support/scrapes.ts";
import { around, ORACLES, type Seen } from "./support/tile-oracles.ts";

const BOUND_MS = 180_000;
/** As in the chart's demo. */
const SCRAPE_MS = 2_000;
const SLACK_MS = 2 * SCRAPE_MS;
const ASK_MS = 250;
const NO_DATA = /^(No data|unknown)/;

const PROMETHEUS = findTool("prometheus");
const WHY_NOT = PROMETHEUS === null ? "prometheus is not installed" : kubernetesCluster.lacks["pod addresses"];

/** Each text of a tile that was not true, with its second of the scene. */
async function untruths(shown: Shown, seen: Seen): Promise<string[]> {
  const found: string[] = [];
  for (let atMs = seen.fromMs + 1_000; atMs < Math.max(...seen.acknowledgedMs); atMs += 1_000) {
    const truth = around(seen, atMs, SLACK_MS);
    for (const title of FIRST_TILES) {
      const text = await shown.tile(title, atMs);
      if (NO_DATA.test(text) || ORACLES[title]?.(text, truth) === true) continue;
      found.push(`${(atMs - seen.fromMs) / 1_000} s: ${title} says ${text}, but ${JSON.stringify(truth)}`);
    }
  }
  return found;
}

describe.skipIf(WHY_NOT)(`each tile agrees with the clients${WHY_NOT === undefined ? "" : ` (${WHY_NOT})`}`, () => {
  const here = useNamespace("outages");
  let cluster: PaxosUnderTest;
  let prometheus: Prometheus;
  let load: LoadRun;

  function startPrometheus(): Promise<Prometheus> {
    const times = { scrape_interval: `${SCRAPE_MS}ms`, scrape_timeout: `${SCRAPE_MS}ms` };
    return Prometheus.start(PROMETHEUS as string, [{ ...documentedScrape(cluster.namespace), ...times }], []);
  }

  function open(source: Prometheus, fromMs: number): Shown {
    const choice = { namespace: cluster.namespace, cluster: cluster.name };
    return new Shown(source, "elections", choice, { stepMs: SCRAPE_MS, rateInterval: "8s" }, fromMs);
  }

  /** No tile may get away with saying nothing. */
  async function untilWell(shown: Shown): Promise<void> {
    await cluster.untilFullStrength(BOUND_MS);
    await expect.poll(() => shown.tile("Quorum")).toBe("all voters (green)");
    for (const title of FIRST_TILES) await expect.poll(() => shown.tile(title)).not.toMatch(NO_DATA);
    await load.acknowledged(50, BOUND_MS);
  }

  async function watch(fault: () => Promise<unknown>): Promise<Seen> {
    const tileNow = (title: string): Promise<string> => open(prometheus, Date.now()).tile(title);
    await expect.poll(() => tileNow("Quorum")).toBe("all voters (green)");
    // Members report a pause for 30 s, so one of the previous scene would count in this one.
    await expect.poll(async () => 1_000 * Number(await tileNow("Longest pause"))).toBeLessThan(SLACK_MS);
    const electionsBefore = Math.max(...(await cluster.statuses()).map(({ leaderChanges }) => leaderChanges));
    const [fromMs, fromNs] = [Date.now(), load.nowNs()];
    const answers: Seen["answers"][number][] = [];
    const ended = new AbortController();
    const asking = [0, 1, 2].map(async (ordinal) => {
      for (; !ended.signal.aborted; await rest(ASK_MS)) {
        const status = await cluster
          .ask<Status>(`${cluster.name}-${ordinal}`, "/v1/status", { timeoutMs: 1_000 })
          .catch(() => null);
        answers.push({ atMs: Date.now(), status });
      }
    });
    const shown = open(prometheus, fromMs);
    await fault()
      .then(() => untilWell(shown))
      .finally(() => (ended.abort(), Promise.all(asking)));
    const { lengthMs } = await load.longestGapSince(fromNs);
    console.log(`The load waited ${Math.round(lengthMs)} ms. The tile says ${await shown.tile("Longest pause")} s.`);
    const acknowledgedMs = load.operations
      .filter(isAcknowledgedWrite)
      .map(({ returnNs }) => fromMs + (returnNs - fromNs) / 1e6);
    return { fromMs, electionsBefore, acknowledgedMs, answers };
  }

  beforeAll(async () => {
    ({ cluster } = await Release.apply(here().place));
    prometheus = await startPrometheus();
    await cluster.untilFullStrength(BOUND_MS);
    load = await LoadRun.start(cluster, { seed: 7, workers: 3, restMs: 100 });
  });
  afterAll(() => prometheus?.stop());

  test("during `synod chaos --outage`", async () => {
    const command = [join(ROOT, "bin/synod.mjs"), "chaos", "--kubernetes", cluster.name, "-n", cluster.namespace];
    const options = ["--outage", "--yes", "--faults", "3", "--report"];
    const seen = await watch(() =>
      inTemporaryDirectory((directory) =>
        run(process.execPath, [...command, ...options, join(directory, "report.html")], { timeoutMs: 240_000 }),
      ),
    );
    expect(await untruths(open(prometheus, seen.fromMs), seen)).toEqual([]);
  });

  test("when all pods but the load are deleted, also in a Prometheus that loses its data with them", async () => {
    const fromNs = load.nowNs();
    const pauseMs = async (): Promise<number> => (await load.longestGapSince(fromNs)).lengthMs;
    let fresh = prometheus;
    const seen = await watch(async () => {
      // The outage must be much longer than the slack.
      await cluster.kubectl("create", "quota", "no-new-pods", "--hard=pods=0");
      await cluster.kubectl("wait", "quota/no-new-pods", "--for=jsonpath={.status.hard.pods}=0");
      await cluster.kubectl("delete", "pod", "--field-selector", `metadata.name!=${load.name}`);
      await expect.poll(pauseMs, { interval: 1_000 }).toBeGreaterThan(3 * SLACK_MS);
      fresh = await startPrometheus();
      onTestFinished(fresh.stop);
      await cluster.kubectl("delete", "quota", "no-new-pods");
    });
    for (const source of [prometheus, fresh]) {
      const shown = open(source, seen.fromMs);
      expect.soft(await untruths(shown, seen)).toEqual([]);
      const chartMs = 1_000 * Math.max(...(await shown.overTime("Pauses")).map(({ value }) => value));
      expect.soft(Math.abs(chartMs - (await pauseMs()))).toBeLessThanOrEqual(SLACK_MS);
    }
    await load.end();
  });
});
