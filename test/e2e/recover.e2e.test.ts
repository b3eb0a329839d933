import { spawn } from "node:child_process";
import { once } from "node:events";
import { rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { backupPod } from "../../src/controller/manifests/backup-pod.ts";
import { RECOVERY_ANNOTATION, recoveryOf } from "../../src/controller/resource/recovery.ts";
import { kubernetesCluster } from "../harness/kubernetes/cluster/chosen.ts";
import { CHART, helm, imageValues } from "../harness/kubernetes/helm.ts";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { apply, kubectl } from "../harness/kubernetes/kubectl.ts";
import { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { MAIN } from "../harness/paths.ts";
import type { Status } from "../../src/api/types.ts";
import { Keys } from "./support/keys.ts";
import { nodeNames, pinnedTo } from "./support/nodes.ts";
import { useNamespace } from "./support/use-namespace.ts";

const BOUND_MS = 180_000;
const ARCHIVE = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "archive" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};

describe("the commands for a disaster", () => {
  const here = useNamespace("recover");
  let cluster: PaxosUnderTest;
  let keys: Keys;
  /** The controller's node. */
  let home: string;
  /** The name under which the last command has kept the old data. */
  let kept: string;

  /** Runs the command without kubectl on its PATH. */
  function start(line: string, name = "synod", env: object = {}) {
    const args = [MAIN, ...line.split(" "), "--kubernetes", name, "-n", cluster.namespace];
    const child = spawn(process.execPath, args, { env: { ...process.env, PATH: "", ...env } });
    onTestFinished(() => void child.kill("SIGKILL"));
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (part: Buffer) => (output += part));
    const ended = once(child, "close").then(([code]) => `${output}exit ${code}`);
    void ended.then((text) => process.stdout.write(`$ synod ${line}\n${text}\n`));
    return { child, ended };
  }
  const synod = (line: string): Promise<string> => start(line).ended;

  async function killWhen(line: string, reached: () => boolean): Promise<void> {
    const { child, ended } = start(line);
    await cluster.view.until("the step to interrupt", BOUND_MS, () =>
      reached() || child.exitCode !== null ? null : "not yet",
    );
    child.kill("SIGKILL");
    expect(await ended).toMatch(/exit null$/);
  }

  const upgrade = (program: string, values: object = {}): Promise<string> =>
    helm(
      ["upgrade", "--install", "synod", CHART, "-n", cluster.namespace, "--skip-crds"],
      { ...imageValues(IMAGE), controller: pinnedTo(home), cluster: values },
      program,
    );
  const hasPod = (part: string) => () => cluster.view.pods.all.some(({ metadata }) => metadata?.name?.includes(part));
  const podUids = (): unknown => cluster.pods.map(({ metadata }) => metadata?.uid);
  const reported = (reason: string): Promise<void> =>
    expect.poll(() => cluster.condition("Degraded")?.reason).toBe(reason);
  const keptKeys = (pod: string): Promise<string> =>
    cluster.kubectl("exec", pod, "--", "synod", "fork", "export", "--data", `/var/lib/synod/${kept}`);

  async function archived(key: string, value: string): Promise<number> {
    await keys.put(key, value);
    const status = (): Promise<Status> => cluster.ask<Status>("synod-0", "/v1/status");
    const revision = (await status()).revision ?? NaN;
    await expect.poll(async () => (await status()).archive?.revision ?? 0).toBeGreaterThanOrEqual(revision);
    return revision;
  }

  /** A kubeconfig with only the role `edit` in the namespace. */
  async function editorConfig(): Promise<string> {
    await cluster.kubectl(
      "create",
      "rolebinding",
      "editor",
      "--clusterrole=edit",
      `--serviceaccount=${cluster.namespace}:default`,
    );
    const config = JSON.parse(await kubectl(["config", "view", "--raw", "--minify", "-o", "json"]));
    config.users[0].user = { token: (await cluster.kubectl("create", "token", "default")).trim() };
    const file = join(tmpdir(), `${cluster.namespace}.kubeconfig`);
    await writeFile(file, JSON.stringify(config), { mode: 0o600 });
    onTestFinished(() => rm(file));
    return file;
  }

  beforeAll(async () => {
    const { api, view, namespace } = here().place;
    cluster = new PaxosUnderTest(api, view, namespace, "synod");
    view.onChange(() => (kept = view.clusters.all.map(recoveryOf).find(Boolean)?.kept ?? kept));
    keys = new Keys(cluster);
    [home = ""] = await nodeNames();
    await upgrade("helm4");
    await cluster.untilFullStrength(BOUND_MS);
    await keys.put("treasure", "gold");
  });

  test("recover takes the last volume, and survives a kill at each step", async () => {
    expect(await synod("recover --yes")).toMatch(/so a quorum works.*exit [1-9]/s);
    await Promise.all(["synod-0", "synod-1"].map((pod) => cluster.deleteWithVolume(pod)));
    await reported("MajorityLost");
    const before = podUids();
    expect(await synod("recover")).toMatch(/new cluster from synod-2.*At risk.*--yes.*exit [1-9]/s);
    await killWhen("recover --yes", hasPod("-read"));
    expect(podUids()).toEqual(before);

    // This pod never ends, like an archiver on a dead node.
    const { metadata, spec } = backupPod(
      cluster.resource,
      {
        restartPolicy: "Never",
        place: undefined,
        container: {},
      },
      false,
    );
    const stuck = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...metadata, name: "stuck", namespace: cluster.namespace },
      spec: { ...spec, schedulerName: "none" },
    };
    await apply(stuck);
    onTestFinished(async () => void (await cluster.kubectl("delete", "pod/stuck")));
    await killWhen("recover --yes", () => recoveryOf(cluster.resource) !== null);
    // Argo CD's self-healing applies the manifest again, like this.
    await upgrade("helm4");
    await expect.poll(podUids).toEqual([]);
    expect(cluster.condition("Ready")?.message).toContain("synod recover --kubernetes synod");
    await killWhen("recover --yes", hasPod("-build2"));
    await killWhen("recover --yes", hasPod("-write0"));
    expect(hasPod("-write2")(), "the new cluster must not start beside the old").toBe(false);
    await killWhen("recover --yes", hasPod("-write2"));
    await cluster.kubectl("annotate", "synod/synod", `${RECOVERY_ANNOTATION}-`);
    await expect.poll(() => cluster.condition("Ready")?.message).toContain("has lost its annotation");
    expect(podUids()).toEqual([]);
    await killWhen("recover --yes", () => recoveryOf(cluster.resource)?.written === true);
    await cluster.untilFullStrength(BOUND_MS);
    expect(await synod("recover --yes")).toMatch(/already.*exit 0$/s);
    expect(await keys.get("treasure")).toBe("gold");
    expect(await keptKeys("synod-2")).toContain("gold");
  });

  test("recover does without a dead node, keeps its volume, and lets the node return", async () => {
    const [dead, emptied] = cluster.pods.filter(({ spec }) => spec?.nodeName !== home);
    const [node = "", claim] = [dead?.spec?.nodeName, `data-${dead?.metadata?.name}`];
    const volumeName = cluster.view.claims.named(claim)?.spec?.volumeName;
    await kubernetesCluster.stopNode(node);
    try {
      await cluster.deleteWithVolume(emptied?.metadata?.name ?? "");
      await expect.poll(() => cluster.condition("Degraded")?.message).toContain("is not ready. Bring it back");
      expect(await synod("recover --yes")).toContain(`add --nodes-off ${node}.`);
      expect(await synod(`recover --yes --nodes-off ${node}`)).toMatch(/All members are ready.\nexit 0$/);
      await keys.put("since", "recovery");
    } finally {
      await kubernetesCluster.bootNode(node);
    }
    await kubectl(["wait", "--for=condition=Ready", `node/${node}`]);
    await cluster.untilFullStrength(BOUND_MS);
    expect([await keys.get("treasure"), await keys.get("since")]).toEqual(["gold", "recovery"]);
    await expect
      .poll(() => cluster.view.claims.named(`${claim}-${kept}`))
      .toMatchObject({ spec: { volumeName }, status: { phase: "Bound" } });
  });

  test("restore checks the point first, and replaces the state once for two people", async () => {
    await kubectl(["apply", "-n", cluster.namespace, "-f", "-"], { input: JSON.stringify(ARCHIVE) });
    await upgrade("helm4", { backup: { claimName: "archive" } });
    await cluster.untilFullStrength(BOUND_MS);
    const revision = await archived("treasure", "silver");
    await archived("treasure", "lead");
    const before = podUids();
    expect(await synod(`backup restore --yes --revision ${revision + 9}`)).toContain("SYNOD_ERR_NO_RESTORE_POINT");
    expect(podUids()).toEqual(before);

    const line = `backup restore --yes --revision ${revision}`;
    const both = (await Promise.all([synod(line), synod(line)])).join();
    expect(both.match(/Stopping the members/g)).toHaveLength(1);
    expect(both).toContain("exit 0");
    expect(await keys.get("treasure")).toBe("silver");
    for (const pod of ["synod-0", "synod-1", "synod-2"]) expect(await keptKeys(pod)).toContain("lead");
    expect(recoveryOf(cluster.resource)).toBeNull();
  });

  test("restore brings back a cluster that has lost all volumes, and Helm 3 can upgrade it", async () => {
    await archived("treasure", "tin");
    await Promise.all(["synod-0", "synod-1", "synod-2"].map((pod) => cluster.deleteWithVolume(pod)));
    await reported("AllVolumesLost");
    expect(await synod("backup restore --yes")).toMatch(/exit 0$/);
    expect(await keys.get("treasure")).toBe("tin");
    expect(cluster.resource.status?.restoredAccess).toBeUndefined();
    await upgrade("helm", { replicas: 1, backup: { claimName: "archive" } });
    await cluster.untilFullStrength(BOUND_MS);
    expect(cluster.pods).toHaveLength(1);
  });

  test("restore starts a PaxosCluster whose own restore fails, with the archive's rules", async () => {
    const revision = await archived("treasure", "zinc");
    const {
      api,
      view,
      namespace,
      resource: { apiVersion, kind },
    } = cluster;
    const spec = {
      replicas: 1,
      image: IMAGE,
      restoreFrom: { claimName: "archive", path: "synod", revision: revision + 9 },
    };
    await kubectl(["apply", "-f", "-"], {
      input: JSON.stringify({ apiVersion, kind, metadata: { name: "copy", namespace }, spec }),
    });
    const copy = new PaxosUnderTest(api, view, namespace, "copy");
    await expect.poll(() => copy.condition("Degraded")?.reason).toBe("RestoreFailed");
    expect(await start(`backup restore --yes --revision ${revision}`, "copy").ended).toMatch(/exit 0$/);
    await copy.untilFullStrength(BOUND_MS);
    expect(await new Keys(copy).get("treasure")).toBe("zinc");
    expect(await copy.kubectl("exec", "copy-0", "--", "cat", "/etc/synod/key/access.json")).toContain("synod-backup");
    await copy.deleteResource();
  });

  test("an editor recovers a stopped cluster from an old volume, and hears that the archive is newer", async () => {
    const env = { KUBECONFIG: await editorConfig() };
    const replaced = cluster.resource.status?.clusterId;
    await cluster.scale(0);
    await expect.poll(podUids).toEqual([]);
    expect(await start("recover --yes --from synod-2", "synod", env).ended).toMatch(
      /archive is newer.*Raise spec.replicas.*exit 0$/s,
    );
    await cluster.scale(1);
    await cluster.untilFullStrength(BOUND_MS);
    expect(await keys.get("treasure")).toBe("tin");
    // The editor has chosen against the archive, and is not asked again.
    await archived("treasure", "iron");
    const { archive, origin } = await cluster.ask<Status>("synod-0", "/v1/status");
    expect([archive?.choose, origin?.archive?.replaces]).toEqual([null, replaced]);
  });
});
