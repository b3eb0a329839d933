import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ROOT, run } from "../../tools/programs.ts";
import { readBuild } from "../../tools/release/build.ts";
import { OWN_ARCHITECTURE } from "../../tools/release/image.ts";
import { tryChart, tryPackages } from "../../tools/release/install.ts";
import { chartFile, imageFile, packageFile, type Plan } from "../../tools/release/plan.ts";
import { findTool } from "../../tools/install/path.ts";
import { tryEtcdImage } from "../etcd/command/try-image.ts";
import { hasNetworks } from "../support/own-network.ts";
import { kubernetesCluster } from "../harness/kubernetes/cluster/chosen.ts";
import { SLOW } from "../harness/kubernetes/cluster/kubernetes-cluster.ts";
import { useNamespace } from "./support/use-namespace.ts";

/** No node can pull from this registry, so the image must come from the archive. */
const FORK = { GITHUB_REPOSITORY: "Team/Fork", SYNOD_REGISTRY: "registry.test", NPM_SCOPE: "team" };

describe.runIf(findTool("buildah") && findTool("syft"))("the files of a release (needs buildah and syft)", () => {
  const here = useNamespace("release");
  let directory: string;
  let plan: Plan;

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "synod-release-"));
    const env = { ...process.env, ...FORK };
    await run("npm", ["run", "release", "--", "--dry-run", "--directory", directory], { cwd: ROOT, env });
    plan = await readBuild(directory);
  }, SLOW.timeoutMs);
  afterAll(() => rm(directory, { recursive: true }));

  test("run a cluster from the npm packages", () =>
    tryPackages(plan, (name) => join(directory, packageFile(plan, name))));

  test("list the one dependency of the client", async () => {
    const sbom = await readFile(join(directory, `${packageFile(plan, "synod-client")}.spdx.json`), "utf8");
    expect(sbom.match(/pkg:npm\/[^@]+/g)).toEqual(["pkg:npm/ws"]);
  });

  test("list the libraries inside synod-replica, and none for Kubernetes or AWS", async () => {
    const sbom = await readFile(join(directory, `${packageFile(plan, "synod-replica")}.spdx.json`), "utf8");
    expect(sbom).toContain("pkg:npm/fastify@");
    expect(sbom).not.toMatch(/pkg:npm\/(%40kubernetes|%40aws|vitest)/);
  });

  test("run a cluster from the chart and the image", async () => {
    await kubernetesCluster.loadArchive(join(directory, imageFile(plan)));
    await tryChart(plan, join(directory, chartFile(plan)), here().place.namespace);
  });

  test.runIf(hasNetworks())("take the place of etcd's image (needs root)", () =>
    tryEtcdImage(`oci-archive:${join(directory, imageFile(plan, "etcd"))}`),
  );

  test("list what synod needs to run, and no tools for development", async () => {
    for (const file of [packageFile(plan, "synod"), `${imageFile(plan)}.${OWN_ARCHITECTURE}`]) {
      const sbom = await readFile(join(directory, `${file}.spdx.json`), "utf8");
      expect(["fastify", "vitest"].filter((name) => sbom.includes(`pkg:npm/${name}@`))).toEqual(["fastify"]);
    }
  });
});
