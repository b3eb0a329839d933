import { asSentence } from "../../base/errors/synod-error.ts";
import { majorityOf } from "../../paxos/configuration.ts";
import { DATA_DIR } from "../manifests/member-container.ts";
import { faultOf } from "../resource/access.ts";
import { claimName, namesOf, podName } from "../resource/names.ts";
import { repeatedWrites } from "./back-off.ts";
import { needsRemount } from "./broken-pods.ts";
import { unreachableQuorum } from "./conditions.ts";
import { podOrdinalOf, votersOf } from "./configured-members.ts";
import { recoverCommand, restoreAdvice } from "./disaster-commands.ts";
import { deletedClaimsInUse, heldClaims } from "./deleted-claims.ts";
import { nodeProblems } from "./lost-nodes.ts";
import { strandedMembers } from "./nodes.ts";
import type { ObservedPod } from "./observed.ts";
import { claimedOrdinals } from "./replicas.ts";
import { skippedRestore } from "./restore-outcome.ts";
import {
  byOrdinal,
  configuredAt,
  isForeign,
  isInitialMember,
  isStarting,
  ordinalsBelow,
  type ClusterState,
  unreadyMs,
} from "./cluster-state.ts";
import { type Problem, nameList } from "./step.ts";
import { unmetFields } from "./unmet-fields.ts";
import { removeCommand, startAfresh, withVolumeCure } from "./volume-advice.ts";
import { heldBackVolumes, isGrowing } from "./volumes.ts";
import { refusalsOf } from "./refused-privileges.ts";
import { forkedLog, restoredVolumes } from "./forks.ts";

/** The kubelet's reasons for a missing image. */
const WITHOUT_IMAGE = new Set(["ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull"]);

/** How long a running pod may be unready before it is reported. */
const SLOW_MS = 120_000;
/** How long a pod may take to be created and to start before it is reported. */
const UNSTARTED_MS = 30_000;
/** Report members that the kernel throttles in more than this fraction of scheduling periods. */
const THROTTLED = 0.25;
/** How long members may take to elect a leader before a problem is reported. */
const LEADERLESS_MS = 30_000;
/** A crash loop stalls a roll-out after this many restarts, which take the kubelet about 45 s. */
const STALLING_RESTARTS = 3;
/** Container waiting reasons that do not resolve on their own. */
const FAILED = new Set([
  ...WITHOUT_IMAGE,
  "InvalidImageName",
  "CrashLoopBackOff",
  "CreateContainerConfigError",
  "CreateContainerError",
  "RunContainerError",
]);

/** Problems that need human intervention, most serious first. */
export function problemsOf(clusterState: ClusterState): readonly Problem[] {
  return [
    deletedClaimsInUse(clusterState),
    forkedLog(clusterState),
    ...unusableObjects(clusterState),
    ...refusalsOf(clusterState.observed),
    lostCluster(clusterState),
    ...foreignVolumes(clusterState),
    // List rejected objects before failing pods, because the first problem sets the condition's reason. The CRD lets
    // users lower `storage.size` again only while that reason is VolumesCannotGrow.
    rejectedObject(clusterState),
    ...nodeProblems(clusterState),
    ...failingMembers(clusterState),
    ...missingPods(clusterState),
    ...failingPods(clusterState),
    invalidRules(clusterState),
    skippedRestore(clusterState),
    ...unmetFields(clusterState.observed),
    ...repeatedWrites(clusterState.observed),
    heldBackVolumes(clusterState),
    throttledMembers(clusterState),
  ].filter((problem) => problem !== null);
}

/** Reports a bootstrap record or key Secret that somebody has overwritten with invalid content. */
function unusableObjects({ observed }: ClusterState): readonly Problem[] {
  return observed.unusable.map((message) => ({ reason: "Blocked", message, stalls: true }));
}

function invalidRules({ observed }: ClusterState): Problem | null {
  const faults = (observed.cluster.spec.security?.access ?? []).map(faultOf);
  const index = faults.findIndex((fault) => fault !== null);
  if (index < 0) return null;
  const message = `The rule spec.security.access[${index}] ${faults[index]}, so it grants nothing. Correct the rule.`;
  return { reason: "SpecRefused", message };
}

/**
 * Reports lost volumes or a lost quorum. Skipped while the bootstrap record or the key Secret is unreadable, because
 * members that still wait to be bootstrapped would appear to have lost their data.
 */
