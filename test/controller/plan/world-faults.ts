import type { PaxosCluster, PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import { BAD_IMAGES, type Claim, type Group, type Pod, type GroupMember, type World } from "./world.ts";

type Fault = (world: World) => void;

/** Changes the spec like a user. */
export function configure(world: World, change: Partial<PaxosClusterSpec>): void {
  const { metadata, spec } = world.cluster;
  world.cluster = {
    ...world.cluster,
    metadata: { ...metadata, generation: metadata.generation + 1 },
    spec: { ...spec, ...change },
  };
}

/** Possible faults and user actions. Repeated entries are more likely. */
export const FAULTS: readonly Fault[] = [
  scale,
  scale,
  scale,
  deletePod,
  deletePod,
  deleteManyPods,
  loseVolume,
  loseVolume,
  loseVolume,
  fence,
  fence,
  failDisk,
  failDisk,
  setImage,
  setImage,
  setImage,
  fixImage,
  restart,
  renameDomain,
  pause,
  resume,
  resume,
  editReplicas,
  deleteSomeObject,
  deleteStatefulSet,
  deleteSecret,
  rotate,
  setPolicies,
  grow,
  recreateResource,
  stopPod,
  stopPod,
  stop,
  breakNodes,
  breakNodes,
  breakNodes,
  repairNodes,
  repairNodes,
  allowReplacement,
  deleteClaimOnly,
];

function stop(world: World): void {
  configure(world, { replicas: 0 });
}

/** Any number of nodes may break, even a majority, because they keep their volumes. */
function breakNodes(world: World): void {
  for (const { node, ordinal } of world.claims.values()) {
    if (node === null || !world.random.chance(0.3)) continue;
    const state = world.random.pick(["down", "drained", "deleted", "deleted"] as const);
    world.brokenNodes.set(node, state);
    Object.assign(world.pods.get(ordinal) ?? {}, { running: false }, state === "down" ? {} : { terminating: true });
  }
}

export function repairNodes(world: World): void {
  world.brokenNodes.clear();
}

function allowReplacement(world: World): void {
  configure(world, { replaceAfterSeconds: world.random.pick([10, 30]) });
}

/** The volume stays until its pod is deleted. */
function deleteClaimOnly(world: World): void {
  const claim = world.random.pickIfAny([...world.claims.values()]);
  const votes = world.group?.members.some(({ id, voter }) => voter && id === claim?.volume?.memberId) === true;
  if (claim !== undefined && votes && mayLose(world, claim.volume?.memberId ?? "")) claim.terminating = true;
}

/** Follows the advice of the condition Degraded. */
export function deletePodsWithDeletedClaims({ pods, claims }: World): void {
  for (const pod of pods.values()) if (claims.get(pod.ordinal)?.terminating === true) pod.terminating = true;
}

function scale(world: World): void {
  configure(world, { replicas: world.random.pick([1, 2, 3, 3, 3, 4, 5, 5, 7, 9]) });
}

function deletePod(world: World): void {
  const pod = anyPod(world);
  if (pod !== undefined) pod.terminating = true;
}

function deleteManyPods(world: World): void {
  for (const pod of world.pods.values()) if (world.random.chance(0.7)) pod.terminating = true;
}

/** The process exits, and the kubelet restarts it later. */
function stopPod(world: World): void {
  const pod = anyPod(world);
  if (pod !== undefined) pod.running = false;
}

/**
 * No cluster survives the loss of a majority of its volumes. So only one volume is lost at a time, while all others are
 * intact.
 */
function mayLose(world: World, memberId: string): boolean {
  return [...world.groups.values()].every((group) => {
    const voters = group.members.filter(({ voter }) => voter);
    if (voters.every(({ id }) => id !== memberId)) return true;
    return canSpareOne(world, group, voters);
  });
}

/** The lost volume must not be the only one with the latest write while a change reduces the majority. */
function canSpareOne(world: World, group: Group, voters: readonly GroupMember[]): boolean {
  const threatened = ({ terminating, node }: Claim): boolean =>
    terminating || world.brokenNodes.get(node ?? "") === "deleted";
  if ([...world.claims.values()].some(threatened)) return false;
  if (group.pending || voters.length < 3 || voters.some((member) => !world.isIntact(member))) return false;
  const holders = [...world.claims.values()].filter(
    ({ volume }) => voters.some(({ id }) => id === volume?.memberId) && (volume?.data ?? 0) >= group.written,
  );
  return holders.length > Math.floor(voters.length / 2);
}

function loseVolume(world: World): void {
  const claim = world.random.pickIfAny([...world.claims.values()]);
  if (claim === undefined || (claim.volume !== null && !mayLose(world, claim.volume.memberId))) return;
  claim.terminating = true;
  claim.volume = null;
  const pod = world.pods.get(claim.ordinal);
  if (pod !== undefined) Object.assign(pod, { terminating: true, running: false });
}

function fence(world: World): void {
  const volume = world.random.pickIfAny([...world.claims.values()])?.volume;
  if (
    volume === null ||
    volume === undefined ||
    volume.cluster === null ||
    volume.fence !== null ||
    !mayLose(world, volume.memberId)
  )
    return;
  volume.fence = { kind: world.random.pick(["corrupt", "copied"]), reason: "segment 3 is corrupt." };
}

function failDisk(world: World): void {
  const pod = anyPod(world);
  const volume = pod === undefined ? null : world.volumeOf(pod);
  if (volume !== null && volume.fence === null) volume.fence = { kind: "disk", reason: "EIO." };
}

function setImage(world: World): void {
  configure(world, {
    image: world.random.chance(0.3) ? world.random.pick(BAD_IMAGES) : `synod:${world.random.below(5)}`,
  });
}

function fixImage(world: World): void {
  configure(world, { image: "synod:good" });
}

function restart(world: World): void {
  configure(world, { restartedAt: world.id("restart") });
}

function renameDomain(world: World): void {
  configure(world, { clusterDomain: `${world.random.pick(["a", "b"])}.test` });
}

function pause(world: World): void {
  configure(world, { paused: true });
}

export function resume(world: World): void {
  configure(world, { paused: false });
}

function editReplicas(world: World): void {
  const key = `StatefulSet/${world.name}`;
  const { statefulSet } = world;
  if (statefulSet !== null)
    world.objects.set(key, {
      ...world.objects.get(key),
      spec: { ...statefulSet.spec, replicas: world.random.below(10) },
    } as never);
}

function deleteSomeObject(world: World): void {
  const key = world.random.pickIfAny([...world.objects.keys()].filter((other) => !other.startsWith("StatefulSet/")));
  if (key !== undefined) world.objects.delete(key);
}

function deleteStatefulSet(world: World): void {
  world.objects.delete(`StatefulSet/${world.name}`);
  if (world.random.chance(0.5)) for (const pod of world.pods.values()) pod.terminating = true;
}

function deleteSecret(world: World): void {
  world.secret = null;
  if (world.random.chance(0.5)) world.rememberedKey = null;
}

function rotate(world: World): void {
  configure(world, { security: { keyRotatedAt: world.id("rotation") } });
}

function setPolicies(world: World): void {
  const policy = () => world.random.pick(["Retain", "Delete"] as const);
  configure(world, {
    storage: { ...world.cluster.spec.storage, whenScaled: policy(), whenDeleted: policy() },
    networkPolicy: { enabled: world.random.chance(0.5) },
  });
}

function grow(world: World): void {
  const { storage } = world.cluster.spec;
  configure(world, { storage: { ...storage, size: `${Number.parseInt(storage.size, 10) + 1}Gi` } });
}

/** Deletes the PaxosCluster and everything it owns, then creates it again on the retained volumes. */
function recreateResource(world: World): void {
  const { metadata, spec } = world.cluster;
  const { status: _, ...rest } = world.cluster;
  const replicas = world.random.pick([1, 3, 5]);
  const cluster: PaxosCluster = {
    ...rest,
    metadata: { ...metadata, uid: world.id("uid"), generation: 1 },
    spec: { ...spec, replicas, paused: false },
  };
  world.cluster = cluster;
  world.objects.clear();
  world.secret = null;
  for (const pod of world.pods.values()) pod.terminating = true;
  if ([...world.claims.values()].some(({ owned }) => owned))
    for (const claim of world.claims.values()) claim.owned = false;
}

function anyPod(world: World): Pod | undefined {
  return world.random.pickIfAny([...world.pods.values()]);
}
