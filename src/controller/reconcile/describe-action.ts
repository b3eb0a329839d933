import type { KubernetesObject } from "@kubernetes/client-node";
import type { EventText } from "../kube/event-recorder.ts";
import { objectKey } from "../manifests/desired-objects.ts";
import type { Action } from "../plan/actions.ts";
import type { Observed } from "../plan/observed.ts";
import { namesOf } from "../resource/names.ts";
import { describeUpdate } from "./describe-update.ts";

/** The Event for a completed action. Null if the action is too minor to report, or if another Event covers it. */
export function describeAction(action: Action, observed: Observed): EventText | null {
  const message = describe(action, observed);
  const name = action.type.charAt(0).toUpperCase() + action.type.slice(1);
  return message === null ? null : { type: "Normal", reason: "Reconciled", action: name, message };
}

function describe(action: Action, observed: Observed): string | null {
  const podName = (ordinal: number): string => `${observed.cluster.metadata.name}-${ordinal}`;
  switch (action.type) {
    case "apply":
      return describeApply(action.object, observed);
    case "recreateStatefulSet":
      return "Deleted the StatefulSet to recreate it, because an immutable field changed. Its pods keep running.";
    case "deleteObject":
      return `Deleted ${action.kind}/${action.name}`;
    case "createKey":
      return "Created the key that authorizes calls between members";
    case "writeCredentials":
      return `Wrote certificates or access rules to ${observed.credentials.outdated.join(", ")}`;
    case "rotateKey":
      return "Created a new key for the members. They still accept the previous key.";
    case "dropPreviousKey":
      return (
        `All members use the new key, so the previous key was removed from the Secret ${namesOf(observed.cluster.metadata.name).keySecret}. ` +
        "Each member refuses it within a minute after its kubelet has mounted that change."
      );
    case "changeAddress":
      return `${podName(action.ordinal)} is now at ${action.address}`;
    case "createBootstrap":
    case "announceKey":
    case "recordNode":
    case "protect":
    case "labelLeader":
    case "shareConnect":
    case "sendPeerAddresses":
      return null;
    case "deleteBootstrap":
      return "Deleted the bootstrap record of the previous cluster, which has no volumes left";
    case "bootstrap":
      return `${podName(action.ordinal)} received the bootstrap record`;
    case "addLearner":
      return `Added ${podName(action.ordinal)} as a learner (${action.memberId})`;
    case "promote":
      return action.replaces === null
        ? `Promoted ${memberName(observed, action.id)} to voter`
        : `${memberName(observed, action.id)} (${action.id}) replaced ${action.replaces} as a voter`;
    case "removeMember":
      return `Removed ${action.name} (${action.id}) from the cluster`;
    case "transferLeadership":
      return `Transferred leadership to ${memberName(observed, action.to)}`;
    case "forgetArchive":
      return "spec.backup was removed, so the members no longer expect an archiver";
    case "resetMember":
      return `${podName(action.ordinal)} deletes its data and comes back as a new member`;
    case "deletePod":
      return `Deleted the pod ${action.name}; Kubernetes creates a new one`;
    case "touchStatefulSet":
      return "A pod or its claim is missing. Made Kubernetes retry its creation.";
    case "labelClaim":
      return `Updated the labels and annotations of the claim ${action.name}`;
    case "deleteClaim":
      return `Deleted the claim ${action.name}, because its member has left the cluster`;
    case "abandonClaim":
      return `Deleted the claim of ${podName(action.ordinal)}, because its node ${action.node} is gone. A new member replaces it.`;
    case "touchClaim":
      return `The volume of ${action.name} is bound, but its pod still waits for it. Made Kubernetes schedule the pod again.`;
    case "resizeClaim":
      return `Requested ${action.size} for the claim ${action.name}`;
    case "own":
      return action.owned
        ? `${action.kind}/${action.name} will be deleted together with the PaxosCluster`
        : `${action.kind}/${action.name} will be kept when the PaxosCluster is deleted`;
  }
}

function describeApply(object: KubernetesObject, observed: Observed): string {
  const key = objectKey(object);
  const live = observed.objects.get(key);
  if (live === undefined) return `Created ${key}`;
  const changes = describeUpdate(object, live);
  return changes === "" ? `Updated ${key}` : `Updated ${key}: ${changes}`;
}

function memberName({ configuration }: Observed, id: string): string {
  return configuration?.members.find((member) => member.id === id)?.name ?? id;
}