function lostCluster(clusterState: ClusterState): Problem | null {
  if (clusterState.observed.unusable.length > 0) return null;
  return (
    allVolumesLost(clusterState) ??
    majorityLost(clusterState) ??
    restoredVolumes(clusterState) ??
    noLeader(clusterState)
  );
}

/**
 * The cluster was bootstrapped, but every member is empty. Bootstrapping again would silently discard all acknowledged
 * writes.
 */
function allVolumesLost(clusterState: ClusterState): Problem | null {
  const {
    observed: { statefulSet, cluster, bootstrap },
    clusterId,
    desired,
    members,
  } = clusterState;
  if (clusterId === null) return null;
  const count = Math.max(desired, statefulSet?.replicas ?? 0, claimedOrdinals(clusterState));
  const lost = ordinalsBelow(count).every((ordinal) => {
    const member = members.get(ordinal);
    // Count a removed member's volume, left by a scale-down, as lost too: it has data, but never votes again.
    if ((ordinal >= desired || bootstrap === null) && member?.role === "removed") return true;
    return (
      member !== undefined &&
      member.cluster === null &&
      member.fence === null &&
      !isInitialMember(clusterState, member.id)
    );
  });
  const isLeftOver = bootstrap === null && [...members.values()].some(({ role }) => role === "removed");
  const found = isLeftOver ? "Only the files of removed members are left over from an earlier install. " : "";
  return !lost
    ? null
    : {
        reason: "AllVolumesLost",
        stalls: true,
        message: `All volumes of cluster ${clusterId} are empty: its data is gone. ${found}${restoreAdvice(cluster)} ${startAfresh(cluster)}`,
      };
}

/**
 * The pods of a majority of the voters run on new, empty volumes, so the remaining voters can never form a quorum
 * again.
 */
function majorityLost({ configuration, members, name, observed }: ClusterState): Problem | null {
  if (configuration === null || configuration.fromLeader) return null;
  const voters = votersOf(configuration);
  const lost = voters.filter((voter) => {
    const ordinal = podOrdinalOf(name, voter);
    const member = ordinal === null ? undefined : members.get(ordinal);
    return member !== undefined && member.id !== voter.id;
  });
  const found =
    observed.bootstrap === null
      ? ` This cluster has no bootstrap record, so its data may be left over from an earlier install. ${startAfresh(observed.cluster)}`
      : "";
  return voters.length - lost.length >= majorityOf(voters.length)
    ? null
    : {
        reason: "MajorityLost",
        stalls: true,
        message:
          `The volumes of ${nameList(lost)} are lost. The other members are too few to serve, ` +
          "and the cluster cannot recover by itself. Restore the volumes if you can. Otherwise run " +
          `${recoverCommand(observed.cluster)}. Writes may be lost.${found}`,
      };
}

/**
 * A majority of the voters are running and responding to the controller, but have not elected a leader. Either they
 * cannot reach each other or they are too slow.
 */
function noLeader(clusterState: ClusterState): Problem | null {
  const { configuration, members, observed } = clusterState;
  if (configuration === null || configuration.fromLeader || unreadyMs(observed) < LEADERLESS_MS) return null;
  const voters = votersOf(configuration);
  const present = voters.filter((voter) =>
    [...members.values()].some(({ id, fence }) => id === voter.id && fence === null),
  );
  if (present.length < majorityOf(voters.length) || unreachableQuorum(clusterState) !== null) return null;
  return {
    reason: "NoLeader",
    onlySlow: true,
    message:
      `${present.length} of ${voters.length} voters run but elect no leader, so they probably do not reach each other. ` +
      `Their addresses are ${voters.map(({ address }) => address).join(", ")}. Check DNS, network policies and service ` +
      `meshes. "kubectl logs ${present[0]?.name}" shows what fails.`,
  };
}

function foreignVolumes(clusterState: ClusterState): readonly Problem[] {
  const { members, clusterId } = clusterState;
  const kubectl = `kubectl -n ${clusterState.observed.cluster.metadata.namespace}`;
  const empty = (pod: string): string =>
    `"${kubectl} exec ${pod} -- ${removeCommand(DATA_DIR)} && ${kubectl} delete pod ${pod}"`;
  const clusters = new Set([...members.values()].map(({ cluster }) => cluster).filter((id) => id !== null));
  if (clusterId === null) {
    return clusters.size < 2
      ? []
      : [
          {
            reason: "ForeignVolume",
            stalls: true,
            message:
              `The volumes belong to different clusters (${[...clusters].join(", ")}), and the controller cannot tell which one is right. ` +
              `Restore the ConfigMap with the bootstrap record, or empty each wrong volume with ${empty("POD")}.`,
          },
        ];
  }
  const foreign = [...members.values()].filter((member) => isForeign(clusterState, member));
  return foreign.map(({ name, cluster, origin }) => ({
    reason: "ForeignVolume",
    stalls: true,
    message: origin?.ancestors.some((ancestor) => ancestor.cluster === clusterId)
      ? `An unfinished recovery has left the new cluster ${cluster} on the volume of ${name}. Keep that volume. ` +
        `Set spec.replicas to 0, and run ${recoverCommand(clusterState.observed.cluster)}.`
      : `The volume of ${name} belongs to another cluster (${cluster}, not ${clusterId}), so it is not used. ` +
        `Restore the right volume, or empty this one with ${empty(name)}.`,
  }));
}

