import type { KubernetesObject, V1StatefulSetSpec } from "@kubernetes/client-node";
import { objectKey } from "../../../src/controller/manifests/desired-objects.ts";
import type { Action } from "../../../src/controller/plan/actions.ts";
import { claimOrdinalOf, ordinalOf, podName } from "../../../src/controller/resource/names.ts";
import { applied } from "./resource.ts";
import type { Group, Pod, GroupMember, World } from "./world.ts";

/** An action that was refused. As in production, this ends the pass. */
export class Refused extends Error {}

/** Carries out one action as the API server and the members would, including their refusals. */
export function perform(world: World, action: Action): void {
  switch (action.type) {
    case "apply":
      return apply(world, action.object);
    case "recreateStatefulSet":
      return removeStatefulSet(world, action.uid);
    case "deleteObject":
      return void world.objects.delete(`${action.kind}/${action.name}`);
    case "createKey":
      return createKey(world, action.rotatedAt);
    case "rotateKey":
      return rotateKey(world, action.rotatedAt);
    case "dropPreviousKey":
      return dropPreviousKey(world);
    case "createBootstrap":
      return createBootstrap(world, action.members);
    case "deleteBootstrap":
      return deleteBootstrap(world);
    case "bootstrap":
      return bootstrap(world, action.ordinal, action.memberId);
    case "addLearner":
      return addLearner(world, action);
    case "changeAddress":
      return changeAddress(world, action);
    case "promote":
      return promote(world, action);
    case "removeMember":
      return removeMember(world, action);
    case "transferLeadership":
      return transfer(world, action.to);
    case "resetMember":
      return reset(world, action);
    case "deletePod":
      return deletePod(world, action);
    case "deleteClaim":
      return deleteClaim(world, action);
    case "abandonClaim":
      return abandonClaim(world, action);
    case "labelClaim":
    case "recordNode":
    case "touchStatefulSet":
    case "touchClaim":
    case "forgetArchive":
    case "writeCredentials":
    case "protect":
      return;
    case "resizeClaim":
      return changeClaim(world, action.name, { size: action.size });
    case "own":
      return changeClaim(world, action.name, { owned: action.owned });
    case "announceKey": {
      const pod = podNamed(world, action.pod);
      if (pod !== undefined) pod.announced = { key: action.key, atMs: world.nowMs };
      return;
    }
    case "labelLeader": {
      const pod = podNamed(world, action.pod);
      if (pod !== undefined) pod.label = action.leads;
    }
  }
}

function refuse(why: string): never {
  throw new Refused(why);
}

function podNamed({ pods, name }: World, pod: string): Pod | undefined {
  return pods.get(ordinalOf(name, pod) ?? -1);
}

function apply(world: World, object: KubernetesObject): void {
  const key = objectKey(object);
  const before = world.objects.get(key);
  const uid = before?.metadata?.uid ?? world.id("object");
  if (object.kind === "StatefulSet") {
    const { revision } = world;
    checkReplicas(world, (object as { spec?: V1StatefulSetSpec }).spec?.replicas ?? 0);
    world.objects.set(key, applied(object, uid));
    if (world.revision !== revision) world.specObserved = false;
  } else {
    world.objects.set(key, applied(object, uid));
  }
}

/** A pod may be removed only after its member has left and the change is complete (rule 16a, change done). */
function checkReplicas(world: World, replicas: number): void {
  const { group, name, statefulSet } = world;
  if (world.stale || group === null || replicas >= (statefulSet?.spec.replicas ?? 0)) return;
  if ([...world.pods.values()].some(({ ordinal, terminating }) => ordinal >= replicas && !terminating))
    checkNoDeletedClaimInUse(world);
  if (replicas === 0 && world.cluster.spec.replicas === 0) return;
  const cut = group.members.filter((member) => (ordinalOf(name, member.name) ?? -1) >= replicas);
  if (cut.length > 0)
    world.violations.push(
      `replicas ${replicas} removes the pods of the members ${cut.map((member) => member.name).join(", ")}`,
    );
  if (group.pending) world.violations.push("pods are removed while a change is pending");
}

function checkNoDeletedClaimInUse({ pods, claims, stale, violations }: World): void {
  const holders = [...pods.values()].filter(({ node, terminating }) => node !== null && !terminating);
  if (!stale && holders.some(({ ordinal }) => claims.get(ordinal)?.terminating))
    violations.push("a pod is deleted while only a pod keeps a volume from being deleted");
}

