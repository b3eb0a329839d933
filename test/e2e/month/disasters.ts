// The procedures of docs/how-to/when-things-go-wrong.md.
import { expect } from "vitest";
import { recoveryOf } from "../../../src/controller/resource/recovery.ts";
import { undoLines } from "../../kv/revert/person.ts";
import { gatherOn, MEMBERS, withoutPower } from "./faults.ts";
import { underQuota } from "./releases.ts";
import { BOUND_MS, CHART_PAGE, install, POLL, printed, type Installation, untilArchived } from "./installation.ts";

const PAGE = "docs/how-to/when-things-go-wrong.md";
const RECOVER = `${printed(PAGE, "Recover on Kubernetes")} --yes`;
const RESTORE = `${printed(PAGE, "Restore on Kubernetes")} --yes`;

/** Kills a command at a random step. Resolves with its output. */
async function interrupt({ terminal, cluster, random }: Installation, line: string): Promise<string> {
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
async function replaceState(installation: Installation, line: string): Promise<void> {
  const { cluster, terminal, random } = installation;
  const old = cluster.resource.status?.clusterId;
  const output = (random.chance(0.5) ? await interrupt(installation, line) : "") + (await terminal.type(line));
  const answers = (await cluster.statuses()).map((each) => each.health.ready && each.cluster !== old);
  expect(answers.slice(0, 3), output).toEqual([true, true, true]);
  await acceptLoss(installation, announcedIn(output));
}

/** The revision that the last plan in an output starts from. */
function announcedIn(output: string): number {
  const last = (pattern: string): string | undefined => [...output.matchAll(new RegExp(pattern, "g"))].at(-1)?.[1];
  const source = last("new cluster from (synod-\\d)") ?? "A trial restore";
  return Number(last(`${source}.* at revision (\\d+)`));
}

/** Gives up the old cluster's writes that the new one did not begin with. It must have all up to `promised`. */
async function acceptLoss({ cluster, writer }: Installation, promised: number): Promise<void> {
  const { revision = 0, at = "" } = cluster.resource.status?.origin ?? {};
  expect(revision).toBeGreaterThanOrEqual(promised);
  for (const write of await writer.acknowledged())
    if (write.revision > revision && write.atMs < Date.parse(at)) writer.lost.add(write.key);
}

async function loseVolumes({ cluster }: Installation, survivor?: string): Promise<void> {
  await Promise.all(MEMBERS.filter((each) => each !== survivor).map((member) => cluster.deleteWithVolume(member)));
  await expect
    .poll(() => cluster.condition("Degraded")?.message, POLL)
    .toContain(survivor ? "synod recover" : "synod backup restore");
}

/** Deletes a prefix, and undoes that. `shell` comes before each command. */
async function undoMistake(
  installation: Installation,
  shell: string,
  synod: string,
  meanwhile?: () => Promise<unknown>,
) {
  const type = (line: string) => installation.terminal.type(`${shell} ${line}`);
  const value = `value-${installation.random.below(1e9)}`;
  await type(`${synod} kv put config/colour ${value}`);
  const [undo = "false"] = undoLines(await type(`${synod} kv del --prefix config/`));
  await meanwhile?.();
  await type(undo);
  expect(await type(`${synod} kv get config/colour`)).toContain(value);
}

export const DISASTERS = {
  "revert in a pod": (installation) => undoMistake(installation, "kubectl exec synod-0 --", "synod"),
  "revert from the archive": (installation) =>
    undoMistake(installation, "", "synod --kubernetes synod", () =>
      untilArchived(installation).then(() => installation.terminal.type("synod --kubernetes synod compact")),
    ),

  async "recover from one volume"(installation) {
    await loseVolumes(installation, installation.random.pick(MEMBERS));
    await replaceState(installation, RECOVER);
  },
  "recover under a quota": (installation) =>
    underQuota(installation, async () => {
      await loseVolumes(installation, installation.random.pick(MEMBERS));
      const refusal = await installation.terminal.type(RECOVER).catch(String);
      expect(refusal).toMatch(/exceeded quota: tight.*spec.replicas to 0/);
      expect(refusal).not.toContain("--without");
      await installation.cluster.scale(0);
      await expect.poll(() => installation.cluster.pods.length).toBe(0);
      const output = await installation.terminal.type(RECOVER);
      await installation.cluster.scale(3);
      await installation.cluster.untilFullStrength(BOUND_MS);
      await acceptLoss(installation, announcedIn(output));
    }),
  async "recover from the loss of two nodes and the controller"(installation) {
    const line = `${RECOVER} --nodes-off ${installation.others.join()}`;
    await gatherOn(installation, installation.random.pick(installation.others));
    await withoutPower(installation, installation.others, async () => {
      // The status and the pods still say that all is well.
      await expect(installation.terminal.type(RECOVER)).rejects.toThrow("do not answer");
      await installation.terminal.type(
        `kubectl wait --for=condition=Ready=Unknown node ${installation.others.join(" ")} --timeout=120s`,
      );
      await replaceState(installation, line);
    });
  },

  "restore the end of the archive": (installation) => replaceState(installation, RESTORE),
  "restore an earlier revision": async (installation) =>
    replaceState(installation, `${RESTORE} --revision ${await untilArchived(installation)}`),
  "restore after the loss of all volumes": (installation) =>
    loseVolumes(installation).then(() => replaceState(installation, RESTORE)),
  async "delete the data, and install from the archive"(installation) {
    const archived = await untilArchived(installation);
    await installation.terminal.type(printed(CHART_PAGE, "Uninstall"));
    await installation.terminal.type(printed(CHART_PAGE, "Uninstall", {}, 1));
    await install(installation);
    await acceptLoss(installation, archived);
  },
} satisfies Record<string, (installation: Installation) => Promise<unknown>>;
