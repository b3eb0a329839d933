import { podName } from "../resource/names.ts";
import type { PaxosClusterStatus } from "../resource/paxos-cluster.ts";
import type { Action, Leadership, Plan } from "./actions.ts";
import { changeAddress, sendPeerAddresses } from "./addresses.ts";
import { adoptedCluster, adoptedVolumes } from "./adoption.ts";
import { remainingBackOffMs } from "./back-off.ts";
import { forgetArchive } from "./backups.ts";
import { confirmBootstrap, planBootstrap, restoreBootstrap } from "./bootstrap.ts";
import { remountVolume, replaceOutdatedPod } from "./broken-pods.ts";
import { unreachableQuorum } from "./conditions.ts";
import { podsWithDeletedClaims } from "./deleted-claims.ts";
import { removeStaleLearner, retryInterruptedJoin } from "./joining.ts";
import { awaitKey, planKeys } from "./key-rotation.ts";
import { abandonLostVolume } from "./lost-nodes.ts";
import { type ObjectsPlan, planObjects } from "./objects.ts";
import type { Observed } from "./observed.ts";
import { problemsOf } from "./problems.ts";
import { planReplacement } from "./replacement.ts";
import { planReset, resetUnlisted } from "./reset.ts";
import { planRollout } from "./rollout.ts";
import { planScaleDown, planScaleUp } from "./scaling.ts";
import { awaitCredentials, planCredentials } from "./security.ts";
import { planSharedConnect } from "./connect-config-map-copies.ts";
import { isRecordLeftOver, ordinalsBelow, type ClusterState, clusterStateOf } from "./cluster-state.ts";
import { planStatus } from "./status.ts";
import { AWAIT_MS, inProgress, type Reason, type Step, wait } from "./step.ts";
import { planOwners, planVolumes } from "./volumes.ts";
import { warnings } from "./warnings.ts";
import { refusalsOf } from "./refused-privileges.ts";
import { forgetOldCluster, recovering } from "./recovery.ts";

/** The longest time between passes while a cluster is unhealthy or changes. No watch reports the state of members. */
const POLL_MS = 10_000;
const BLOCKED = inProgress("The controller cannot apply the spec.");
const NOTHING: Plan = { actions: [], notices: [], status: null, againMs: null };

/**
 * The parts of the plan that change members, in priority order. The first one with an action wins; parts that only wait
 * do not block the later ones.
 */
const PARTS: readonly ((clusterState: ClusterState) => Step | null)[] = [
  planBootstrap,
  confirmBootstrap,
  remountVolume,
  awaitStableConfiguration,
  retryInterruptedJoin,
  planReset,
  removeStaleLearner,
  planReplacement,
  abandonLostVolume,
  changeAddress,
  planScaleDown,
  planScaleUp,
];

/** The parts that lead to the deletion of a pod. */
const DELETING_PODS = new Set([replaceOutdatedPod, remountVolume, planScaleDown, planRollout]);

/**
 * Decides what to do next to bring a cluster in line with its spec. A pure function of one observation.
 *
 * Kubernetes objects come first, then the key, then at most one action on the members, then volumes. An observation can
 * be stale or incomplete. So each action is either harmless in that case, or names the uid, the member id or the
 * configuration that it was planned for, and is refused when that has changed.
 */
export function plan(observed: Observed): Plan {
  const { cluster } = observed;
  // A PaxosCluster that is being deleted needs no action, because Kubernetes deletes the objects that it owns.
  if (cluster.metadata.deletionTimestamp !== undefined) return NOTHING;
  const clusterState = clusterStateOf(observed);
  const own = planCluster(clusterState);
  const paused = cluster.spec.paused === true;
  // Copy the connect ConfigMap and send peer addresses. Neither affects readiness or the time of the next pass.
  const shared = paused ? NOTHING : planSharedConnect(observed);
  const addresses = paused ? [] : sendPeerAddresses(clusterState);
  return {
    actions: [...addresses, ...shared.actions, ...own.actions].filter(
      (each) => remainingBackOffMs(each, observed) === 0,
    ),
    notices: [...adoptedCluster(clusterState), ...own.notices, ...adoptedVolumes(observed), ...shared.notices],
    status: own.status,
    leader: leadershipOf(observed),
    againMs:
      own.againMs === null && isIdle(own.status ?? cluster.status) ? null : Math.min(own.againMs ?? POLL_MS, POLL_MS),
  };
}

