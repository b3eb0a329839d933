import type { KubernetesObject } from "@kubernetes/client-node";
import type { LeaderInfo } from "../member-api/leader-info.ts";
import type { Condition, PaxosClusterStatus } from "../resource/paxos-cluster.ts";
import type { ExposedClaim, KeptObject, ObservedBootstrap } from "./observed.ts";

/** A problem to report as an Event of the PaxosCluster. Completed actions are reported when they are done, not here. */
export interface Notice extends Pick<Condition, "reason" | "message"> {
  readonly type: "Normal" | "Warning";
}

/** The member that a pod ran when the plan was made. */
export interface MemberInPod {
  readonly ordinal: number;
  readonly podUid: string;
  readonly memberId: string;
}

/** A member and the IP address of its pod. */
export type MemberAtIp = Readonly<Record<"id" | "name" | "ip", string>>;

/** A leader, with the time when a member reported it, in milliseconds since 1970. */
export interface Leadership extends LeaderInfo {
  readonly sinceMs: number;
}

/**
 * One action toward the desired state. Actions run in order. After a failure the pass ends, and the next pass plans
 * again.
 */
export type Action =
  /** Server-side apply of the fields that the controller manages. */
  | { readonly type: "apply"; readonly object: KubernetesObject }
  /**
   * Deletes the StatefulSet but not its pods, so that the next pass recreates it with changed immutable fields. First
   * tries `dryRun`, which has only the mutable changes. If the API server refuses those, nothing is deleted.
   */
  | { readonly type: "recreateStatefulSet"; readonly uid: string; readonly dryRun: KubernetesObject }
  | {
      readonly type: "deleteObject";
      readonly kind: string;
      readonly apiVersion: string;
      readonly name: string;
      readonly uid: string;
    }
  /** Creates the Secret with the cluster key. It stores `rotatedAt`, so that each requested rotation happens once. */
  | { readonly type: "createKey"; readonly rotatedAt: string | null }
  /** Creates a new current key. The old one, if known, stays valid as the previous key. */
  | { readonly type: "rotateKey"; readonly rotatedAt: string }
  /** Removes the previous key from the Secret, once all members use the current one. */
  | { readonly type: "dropPreviousKey" }
  /** Writes the certificates and access rules that were found to be outdated. */
  | { readonly type: "writeCredentials" }
  /**
   * Annotates the pod. This makes the kubelet update the mounted Secret at once instead of at its next sync, without a
   * restart.
   */
  | { readonly type: "announceKey"; readonly pod: string; readonly key: string }
  /**
   * Creates the immutable bootstrap record. If there is one already, the next pass reads it. `cluster` is the id of an
   * existing cluster, or null for a new one.
   */
  | { readonly type: "createBootstrap"; readonly cluster: string | null; readonly members: ObservedBootstrap["voters"] }
  /** Deletes the bootstrap record of a cluster that is gone. Refused if a fresh list shows a claim or a StatefulSet. */
  | { readonly type: "deleteBootstrap"; readonly uid: string }
  /** Sends the bootstrap record to the member in a pod. */
  | { readonly type: "bootstrap"; readonly ordinal: number; readonly memberId: string }
  /**
   * Adds a learner and sends it the bootstrap record. Idempotent: a learner that is already listed is not added twice.
   */
  | ({ readonly type: "addLearner"; readonly address: string; readonly configuration: number } & MemberInPod)
  /** Writes the member's new address into the configuration. Refused unless that member responds at that address. */
  | ({ readonly type: "changeAddress"; readonly address: string; readonly configuration: number } & MemberInPod)
  | { readonly type: "promote"; readonly id: string; readonly replaces: string | null; readonly configuration: number }
  | { readonly type: "removeMember"; readonly id: string; readonly name: string; readonly configuration: number }
  /** Hands leadership to the voter whose member id is `to`. */
  | { readonly type: "transferLeadership"; readonly to: string }
  /** Tells the members to stop expecting an archiver, which ends the alert about unarchived writes. */
  | { readonly type: "forgetArchive" }
  /**
   * Makes the member in that pod delete its data and come back as a new member. The member refuses unless it was
   * removed, is fenced as corrupt or copied, or belongs to no cluster (it was removed before it had joined
   * completely).
   */
  | ({ readonly type: "resetMember" } & MemberInPod)
  | { readonly type: "deletePod"; readonly name: string; readonly uid: string }
  /**
   * Deletes an unused volume claim. The plan may be outdated, so this is refused if a fresh read shows a pod that uses
   * the claim, or a StatefulSet that needs it.
   */
  | { readonly type: "deleteClaim"; readonly name: string; readonly uid: string }
  /** Deletes the claim of a member whose node is gone. Refused if a fresh read shows the node, or a scheduled pod. */
  | { readonly type: "abandonClaim"; readonly ordinal: number; readonly uid: string; readonly node: string }
  /** Gives a claim the labels and annotations of `spec.storage`. */
  | { readonly type: "labelClaim"; readonly name: string }
  /** Writes the node of the claim's pod into an annotation of the claim. */
  | { readonly type: "recordNode"; readonly name: string; readonly node: string }
  /** Makes Kubernetes retry the creation of missing pods; `at` is the current time (RFC 3339). */
  | { readonly type: "touchStatefulSet"; readonly at: string }
  /** Makes Kubernetes schedule the pod that uses the claim; `at` is the current time (RFC 3339). */
  | { readonly type: "touchClaim"; readonly name: string; readonly at: string }
  /** Requests a new size for a volume claim; `at` is the current time (RFC 3339). */
  | { readonly type: "resizeClaim"; readonly name: string; readonly size: string; readonly at: string }
  /** Sets or removes the owner reference that makes Kubernetes delete an object together with the PaxosCluster. */
  | ({ readonly type: "own" } & KeptObject)
  /** Labels an object so that Argo CD does not delete it. */
  | ({ readonly type: "protect" } & ExposedClaim)
  /** Applies the connect ConfigMap in a client's namespace. A failure is reported, and does not end the pass. */
  | { readonly type: "shareConnect"; readonly namespace: string; readonly object: KubernetesObject }
  | { readonly type: "sendPeerAddresses"; readonly to: MemberAtIp; readonly peers: readonly MemberAtIp[] }
  | { readonly type: "labelLeader"; readonly pod: string; readonly leads: boolean };

/** The outcome of one pass. */
export interface Plan {
  readonly actions: readonly Action[];
  /** The Events to record, both Normal and Warning. A reason is reported again only if it clears and then recurs. */
  readonly notices: readonly Notice[];
  /** The new status, or null if the resource's status is already up to date. */
  readonly status: PaxosClusterStatus | null;
  /** The leader to publish in the leader ConfigMap. Every pass does so, in case somebody has deleted the ConfigMap. */
  readonly leader?: Leadership | null;
  /** When to run the next pass even if no watch reports a change. Null if the cluster is idle. */
  readonly againMs: number | null;
}