function removeStatefulSet(world: World, uid: string): void {
  if (world.statefulSet?.uid !== uid) refuse("another StatefulSet");
  world.objects.delete(`StatefulSet/${world.name}`);
}

function createKey(world: World, rotatedAt: string | null): void {
  if (world.secret !== null) refuse("exists");
  world.secret = {
    uid: world.id("secret"),
    current: world.id("key"),
    previous: world.rememberedKey,
    madeMs: world.nowMs,
    rotatedAt,
  };
  world.rememberedKey = world.secret.current;
}

function rotateKey(world: World, rotatedAt: string): void {
  if (world.secret === null) refuse("no secret");
  world.secret = {
    ...world.secret,
    current: world.id("key"),
    previous: world.secret.current,
    madeMs: world.nowMs,
    rotatedAt,
  };
  world.rememberedKey = world.secret.current;
}

function dropPreviousKey(world: World): void {
  const { secret } = world;
  if (secret === null) refuse("no secret");
  for (const pod of world.pods.values()) {
    if (pod.running && pod.keys[0] !== secret.current && !world.stale)
      world.violations.push(`the key that pod ${pod.ordinal} uses is no longer valid`);
  }
  world.secret = { ...secret, previous: null };
}

function createBootstrap(world: World, members: readonly { id: string; name: string; address: string }[]): void {
  if (world.bootstrap !== null) return;
  const bootstrapped = [...world.claims.values()].find(({ volume }) => volume !== null && volume.cluster !== null);
  if (bootstrapped !== undefined)
    world.violations.push(`a cluster is bootstrapped although volume ${bootstrapped.ordinal} belongs to one`);
  const cluster = world.id("cluster");
  world.bootstrap = { uid: world.id("bootstrap"), cluster, voters: members };
  const initial = members.map(({ id: memberId, name, address }): GroupMember => ({
    id: memberId,
    name,
    address,
    voter: true,
    caughtUp: true,
  }));
  world.groups.set(cluster, {
    cluster,
    slot: 0,
    members: initial,
    removed: [],
    pending: false,
    leader: null,
    round: 0,
    written: 0,
  });
}

function deleteBootstrap(world: World): void {
  if (world.claims.size > 0 || world.statefulSet !== null) refuse("something is left");
  world.bootstrap = null;
}

function bootstrap(world: World, ordinal: number, memberId: string): void {
  const volume = runningVolume(world, ordinal, memberId);
  if (world.bootstrap?.voters.every((voter) => voter.id !== memberId) !== false) refuse("not in the bootstrap record");
  if (volume.cluster !== null) refuse("already bootstrapped");
  volume.cluster = world.bootstrap.cluster;
}

function runningVolume(world: World, ordinal: number, memberId: string) {
  const pod = world.pods.get(ordinal);
  const volume = pod === undefined ? null : world.volumeOf(pod);
  if (volume === null || volume.memberId !== memberId) refuse("another member, or none");
  return volume;
}

function withLeader(world: World): Group {
  const { group } = world;
  if (group === null || group.leader === null || !world.hasQuorum(group)) refuse("no leader");
  return group;
}

function change(world: World, configuration: number, members: GroupMember[], gone: readonly string[]): void {
  const group = withLeader(world);
  if (group.pending) refuse("change pending");
  if (group.slot !== configuration) refuse("stale plan");
  if (!world.hasQuorum(group, members)) {
    if (!world.stale) world.violations.push("a planned change leaves no live majority");
    refuse("no live quorum");
  }
  if (world.cluster.spec.replicas === 0 && !world.stale) world.violations.push("a stop changes the membership");
  group.members = members;
  group.removed = [...group.removed, ...gone].slice(-8);
  group.slot += 1;
  group.pending = true;
}

function addLearner(
  world: World,
  { ordinal, memberId, address, configuration }: Action & { type: "addLearner" },
): void {
  const volume = runningVolume(world, ordinal, memberId);
  const group = withLeader(world);
  const name = podName(world.name, ordinal);
  if (group.removed.includes(memberId)) refuse("removed member");
  if (volume.cluster !== null && volume.cluster !== group.cluster) refuse("another cluster's");
  if (group.members.every(({ id }) => id !== memberId)) {
    if (group.members.some((member) => !member.voter && member.name === name)) refuse("name taken");
    change(
      world,
      configuration,
      [...group.members, { id: memberId, name, address, voter: false, caughtUp: false }],
      [],
    );
  }
  if (world.random.chance(world.unreliable)) refuse("outcome unknown");
  volume.cluster = group.cluster;
}