function planCluster(clusterState: ClusterState): Plan {
  const { observed, desired } = clusterState;
  if (observed.cluster.spec.paused === true || observed.unusable.length > 0) return reportOnly(clusterState);
  const refused = refusalsOf(observed).length > 0;
  // A spec with forbidden pod privileges gets no StatefulSet update, so only report if the cluster would have to start
  // or scale. A cluster that already has its size still gets repairs and credentials.
  if (refused && observed.statefulSet?.replicas !== desired) return reportOnly(clusterState);
  return startOver(clusterState) ?? planAll(clusterState, refused);
}

function reportOnly(clusterState: ClusterState): Plan {
  const problems = problemsOf(clusterState);
  return {
    // Even for a paused cluster, keep the owner references up to date, and also the labels and annotations that protect
    // claims from Argo CD. Stale ones could get data deleted later.
    actions: [...planProtection(clusterState), ...planOwners(clusterState), ...planLeaderLabel(clusterState)],
    notices: warnings(clusterState.observed, problems),
    status: planStatus(clusterState, { progress: BLOCKED, problems }),
    againMs: null,
  };
}

/** Whether nothing is expected to change: no member is down, nothing is in progress, and no problem may clear. */
function isIdle({ members = [], conditions = [] }: PaxosClusterStatus = {}): boolean {
  const lasting = ["AsExpected", "Stopped", "CannotTell", "PoorlySpread", "PlainClientsAccepted"];
  // Not idle while Ready is not true. Even a stopped cluster needs one more pass, which removes that condition.
  if (conditions.some(({ type, status }) => type === "Ready" && status !== "True")) return false;
  return members.every(({ downSince }) => !downSince) && conditions.every(({ reason }) => lasting.includes(reason));
}

function leadershipOf({ configuration, nowMs }: Observed): Leadership | null {
  if (!configuration?.leader) return null;
  const { cluster, members, leader } = configuration;
  const address = members.find(({ id }) => id === leader.ballot.memberId)?.address;
  return address === undefined ? null : { cluster, leader: leader.name, ...leader.ballot, address, sinceMs: nowMs };
}

/** Deletes the bootstrap record of an earlier PaxosCluster once its volumes are gone, before anything is created. */
function startOver(clusterState: ClusterState): Plan | null {
  const { bootstrap, claims, pods } = clusterState.observed;
  if (bootstrap === null || !isRecordLeftOver(clusterState.observed)) return null;
  const isGone = claims.length === 0 && pods.length === 0;
  const message = isGone
    ? "No volume of the previous cluster is left. Creating a new cluster."
    : "Waiting for Kubernetes to delete the pods and claims of the previous cluster.";
  return {
    actions: isGone ? [{ type: "deleteBootstrap", uid: bootstrap.uid }] : [],
    notices: [],
    status: planStatus(clusterState, { progress: inProgress(message), problems: [] }),
    againMs: AWAIT_MS,
  };
}

/** Stops Argo CD from deleting objects that outlive the PaxosCluster. */
function planProtection({ observed }: ClusterState): readonly Action[] {
  return observed.exposed.map((claim) => ({ type: "protect", ...claim }));
}

function planAll(clusterState: ClusterState, refused: boolean): Plan {
  const objects = planObjects(clusterState, refused);
  const keys = planKeys(clusterState);
  const steps = stepsOf(clusterState, objects);
  const step = steps.find(({ actions }) => actions.length > 0) ?? null;
  const volumes = objects.statefulSetUsable ? planVolumes(clusterState) : [];
  const upkeep = [
    ...planCredentials(clusterState),
    ...planProtection(clusterState),
    ...objects.actions,
    ...keys,
    ...forgetOldCluster(clusterState.observed),
    ...restoreBootstrap(clusterState),
  ];
  const actions: readonly Action[] = [
    ...upkeep,
    ...planLeaderLabel(clusterState),
    ...(step?.actions ?? []),
    ...volumes,
  ];
  const problems = [...objects.problems, ...steps.flatMap(({ problem }) => problem ?? []), ...problemsOf(clusterState)];
  const progress =
    recovering(clusterState.observed) ??
    step?.progress ??
    steps.find((waiting) => waiting.progress !== null)?.progress ??
    upkeepReason(clusterState, objects, actions) ??
    (refused || objects.problems.some(({ stalls }) => stalls) ? BLOCKED : null);
  const { observed } = clusterState;
  return {
    actions,
    notices: warnings(observed, [...problems, ...observed.credentials.problems]),
    status: planStatus(clusterState, { progress, problems, applying: isApplying(observed, objects) }),
    againMs: soonest(observed, steps, actions, objects),
  };
}