/** Reports members whose CPU is throttled. The message has no numbers, because each change causes a status write. */
function throttledMembers({ members }: ClusterState): Problem | null {
  const throttled = [...members.values()]
    .filter(({ cpuThrottled }) => cpuThrottled > THROTTLED)
    .map(({ name }) => name);
  if (throttled.length === 0) return null;
  return {
    reason: "CpuThrottled",
    message:
      `The kernel keeps throttling ${throttled.join(", ")}, because a CPU limit is too low. So writes are slow, and ` +
      "leaders may change often. Raise or remove the CPU limit in spec.resources (with Helm, in cluster.resources). If " +
      "there is none, a LimitRange of the namespace sets one.",
  };
}

/**
 * Reports members that are fenced or not live. The controller does not restart them, because a restart would not bring
 * a disk back.
 */
function failingMembers({ members }: ClusterState): readonly Problem[] {
  return [...members.values()].flatMap(({ name, health, fence }) => {
    if (fence === null ? health.live : fence.kind === "forked") return [];
    const next =
      fence?.kind === "disk"
        ? "If it does not restart by itself, check its volume and delete its pod."
        : "The controller replaces it once the other members have a live majority.";
    const message =
      fence === null
        ? `${name} is not live: ${health.reason}. It returns once the cause is gone. Check its log, volume and node.`
        : `${name} has stopped voting (${fence.kind}): ${asSentence(fence.reason)} ${next}`;
    return { reason: "MemberFailing", message };
  });
}

/** An object that the API server rejected, for example because a resource limit is below the request. */
function rejectedObject(clusterState: ClusterState): Problem | null {
  const { rejection } = clusterState.observed;
  if (rejection === null) return null;
  const message = `Kubernetes rejected a change that the spec requires: ${asSentence(rejection.message)}`;
  if (!isGrowing(clusterState)) return { reason: "SpecRefused", message, stalls: rejection.permanent };
  return {
    // The CRD lets users lower `storage.size` again only while a condition has this reason.
    reason: "VolumesCannotGrow",
    stalls: rejection.permanent,
    message:
      `${message} Volumes can grow only if their StorageClass has allowVolumeExpansion: true. ` +
      "Allow that, or set the previous storage.size again.",
  };
}

/**
 * Pods that could not be created. The cause is a quota, an admission webhook or a priority class; only the
 * StatefulSet's events say which.
 */
function missingPods(clusterState: ClusterState): readonly Problem[] {
  const {
    observed: { statefulSet },
    desired,
    pods,
    name,
  } = clusterState;
  const missing = ordinalsBelow(Math.min(desired, statefulSet?.replicas ?? 0))
    .filter((ordinal) => !pods.has(ordinal))
    .map((ordinal) => podName(name, ordinal));
  if (missing.length === 0 || unreadyMs(clusterState.observed) < UNSTARTED_MS) return [];
  const set = namesOf(name).statefulSet;
  const [held, report] = [heldClaims(clusterState), clusterState.observed.reports.get(`StatefulSet/${set}`)];
  const cause = held ?? (report?.failed ? report.note : null);
  // Without a known cause, report missing pods only during the first start. Later, every pod that is replaced is
  // missing for a moment, however long the cluster has been unready before.
  if (cause === null && !isStarting(clusterState.observed)) return [];
  const why = cause ?? `The events in "kubectl describe statefulset ${set}" say why.`;
  const message = `Kubernetes has not created ${missing.join(", ")}. ${asSentence(why)}`;
  return [{ reason: "PodFailing", message, onlySlow: cause === null }];
}

