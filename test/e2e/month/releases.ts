// The procedures that use Helm.
import { expect } from "vitest";
import { MISSING_IMAGE } from "../../harness/kubernetes/images.ts";
import { whileDrained } from "./faults.ts";
import { CHART_PAGE, install, printed, type Site } from "./site.ts";

/** The guide's commands. Helm 4 gets no help from kubectl: it must wait and roll back by itself. */
function upgradeCommands({ helm }: Site, options: string, timeout = "5m"): string[] {
  const [crd = "", line, ...waits] = printed(CHART_PAGE, "Upgrade", { "5m": timeout }).split("\n");
  const flags = `${options} --rollback-on-failure --timeout=${timeout}`;
  return helm === "helm" ? [crd, `${line} ${options}`, ...waits] : [crd, `${line} ${flags}`];
}

const restart = ({ random }: Site): string => `--set cluster.restartedAt=day-${random.below(1e9)}`;

async function upgrade(site: Site, options = restart(site)): Promise<void> {
  await site.terminal.type(upgradeCommands(site, options).join("\n"));
  const restarted = site.cluster.pods.map(({ metadata }) => metadata?.annotations?.["synod.dev/restarted-at"]);
  expect(restarted).toEqual(Array(3).fill(options.split("=")[1]));
}

/** The upgrade must fail, the cause must be named, and the rollback must leave a release that takes the next one. */
async function failUpgrade(site: Site, options: string, reason: RegExp): Promise<void> {
  const { spec } = site.cluster.resource;
  const upgrading = site.terminal.type(upgradeCommands(site, options, "20s").join("\n"));
  await expect(upgrading).rejects.toThrow(site.helm === "helm" ? "timed out" : reason);
  if (site.helm === "helm") {
    expect(await site.terminal.type("kubectl describe synod synod")).toMatch(reason);
    await site.terminal.type("helm rollback synod");
  }
  expect(await site.terminal.type("helm status synod")).not.toContain("STATUS: pending");
  await expect.poll(() => site.cluster.resource.spec).toEqual(spec);
}

/** Allows no more pods than there are now. */
export async function underQuota({ terminal, cluster }: Site, meanwhile: () => Promise<unknown>): Promise<void> {
  await terminal.type(`kubectl create quota tight --hard=pods=${cluster.view.pods.all.length}`);
  await terminal.type("kubectl wait quota/tight --for=jsonpath={.status.used.pods}");
  await meanwhile().finally(() => terminal.type("kubectl delete quota tight"));
}

export const RELEASES = {
  upgrade: (site) => upgrade(site),
  async "upgrade and roll back"(site) {
    const { spec } = site.cluster.resource;
    await upgrade(site);
    await site.terminal.type(printed(CHART_PAGE, "Upgrade", {}, 1));
    expect(site.cluster.resource.spec).toEqual(spec);
    for (const { metadata } of site.cluster.pods)
      expect(metadata?.annotations?.["synod.dev/restarted-at"]).toBe(spec.restartedAt);
  },
  async "interrupt an upgrade, and repeat it"(site) {
    const options = restart(site);
    const helm = site.terminal.start(`exec ${upgradeCommands(site, options)[1]}`);
    await expect.poll(() => site.cluster.resource.spec.restartedAt).toBe(options.split("=")[1]);
    helm.child.kill("SIGINT");
    await helm.ended;
    await upgrade(site, options);
  },

  "fail an upgrade of the members": (site) =>
    failUpgrade(site, `--set cluster.image=${MISSING_IMAGE}`, /do not have the image/),
  "fail an upgrade without its image": (site) => failUpgrade(site, "--set image.tag=missing", /do not have the image/),
  "upgrade under a quota": (site) => underQuota(site, () => upgrade(site)),
  "fail an upgrade while a node is drained": (site) =>
    whileDrained(site, () => failUpgrade(site, restart(site), /is drained/)),

  async "run helm test"({ terminal }) {
    expect(await terminal.type("helm test synod --logs")).toMatch(/Phase:\s+Succeeded/);
    await terminal.type("kubectl delete pod synod-test");
  },
  async "uninstall and install"(site) {
    await site.terminal.type(printed(CHART_PAGE, "Uninstall"));
    await install(site);
  },
} satisfies Record<string, (site: Site) => Promise<unknown>>;
