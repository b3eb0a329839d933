import type { V1PersistentVolumeClaim, V1Pod, V1StatefulSet } from "@kubernetes/client-node";
import type { Progress } from "../../base/text/progress.ts";
import { keptMetadata, protection } from "../../controller/manifests/kept-objects.ts";
import { backupLabels, memberLabels } from "../../controller/manifests/labels.ts";
import { firstClaim } from "../../controller/manifests/restore-job.ts";
import { DATA_CLAIM, namesOf, podName } from "../../controller/resource/names.ts";
import type { PaxosCluster } from "../../controller/resource/paxos-cluster.ts";
import type { Recovery } from "../../controller/resource/recovery.ts";
import { deleteJobs, JOB_LABEL } from "../run-job.ts";
import { replaceVolume } from "./jobs.ts";
import type { Target } from "../target.ts";

/** Prepares all volumes for the new cluster. Each step finds out what is left to do, so a repeat just runs them all. */
export async function executeRecovery(target: Target, recovery: Recovery, progress: Progress): Promise<void> {
  const { first } = recovery;
  await progress("stopping the members", (report) => target.until(report, (now) => stop(target, now, recovery)));
  await progress("preparing the claims", (report) => target.until(report, (now) => renewClaims(target, now, recovery)));
  // Build the new state first. If that fails, all data directories are still unchanged.
  await progress(`writing the state to ${podName(target.name, first)}`, (report) =>
    replaceVolume(target, recovery, "build", first, report),
  );
  const others = (await target.claims()).filter(({ ordinal }) => ordinal !== first);
  await progress("setting the other directories aside", (report) =>
    allDone(others.map(({ ordinal }) => replaceVolume(target, recovery, "write", ordinal, report))),
  );
  // Switch to the new state only after the other old directories are set aside. Wherever the command is interrupted,
  // the old and the new cluster can then never both start.
  await progress("switching to the new state", (report) => replaceVolume(target, recovery, "write", first, report));
  await target.record({ ...recovery, written: true });
}

/** Like `Promise.all`, but waits for every promise to settle before it rejects. */
export async function allDone<T>(work: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(work);
  return Promise.all(work);
}

/**
 * Returns what the stop of the members still waits for, or null. Force-deletes the pods on `nodesOff`, which the
 * controller never does, because only a person can know that a node is off.
 */
async function stop(target: Target, { status }: PaxosCluster, { cluster, nodesOff }: Recovery): Promise<string | null> {
  const { client, name } = target;
  if (status?.conditions?.some(({ reason }) => reason === "Recovering") !== true) return "waiting for the controller";
  // Delete the controller's restore job, because even its finished pod keeps a claim from being deleted.
  await client.delete(target.at("Job", namesOf(name).restoreJob));
  await deleteJobs(target, (id) => id !== cluster);
  const set = await client.get<V1StatefulSet>(target.at("StatefulSet"));
  const all = await Promise.all(
    [memberLabels(name), backupLabels(name)].map((each) => target.list<V1Pod>("Pod", each)),
  );
  const pods = all.flat().filter(({ metadata }) => metadata?.labels?.[JOB_LABEL] !== cluster);
  // `read` throws if another run has finished the recovery meanwhile. We would otherwise delete the new members' pods.
  await target.read();
  for (const { metadata: { name: pod = "", uid = "" } = {}, spec } of pods) {
    if (nodesOff.includes(spec?.nodeName ?? "")) await client.delete(target.at("Pod", pod), { uid }, "Background", 0);
  }
  // Wait only for pods that mount a member's volume, because an archiver's pod on a dead node would never end.
  const left = pods
    .filter(({ spec }) => spec?.volumes?.some((volume) => volume.name === DATA_CLAIM))
    .filter((pod) => !["Succeeded", "Failed"].includes(pod.status?.phase ?? ""));
  if (left.length > 0) return `waiting for ${left.map(({ metadata }) => metadata?.name).join(", ")} to end`;
  const isStopped =
    set === null || (set.spec?.replicas === 0 && set.status?.observedGeneration === set.metadata?.generation);
  return isStopped ? null : "waiting for the StatefulSet";
}

async function renewClaims(
  target: Target,
  cluster: PaxosCluster,
  { lostClaims, first, kept }: Recovery,
): Promise<string | null> {
  const claims = await target.claims();
  const lost = claims.filter(({ uid }) => lostClaims.includes(uid));
  for (const { name, uid, bound, terminating, object } of lost) {
    if (bound && !terminating) await rebind(target, object, `${name}-${kept}`);
    await target.client.delete(target.at("PersistentVolumeClaim", name), { uid });
  }
  if (lost.length > 0) return `waiting for Kubernetes to delete ${lost.map(({ name }) => name).join(", ")}`;
  const claim = claims.find(({ ordinal }) => ordinal === first);
  // Create or label the claim that gets the new state, so that the controller finds it and starts a pod on it.
  if (claim === undefined) await target.client.create(firstClaim(cluster, first));
  else await target.client.patch(target.at("PersistentVolumeClaim", claim.name), { metadata: protection(target.name) });
  return null;
}

/** Binds a claim's volume to a new claim, so that Kubernetes does not reclaim it when the old claim is deleted. */
async function rebind(
  { client, namespace, ...target }: Target,
  claim: V1PersistentVolumeClaim,
  name: string,
): Promise<void> {
  const { dataSource: _source, dataSourceRef: _ref, ...spec } = claim.spec ?? {};
  const metadata = { name, namespace, ...keptMetadata(target.name) };
  const newClaim = await client.apply<V1PersistentVolumeClaim>({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata,
    spec,
  });
  const claimRef = { name, uid: newClaim.metadata?.uid, resourceVersion: null };
  await client.patch({ kind: "PersistentVolume", name: spec.volumeName }, { spec: { claimRef } });
}
