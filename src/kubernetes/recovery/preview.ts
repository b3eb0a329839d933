import { withoutClusterOption } from "../../backup/archive/choose-timeline.ts";
import { KEPT_DIRECTORIES } from "../../base/defaults.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { count } from "../../base/text/printable.ts";
import type { Narrator } from "../../base/text/progress.ts";
import { isOutcome } from "../../controller/kube/kube-error.ts";
import { DATA_MOUNT } from "../../controller/manifests/member-container.ts";
import { podName } from "../../controller/resource/names.ts";
import type { Recovery } from "../../controller/resource/recovery.ts";
import { allDone } from "./execute-recovery.ts";
import {
  archiveFor,
  bestSurvivor,
  commandFor,
  firstOrdinal,
  keptName,
  lostWrites,
  presentCluster,
  rulesToAdopt,
  type Request,
  requireLostQuorum,
  sortVolumes,
  type Survivor,
  type Volumes,
} from "./plan-recovery.ts";
import { checkArchive, inspectVolume } from "./jobs.ts";
import type { Inspection } from "./inspect-cluster.ts";
import { stopped, type Target } from "../target.ts";
import { recoverCommand, restoreCommand } from "../../controller/plan/disaster-commands.ts";
import { sourceText } from "../../controller/manifests/restore-job.ts";

interface Preview extends Narrator {
  readonly target: Target;
  readonly found: Inspection;
  readonly request: Request;
  /** The id of the new cluster. */
  readonly id: string;
}

type Source = Pick<Recovery, "first" | "archive" | "compared" | "restoreFrom" | "rules">;

/** Makes a plan, and says what it does and may lose. Its jobs only read, and the members keep running. */
export async function preview(parts: Preview): Promise<Recovery> {
  const { target, found, request, id, say } = parts;
  const volumes = sortVolumes(found, request);
  const { lost, nodesOff } = volumes;
  if (request.verb === "recover") requireLostQuorum(found, volumes);
  const lostClaims = lost.map(({ uid }) => uid);
  await requirePermissionToKeep(target, lostClaims);
  const source = await (request.verb === "recover" ? fromSurvivor : fromArchive)(parts, volumes);
  const kept = keptName(Date.now());
  if (nodesOff.length > 0)
    say(`- Kubernetes cannot stop members on ${nodesOff.join(", ")}. If they still run, two clusters may serve.`);
  for (const { name } of lost.filter(({ terminating }) => terminating))
    say(`- Somebody has deleted the claim ${name}. Its volume goes with its pod.`);
  say("- Clients lose their locks and watches. Each lease runs for one more TTL.");
  say("Kept:");
  say(
    `- Each old data directory moves to ${DATA_MOUNT.mountPath}/${kept}. A volume keeps its last ${KEPT_DIRECTORIES}.`,
  );
  for (const { name, member } of lost.filter(({ bound, terminating }) => bound && !terminating))
    say(`- ${member} gets a new volume. The old one was not read, and moves to the claim ${name}-${kept}.`);
  const { uid } = found.cluster.metadata;
  const replaces = presentCluster(found);
  return {
    uid,
    command: commandFor(request),
    cluster: id,
    ...(replaces && { replaces }),
    ...source,
    nodesOff,
    lostClaims,
    kept,
    written: false,
  };
}

/**
 * Checks with an empty patch that the user may patch PersistentVolumes, before anything is stopped. Permissions within
 * a namespace do not include that.
 */
async function requirePermissionToKeep(target: Target, lostClaims: readonly string[]): Promise<void> {
  for (const { name, uid, bound, terminating, object } of await target.claims()) {
    if (!lostClaims.includes(uid) || !bound || terminating) continue;
    await target.client
      .patch({ kind: "PersistentVolume", name: object.spec?.volumeName }, {})
      .catch((error: unknown) => {
        if (!isOutcome(error, "forbidden")) throw error;
        throw stopped(
          `To keep the volume of ${name}, you need permission to patch PersistentVolumes. Ask an administrator, or delete that claim to give its data up.`,
        );
      });
  }
}

