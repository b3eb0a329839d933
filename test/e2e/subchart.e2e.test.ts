import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { deleteCommand } from "../../src/controller/plan/volume-advice.ts";
import type { PaxosCluster } from "../../src/controller/resource/paxos-cluster.ts";
import { CHART, helm, HELMS, imageValues } from "../harness/kubernetes/helm.ts";
import { IMAGE, MISSING_IMAGE } from "../harness/kubernetes/images.ts";
import { writeParentChart } from "./support/parent-chart.ts";
import { run } from "../harness/kubernetes/run-command.ts";
import { useNamespace } from "./support/use-namespace.ts";
import { until } from "../harness/kubernetes/until.ts";

const NAME = "shop-synod";
const KINDS = "synod,all,pvc,secret,configmap,networkpolicy,serviceaccount,role";
const EMPTY_NAMESPACE = "configmap/kube-root-ca.crt\nserviceaccount/default";

describe.each(HELMS)("%s, with synod as a dependency of an application", (program) => {
  const here = useNamespace(program);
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

  const untilRolledOut = () => kubectl("wait", "--for=condition=Reconciling=false", `synod/${NAME}`, "--timeout=180s");

  /** Helm 3 must fail with a command, after which the same install succeeds. */
  async function adopt(cluster: object): Promise<void> {
    if (program === "helm") {
      const refusal = await deploy(cluster).then(() => "", String);
      await run("sh", ["-c", /^kubectl .* patch .*/m.exec(refusal)?.[0] ?? expect.fail(`No command in: ${refusal}`)]);
    }
    await deploy(cluster);
  }

  test("leaves nothing behind if no pod may start", async () => {
    const { namespace } = here().place;
    await kubectl("create", "quota", "full", "--hard=pods=0");
    await call(["install", "second", CHART, "--skip-crds"], { cluster: { deleteOnUninstall: true } });
    await expect.poll(() => kubectl("get", "events")).toContain("quota");
    await call(["uninstall", "second", "--wait"]);
    await kubectl("delete", "quota", "full");
    await expect.poll(() => kubectl("get", KINDS, "-oname")).toBe(EMPTY_NAMESPACE);
    expect(await kubectl("get", "clusterrole,clusterrolebinding", "-oname")).not.toContain(namespace);
  });

  test("installs with --wait, although the application mounts the cluster's ConfigMap", async () => {
    await deploy({}, "--wait");
    if (program === "helm") await untilRolledOut();
    expect((await resource()).status?.ready).toBe("3/3");
    await kv("put", "greeting", "hello");
  });

  test("refuses a second release for the same cluster", async () => {
    const install = call(["install", "second", CHART, "--skip-crds"], { cluster: { name: NAME } });
    await expect(install).rejects.toThrow(
      program === "helm" ? /does not belong to this release/ : /"shop-synod" .* exists .* current value is "shop"/,
    );
  });

  test("shows why the API server refuses a change of the cluster", async () => {
    const upgrade = deploy({ storage: { storageClassName: "other" } });
    await expect(upgrade).rejects.toThrow("storage.storageClassName cannot be changed");
  });

  if (program === "helm4")
    test.for([
      [{ image: MISSING_IMAGE }, "45s", /status: InProgress.*do not have the image/s],
      [{ resources: { requests: { memory: "1Gi" } } }, "200s", /status: Failed.*less than or equal to memory limit/s],
      [{ extraEnv: [{ name: "NODE_OPTIONS", value: "--wrong" }] }, "200s", /status: Failed.*CrashLoopBackOff/s],
    ] as const)("fails an upgrade to %j, says why, and rolls back", async ([values, timeout, reason]) => {
      const { spec } = await resource();
      const upgrade = deploy(values, "--rollback-on-failure", `--timeout=${timeout}`);
      await expect(upgrade).rejects.toThrow(reason);
      await expect(upgrade).rejects.toThrow("has been rolled back");
      const after = await resource();
      expect([after.spec, after.status?.ready]).toEqual([spec, "3/3"]);
    });

  test.for([
    ["an uninstall", () => call(["uninstall", "shop", "--wait"])],
    ["an upgrade without it", () => deploy({ enabled: false })],
  ] as const)("keeps the cluster after %s, and adopts it only with the new values", async ([, release]) => {
    const before = await memberUids();
    const access = [{ namespace: here().place.namespace, may: "write" }];
    await deploy({ security: { access }, storage: { whenScaled: "Delete" } });
    await kubectl("patch", "synod", NAME, "--type=merge", '-p={"spec":{"replaceAfterSeconds":600}}');
    await release();
    await adopt({
      storage: { whenDeleted: "Retain" },
      resources: { limits: { cpu: null } },
      annotations: { note: "it's $HOME" },
    });
    const { spec, metadata } = await resource();
    expect(spec).not.toHaveProperty("security");
    expect(spec).toMatchObject({ storage: { whenScaled: "Retain" }, replaceAfterSeconds: 600 });
    expect(metadata.annotations?.["note"]).toBe("it's $HOME");
    await untilRolledOut();
    expect(await memberUids()).toBe(before);
  });

  // Both versions delete in the same way.
  if (program === "helm")
    test("deletes the cluster on uninstall if configured, and a new release finds the data on its volumes", async () => {
      await deploy({ deleteOnUninstall: true });
      await call(["uninstall", "shop", "--wait"]);
      expect(await kubectl("get", "synod", "-oname")).toBe("");
      await deploy({}, "--wait");
      await untilRolledOut();
      expect(await kubectl("get", "events")).toContain("AdoptedData");
      expect(await kv("get", "greeting")).toBe("hello");
    });

  // Only Helm 4 reads the conditions itself.
  if (program === "helm4")
    test("does not wait for a stopped cluster to serve", async () => {
      await deploy({ replicas: 0 }, "--wait");
      await until("the members are gone", 60_000, async () => (await memberUids()) || null);
      await deploy({ replicas: 0 }, "--wait");
      // A new PaxosCluster begins with the CRD's default for Ready.
      await kubectl("delete", "synod", NAME, "--cascade=foreground");
      await deploy({ replicas: 0 }, "--wait");
    });

  test("has commands in its README that delete what an uninstall keeps", async () => {
    await call(["uninstall", "shop"]);
    // test/docs/pages.test.ts checks that the README has this command.
    await run("sh", ["-c", deleteCommand(await resource())]);
    await expect.poll(() => kubectl("get", KINDS, "-oname"), { interval: 1_000 }).toBe(EMPTY_NAMESPACE);
  });
});
