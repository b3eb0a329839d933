import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, inject, onTestFinished, test } from "vitest";
import { claimName } from "../../src/controller/resource/names.ts";
import { CHART, helm, imageValues, KUBE_VERSION } from "./support/helm.ts";
import { Keys } from "./support/keys.ts";
import { kubectl } from "./support/kubectl.ts";
import { LoadRun } from "./support/load-run.ts";
import { Place } from "./support/place.ts";
import { NEW_FIELD, writePreviousChart } from "./support/previous-chart.ts";
import { Release } from "./support/release.ts";
import { scene } from "./support/scene.ts";
import { until } from "./support/until.ts";

const START_BOUND_MS = 120_000;

describe("helm install, upgrade, rollback, uninstall", () => {
  const here = scene("install");
  let release: Release;
  let keys: Keys;

  /** Installs the previous chart. Its CRD may have to be taken over from another release. */
  const installPrevious = async (): Promise<Release> => {
    const { place, images } = here();
    const chart = await mkdtemp(join(tmpdir(), "synod-e2e-chart-"));
    onTestFinished(() => rm(chart, { recursive: true }));
    await writePreviousChart(chart);
    const values = { crds: { takeOver: true } };
    return Release.install(place, { image: images.synod, chart, values, options: ["--take-ownership"] });
  };

  test("installs the CRD and the first PaxosCluster in one release", async ({ skip }) => {
    if (!inject("freshCluster")) skip("the cluster has the CRD already");
    release = await installPrevious();
    await release.cluster.untilFullStrength(START_BOUND_MS);
  });

  test("starts in a namespace that allows restricted pods only", async () => {
    release ??= await installPrevious();
    const { cluster } = release;
    await cluster.untilFullStrength(START_BOUND_MS);
    await cluster.kubectl("wait", "--for=condition=Ready", `synod/${cluster.name}`, "--timeout=60s");
    keys = new Keys(cluster);
    await keys.put("greeting", "hello");
    expect(await keys.get("greeting")).toBe("hello");
  });

  test("upgrades under load, adds a new field, and keeps the size set with kubectl", async () => {
    const { place, images } = here();
    const { cluster } = release;
    await cluster.scale(1);
    await cluster.untilFullStrength(START_BOUND_MS);
    await cluster.scale(3);
    await cluster.untilFullStrength(START_BOUND_MS);
    const load = await LoadRun.start(place.api, {
      name: "load",
      namespace: place.namespace,
      image: images.synod,
      cluster,
      endpoints: cluster.addresses(3),
      seed: 1,
    });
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

  test("shows why the API server refuses a change of the cluster", async () => {
    const upgrade = release.upgrade({ cluster: { storage: { storageClassName: "other" } } });
    await expect(upgrade).rejects.toThrow("storage.storageClassName cannot be changed");
  });

  test("gives a second release in another namespace its own cluster", async () => {
    const { target, images } = here();
    const other = await Place.make(target.api, "install-second");
    try {
      const second = await Release.install(other, {
        name: "second",
        image: images.synod,
        values: { cluster: { replicas: 1 } },
      });
      await second.cluster.untilFullStrength(START_BOUND_MS);
      expect(second.cluster.resource.status?.clusterId).not.toBe(release.cluster.resource.status?.clusterId);
    } finally {
      await other.remove(false);
    }
  });

  test("keeps the cluster running after an uninstall, and a new release adopts it", async () => {
    const { place, images } = here();
    const { cluster } = release;
    const pods = cluster.pods.map(({ metadata }) => metadata?.uid);
    await release.uninstall();
    expect(await keys.get("greeting")).toBe("hello");
    await keys.put("alone", "yes");
    release = await Release.install(place, { image: images.synod });
    await cluster.untilFullStrength(START_BOUND_MS);
    expect(await keys.get("alone")).toBe("yes");
    // Nothing that affects the pods has changed, so none was restarted.
    expect(cluster.pods.map(({ metadata }) => metadata?.uid)).toEqual(pods);
  });

  test("says which image the nodes lack, and installs with the same command once they have it", async () => {
    const { target, images } = here();
    const other = await Place.make(target.api, "install-image");
    const install = (image: string): Promise<string> => {
      const command = ["upgrade", "--install", "synod", CHART, "-n", other.namespace];
      return helm([...command, "--set", "image.timeoutSeconds=10"], {
        ...imageValues(image),
        cluster: { enabled: false },
      });
    };
    try {
      await expect(install("synod:missing")).rejects.toThrow("job load-image-synod-missing-into-the-nodes failed");
      expect(await install(images.synod)).toContain("The synod operator is installed.");
    } finally {
      await other.remove(false);
    }
  });

  test("refuses a second release for the same cluster, at installation and otherwise in the job", async () => {
    const { place, images } = here();
    const { cluster } = release;
    const { generation } = cluster.resource.metadata;
    const values = {
      ...imageValues(images.synod),
      controller: { replicas: 0 },
      cluster: { name: cluster.name, logLevel: "error" },
    };
    const name = `${place.namespace}/${cluster.name}`;
    const refusal = `SYNOD_ERR_CLUSTER_TAKEN: PaxosCluster ${name} already exists and belongs to release ${release.name}`;
    await expect(helm(["install", "second", CHART, "-n", place.namespace], values)).rejects.toThrow(refusal);
    expect(JSON.parse(await helm(["list", "-n", place.namespace, "-q", "-o", "json"]))).toEqual([release.name]);
    // Argo CD renders the chart without access to the PaxosClusters. Then the job has to refuse.
    const shown = ["configmap", "rbac", "apply-job"].flatMap((file) => [
      "--show-only",
      `templates/cluster/${file}.yaml`,
    ]);
    const rendered = await helm(
      [
        ...["template", "second", CHART, "-n", place.namespace, "--kube-version", KUBE_VERSION],
        ...["--api-versions", "apps/v1/Deployment", ...shown],
      ],
      values,
    );
    await kubectl(["apply", "-f", "-"], { input: rendered });
    const job = "second-synod-apply-cluster";
    await until("the job says why it did nothing", 60_000, async () => {
      const log = await place.kubectl("logs", `job/${job}`);
      const reason = ["SYNOD_ERR_CLUSTER_TAKEN", name, `release ${release.name}`];
      return reason.every((part) => log.includes(part)) ? null : log;
    });
    await kubectl(["delete", "-f", "-"], { input: rendered });
    expect(cluster.resource.metadata.generation).toBe(generation);
  });

  test("does not delete the cluster when kubectl applies the job that would do so on uninstall", async () => {
    const { place, images } = here();
    const { cluster } = release;
    const deleteOnUninstall = { cluster: { deleteOnUninstall: true } };
    await release.upgrade(deleteOnUninstall);
    const rendered = await helm(
      [
        ...["template", release.name, CHART, "-n", place.namespace, "--kube-version", KUBE_VERSION],
        ...["--api-versions", "apps/v1/Deployment", "--show-only", "templates/cluster/delete-job.yaml"],
      ],
      { ...imageValues(images.synod), ...deleteOnUninstall },
    );
    await kubectl(["apply", "-f", "-"], { input: rendered });
    const job = `job/${release.name}-delete-cluster`;
    await place.kubectl("wait", "--for=condition=Complete", job, "--timeout=60s");
    expect(await place.kubectl("logs", job)).toContain("not deleted: Helm did not start this job");
    expect(cluster.resource.metadata.deletionTimestamp).toBeUndefined();
    await kubectl(["delete", "-f", "-"], { input: rendered });
  });

  test("deletes the cluster on uninstall if configured, and a new release finds the data on its volumes", async () => {
    const { place, images } = here();
    const { cluster } = release;
    const id = cluster.resource.status?.clusterId;
    await release.upgrade({ cluster: { deleteOnUninstall: true } });
    await release.uninstall();
    await cluster.view.until("the cluster is gone", 60_000, () =>
      cluster.pods.length > 0 ? `there are ${cluster.pods.length} pods` : null,
    );
    expect(cluster.view.clusters.all).toEqual([]);
    const claims = [0, 1, 2].map((ordinal) => claimName(cluster.name, ordinal));
    expect(cluster.view.claims.all.map(({ metadata }) => metadata?.name)).toEqual(claims);
    release = await Release.install(place, { image: images.synod });
    await cluster.untilFullStrength(START_BOUND_MS);
    expect(cluster.resource.status?.clusterId).toBe(id);
    expect(await keys.get("greeting")).toBe("hello");
  });
});