function failingPods(clusterState: ClusterState): readonly Problem[] {
  const { nowMs, statefulSet, pods } = clusterState.observed;
  const stranded = new Set(strandedMembers(clusterState).map(({ ordinal }) => ordinal));
  const failing = byOrdinal(pods)
    .filter(({ ordinal, terminating }) => ordinal < clusterState.desired && !terminating && !stranded.has(ordinal))
    .flatMap((pod) => {
      const why = failure(clusterState, pod, nowMs);
      const stopped =
        statefulSet?.specObserved === true &&
        pod.revision === statefulSet.updateRevision &&
        pods.some(({ revision }) => revision !== pod.revision);
      const rollout = stopped ? " The rolling update stopped here. The other members keep their old version." : "";
      return why === null ? [] : [{ pod, text: `(${why}). ${explainFailure(clusterState, pod)}${rollout}` }];
    });
  // Group the pods, because they often fail for the same reason.
  return [...Map.groupBy(failing, ({ text }) => text)].map(([text, same]) => ({
    reason: "PodFailing",
    message: `Waiting for ${same.map(({ pod }) => pod.name).join(", ")} ${text}`,
    onlySlow: !same.some(({ pod }) => hasFailed(clusterState, pod)),
    stalls: same.some(({ pod }) => pod.revision === statefulSet?.updateRevision && cannotRun(pod)),
  }));
}

/**
 * Whether the pod's image name is invalid, or its member keeps crashing for a reason that the controller cannot cure.
 */
function cannotRun(pod: ObservedPod): boolean {
  const keepsCrashing = pod.waiting === "CrashLoopBackOff" && pod.restarts >= STALLING_RESTARTS;
  return pod.waiting === "InvalidImageName" || (keepsCrashing && !needsRemount(pod));
}

/** Whether the kubelet, the scheduler or the volume's provisioner has reported a failure. */
function hasFailed({ observed: { reports }, name }: ClusterState, pod: ObservedPod): boolean {
  const subjects = [`Pod/${pod.name}`, `PersistentVolumeClaim/${claimName(name, pod.ordinal)}`];
  if (FAILED.has(pod.waiting ?? "") || subjects.some((subject) => reports.get(subject)?.failed)) return true;
  return pod.explanation !== null && !pod.unscheduledForVolume && pod.waiting !== "SchedulingGated";
}

function failure(
  clusterState: ClusterState,
  { ordinal, running, ready, waiting, createdMs }: ObservedPod,
  nowMs: number,
): string | null {
  // Report ErrImagePull as ImagePullBackOff. The kubelet alternates between them, which would make the condition flap.
  if (waiting !== null && FAILED.has(waiting)) return waiting === "ErrImagePull" ? "ImagePullBackOff" : waiting;
  if (ready || nowMs - createdMs < (running ? SLOW_MS : UNSTARTED_MS)) return null;
  if (!running) return `not started: ${waiting ?? "it may not be scheduled"}`;
  // Do not report an unready pod in a brief outage: even a healthy pod is unready while its peers restart together.
  if (unreadyMs(clusterState.observed) < LEADERLESS_MS) return null;
  const { configuration } = clusterState;
  const votes =
    configuration === null || configuredAt(clusterState, configuration, ordinal).some(({ role }) => role === "voter");
  return votes ? "running but not ready" : null;
}

/**
 * Why a pod fails, in one or two sentences: as the scheduler, the kubelet, the volume's provisioner or the crashed
 * member reports it. If there is no report, says where to look.
 */
function explainFailure({ observed: { reports, cluster } }: ClusterState, pod: ObservedPod): string {
  const { name, ordinal, image, waiting, explanation } = pod;
  if (waiting !== null && WITHOUT_IMAGE.has(waiting)) return missingImage(image);
  const claim = claimName(cluster.metadata.name, ordinal);
  const volume = reports.get(`PersistentVolumeClaim/${claim}`);
  if (volume !== undefined) return `The claim ${claim} has no volume yet. ${asSentence(volume.note)}`;
  const reported = explanation ?? reports.get(`Pod/${name}`)?.note;
  return reported === undefined
    ? `Check "kubectl describe pod ${name}" and its log.`
    : withVolumeCure(reported, cluster);
}

/**
 * The status message for an image that cannot be pulled. It is fixed, because the kubelet alternates between messages
 * and each change causes a status write. It omits the pod's name, so that pods with the same message can be reported
 * together.
 */
function missingImage(image: string): string {
  return (
    `The nodes do not have the image ${image} and cannot pull it; "kubectl describe pod" says why. Load it, for ` +
    `example with "kind load docker-image ${image}" or "minikube image load ${image}", or push it to a registry that ` +
    `they can reach. If the registry needs a login, set imagePullSecrets.`
  );
}
