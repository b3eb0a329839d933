import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import type { PaxosCluster } from "../../src/controller/resource/paxos-cluster.ts";
import { CHART, helm, HELMS, imageValues } from "../../tools/harness/kubernetes/helm.ts";
import { IMAGE, MISSING_IMAGE } from "../../tools/harness/kubernetes/images.ts";
import { writeParentChart } from "./support/parent-chart.ts";
import { run } from "../../tools/harness/kubernetes/run-command.ts";
import { scene } from "./support/scene.ts";
import { until } from "../../tools/harness/kubernetes/until.ts";

const NAME = "shop-synod";

describe.each(HELMS)("%s, with synod as a dependency of an application", (program) => {
  const here = scene(program);
  let chart: string;

  beforeAll(async () => {
    chart = await mkdtemp(join(tmpdir(), "synod-e2e-parent-"));
    await writeParentChart(chart, here().place.namespace);
    return () => rm(chart, { recursive: true });
  });

  const call = (args: readonly string[], values?: object): Promise<string> =>
    helm([...args, "-n", here().place.namespace], values, program);
  const deploy = (cluster: object, ...options: readonly string[]): Promise<string> =>
    call(["upgrade", "--install", "shop", chart, "--skip-crds", ...options], {
      synod: { ...imageValues(IMAGE), cluster },
    });
  const kubectl = async (...args: readonly string[]): Promise<string> => (await here().place.kubectl(...args)).trim();
  const kv = (...args: readonly string[]): Promise<string> => kubectl("exec", "app", "--", "synod", "kv", ...args);
  const resource = async (): Promise<PaxosCluster> => JSON.parse(await kubectl("get", "synod", NAME, "-ojson"));
  const memberUids = (): Promise<string> =>
    kubectl("get", "pods", "-lapp.kubernetes.io/component=member", "-ojsonpath={.items[*].metadata.uid}");

  test("names a missing image, also in a second release at the same time, and removes that release", async () => {
    const image = (prefix: string): string => `--set=${prefix}image.tag=missing,${prefix}image.timeoutSeconds=3`;
    const installs = [
      deploy({}, image("synod.")),
      call(["install", "second", CHART, "--skip-crds", image("")], { cluster: { deleteOnUninstall: true } }),
    ];
    const reason = /load-image-synod-missing-or-see-events-\w+ (failed|not ready)/;
    await Promise.all(installs.map((install) => expect(install).rejects.toThrow(reason)));
    expect(await call(["uninstall", "second"])).toContain('release "second" uninstalled');
  });

  test("names a quota that refuses its first job", async () => {
    await kubectl("create", "quota", "full", "--hard=pods=0");
    await kubectl("wait", "quota/full", "--for=jsonpath={.status.used.pods}");
    await expect(deploy({})).rejects.toThrow("exceeded quota: full");
    await kubectl("delete", "quota", "full");
  });

  test("installs at the next attempt, and returns when the cluster serves the application", async () => {
    await deploy({}, "--wait");
    expect((await resource()).status?.ready).toBe("3/3");
    await kv("put", "greeting", "hello");
  });

  test("refuses a second release for the same cluster", async () => {
    const install = call(["install", "second", CHART, "--skip-crds"], { cluster: { name: NAME } });
    await expect(install).rejects.toThrow(/PaxosCluster "shop-synod" .* exists .* current value is "shop"/);
  });

  test("shows why the API server refuses a change of the cluster", async () => {
    const upgrade = deploy({ storage: { storageClassName: "other" } }, "--no-hooks");
    await expect(upgrade).rejects.toThrow("storage.storageClassName cannot be changed");
  });

  test("fails an upgrade that breaks a member, says why, and rolls back", async () => {
    const rollBack = program === "helm" ? "--atomic" : "--rollback-on-failure";
    const upgrade = deploy({ image: MISSING_IMAGE, waitSeconds: 25 }, rollBack, "--timeout=90s");
    await expect(upgrade).rejects.toThrow(`The nodes do not have the image ${MISSING_IMAGE}`);
    await expect(upgrade).rejects.toThrow("has been rolled back");
    await kubectl("wait", "--for=condition=Progressing=false", `synod/${NAME}`, "--timeout=120s");
    expect(await resource()).toMatchObject({ spec: { image: IMAGE }, status: { ready: "3/3" } });
  });

  test("keeps the cluster running after an uninstall, and a new release adopts it with its own values", async () => {
    const before = await memberUids();
    expect(await call(["uninstall", "shop", "--wait"])).toContain("the running cluster and its data stay");
    await deploy({ storage: { whenScaled: "Delete" }, deleteOnUninstall: true }, "--wait");
    expect((await resource()).spec.storage.whenScaled).toBe("Delete");
    expect(await memberUids()).toBe(before);
  });

  // Both versions delete in the same way.
  if (program === "helm")
    test("deletes the cluster on uninstall if configured, and a new release finds the data on its volumes", async () => {
      expect(await call(["uninstall", "shop", "--wait"])).toContain("the volumes and the keys stay");
      expect(await kubectl("get", "synod", "-oname")).toBe("");
      await deploy({}, "--wait");
      expect(await kv("get", "greeting")).toBe("hello");
    });

  // Only Helm 4 reads the conditions itself.
  if (program === "helm4")
    test("does not wait for a stopped cluster to serve", async () => {
      await deploy({ replicas: 0 }, "--wait");
      await until("the members are gone", 60_000, async () => (await memberUids()) || null);
      await deploy({ replicas: 0 }, "--wait", "--no-hooks");
    });

  test("prints one command at the uninstall that deletes what stays", async () => {
    const [command = ""] = /kubectl .*/.exec(await call(["uninstall", "shop"])) ?? [];
    await run("sh", ["-c", command]);
    const kinds = "synod,all,pvc,secret,configmap,networkpolicy,serviceaccount,role";
    await until("nothing is left", 60_000, async () => {
      const left = await kubectl("get", kinds, "-oname");
      return left === "configmap/kube-root-ca.crt\nserviceaccount/default" ? null : left;
    });
  });
});
