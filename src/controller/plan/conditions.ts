import { majorityOf } from "../../paxos/configuration.ts";
import { podName } from "../resource/names.ts";
import { type Condition, type ConditionType, namesArchive } from "../resource/paxos-cluster.ts";
import { backedUp } from "./backups.ts";
import { isLive, isQuorate, votersOf } from "./configured-members.ts";
import { recoverCommand, restoreCommand } from "./disaster-commands.ts";
import { strandedMembers } from "./nodes.ts";
import type { ObservedMember } from "./observed.ts";
import { type Findings, progressOf } from "./progress.ts";
import { restoredOf } from "./restore-outcome.ts";
import { secureOf } from "./security.ts";
import { configuredAt, isStarting, ordinalsBelow, quorumLostMs, type ClusterState } from "./cluster-state.ts";
import { spreadOf } from "./topology-spread.ts";
import { cannotTell, holds, type Reason, STOPPED, type Verdict } from "./step.ts";
import { rfc3339 } from "../../base/text/rfc3339.ts";
import { remarksOn } from "./unmet-fields.ts";
import { faultsAmong } from "./warnings.ts";
import { recovering } from "./recovery.ts";

/** Conditions suggest a recovery only after this long without a quorum. A shorter outage is usually a pod restart. */
const LONG_OUTAGE_MS = 120_000;

/** The conditions that apply. Each keeps its transition time until its status changes. */
export function conditionsOf(clusterState: ClusterState, findings: Findings): readonly Condition[] {
  const {
    cluster: { metadata, status },
    nowMs,
  } = clusterState.observed;
  const previousOf = (type: ConditionType): Condition | undefined =>
    status?.conditions?.find((condition) => condition.type === type);
  const held = recovering(clusterState.observed);
  const quorate: Verdict = held === null ? quorateOf(clusterState) : { status: "False", ...held };
  const [cause] = [...faultsAmong(clusterState.observed, findings.problems), ...findings.problems];
  // Omit the Ready condition of a stopped cluster, because Helm 4 and Flux would wait for it to become true. But first
  // overwrite the CRD's default (NoController) once, because server-side apply only removes what we have written.
  const isStopped = clusterState.desired === 0 && held === null && previousOf("Ready")?.reason !== "NoController";
  const ready = isStopped ? null : readyOf(clusterState, quorate);
  const { Reconciling = null, Stalled = null } = progressOf(clusterState, findings, ready);
  const aspects = {
    Secure: secureOf(clusterState),
    Spread: spreadOf(clusterState.observed),
    BackedUp: backedUp(clusterState),
  };
  const verdicts: Readonly<Record<ConditionType, Verdict | null>> = {
    Ready: ready?.status === "False" ? withCause(ready, cause) : ready,
    Quorate: quorate,
    Reconciling: Reconciling?.status === "True" ? withCause(Reconciling, cause) : Reconciling,
    Stalled,
    Degraded: degradedOf(clusterState, findings, { Ready: ready, ...aspects }),
    ...aspects,
    Restored: restoredOf(clusterState),
  };
  return (Object.keys(verdicts) as ConditionType[]).flatMap((type) => {
    const previous = previousOf(type);
    const verdict = verdicts[type];
    if (verdict === null) return [];
    // Reset the transition time after a stop or the controller's own partition, so that neither counts as an outage.
    const noOutage = previous?.reason === STOPPED.reason || (type === "Quorate" && previous?.reason === "CannotTell");
    const restarts = noOutage && verdict.reason !== previous.reason;
    const lastTransitionTime =
      previous?.status === verdict.status && !restarts ? previous.lastTransitionTime : rfc3339(nowMs);
    return {
      type,
      status: verdict.status,
      reason: verdict.reason,
      message: verdict.message,
      observedGeneration: metadata.generation,
      lastTransitionTime,
    };
  });
}

function quorateOf(clusterState: ClusterState): Verdict {
  const { clusterId, configuration, members, desired } = clusterState;
  if (desired === 0 && members.size === 0) return STOPPED;
  if (isQuorate(configuration)) return holds("A majority of the voters is alive.");
  if (clusterId === null || isStarting(clusterState.observed, "Quorate"))
    return { status: "False", reason: "NotBootstrapped", message: "The cluster has not started yet." };
  const unreachable = unreachableQuorum(clusterState);
  if (unreachable !== null) return unreachable;
  if (configuration === null && members.size === 0) {
    return {
      status: "Unknown",
      reason: "NoQuorum",
      message:
        "No member answers the controller. Check that the pods run, and that no NetworkPolicy blocks the controller." +
        lastResort(clusterState),
    };
  }
  const voters = configuration === null ? [] : votersOf(configuration);
  const live = voters.filter(isLive).length;
  const counted = configuration?.fromLeader === true ? `, but only ${live} are alive` : "";
  const needed =
    voters.length === 0 ? "" : ` ${majorityOf(voters.length)} of ${voters.length} voters are needed${counted}.`;
  return {
    status: "False",
    reason: "NoQuorum",
    message:
      `No leader has a majority, so reads and writes fail.${needed} Members rejoin on their own ` +
      `as soon as their pods run again.${lastResort(clusterState)}`,
  };
}

