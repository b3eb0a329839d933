import type { KubernetesObject } from "@kubernetes/client-node";
import type { EventText } from "../kube/event-recorder.ts";
import { objectKey } from "../manifests/desired-objects.ts";
import type { Action } from "../plan/actions.ts";
import type { Observed } from "../plan/observed.ts";
import { namesOf } from "../resource/names.ts";
import { describeUpdate } from "./describe-update.ts";

/** The Event for a completed action. Null if the action is too minor to report, or if another Event covers it. */
export function describeAction(action: Action, observed: Observed): EventText | null {
  const description = describe(action, observed);
  if (description === null) return null;
  const { reason, message } = description;
  return { type: "Normal", reason, action: action.type.charAt(0).toUpperCase() + action.type.slice(1), message };
}

interface Description {
  readonly reason: string;
  readonly message: string;
}

const event = (reason: string, message: string): Description => ({ reason, message });

function describe(action: Action, observed: Observed): Description | null {
  const podName = (ordinal: number): string => `${observed.cluster.metadata.name}-${ordinal}`;
  switch (action.type) {
    case "apply":
      return describeApply(action.object, observed);
    case "recreateStatefulSet":
      return event(
        "RecreatingStatefulSet",
        "Deleted the StatefulSet to recreate it, because an immutable field changed. Its pods keep running.",
      );
    case "deleteObject":
      return event("Deleted", `Deleted ${action.kind}/${action.name}`);
    case "createKey":
      return event("CreatedKey", "Created the key that authorizes calls between members");
    case "writeCredentials":
      return event(
        "UpdatedCredentials",
        `Wrote certificates or access rules to ${observed.credentials.outdated.join(", ")}`,
      );
    case "rotateKey":
      return event("RotatedKey", "Created a new key for the members. They still accept the previous key.");
    case "dropPreviousKey":
      // Members accept the keys from their last two reads of the Secret. Otherwise one that has read the new key and
      // one that has not could not talk to each other.
      return event(
        "RetiredKey",
        `All members use the new key, so the previous key was removed from the Secret ${namesOf(observed.cluster.metadata.name).keySecret}. ` +
          "Running members still accept it until they restart or the key is rotated again. If it was leaked, restart them by changing spec.restartedAt.",
      );
    case "changeAddress":
      return event("ChangedAddress", `${podName(action.ordinal)} is now at ${action.address}`);
    case "createBootstrap":
    case "announceKey":
    case "recordNode":
    case "protect":
    case "labelLeader":
      return null;
    case "deleteBootstrap":
      return event(
        "DeletedBootstrapRecord",
        "Deleted the bootstrap record of the previous cluster, which has no volumes left",
      );
    case "bootstrap":
      return event("Bootstrapped", `${podName(action.ordinal)} received the bootstrap record`);
    case "addLearner":
      return event("AddedLearner", `Added ${podName(action.ordinal)} as a learner (${action.memberId})`);
    case "promote":
      return action.replaces === null
        ? event("PromotedMember", `Promoted ${memberName(observed, action.id)} to voter`)
        : event(
            "ReplacedMember",
            `${memberName(observed, action.id)} (${action.id}) replaced ${action.replaces} as a voter`,
          );
    case "removeMember":
      return event("RemovedMember", `Removed ${action.name} (${action.id}) from the cluster`);
    case "transferLeadership":
      return event("TransferredLeadership", `Transferred leadership to ${memberName(observed, action.to)}`);
    case "forgetArchive":
      return event("ForgotArchive", "spec.backup was removed, so the members no longer expect an archiver");
    case "resetMember":
      return event("ResetMember", `${podName(action.ordinal)} deletes its data and comes back as a new member`);
    case "deletePod":
      return event("DeletedPod", `Deleted the pod ${action.name}; Kubernetes creates a new one`);
    case "touchStatefulSet":
      return event("RetriedPodCreation", "A pod or its claim is missing. Made Kubernetes retry its creation.");
    default:
      return describeClaimAction(action, podName);
  }
}

function describeClaimAction(
  action: Extract<Action, { type: `${string}Claim` }>,
  podName: (ordinal: number) => string,
): Description {
  switch (action.type) {
    case "labelClaim":
      return event("LabeledVolume", `Updated the labels and annotations of the claim ${action.name}`);
    case "deleteClaim":
      return event("DeletedVolume", `Deleted the claim ${action.name}, because its member has left the cluster`);
    case "abandonClaim":
      return event(
        "AbandonedVolume",
        `Deleted the claim of ${podName(action.ordinal)}, because its node ${action.node} is gone. A new member replaces it.`,
      );
    case "touchClaim":
      return event(
        "RetriedScheduling",
        `The volume of ${action.name} is bound, but its pod still waits for it. Made Kubernetes schedule the pod again.`,
      );
    case "resizeClaim":
      return event("ResizedVolume", `Requested ${action.size} for the claim ${action.name}`);
    case "ownClaim":
      return event(
        "ChangedVolumePolicy",
        action.owned
          ? `The claim ${action.name} will be deleted together with the PaxosCluster`
          : `The claim ${action.name} will be kept when the PaxosCluster is deleted`,
      );
  }
}

function describeApply(object: KubernetesObject, observed: Observed): Description {
  const key = objectKey(object);
  const live = observed.objects.get(key);
  if (live === undefined) return event("Created", `Created ${key}`);
  const changes = describeUpdate(object, live);
  return event("Updated", changes === "" ? `Updated ${key}` : `Updated ${key}: ${changes}`);
}

function memberName({ configuration }: Observed, id: string): string {
  return configuration?.members.find((member) => member.id === id)?.name ?? id;
}
