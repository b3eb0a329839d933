import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { helm } from "../harness/kubernetes/helm.ts";
import { Keys } from "./support/keys.ts";
import { kubectl } from "../harness/kubernetes/kubectl.ts";
import { LoadRun } from "../harness/kubernetes/load-run.ts";
import { otherClusters } from "./support/other-clusters.ts";
import { applyCrd, CRD } from "../harness/kubernetes/prepare.ts";
import { NEW_FIELD, writePreviousChart } from "./support/previous-chart.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { run } from "../harness/kubernetes/run-command.ts";
import { useNamespace } from "./support/use-namespace.ts";

const START_BOUND_MS = 120_000;

describe("helm install, upgrade and rollback", () => {
  const here = useNamespace("install");
  let release: Release;
  let keys: Keys;

  // A failure can leave the previous CRD behind.
  afterAll(applyCrd);

  test("installs the CRD and the first PaxosCluster in one release, with restricted pods only", async () => {
    expect(await otherClusters(), "the PaxosClusters that would be deleted with the CRD").toEqual([]);
    await kubectl(["delete", CRD]);
    const chart = await mkdtemp(join(tmpdir(), "synod-e2e-chart-"));
    onTestFinished(() => rm(chart, { recursive: true }));
    await writePreviousChart(chart);
    release = await Release.install(here().place, { chart });
    const { cluster } = release;
    expect(await cluster.kubectl("get", "synod", cluster.name)).toContain("3/3");
    await cluster.untilFullStrength(START_BOUND_MS);
    keys = new Keys(cluster);
    await keys.put("greeting", "hello");
    expect(await keys.get("greeting")).toBe("hello");
  });

  test("upgrades under load, adds a new field, and keeps the size set with kubectl", async () => {
    const { cluster } = release;
    await cluster.scale(1);
    await cluster.untilFullStrength(START_BOUND_MS);
    await cluster.scale(3);
    await cluster.untilFullStrength(START_BOUND_MS);
    const load = await LoadRun.start(cluster, { seed: 1 });
    const fromNs = load.nowNs();
    await applyCrd();
    await release.upgrade({ cluster: { [NEW_FIELD]: "for the first time", logLevel: "debug" } });
    expect(await cluster.kubectl("get", "statefulset/synod", "-ojsonpath={.status.updatedReplicas}")).toBe("3");
    await cluster.untilFullStrength(180_000);
    await load.requireGapWithin(2_000, fromNs);
    await load.end();
    expect(cluster.resource.spec).toMatchObject({ replicas: 3, logLevel: "debug", [NEW_FIELD]: "for the first time" });
    expect(cluster.pods.every(({ spec }) => spec?.containers[0]?.args?.includes("debug"))).toBe(true);
    expect(await keys.get("greeting")).toBe("hello");
  });

  test("shows the cluster, its leader and its ballot in kubectl get", async () => {
    const { cluster } = release;
    const leader = await cluster.leader();
    const row = await cluster.kubectl("get", "synod", cluster.name, "--no-headers");
    const [name, ready, shown, ballot] = row.trim().split(/\s+/);
    expect([name, ready, shown]).toEqual([cluster.name, "3/3", leader]);
    expect(ballot).toMatch(/^\d+\.\d{4}$/);
    expect(await cluster.kubectl("explain", "synod.spec.replicas")).toContain("replicas");
  });

  test("passes helm test", async () => {
    const { place } = here();
    expect(await helm(["test", release.name, "-n", place.namespace])).toMatch(/Phase:\s+Succeeded/);
  });

  test("restores the previous values on rollback, and keeps the data and the newer CRD", async () => {
    const { cluster } = release;
    await release.rollback();
    await cluster.view.until("the previous values are back", 30_000, () =>
      cluster.resource.spec.logLevel === "debug" ? "they are not" : null,
    );
    await cluster.untilFullStrength(180_000);
    expect(cluster.resource.spec[NEW_FIELD]).toBeUndefined();
    expect(await kubectl(["get", CRD, "-ojsonpath={.spec}"])).toContain(`"${NEW_FIELD}"`);
    expect(await keys.get("greeting")).toBe("hello");
  });

  test("prints notes whose commands run as printed", async () => {
    const { place } = here();
    const notes = await helm(["get", "notes", release.name, "-n", place.namespace]);
    const printed: string[] = [];
    for (const command of notes.match(/^ {2}\w+ .*/gm) ?? [])
      printed.push(await run("sh", ["-c", command], { timeoutMs: 120_000 }).catch(String));
    const expected = [
      /condition met/,
      /All members run the current spec/,
      /^NAME.*3\/3/s,
      /^(?!CommandError)/,
      /^hello/,
      // `synod chaos` finds the cluster, and stops because nobody can answer its question.
      /This tests the cluster synod/,
    ];
    expect(printed).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
  });
});