async function fromSurvivor(parts: Preview, { usable }: Volumes): Promise<Source> {
  const { target, found, request, id, say, progress } = parts;
  const read = await progress("reading the volumes", (report) =>
    allDone(usable.map(async (volume) => ({ ...volume, ...(await inspectVolume(target, id, volume, report)) }))),
  );
  for (const each of read)
    say(
      `${each.member}: ${"unusable" in each ? each.unusable : `${describe(each)}, intact up to slot ${each.intactSlot}.`}`,
    );
  const best = bestSurvivor(
    found,
    read.flatMap((each) => ("unusable" in each ? [] : [each])),
    request.from,
  );
  const { risks, ...compared } = await compareArchive(parts, best);
  say(`This stops all members, and creates a new cluster from ${best.member}. The others then copy its state.`);
  say("At risk:");
  for (const risk of [...best.risks, ...risks]) say(`- ${risk}`);
  return { first: best.ordinal, ...compared };
}

async function compareArchive(
  { target, found, id, progress }: Preview,
  best: Survivor,
): Promise<{ readonly risks: string[] } & Pick<Recovery, "compared">> {
  const { cluster } = found;
  if (cluster.spec.backup === undefined) return { risks: [] };
  const point = { cluster: presentCluster(found) ?? best.cluster };
  try {
    const end = await progress("reading the archive", (report) =>
      checkArchive(target, id, archiveFor(cluster, { point }), report),
    );
    const newer = `The archive is newer than ${best.member}: it has ${describe(end)}. ${restoreCommand(cluster)} would lose less.`;
    // Warn if the archive is ahead of the best volume. Their revisions are comparable even if their clusters differ,
    // because a restored cluster starts above the revisions of its ancestors.
    const risks = [...(end.revision > best.revision ? [newer] : []), ...end.warnings];
    return { risks, ...(end.compared && { compared: end.compared }) };
  } catch (error) {
    if (!(error instanceof SynodError)) throw error;
    return { risks: [`The archive may be newer, but it could not be read. ${withoutClusterOption(error)}`] };
  }
}

async function fromArchive({ target, found, request, id, say, progress }: Preview, volumes: Volumes): Promise<Source> {
  const { cluster, answers } = found;
  const asked = archiveFor(cluster, request);
  const point = await progress("trying the restore", (report) => checkArchive(target, id, asked, report));
  say(`A trial restore of ${point.location} gave ${describe(point)}, as of ${point.takenAt}.`);
  say("This stops all members, and creates a new cluster from that state.");
  const first = firstOrdinal(volumes, asked.claimName === undefined ? null : point.node);
  if (first > 0 && first >= cluster.spec.replicas)
    say(`${podName(target.name, first)} gets the state first. It leaves again if spec.replicas has no room for it.`);
  const rules = rulesToAdopt(cluster, point.rules);
  if (rules !== undefined) say("The archive's access rules replace the defaults, until you set spec.security.access.");
  say("At risk:");
  say(`- ${lostWrites(found, point)}`);
  for (const warning of point.warnings) say(`- ${warning}`);
  if (answers.some(({ health }) => health.ready) || found.pods.some(({ ready }) => ready))
    say('- The cluster still serves, and takes writes. "synod kv revert" undoes a mistake without a stop.');
  else if (answers.some((answer) => answer.cluster !== null && answer.role !== "removed"))
    say(`- Some members still have data. ${recoverCommand(cluster)} may lose less.`);
  return {
    first,
    // Pin the revision that the user confirms, because the archive may still grow.
    archive: archiveFor(cluster, { ...request, point: { revision: point.revision, cluster: point.cluster } }),
    ...(cluster.spec.restoreFrom && { restoreFrom: sourceText(cluster, cluster.spec.restoreFrom) }),
    ...(rules && { rules }),
  };
}

function describe({ keys, revision, cluster }: Pick<Survivor, "keys" | "revision" | "cluster">): string {
  return `${count(keys, "key")} at revision ${revision} of cluster ${cluster}`;
}
