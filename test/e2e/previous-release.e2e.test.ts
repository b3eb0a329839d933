import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { kubernetesCluster } from "../harness/kubernetes/cluster/chosen.ts";
import { imageValues } from "../harness/kubernetes/helm.ts";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { apply } from "../harness/kubernetes/kubectl.ts";
import { LoadRun } from "../harness/kubernetes/load-run.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { buildRelease, THIS_BUILD } from "../releases/builds.ts";
import { useNamespace } from "./support/use-namespace.ts";

const OLD_IMAGE = `localhost/${IMAGE}-previous`;
const PATIENCE = { timeout: 180_000, interval: 1_000 };

describe("a cluster of the previous release, with an archive and held at state version 1", () => {
  const here = useNamespace("previous");

  test("is updated with helm upgrade under load, can go back, and rises once the hold is lifted", async () => {
    const { place } = here();
    const { directory, version } = await buildRelease();
    await kubernetesCluster.buildImage(OLD_IMAGE, directory);
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    await apply({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "archive", namespace: place.namespace },
      spec,
    });
    const [chart, values] = [join(directory, "helm/synod"), { backup: { claimName: "archive" } }];
    const held = { ...values, holdStateVersion: 1 };
    const release = await Release.install(place, { image: OLD_IMAGE, chart, values: { cluster: held } });
    const { cluster } = release;
    await cluster.untilFullStrength(PATIENCE.timeout);
    const synod = (line: string) => cluster.kubectl("exec", "synod-0", "--", "synod", ...line.split(" "));
    const versions = async () =>
      (await cluster.statuses()).map((status) => `${status?.version} ${status?.stateVersion}`);
    const reach = async (expected: string): Promise<void> => {
      await expect.poll(versions, PATIENCE).toEqual(Array(3).fill(expected));
      await cluster.untilFullStrength(PATIENCE.timeout);
    };
    await synod("kv put before 1");
    const load = await LoadRun.start(cluster, { seed: 13 });

    await release.upgrade({ ...imageValues(IMAGE), cluster: held });
    await reach(`${THIS_BUILD.version} 1`);
    await release.upgrade({ cluster: held }, chart);
    await reach(`${version} 1`);
    await release.upgrade({ ...imageValues(IMAGE), cluster: values });
    await reach(`${THIS_BUILD.version} 2`);

    expect((await load.end()).writes).toBeGreaterThan(100);
    expect(load.failures).toEqual([]);
    await synod("kv put after 1");
    expect(JSON.parse(await synod("kv get before --json"))).not.toHaveProperty("author");
    expect(JSON.parse(await synod("kv get after --json"))).toMatchObject({ author: "clusterKey" });
    expect(await synod("usage")).toContain("The load on synod-0, synod-1, synod-2:");
    const isArchived = async () =>
      (await cluster.statuses()).some((status) => status?.archive?.revision === status?.revision);
    await expect.poll(isArchived, PATIENCE).toBe(true);
  });
});
