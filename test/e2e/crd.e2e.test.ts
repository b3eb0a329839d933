import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { CHART, helm, imageValues } from "../harness/kubernetes/helm.ts";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { kubectl } from "../harness/kubernetes/kubectl.ts";
import { otherClusters } from "./support/other-clusters.ts";
import { applyCrd, CRD } from "../harness/kubernetes/prepare.ts";
import { NEW_FIELD, writePreviousChart } from "./support/previous-chart.ts";
import { run } from "../harness/kubernetes/run-command.ts";
import { blocksIn } from "./support/terminal.ts";
import { useNamespace } from "./support/use-namespace.ts";

// install.e2e.test.ts does the same with Helm 3, and with running members.
describe("the CRD with Helm 4, which applies it at every installation", () => {
  const here = useNamespace("crd");
  let previous: string;

  beforeAll(async () => {
    previous = await mkdtemp(join(tmpdir(), "synod-e2e-chart-"));
    await writePreviousChart(previous);
    expect(await otherClusters(), "the PaxosClusters that would be deleted with the CRD").toEqual([]);
    await kubectl(["delete", CRD]);
    return () => rm(previous, { recursive: true });
  });
  afterAll(applyCrd);

  const values = { ...imageValues(IMAGE), controller: { replicas: 0 } };
  const deploy = (...args: readonly string[]): Promise<string> =>
    helm(["upgrade", "--install", ...args, "-n", here().place.namespace], values, "helm4");
  const newField = (): Promise<string> => here().place.kubectl("get", "synod/synod", `-ojsonpath={.spec.${NEW_FIELD}}`);

  test("is installed with the first release, and the guide's command upgrades it", async () => {
    await deploy("synod", previous);
    const [applyLine = ""] = blocksIn("helm/synod/README.md", "Upgrade")[0]?.split("\n") ?? [];
    await run("sh", ["-c", applyLine.replace("helm ", "helm4 ").replace("./helm/synod", CHART)]);
    await deploy("synod", CHART, `--set=cluster.${NEW_FIELD}=now`);
    expect(await newField()).toBe("now");
  });

  test("is not downgraded by an older chart after that", async () => {
    await expect(deploy("older", previous)).rejects.toThrow("conflict");
    await deploy("older", previous, "--skip-crds");
    expect(await newField()).toBe("now");
  });

  test("is shared with an operator of the same version, whose notes create a cluster", async () => {
    const notes = await deploy("same", CHART, "--set=cluster.enabled=false");
    expect(await run("sh", ["-c", notes.slice(notes.indexOf("  echo"))])).toContain("demo created");
  });
});
