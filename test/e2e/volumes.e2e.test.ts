import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { kubernetesCluster } from "../harness/kubernetes/cluster/chosen.ts";
import { firstNode, openLaptop } from "./support/laptop.ts";
import { needs, useNamespace } from "./support/use-namespace.ts";
import { blocksIn, type Terminal } from "./support/terminal.ts";

const SLOWLY = { interval: 2_000 };
const FOUND = "the earlier cluster";
let shell: Terminal;

const helmInstall = (values: string, helm = "helm"): Promise<string> =>
  shell.type(`${helm} upgrade --install synod ./helm/synod --set ${values.replaceAll(/(?<=^|,)/g, "cluster.")}`);
/** Waits for the roll-out, and resolves with the description of the cluster, including its Events. */
const install = (values: string, helm?: string): Promise<string> =>
  helmInstall(values, helm).then(() =>
    shell.type("kubectl wait --for=condition=Reconciling=false synod/synod --timeout=5m; kubectl describe synod synod"),
  );
const kv = (words: string): Promise<string> => shell.type(`kubectl exec synod-0 -- synod kv ${words}`);
const condition = (type: string): Promise<string> =>
  shell.type(`kubectl get synod/synod -o 'jsonpath={.status.conditions[?(@.type=="${type}")].message}'`);
const obey = (text: string): Promise<string> =>
  shell.type(/kubectl -n \S+ get pod[^"\\\n]*/.exec(text)?.[0] ?? "false");
const uninstall = (): Promise<string> => shell.type("helm uninstall synod --wait");
const deleteData = (): Promise<string> => shell.type(blocksIn("helm/synod/README.md", "Uninstall").join(""));

function onClass(name: string) {
  const here = useNamespace(name);
  beforeAll(async () => void (shell = await openLaptop(here().place.namespace, name)));
  afterAll(() => shell.close());
  return here;
}

beforeEach(({ skip }) => needs("minikube's volumes", skip));

describe("volumes that outlive their claims", () => {
  onClass("by-name");

  test("are empty after the README's commands, also for another size", async () => {
    expect(await install("replicas=3")).not.toContain(FOUND);
    await kv("put greeting hello");
    await uninstall();
    await install("replicas=3");
    expect(await kv("get greeting")).toBe("hello");
    await deleteData();
    expect(await install("replicas=1")).not.toContain(FOUND);
    expect(await kv("list")).not.toContain("greeting");
  });

  test.for(["helm", "helm4"])(
    "are all that `whenDeleted: Delete` leaves, and an install with %s reports them",
    async (helm) => {
      await install("replicas=1,deleteOnUninstall=true,storage.whenDeleted=Delete");
      await kv("put greeting hello");
      await uninstall();
      await expect
        .poll(() => shell.type("kubectl get pvc,secret,cm -oname"), SLOWLY)
        .toBe("configmap/kube-root-ca.crt\n");
      const said = await install("replicas=1", helm);
      expect(said).toContain(FOUND);
      expect(await kv("get greeting")).toBe("hello");
      await obey(said);
      await install("replicas=1", helm);
      expect(await kv("list")).not.toContain("greeting");
    },
  );

  test("serve again after the controller has deleted their claims", async () => {
    await kv("put greeting hello");
    for (const size of [2, 1, 2, 1]) await install(`replicas=${size},storage.whenScaled=Delete`);
    expect(await kv("get greeting")).toBe("hello");
  });

  test("are reported with the cure if they had no member at the deletion", async () => {
    await uninstall();
    // The pod of the last scale-down may still be terminating, and this test needs its volume to have no member.
    await shell.type("kubectl wait --for=delete pod/synod-1 --timeout=2m");
    await shell.type(blocksIn("docs/how-to/operations.md", "Start afresh")[0]?.replaceAll("demo", "synod") ?? "");
    await helmInstall("replicas=3");
    await expect.poll(() => condition("Ready"), SLOWLY).toContain("left over from an earlier install");
    await obey(await condition("Ready"));
    await install("replicas=3");
    expect(await kv("list")).not.toContain("greeting");
  });
});

describe("a volume that only root can write gets a cure that works", () => {
  const here = onClass("root-only");

  /** Runs the command for minikube, on the directory that the claim has here. */
  async function cure(said: () => Promise<string>, claim: string): Promise<void> {
    const { place } = here();
    let text = "";
    await expect.poll(async () => (text = await said()), SLOWLY).toMatch(/EACCES.* ignores fsGroup/);
    const [, command, path] = /minikube ssh 'sudo (.+?) (\/\S+)'/.exec(text) ?? [];
    expect(path?.replace("?", "0")).toBe(`/tmp/hostpath-provisioner/${place.namespace}/${claim}`);
    const volume = await place.kubectl("get", "pvc", claim, "-ojsonpath={.spec.volumeName}");
    const directory = await place.kubectl("get", "pv", volume, "-ojsonpath={.spec.hostPath.path}");
    await kubernetesCluster.onNode(await firstNode(), "sh", "-c", `${command} ${directory}`);
  }

  test("for a member", async () => {
    await Promise.all([install("replicas=1"), cure(() => condition("Degraded"), "data-synod-0")]);
    await kv("put greeting hello");
  });

  test("for the archiver", async () => {
    const [block = ""] = blocksIn("docs/how-to/backups.md", "Archive to a volume");
    const lines = block.replaceAll("demo", "synod").replace("accessModes", "storageClassName: root-only, accessModes");
    await Promise.all([shell.type(lines), cure(() => condition("BackedUp"), "backups")]);
  });

  test("for the job of spec.restoreFrom", async () => {
    await deleteData();
    const installed = install("replicas=1,restoreFrom.claimName=backups");
    await Promise.all([installed, cure(() => condition("Degraded"), "data-synod-0")]);
    expect(await kv("get greeting")).toBe("hello");
  });

  test("for the job of a command", async () => {
    await shell.type("kubectl delete pvc data-synod-0 --wait=false; kubectl delete pod synod-0");
    await expect.poll(() => condition("Degraded"), SLOWLY).toContain("EACCES");
    const restore = () => shell.type("synod backup restore --kubernetes synod --source restoreFrom --yes");
    await cure(() => restore().catch(String), "data-synod-0");
    await restore();
    expect(await kv("get greeting")).toBe("hello");
  });
});
