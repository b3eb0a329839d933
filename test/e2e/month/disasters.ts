// The procedures of docs/how-to/when-things-go-wrong.md.
import { expect } from "vitest";
import { recoveryOf } from "../../../src/controller/resource/recovery.ts";
import { undoLines } from "../../backup/revert/person.ts";
import { gatherOn, MEMBERS, withoutPower } from "./faults.ts";
import { underQuota } from "./releases.ts";
import { BOUND_MS, CHART_PAGE, install, POLL, printed, type Site, untilArchived } from "./site.ts";

const PAGE = "docs/how-to/when-things-go-wrong.md";
const RECOVER = `${printed(PAGE, "Recover on Kubernetes")} --yes`;
const RESTORE = `${printed(PAGE, "Restore on Kubernetes")} --yes`;

/** Kills a command at a random step. Resolves with its output. */
async function interrupt({ terminal, cluster, random }: Site, line: string): Promise<string> {
  const hasPod = (part: RegExp) => () => cluster.view.pods.all.some(({ metadata }) => part.test(metadata?.name ?? ""));
  const hasRecord = (written: boolean) => () => recoveryOf(cluster.resource)?.written === written;
  const reached = random.pick([
    hasPod(/-read|-check/),
    hasRecord(false),
    hasPod(/-build/),
    hasPod(/-write/),
    hasRecord(true),
  ]);
  const command = terminal.start(`exec ${line}`);
  await cluster.view.until("the step to interrupt", BOUND_MS, () => (reached() ? null : command.output));
  command.child.kill("SIGKILL");
  expect(await command.ended).toBe("SIGKILL");
  return command.output;
}

/** Runs a recovery or a restore, half of the time after an interrupted one. It may lose only what it announces. */
async function replaceState(site: Site, line: string): Promise<void> {
  const { cluster, terminal, random } = site;
  const old = cluster.resource.status?.clusterId;
  const output = (random.chance(0.5) ? await interrupt(site, line) : "") + (await terminal.type(line));
  const answers = (await cluster.statuses()).map((each) => each.health.ready && each.cluster !== old);
  expect(answers.slice(0, 3), output).toEqual([true, true, true]);
  await acceptLoss(site, announcedIn(output));
}

/** The revision that the last plan in an output starts from. */
function announcedIn(output: string): number {
  const last = (pattern: string): string | undefined => [...output.matchAll(new RegExp(pattern, "g"))].at(-1)?.[1];
  const source = last("new cluster from (synod-\\d)") ?? "A trial restore";
  return Number(last(`${source}.* at revision (\\d+)`));
}

/** Gives up the old cluster's writes that the new one did not begin with. It must have all up to `promised`. */
async function acceptLoss({ cluster, writer }: Site, promised: number): Promise<void> {
  const { revision = 0, at = "" } = cluster.resource.status?.origin ?? {};
  expect(revision).toBeGreaterThanOrEqual(promised);
  for (const write of await writer.acknowledged())
    if (write.revision > revision && write.atMs < Date.parse(at)) writer.lost.add(write.key);
}

async function loseVolumes({ cluster }: Site, survivor?: string): Promise<void> {
  await Promise.all(MEMBERS.filter((each) => each !== survivor).map((member) => cluster.deleteWithVolume(member)));
  await expect
    .poll(() => cluster.condition("Degraded")?.message, POLL)
    .toContain(survivor ? "synod recover" : "synod backup restore");
}

/** Deletes a prefix, and undoes that. `shell` comes before each command. */
async function undoMistake(site: Site, shell: string, synod: string, meanwhile?: () => Promise<unknown>) {
  const type = (line: string) => site.terminal.type(`${shell} ${line}`);
  const value = `value-${site.random.below(1e9)}`;
  await type(`${synod} kv put config/colour ${value}`);
  const [undo = "false"] = undoLines(await type(`${synod} kv del --prefix config/`));
  await meanwhile?.();
  await type(undo);
  expect(await type(`${synod} kv get config/colour`)).toContain(value);
}

export const DISASTERS = {
  "revert in a pod": (site) => undoMistake(site, "kubectl exec synod-0 --", "synod"),
  "revert from the archive": (site) =>
    undoMistake(site, "", "synod --kubernetes synod", () =>
      untilArchived(site).then(() => site.terminal.type("synod --kubernetes synod compact")),
    ),

  async "recover from one volume"(site) {
    await loseVolumes(site, site.random.pick(MEMBERS));
    await replaceState(site, RECOVER);
  },
  "recover under a quota": (site) =>
    underQuota(site, async () => {
      await loseVolumes(site, site.random.pick(MEMBERS));
      const refusal = await site.terminal.type(RECOVER).catch(String);
      expect(refusal).toMatch(/exceeded quota: tight.*spec.replicas to 0/);
      expect(refusal).not.toContain("--without");
      await site.cluster.scale(0);
      await expect.poll(() => site.cluster.pods.length).toBe(0);
      const output = await site.terminal.type(RECOVER);
      await site.cluster.scale(3);
      await site.cluster.untilFullStrength(BOUND_MS);
      await acceptLoss(site, announcedIn(output));
    }),
  async "recover from the loss of two nodes and the controller"(site) {
    const line = `${RECOVER} --nodes-off ${site.others.join()}`;
    await gatherOn(site, site.random.pick(site.others));
    await withoutPower(site, site.others, async () => {
      // The status and the pods still say that all is well.
      await expect(site.terminal.type(RECOVER)).rejects.toThrow("do not answer");
      await site.terminal.type(
        `kubectl wait --for=condition=Ready=Unknown node ${site.others.join(" ")} --timeout=120s`,
      );
      await replaceState(site, line);
    });
  },

  "restore the end of the archive": (site) => replaceState(site, RESTORE),
  "restore an earlier revision": async (site) =>
    replaceState(site, `${RESTORE} --revision ${await untilArchived(site)}`),
  "restore after the loss of all volumes": (site) => loseVolumes(site).then(() => replaceState(site, RESTORE)),
  async "delete the data, and install from the archive"(site) {
    const archived = await untilArchived(site);
    await site.terminal.type(printed(CHART_PAGE, "Uninstall"));
    await site.terminal.type(printed(CHART_PAGE, "Uninstall", {}, 1));
    await install(site);
    await acceptLoss(site, archived);
  },
} satisfies Record<string, (site: Site) => Promise<unknown>>;
