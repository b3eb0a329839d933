import { beforeAll, describe, expect, test } from "vitest";
import { claimName } from "../../src/controller/resource/names.ts";
import { CHART, helm, imageValues, KUBE_VERSION } from "./support/helm.ts";
import { IMAGE } from "./support/images.ts";
import { Keys } from "./support/keys.ts";
import { kubectl } from "./support/kubectl.ts";
import { Release } from "./support/release.ts";
import { scene } from "./support/scene.ts";
import { until } from "./support/until.ts";

const START_BOUND_MS = 120_000;

describe("a release and the cluster that it owns", () => {
  const here = scene("ownership");
  let release: Release;
  let keys: Keys;

  beforeAll(async () => {
    release = await Release.install(here().place);
    await release.cluster.untilFullStrength(START_BOUND_MS);
    keys = new Keys(release.cluster);
    await keys.put("greeting", "hello");
  });

  test("shows why the API server refuses a change of the cluster", async () => {
    const upgrade = release.upgrade({ cluster: { storage: { storageClassName: "other" } } });
    await expect(upgrade).rejects.toThrow("storage.storageClassName cannot be changed");
  });

  test("keeps the cluster running after an uninstall, and a new release adopts it", async () => {
    const { place } = here();
    const { cluster } = release;
    const pods = cluster.pods.map(({ metadata }) => metadata?.uid);
    await release.uninstall();
    expect(await keys.get("greeting")).toBe("hello");
    await keys.put("alone", "yes");
    release = await Release.install(place);
    await cluster.untilFullStrength(START_BOUND_MS);
    expect(await keys.get("alone")).toBe("yes");
    // Nothing that affects the pods has changed, so none was restarted.
    expect(cluster.pods.map(({ metadata }) => metadata?.uid)).toEqual(pods);
  });

  test("refuses a second release for the same cluster, at installation and otherwise in the job", async () => {
    const { place } = here();
    const { cluster } = release;
    const { generation } = cluster.resource.metadata;
    const values = {
      ...imageValues(IMAGE),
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
    const { place } = here();
    const { cluster } = release;
    const deleteOnUninstall = { cluster: { deleteOnUninstall: true } };
    await release.upgrade(deleteOnUninstall);
    const rendered = await helm(
      [
        ...["template", release.name, CHART, "-n", place.namespace, "--kube-version", KUBE_VERSION],
        ...["--api-versions", "apps/v1/Deployment", "--show-only", "templates/cluster/delete-job.yaml"],
      ],
      { ...imageValues(IMAGE), ...deleteOnUninstall },
    );
    await kubectl(["apply", "-f", "-"], { input: rendered });
    const job = `job/${release.name}-delete-cluster`;
    await place.kubectl("wait", "--for=condition=Complete", job, "--timeout=60s");
    expect(await place.kubectl("logs", job)).toContain("not deleted: Helm did not start this job");
    expect(cluster.resource.metadata.deletionTimestamp).toBeUndefined();
    await kubectl(["delete", "-f", "-"], { input: rendered });
  });

  test("deletes the cluster on uninstall if configured, and a new release finds the data on its volumes", async () => {
    const { place } = here();
    const { cluster } = release;
    const id = cluster.resource.status?.clusterId;
    // The test above has set deleteOnUninstall.
    await release.uninstall();
    await cluster.view.until("the cluster is gone", 60_000, () =>
      cluster.pods.length > 0 ? `there are ${cluster.pods.length} pods` : null,
    );
    expect(cluster.view.clusters.all).toEqual([]);
    const claims = [0, 1, 2].map((ordinal) => claimName(cluster.name, ordinal));
    expect(cluster.view.claims.all.map(({ metadata }) => metadata?.name)).toEqual(claims);
    release = await Release.install(place);
    await cluster.untilFullStrength(START_BOUND_MS);
    expect(cluster.resource.status?.clusterId).toBe(id);
    expect(await keys.get("greeting")).toBe("hello");
  });
});
