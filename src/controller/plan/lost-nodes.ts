import { claimName, podName } from "../resource/names.ts";
import { isLive, podOrdinalOf } from "./configured-members.ts";
import { canSpare, downMs, type Stranded, strandedMembers } from "./nodes.ts";
import type { ClusterState } from "./cluster-state.ts";
import { act, type Reason, type Step } from "./step.ts";
import { keepsFork } from "./forks.ts";

/**
 * With `spec.replaceAfterSeconds`, deletes the claim of a member whose node is gone. Its pod then starts elsewhere on
 * an empty volume, and `planReplacement` does the rest (rule 13, lost disk, new member).
 */
export function abandonLostVolume(clusterState: ClusterState): Step | null {
  const { name, pods, observed } = clusterState;
  const { replaceAfterSeconds } = observed.cluster.spec;
  const stranded = strandedMembers(clusterState);
  if (replaceAfterSeconds === undefined || mayBeReplacing(clusterState, stranded)) return null;
  const lost = stranded.find(
    ({ ordinal, reason }) =>
      reason === "gone" &&
      pods.get(ordinal)?.node === null &&
      downMs(clusterState, ordinal) >= replaceAfterSeconds * 1_000 &&
      !keepsFork(clusterState, ordinal) &&
      canSpare(clusterState, ordinal),
  );
  const claim = observed.claims.find(({ ordinal }) => ordinal === lost?.ordinal);
  if (lost === undefined || claim === undefined || claim.terminating) return null;
  const { ordinal, node } = lost;
  return act(
    [{ type: "abandonClaim", ordinal, uid: claim.uid, node }],
    `Replacing ${podName(name, ordinal)}, because its node ${node} is gone.`,
  );
}

/**
 * Whether another member may be in the middle of its replacement: it is dead, but not stranded on a lost node. A voter
 * looks like that from the deletion of its claim until its successor votes.
 */
function mayBeReplacing({ configuration, name, desired }: ClusterState, stranded: readonly Stranded[]): boolean {
  return (configuration?.members ?? []).some((member) => {
    const at = podOrdinalOf(name, member) ?? Infinity;
    return at < desired && !isLive(member) && stranded.every(({ ordinal }) => ordinal !== at);
  });
}

/** Names the node of each stranded member, and the next step. */
export function nodeProblems(clusterState: ClusterState): readonly Reason[] {
  return strandedMembers(clusterState).map((stranded) => ({
    reason: "NodeDown",
    message: `${whatHappened(clusterState, stranded)} ${howToReplace(clusterState, stranded)}`,
  }));
}

function whatHappened({ name }: ClusterState, { ordinal, node, reason }: Stranded): string {
  const pod = podName(name, ordinal);
  return {
    gone: `The node ${node} of ${pod} was deleted, and the pod has not started elsewhere.`,
    notReady: `The node ${node} of ${pod} is not ready. Bring it back, and the member rejoins by itself.`,
    drained: `The node ${node} of ${pod} is drained, and no other node takes the pod. Run "kubectl uncordon ${node}" when the node is back.`,
    suspected: `${pod} does not answer. It last ran on the node ${node}. Check "kubectl get node ${node}", the node's network and "kubectl describe pod ${pod}".`,
  }[reason];
}

function howToReplace(clusterState: ClusterState, { ordinal, node, reason }: Stranded): string {
  const { cluster, nodes } = clusterState.observed;
  const { name, namespace } = cluster.metadata;
  if (keepsFork(clusterState, ordinal)) return "Keep its volume, because it holds one side of a fork.";
  if (!canSpare(clusterState, ordinal)) return "Keep its volume, because the other members cannot replace it now.";
  const first = reason === "gone" ? "" : `If the node will not return, run "kubectl delete node ${node}". `;
  const { replaceAfterSeconds: seconds } = cluster.spec;
  return seconds === undefined || nodes === null
    ? `${first}If the pod then stays pending, "kubectl delete pvc ${claimName(name, ordinal)} -n ${namespace}" replaces the member.`
    : `${first}The controller replaces one such member at a time, after ${seconds} s of silence.`;
}
