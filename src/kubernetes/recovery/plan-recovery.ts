// The decisions of a recovery, as pure functions. Each refusal is a `SYNOD_ERR_BAD_REQUEST`.
import { isDeepStrictEqual } from "node:util";
import { badRequest } from "../../base/input/checks.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import { ordinalsBelow } from "../../controller/plan/cluster-state.ts";
import { rulesOnKubernetes } from "../../controller/credentials/restored-access.ts";
import { accessRules, declaredAccess } from "../../controller/resource/access.ts";
import { podName } from "../../controller/resource/names.ts";
import type { PaxosCluster, RestoreSpec } from "../../controller/resource/paxos-cluster.ts";
import { type Recovery, recoveryOf } from "../../controller/resource/recovery.ts";
import { majorityOf } from "../../paxos/configuration.ts";
import type { ArchiveReport, DirectoryReport } from "../../controller/backup-jobs/tasks.ts";
import type { Answer, Inspection, InspectedClaim } from "./inspect-cluster.ts";
import { repeatCommand, restoreAdvice } from "../../controller/plan/disaster-commands.ts";
import { sourceText } from "../../controller/manifests/restore-job.ts";

/**
 * Repeating a command resumes its recovery. But if that is older than this and its new cluster runs, the command is
 * refused without --start-over, because the user may mean a new recovery.
 */
const REPEAT_MS = 3_600_000;

/** The options of `synod recover --kubernetes` and `synod backup restore --kubernetes`. */
export interface Request {
  readonly verb: "recover" | "backup restore";
  readonly from?: string;
  readonly source?: "backup" | "restoreFrom";
  readonly point?: Pick<RestoreSpec, "revision" | "time" | "cluster">;
  readonly nodesOff?: readonly string[];
  readonly without?: readonly string[];
  readonly startOver?: boolean;
}

export interface Volume extends InspectedClaim {
  readonly member: string;
}

export interface Volumes {
  readonly usable: readonly Volume[];
  readonly lost: readonly Volume[];
  /** The nodes that are down, so that Kubernetes cannot stop their pods. The recovery deletes those pods by force. */
  readonly nodesOff: readonly string[];
}

export interface Survivor extends DirectoryReport, Pick<Volume, "member" | "ordinal"> {}

export function commandFor({ verb, from, source, point }: Request): string {
  const options = Object.entries({ from, source, ...point }).filter(([, value]) => value !== undefined);
  return [verb, ...options.map(([name, value]) => `--${name} ${value}`)].join(" ");
}

export function keptName(timeMs: number): string {
  return `replaced-${new Date(timeMs).toISOString().replaceAll(/\D/g, "").slice(0, 14)}`;
}

/** The recovery that this request repeats, or null if it needs a new plan. */
export function repeated(
  { cluster, bootstrap, pods, nodes, answers }: Inspection,
  request: Request,
  nowMs: number,
): Recovery | null {
  const recovery = recoveryOf(cluster);
  if (recovery === null || request.startOver === true) return null;
  const followsSpec =
    request.verb !== "recover" && (request.source === "restoreFrom" || cluster.spec.backup === undefined);
  const isSame = recovery.command === commandFor(request);
  if (!recovery.written && !isSame)
    throw badRequest(`${repeatCommand(cluster, recovery)} is unfinished. Run it again, or add --start-over.`);
  const stuck = pods.find(({ node }) => node && nodes && !nodes.get(node)?.ready && !recovery.nodesOff.includes(node));
  if (!recovery.written && stuck !== undefined)
    throw badRequest(`The node ${stuck.node} has failed since the plan was made. Repair it, or add --start-over.`);
  const { restoreFrom } = cluster.spec;
  if (recovery.written && followsSpec && restoreFrom && recovery.restoreFrom !== sourceText(cluster, restoreFrom))
    return null;
  const isStarting = bootstrap?.cluster !== recovery.cluster;
  // The new cluster counts as alive if a majority is intact, even if it is electing a leader right now.
  const own = answers.filter((answer) => answer.cluster === recovery.cluster && isSound(answer));
  const lives = own.some(
    ({ health, configuration }) => health.ready || own.length >= majorityOf(configuration.voters.length),
  );
  if (!isSame) return null;
  if (!isStarting && lives && recovery.kept < keptName(nowMs - REPEAT_MS))
    throw badRequest("A run that began over an hour ago has replaced the state. To do it again, add --start-over.");
  if (isStarting || lives) return recovery;
  const silent = pods.filter(({ name, ready }) => ready && answers.every((answer) => answer.name !== name));
  if (silent.length === 0) return null;
  throw badRequest(
    `An interrupted run has replaced the state, but these pods do not answer now: ${silent.map(({ name }) => name).join(", ")}. ` +
      "Check your permission for pods/portforward. If their nodes are off, try again in a minute.",
  );
}

