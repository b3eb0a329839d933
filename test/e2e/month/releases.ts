// The procedures that use Helm.
import { expect } from "vitest";
import { MISSING_IMAGE } from "../../harness/kubernetes/images.ts";
import { whileDrained } from "./faults.ts";
import { CHART_PAGE, install, printed, type Installation } from "./installation.ts";

/** The guide's commands. Helm 4 gets no help from kubectl: it must wait and roll back by itself. */
function upgradeCommands({ helm }: Installation, options: string, timeout = "5m"): string[] {
  const [crd = "", line, ...waits] = printed(CHART_PAGE, "Upgrade", { "5m": timeout }).split("\n");
  const flags = `${options} --rollback-on-failure --timeout=${timeout}`;
  return helm === "helm" ? [crd, `${line} ${options}`, ...waits] : [crd, `${line} ${flags}`];
}

const restart = ({ random }: Installation): string => `--set cluster.restartedAt=day-${random.below(1e9)}`;

async function upgrade(installation: Installation, options = restart(installation)): Promise<void> {
  await installation.terminal.type(upgradeCommands(installation, options).join("\n"));
  const restarted = installation.cluster.pods.map(({ metadata }) => metadata?.annotations?.["synod.dev/restarted-at"]);
  expect(restarted).toEqual(Array(3).fill(options.split("=")[1]));
}

/** The upgrade must fail, the cause must be named, and the rollback must leave a release that takes the next one. */
async function failUpgrade(installation: Installation, options: string, reason: RegExp): Promise<void> {
  const { spec } = installation.cluster.resource;
  const upgrading = installation.terminal.type(upgradeCommands(installation, options, "20s").join("\n"));
  await expect(upgrading).rejects.toThrow(installation.helm === "helm" ? "timed out" : reason);
  if (installation.helm === "helm") {
    expect(await installation.terminal.type("kubectl describe synod synod")).toMatch(reason);
    await installation.terminal.type("helm rollback synod");
  }
  expect(await installation.terminal.type("helm status synod")).not.toContain("STATUS: pending");
  await expect.poll(() => installation.cluster.resource.spec).toEqual(spec);
}

/** Allows no more pods than there are now. */
export async function underQuota(
  { terminal, cluster }: Installation,
  meanwhile: () => Promise<unknown>,
): Promise<void> {
  await terminal.type(`kubectl create quota tight --hard=pods=${cluster.view.pods.all.length}`);
  await terminal.type("kubectl wait quota/tight --for=jsonpath={.status.used.pods}");
  await meanwhile().finally(() => terminal.type("kubectl delete quota tight"));
}

export const RELEASES = {
  upgrade: (installation) => upgrade(installation),
  async "upgrade and roll back"(installation) {
    const { spec } = installation.cluster.resource;
    await upgrade(installation);
    await installation.terminal.type(printed(CHART_PAGE, "Upgrade", {}, 1));
    expect(installation.cluster.resource.spec).toEqual(spec);
    for (const { metadata } of installation.cluster.pods)
      expect(metadata?.annotations?.["synod.dev/restarted-at"]).toBe(spec.restartedAt);
  },
  async "interrupt an upgrade, and repeat it"(installation) {
    const options = restart(installation);
    const helm = installation.terminal.start(`exec ${upgradeCommands(installation, options)[1]}`);
    await expect.poll(() => installation.cluster.resource.spec.restartedAt).toBe(options.split("=")[1]);
    helm.child.kill("SIGINT");
    await helm.ended;
    await upgrade(installation, options);
  },

  "fail an upgrade of the members": (installation) =>
    failUpgrade(installation, `--set cluster.image=${MISSING_IMAGE}`, /do not have the image/),
  "fail an upgrade without its image": (installation) =>
    failUpgrade(installation, "--set image.tag=missing", /do not have the image/),
  "upgrade under a quota": (installation) => underQuota(installation, () => upgrade(installation)),
  "fail an upgrade while a node is drained": (installation) =>
    whileDrained(installation, () => failUpgrade(installation, restart(installation), /is drained/)),

  async "run helm test"({ terminal }) {
    expect(await terminal.type("helm test synod --logs")).toMatch(/Phase:\s+Succeeded/);
    await terminal.type("kubectl delete pod synod-test");
  },
  async "uninstall and install"(installation) {
    await installation.terminal.type(printed(CHART_PAGE, "Uninstall"));
    await install(installation);
  },
} satisfies Record<string, (installation: Installation) => Promise<unknown>>;
