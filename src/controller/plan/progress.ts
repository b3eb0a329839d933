// The conditions Reconciling and Stalled, by which Helm 4 and Flux follow a roll-out. They are those of kstatus:
// https://github.com/kubernetes-sigs/cli-utils/tree/master/pkg/kstatus
import type { ClusterState } from "./cluster-state.ts";
import { inProgress, nameList, type Problem, type Reason, type Verdict } from "./step.ts";

/** The results of a plan that the conditions report. */
export interface Findings {
  /** The work in progress or being waited for, or null if there is none. */
  readonly progress: Reason | null;
  readonly problems: readonly Problem[];
  /**
   * Whether the latest spec has yet to reach the pods, so that a failing pod or job may stem from the previous spec.
   */
  readonly applying?: boolean;
}

const ROLLED_OUT: Verdict = {
  status: "False",
  reason: "AsExpected",
  message: "All members run the current spec, and are ready.",
};

/**
 * Computes the condition Reconciling or, in its place, Stalled. They never appear together, so that `kubectl wait
 * --for=condition=Reconciling=false` succeeds only after a complete roll-out. A paused or stopped cluster has neither,
 * unless its stop is refused.
 */
export function progressOf(
  clusterState: ClusterState,
  { progress, problems, applying = false }: Findings,
  ready: Verdict | null,
): Partial<Record<"Reconciling" | "Stalled", Verdict>> {
  const { paused, replicas } = clusterState.observed.cluster.spec;
  if (paused === true) return {};
  const stall = applying ? undefined : problems.find(({ stalls }) => stalls);
  if (replicas === 0) {
    const isRefused = stall !== undefined && (clusterState.observed.statefulSet?.replicas ?? 0) > 0;
    return isRefused ? { Stalled: { status: "True", ...stall } } : {};
  }
  const unfinished =
    progress ?? outdatedPods(clusterState) ?? (ready?.status === "False" ? inProgress(ready.message) : null);
  if (unfinished === null) return { Reconciling: ROLLED_OUT };
  return stall === undefined
    ? { Reconciling: { status: "True", ...unfinished } }
    : { Stalled: { status: "True", ...stall } };
}

function outdatedPods({ observed: { pods, statefulSet } }: ClusterState): Reason | null {
  const outdated = pods.filter(({ revision }) => revision !== statefulSet?.updateRevision);
  return outdated.length === 0 ? null : inProgress(`These pods still run an earlier spec: ${nameList(outdated)}.`);
}