/** A progress message while the recovered cluster regains its members, or null once its status is Ready. */
export function growth({ spec, status }: PaxosCluster, { cluster }: Recovery): string | null {
  if (status?.clusterId !== cluster) return "waiting for the controller";
  const [ready, degraded, reconciling] = ["Ready", "Degraded", "Reconciling"].map((type) =>
    status.conditions?.find((each) => each.type === type && each.status === "True"),
  );
  return spec.replicas === 0 || ready ? null : `${status.ready} ready. ${(degraded ?? reconciling)?.message ?? ""}`;
}

/**
 * Names the members that do not answer as ready; null if all do. The PaxosCluster's status is not enough, because it
 * stays unchanged if the controller dies.
 */
export function unconfirmed(
  { cluster: { metadata, spec }, answers }: Inspection,
  { cluster }: Pick<Recovery, "cluster">,
): string | null {
  const missing = ordinalsBelow(spec.replicas)
    .map((ordinal) => podName(metadata.name, ordinal))
    .filter((name) => !answers.some((each) => each.name === name && each.cluster === cluster && each.health.ready));
  return missing.length === 0 ? null : `waiting for ${missing.join(", ")} to answer as ready, through pods/portforward`;
}

function isSound({ cluster, fence, role }: Answer): boolean {
  return cluster !== null && fence === null && role !== "removed";
}

/** Splits the members' volumes into those that a recovery job can mount and those that count as lost. */
export function sortVolumes({ cluster, pods, claims, nodes, answers }: Inspection, request: Request): Volumes {
  const { nodesOff: named = [], without = [] } = request;
  const nodeOfPod = (name: string): string | null => pods.find((pod) => pod.name === name)?.node ?? null;
  const volumes = claims.map((claim) => {
    const member = podName(cluster.metadata.name, claim.ordinal);
    return { ...claim, member, node: nodeOfPod(member) ?? (claim.movable ? null : claim.node) };
  });
  const unknown = without.find((name) => volumes.every(({ member }) => member !== name));
  if (unknown !== undefined) throw badRequest(`--without names ${unknown}, but no such member has a claim.`);
  const ready = named.find((node) => nodes?.get(node)?.ready === true);
  if (ready !== undefined)
    throw badRequest(`Kubernetes reports ${ready} as ready. If it is off, try again in a minute.`);
  const used = new Set([...pods, ...volumes].flatMap(({ node }) => node ?? []));
  const nodesOff = [...used].filter((node) => (nodes === null ? named.includes(node) : !nodes.get(node)?.ready)).sort();
  const alive = answers.find(({ name }) => nodesOff.includes(nodeOfPod(name) ?? ""));
  if (alive !== undefined)
    throw badRequest(`${alive.name} still answers. Repair its node ${nodeOfPod(alive.name)}, or turn it off.`);
  const lost = volumes.filter(({ node, member }) => nodesOff.includes(node ?? "") || without.includes(member));
  const usable = volumes.filter((volume) => !lost.includes(volume));
  const withDeletedClaims = volumes
    .filter(({ terminating, node }) => terminating && !nodesOff.includes(node ?? ""))
    .map(({ member }) => member);
  if (withDeletedClaims.length > 0)
    throw badRequest(
      `Somebody deleted the claims of ${withDeletedClaims.join(", ")}, so a stop would destroy their data. ` +
        'Save it with "synod fork export" in those pods, if you need it. Then delete those pods, and try again.',
    );
  return { usable, lost, nodesOff };
}

/**
 * Throws unless the quorum is certainly lost. A member that runs but does not answer counts as a working voter: a
 * broken tunnel is no lost quorum.
 */
export function requireLostQuorum({ cluster, pods, answers }: Inspection, { nodesOff }: Volumes): void {
  const ready = answers.find(({ health }) => health.ready);
  if (ready !== undefined)
    throw badRequest(`${ready.name} is ready, so a quorum works. The controller replaces lost members by itself.`);
  const silent = pods
    .filter(({ running, node }) => running && !nodesOff.includes(node ?? ""))
    .map(({ name }) => name)
    .filter((name) => answers.every((answer) => answer.name !== name));
  const sound = answers.filter(isSound);
  const voters = sound.toSorted((a, b) => b.chosen - a.chosen)[0]?.configuration.voters;
  const needed = majorityOf(
    voters?.length ?? cluster.status?.members?.filter(({ role }) => role === "voter").length ?? 1,
  );
  const present = sound.filter(({ id, health }) => health.live && voters?.some((voter) => voter.id === id)).length;
  const anyway = "To recover anyway, set spec.replicas to 0 first.";
  if (present >= needed)
    throw badRequest(`A majority of the voters runs, and can elect a leader. Check their network. ${anyway}`);
  if (present + silent.length >= needed)
    throw badRequest(
      `A quorum may work, because these pods run but do not answer: ${silent.join(", ")}. ` +
        `Check your permission for pods/portforward. If their nodes are off, name those with --nodes-off. ${anyway}`,
    );
}

