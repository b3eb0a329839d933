// The procedures that use Helm.
import { expect } from "vitest";
import { MISSING_IMAGE } from "../../../tools/harness/kubernetes/images.ts";
import { whileDrained } from "./faults.ts";
import { CHART_PAGE, install, printed, type Site } from "./site.ts";

function upgradeLine({ helm }: Site, options: string): string {
  return `${printed(CHART_PAGE, "Upgrade").split("\n")[helm === "helm" ? 0 : 1]} ${options}`;
}

const restart = ({ random }: Site): string => `--set cluster.restartedAt=day-${random.below(1e9)}`;

async function upgrade(site: Site, options = restart(site)): Promise<void> {
  await site.terminal.type(upgradeLine(site, options));
  const restarted = site.cluster.pods.map(({ metadata }) => metadata?.annotations?.["synod.dev/restarted-at"]);
  expect(restarted).toEqual(Array(3).fill(options.split("=")[1]));
}

/** The upgrade must say why it fails, undo its change, and leave a release that takes the next one. */
async function failUpgrade(site: Site, options: string, reason: RegExp): Promise<void> {
  const { spec } = site.cluster.resource;
  await expect(site.terminal.type(upgradeLine(site, options))).rejects.toThrow(reason);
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
    const [options, hook] = [restart(site), site.random.pick(["load-image", "await-cluster"])];
    const helm = site.terminal.start(`exec ${upgradeLine(site, options)}`);
    await expect.poll(() => site.cluster.view.pods.all.map(({ metadata }) => metadata?.name).join()).toContain(hook);
    helm.child.kill("SIGINT");
    await helm.ended;
    await upgrade(site, options);
  },

  "fail an upgrade of the members": (site) =>
    failUpgrade(
      site,
      `--set cluster.image=${MISSING_IMAGE},cluster.waitSeconds=25 --timeout=70s`,
      /do not have the image/,
    ),
  "fail an upgrade without its image": (site) =>
    failUpgrade(site, "--set image.tag=missing,image.timeoutSeconds=3", /load-image-synod-missing/),
  "fail an upgrade under a quota": (site) => underQuota(site, () => failUpgrade(site, restart(site), /exceeded quota/)),
  "fail an upgrade while a node is drained": (site) =>
    whileDrained(site, () => failUpgrade(site, `${restart(site)},cluster.waitSeconds=12 --timeout=40s`, /is drained/)),

  async "run helm test"({ terminal }) {
    expect(await terminal.type("helm test synod --logs")).toMatch(/Phase:\s+Succeeded/);
    // The controller would do this only after ten minutes.
    await terminal.type("kubectl delete pod synod-test");
  },
  async "uninstall and install"(site) {
    await site.terminal.type(printed(CHART_PAGE, "Uninstall"));
    await install(site);
  },
} satisfies Record<string, (site: Site) => Promise<unknown>>;
