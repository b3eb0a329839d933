import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { CHART, helm, imageValues } from "./support/helm.ts";
import { IMAGE } from "./support/images.ts";
import { Keys } from "./support/keys.ts";
import { kubectl } from "./support/kubectl.ts";
import { LoadRun } from "./support/load-run.ts";
import { otherClusters } from "./support/other-clusters.ts";
import { Place } from "./support/place.ts";
import { applyCrd, CRD } from "./support/prepare.ts";
import { NEW_FIELD, writePreviousChart } from "./support/previous-chart.ts";
import { Release } from "./support/release.ts";
import { scene } from "./support/scene.ts";

const START_BOUND_MS = 120_000;

describe("helm install, upgrade and rollback", () => {
  const here = scene("install");
  let release: Release;
  let keys: Keys;

  // The rollback leaves the previous CRD behind.
  afterAll(applyCrd);

  test("installs the CRD and the first PaxosCluster in one release, with restricted pods only", async () => {
    expect(await otherClusters(), "the PaxosClusters that would be deleted with the CRD").toEqual([]);
    await kubectl(["delete", CRD]);
    const chart = await mkdtemp(join(tmpdir(), "synod-e2e-chart-"));
    onTestFinished(() => rm(chart, { recursive: true }));
    await writePreviousChart(chart);
    release = await Release.install(here().place, { chart });
    const { cluster } = release;
    await cluster.untilFullStrength(START_BOUND_MS);
    await cluster.kubectl("wait", "--for=condition=Ready", `synod/${cluster.name}`, "--timeout=60s");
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
    await release.upgrade({ cluster: { [NEW_FIELD]: "for the first time", logLevel: "debug" } });
    await cluster.view.until("the new field is set", 30_000, () =>
      cluster.resource.spec[NEW_FIELD] === undefined ? "it is not" : null,
    );
    await cluster.untilFullStrength(180_000);
    await load.requireGapWithin(2_000, fromNs);
    await load.end();
    expect(cluster.resource.spec).toMatchObject({ replicas: 3, logLevel: "debug" });
    expect(cluster.pods.every(({ spec }) => spec?.containers[0]?.args?.includes("debug"))).toBe(true);
    expect(await keys.get("greeting")).toBe("hello");
  });

  test("shows the cluster, its leader and its ballot in kubectl get", async () => {
    const { cluster } = release;
    const leader = await cluster.leader();
    const row = await cluster.kubectl("get", "synod", cluster.name, "--no-headers");
    const [name, ready, shown, ballot] = row.trim().split(/\s+/);
    expect([name, ready, shown]).toEqual([cluster.name, "3/3", leader]);
    expect(ballot).toMatch(new RegExp(`^\\d+\\.${leader}$`));
    expect(await cluster.kubectl("explain", "synod.spec.replicas")).toContain("replicas");
  });

  test("passes helm test", async () => {
    const { place } = here();
    expect(await helm(["test", release.name, "-n", place.namespace])).toMatch(/Phase:\s+Succeeded/);
  });

  test("restores the previous values on rollback, and keeps the data", async () => {
    const { cluster } = release;
    await release.rollback();
    await cluster.view.until("the previous values are back", 30_000, () =>
      cluster.resource.spec.logLevel === "debug" ? "they are not" : null,
    );
    await cluster.untilFullStrength(180_000);
    expect(cluster.resource.spec[NEW_FIELD]).toBeUndefined();
    expect(await keys.get("greeting")).toBe("hello");
  });

  test("says which image the nodes lack, and installs with the same command once they have it", async () => {
    const other = await Place.make("install-image");
    const install = (image: string): Promise<string> => {
      const command = ["upgrade", "--install", "synod", CHART, "-n", other.namespace];
      return helm([...command, "--set", "image.timeoutSeconds=10"], {
        ...imageValues(image),
        cluster: { enabled: false },
      });
    };
    try {
      await expect(install("synod:missing")).rejects.toThrow("job load-image-synod-missing-into-the-nodes failed");
      expect(await install(IMAGE)).toContain("The synod operator is installed.");
    } finally {
      await other.remove(false);
    }
  });

  test("leaves the CRD to the release that owns it, unless a second release is told to take it over", async () => {
    const other = await Place.make("install-second");
    onTestFinished(() => other.remove(false));
    const owner = (): Promise<string> => kubectl(["get", CRD, "-o", "jsonpath={.metadata.annotations}"]);
    const command = ["upgrade", "--install", "second", CHART, "-n", other.namespace, "--no-hooks"];
    await helm(command, { controller: { replicas: 0 } });
    expect(await owner()).toContain(here().place.namespace);
    await helm([...command, "--take-ownership"], { controller: { replicas: 0 }, crds: { takeOver: true } });
    expect(await owner()).toContain(other.namespace);
  });
});