function changeAddress(
  world: World,
  { ordinal, memberId, address, configuration }: Action & { type: "changeAddress" },
): void {
  runningVolume(world, ordinal, memberId);
  const group = withLeader(world);
  const members = group.members.map((member) => (member.id === memberId ? { ...member, address } : member));
  change(world, configuration, members, []);
}

function promote(world: World, { id, replaces, configuration }: Action & { type: "promote" }): void {
  const group = withLeader(world);
  const learner = group.members.find((member) => member.id === id && !member.voter);
  if (learner === undefined || !learner.caughtUp || !world.isLive(group, id)) refuse("no such learner, or it lags");
  const staying = group.members.filter((member) => member.id !== replaces && member.id !== id);
  if (staying.some((member) => member.voter && member.name === learner.name)) refuse("name taken");
  change(world, configuration, [...staying, { ...learner, voter: true }], replaces === null ? [] : [replaces]);
}

function removeMember(world: World, { id, configuration }: Action & { type: "removeMember" }): void {
  const group = withLeader(world);
  if (group.removed.includes(id)) return;
  const members = group.members.filter((member) => member.id !== id);
  if (members.length === group.members.length || members.every(({ voter }) => !voter))
    refuse("unknown, or the last voter");
  change(world, configuration, members, [id]);
}

function transfer(world: World, to: string): void {
  const group = withLeader(world);
  if (group.members.every(({ id, voter }) => id !== to || !voter) || !world.isLive(group, to)) refuse("no such voter");
  group.leader = to;
  group.round += 1;
}

function reset(world: World, { ordinal, podUid, memberId }: Action & { type: "resetMember" }): void {
  const volume = runningVolume(world, ordinal, memberId);
  const pod = world.pods.get(ordinal);
  if (pod?.uid !== podUid) refuse("another pod");
  const ended = volume.removed || volume.cluster === null || (volume.fence !== null && volume.fence.kind !== "disk");
  if (!ended) refuse("it still votes");
  Object.assign(volume, world.blankVolume());
  pod.running = false;
}

function deletePod(world: World, { name, uid }: Action & { type: "deletePod" }): void {
  const pod = podNamed(world, name);
  if (pod === undefined || pod.uid !== uid) refuse("another pod");
  const { group } = world;
  checkNoDeletedClaimInUse(world);
  const hadQuorum = group !== null && world.hasQuorum(group);
  const voters = group?.members.filter(({ voter }) => voter).length ?? 0;
  pod.terminating = true;
  pod.running = false;
  if (hadQuorum && voters > 2 && !world.hasQuorum(group) && !world.stale)
    world.violations.push(`deleting ${name} took the majority`);
}

function deleteClaim(world: World, { name, uid }: Action & { type: "deleteClaim" }): void {
  const claim = world.claims.get(claimOrdinalOf(world.name, name) ?? -1);
  if (claim === undefined || claim.uid !== uid) refuse("another claim");
  // The real action checks this with a fresh read.
  if (world.pods.has(claim.ordinal) || (world.statefulSet?.spec.replicas ?? 0) > claim.ordinal) refuse("in use");
  if (world.group?.members.some(({ id }) => id === claim.volume?.memberId) === true)
    world.violations.push(`the volume of member ${name} is deleted`);
  claim.terminating = true;
}

function abandonClaim(world: World, { ordinal, uid, node }: Action & { type: "abandonClaim" }): void {
  const { group, cluster, violations } = world;
  const claim = world.claims.get(ordinal);
  if (claim?.uid !== uid) refuse("another claim");
  if (world.brokenNodes.get(node) !== "deleted" || world.pods.get(ordinal)?.node !== null) refuse("it may come back");
  claim.terminating = true;
  if (world.stale) return;
  const member = group?.members.find(({ id }) => id === claim.volume?.memberId);
  const silentMs = world.nowMs - (world.heardAtMs.get(member?.id ?? "") ?? 0);
  if (silentMs < (cluster.spec.replaceAfterSeconds ?? Infinity) * 1_000)
    violations.push(`volume ${ordinal} is abandoned too early`);
  if (group === null || group.pending || !world.hasQuorum(group))
    violations.push(`volume ${ordinal} is abandoned without a working majority`);
}

function changeClaim(world: World, name: string, fields: { size?: string; owned?: boolean }): void {
  const claim = world.claims.get(claimOrdinalOf(world.name, name) ?? -1);
  if (claim !== undefined) Object.assign(claim, fields);
}