/** Whether Kubernetes objects are still being updated to the spec. False if the API server rejected that for good. */
function isApplying({ statefulSet, rejection }: Observed, { actions, awaited }: ObjectsPlan): boolean {
  const changes = actions.some(({ type }) => type !== "touchStatefulSet" && type !== "touchClaim");
  return rejection?.permanent !== true && (changes || awaited || statefulSet?.specObserved === false);
}

/**
 * The steps up to the first one with an action. Without pods, or without the key that authorizes calls to members, no
 * step is possible.
 */
function stepsOf(clusterState: ClusterState, { statefulSetUsable, templateUnchanged }: ObjectsPlan): readonly Step[] {
  if (!statefulSetUsable || clusterState.observed.statefulSet === null) return [];
  // A stop needs no step. The StatefulSet removes the pods, and no member leaves the configuration. To Paxos, that is a
  // crash of all members, so it is safe at any moment.
  if (clusterState.desired === 0) return [];
  const usesDeletedClaim = podsWithDeletedClaims(clusterState).length > 0;
  const steps: Step[] = [];
  const rollout = templateUnchanged ? [planRollout] : [];
  const members =
    clusterState.observed.secret === null
      ? []
      : [...PARTS, ...rollout, resetUnlisted, awaitKey, awaitCredentials, forgetArchive, awaitReadyPods];
  for (const part of [...(templateUnchanged ? [replaceOutdatedPod] : []), ...members]) {
    const step = usesDeletedClaim && DELETING_PODS.has(part) ? null : part(clusterState);
    if (step !== null) steps.push(step);
    if (step !== null && step.actions.length > 0) break;
  }
  return steps;
}

/** Membership changes need a leader, and one change must be done before the next begins (rule 16a, change done). */
function awaitStableConfiguration(clusterState: ClusterState): Step | null {
  const { clusterId, configuration, stable } = clusterState;
  if (clusterId === null || stable !== null) return null;
  if (unreachableQuorum(clusterState) !== null) return wait("Waiting for ready pods to answer the controller.");
  if (configuration?.fromLeader !== true) return wait("Waiting for the members to elect a leader.");
  return wait("Waiting for the last membership change to complete, which needs a majority of the members.");
}

/**
 * Reports the cluster as Reconciling until all its pods are ready, whoever replaced them. A ready pod is one whose
 * member has caught up. Kubernetes reports pod changes, so frequent polling is not needed.
 */
function awaitReadyPods({ name, desired, pods }: ClusterState): Step | null {
  const unready = ordinalsBelow(desired)
    .filter((ordinal) => pods.get(ordinal)?.ready !== true)
    .map((ordinal) => podName(name, ordinal));
  if (unready.length === 0) return null;
  return wait(`Waiting for ${unready.join(", ")} to be ready.`, null);
}

/** Sets the label by which the leader's Service selects its pod. While no leader is known, the label stays as it is. */
function planLeaderLabel({ configuration, pods }: ClusterState): readonly Action[] {
  const leader = configuration?.fromLeader === true ? configuration.leader : null;
  if (leader === null) return [];
  return [...pods.values()]
    .filter(({ name, leaderLabel, terminating }) => (name === leader.name ? !leaderLabel && !terminating : leaderLabel))
    .map(({ name }) => ({ type: "labelLeader", pod: name, leads: name === leader.name }));
}

function upkeepReason(
  { observed }: ClusterState,
  { awaited, restoring }: ObjectsPlan,
  actions: readonly Action[],
): Reason | null {
  if (restoring !== null) return restoring;
  if (awaited)
    return inProgress("Waiting for Kubernetes to delete the objects of an earlier PaxosCluster of the same name.");
  // Also report progress until Kubernetes has processed the updated StatefulSet, because outdated pods would look up to
  // date before that.
  return actions.some(({ type }) => type !== "labelLeader") || observed.statefulSet?.specObserved === false
    ? inProgress("Updating the cluster's Kubernetes objects.")
    : null;
}

function soonest(observed: Observed, steps: readonly Step[], actions: readonly Action[], objects: ObjectsPlan) {
  const requested = [
    ...steps.flatMap(({ againMs }) => againMs ?? []),
    ...actions.map((action) => remainingBackOffMs(action, observed) || AWAIT_MS),
    ...(objects.awaited || objects.restoring !== null ? [AWAIT_MS] : []),
  ];
  return requested.length === 0 ? null : Math.min(...requested);
}