/**
 * The verdict if a majority of the voters is ready, but some of them do not answer the controller; otherwise null. Only
 * members with a quorum are ready, so the controller itself may be cut off. Or their nodes have just died, which
 * Kubernetes notices after about a minute. A member's own answer overrides the readiness of its pod, which lags.
 */
export function unreachableQuorum(clusterState: ClusterState): Verdict | null {
  const { configuration, members, observed } = clusterState;
  const voters = (configuration === null ? observed.pods : votersOf(configuration)).map(({ name }) => name);
  const ready = observed.pods
    .filter(({ name, terminating }) => voters.includes(name) && !terminating)
    .filter(({ ordinal }) => members.get(ordinal)?.health.ready ?? isReady(clusterState, ordinal));
  const silent = ready.filter(({ ordinal }) => !members.has(ordinal)).map(({ name }) => name);
  if (silent.length === 0 || ready.length < majorityOf(voters.length)) return null;
  return cannotTell(
    `These pods are ready, but do not answer the controller: ${silent.toSorted().join(", ")}. The cluster may still ` +
      "serve. If this lasts, check the NetworkPolicies, and the network of the controller's node.",
  );
}

/**
 * Advice to recover or restore after a long outage. Empty while a majority of the members has data, because the
 * condition Degraded then says what to do.
 */
function lastResort(clusterState: ClusterState): string {
  const { configuration, members, desired } = clusterState;
  const { cluster } = clusterState.observed;
  const withData = [...members.values()].filter((member) => member.cluster !== null).length;
  if (quorumLostMs(clusterState, ["False", "Unknown"]) < LONG_OUTAGE_MS || withData >= majorityOf(desired)) return "";
  if (configuration !== null || withData > 0)
    return ` If the volumes of a majority are lost for good, run ${recoverCommand(cluster)}.`;
  return namesArchive(cluster.spec) ? ` If all volumes are lost for good, run ${restoreCommand(cluster)}.` : "";
}

function readyOf(clusterState: ClusterState, quorate: Verdict): Verdict {
  const { configuration, desired, name } = clusterState;
  if (quorate.status !== "True" || configuration === null) return { ...quorate, status: "False" };
  const ready = readyVoters(clusterState);
  const voters = votersOf(configuration).length;
  if (ready < desired) {
    const unready = ordinalsBelow(desired)
      .filter((ordinal) => !isReady(clusterState, ordinal))
      .map((ordinal) => `${podName(name, ordinal)}${reasonOf(clusterState.members.get(ordinal))}`);
    const who = unready.length === 0 ? "" : ` Not ready: ${unready.join(", ")}.`;
    return {
      status: "False",
      reason: isStarting(clusterState.observed) ? "NotBootstrapped" : "MembersNotReady",
      message: `${ready} of ${desired} members are ready voters.${who}${ready === 0 ? "" : " The cluster still serves requests."}`,
    };
  }
  if (voters !== desired)
    return {
      status: "False",
      reason: "InProgress",
      message: `Scaling from ${voters} to ${desired} voters. The cluster still serves requests.`,
    };
  return holds(`All ${desired} members are ready voters.`);
}

/**
 * Appends the gravest problem to a condition's message, because Helm 4 and Flux print only one condition on failure.
 */
function withCause(verdict: Verdict, cause: Reason | undefined): Verdict {
  return cause === undefined ? verdict : { ...verdict, message: `${verdict.message} ${cause.message}` };
}

/** Why a member is not ready, in parentheses. Empty for a fenced member, which the condition Degraded explains. */
function reasonOf(member: ObservedMember | undefined): string {
  return member === undefined || member.health.ready || member.fence !== null ? "" : ` (${member.health.reason})`;
}

/** The number of desired members that vote and whose pods are ready. */
export function readyVoters(clusterState: ClusterState): number {
  const { configuration, desired } = clusterState;
  if (configuration === null) return 0;
  return ordinalsBelow(desired).filter(
    (ordinal) =>
      isReady(clusterState, ordinal) &&
      configuredAt(clusterState, configuration, ordinal).some(({ role }) => role === "voter"),
  ).length;
}

/** Whether the pod is ready and its node is up. A pod on a dead node looks ready until Kubernetes notices the loss. */
function isReady(clusterState: ClusterState, ordinal: number): boolean {
  return (
    clusterState.pods.get(ordinal)?.ready === true &&
    strandedMembers(clusterState).every((each) => each.ordinal !== ordinal)
  );
}

/**
 * The condition Degraded. It says "No problems found" only if no other condition and no field of the spec gives cause
 * for doubt.
 */
function degradedOf(
  { observed }: ClusterState,
  { problems }: Findings,
  others: Record<string, Verdict | null>,
): Verdict {
  const faults = faultsAmong(observed, problems);
  // Prefer the reason Blocked, because `synod recover` checks for it to avoid starting a job with refused privileges.
  const first = faults.find(({ reason }) => reason === "Blocked") ?? faults[0];
  if (first !== undefined)
    return { status: "True", reason: first.reason, message: faults.map(({ message }) => message).join(" ") };
  const pointers = Object.entries(others)
    .filter(([, verdict]) => verdict?.status === "False")
    .map(([type]) => `See the condition ${type}.`);
  const message = [...remarksOn(observed), ...pointers].join(" ") || "No problems found.";
  return { status: "False", reason: "AsExpected", message };
}