/** Picks the member to recover from: the one whose data directory holds the most of the cluster's log. */
export function bestSurvivor(found: Inspection, all: readonly Survivor[], from?: string): Survivor {
  const named = all.filter(({ member }) => from === undefined || member === from);
  const present = named.filter((each) => each.cluster === presentCluster(found));
  // Also consider volumes with another cluster id and a higher revision, which an abandoned recovery leaves behind.
  // They may hold the best state or only an early restore point, so the user must then choose.
  const own = named.filter(
    (each) => present.includes(each) || present.every(({ revision }) => revision < each.revision),
  );
  if (own.length > 1 && own.some((each) => each.forked || each.cluster !== own[0]?.cluster))
    throw badRequest("The volumes hold different logs, so none is the newest. Choose a member with --from.");
  const chosen = Math.max(...own.map(({ knownChosen, intactSlot }) => Math.min(knownChosen, intactSlot)));
  // Sort by ballot round before log length, because a deposed leader can have a long log of entries never chosen.
  const [best] = own
    .filter(({ intactSlot }) => intactSlot >= chosen)
    .sort((a, b) => b.round - a.round || b.intactSlot - a.intactSlot || a.risks.length - b.risks.length);
  if (best !== undefined) return best;
  throw badRequest(
    from === undefined
      ? `No volume has usable data. ${restoreAdvice(found.cluster)}`
      : `--from names ${from}, which has no usable data.`,
  );
}

/** The id of the cluster that the command ends, if one has started. */
export function presentCluster({ cluster, bootstrap }: Inspection): string | undefined {
  return bootstrap?.cluster ?? cluster.status?.clusterId;
}

/** Says which writes of the present cluster a restore of `point` loses. */
export function lostWrites(found: Inspection, point: Pick<ArchiveReport, "cluster" | "revision">): string {
  const present = presentCluster(found);
  if (present === undefined) return "All writes that this state lacks are lost.";
  const revisions = found.answers
    .filter(({ cluster }) => cluster === present)
    .flatMap(({ revision }) => revision ?? []);
  const reached = revisions.length === 0 ? "" : ` It has reached revision ${Math.max(...revisions)}.`;
  return point.cluster.startsWith(present)
    ? `All writes of this cluster after revision ${point.revision} are lost.${reached}`
    : `That state comes from another cluster. All writes of the present cluster, ${present}, are lost.${reached}`;
}

/** The archive and the point to restore. */
export function archiveFor(
  { spec }: PaxosCluster,
  { source, point = {} }: Pick<Request, "source" | "point">,
): RestoreSpec {
  const given: RestoreSpec | undefined = source === undefined ? (spec.backup ?? spec.restoreFrom) : spec[source];
  if (given === undefined)
    throw badRequest(`The PaxosCluster names no archive. Set spec.${source ?? "backup or spec.restoreFrom"}.`);
  if (given.path?.endsWith(".db") === true)
    throw badRequest(
      "This command does not import etcd snapshots. Give spec.restoreFrom to a PaxosCluster of a new name.",
    );
  const { revision: _revision, time: _time, ...place } = given;
  return { ...((point.revision ?? point.time) === undefined ? given : place), ...point };
}

/**
 * Chooses the ordinal whose volume gets the restored state. If the archive's volume ties the restore job to `node`,
 * that is a member on this node, or else an unused ordinal with a new claim. The controller later removes a surplus
 * member.
 */
export function firstOrdinal({ usable }: Volumes, node: string | null): number {
  const near = usable.find((volume) => node === null || volume.node === node);
  return (
    near?.ordinal ?? ordinalsBelow(MAX_MEMBERS).find((free) => usable.every(({ ordinal }) => ordinal !== free)) ?? 0
  );
}

/**
 * The archive's access rules, if the PaxosCluster should adopt them. Declared rules always stay. But the defaults of a
 * recreated PaxosCluster must not expose data that had stricter rules.
 */
export function rulesToAdopt(cluster: PaxosCluster, archived: ArchiveReport["rules"]): Recovery["rules"] {
  if (archived === undefined || declaredAccess(cluster) !== undefined) return undefined;
  const rules = rulesOnKubernetes(archived);
  return isDeepStrictEqual(rules, rulesOnKubernetes(accessRules(cluster))) ? undefined : rules;
}

/** Whether a recovery that was planned for the cluster as it was `before` is still right `now`. */
export function isUnchanged(before: Inspection, now: Inspection, request: Request): boolean {
  const gist = (inspection: Inspection): unknown => {
    const { usable, lost, nodesOff } = sortVolumes(inspection, request);
    // Compare the cluster id too, because it is the only sign that somebody else has finished a recovery meanwhile.
    const ids = [inspection.cluster.metadata.uid, presentCluster(inspection)];
    return [ids, nodesOff, usable.map(({ uid }) => uid), lost.map(({ uid }) => uid)];
  };
  const advanced = now.answers.some((a) => before.answers.some((b) => a.id === b.id && a.chosen > b.chosen));
  return isDeepStrictEqual(gist(before), gist(now)) && !(advanced && request.verb === "recover");
}
