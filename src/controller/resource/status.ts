// The fields of a PaxosCluster's status. After a change, run `npm run generate k8s` to renew the CRD and its reference
// page.
import type { ReasonName } from "./reasons.ts";
import { boolean, int32, int64, list, object, oneOf, required, type Schema, string } from "./schema.ts";
import { accessRule } from "./spec.ts";

type ConditionType =
  | "Ready"
  | "Quorate"
  | "Reconciling"
  | "Stalled"
  | "Degraded"
  | "Secure"
  | "Spread"
  | "BackedUp"
  | "Restored";

export const member = object("", {
  name: required(string("The member's pod.")),
  id: required(
    string(`The member id, which belongs to the data on its volume. With an empty volume, the pod becomes a
      new member with a new id.`),
  ),
  role: required(
    oneOf("A voter counts towards the quorum. A learner is still copying the data.", ["voter", "learner"]),
  ),
  caughtUp: required(boolean("Whether the member is up to date with the leader, except for the latest changes.")),
  node: string("The node on which the member runs, or last ran."),
  downSince: string("Since when the leader has missed the member. Absent while the member is live."),
});

export const condition = object("", {
  type: required(
    string(
      "Ready, Quorate, Reconciling, Stalled, Degraded, Secure, Spread, BackedUp or Restored.",
    ) as Schema<ConditionType>,
  ),
  status: required(oneOf("Whether the condition holds.", ["True", "False", "Unknown"])),
  reason: required(string("The reason for the status, in CamelCase.") as Schema<ReasonName>),
  message: required(string("What is happening or wrong, and the next step.")),
  observedGeneration: int64("The generation of the spec that the condition describes."),
  lastTransitionTime: required(string("When the status last changed.", { format: "date-time" })),
});

const origin = object("How the cluster began.", {
  how: required(oneOf("The way in which it began.", ["bootstrapped", "restored", "imported", "recovered"])),
  at: required(string("When it began.")),
  revision: required(
    int64("The revision that the restore, import or recovery chose. 0 for a cluster that began empty."),
  ),
  cluster: string("The id of the cluster that had this revision."),
});

/**
 * The CRD's default condition, shown until a controller writes the status. It explains why nothing happens if no
 * controller runs.
 */
const NO_CONTROLLER = {
  type: "Ready",
  status: "Unknown",
  reason: "NoController",
  message:
    "No controller has seen this PaxosCluster yet. If that lasts, look at the controller's pod: " +
    '"kubectl get pods -l app.kubernetes.io/component=controller". ErrImagePull or ImagePullBackOff means that the ' +
    'node lacks the image: run "kind load docker-image IMAGE" or "minikube image load IMAGE". If there is no such pod, ' +
    '"kubectl get events" says why, or no controller manages this namespace. Then install the chart here, or with ' +
    "controller.clusterWide=true.",
  lastTransitionTime: "1970-01-01T00:00:00Z",
};

export const status = object(
  "The state of the cluster, as last seen by the controller.",
  {
    observedGeneration: int64("The generation of the spec that this status describes."),
    controllerNamespace: string("The namespace with the Lease of the controller that wrote this status."),
    replicas: int32("The number of pods."),
    readyReplicas: int32("The number of ready voters, which have caught up and are connected to a quorum."),
    ready: string("Ready and desired members, such as 2/3."),
    selector: string("The label selector of the members' pods."),
    clusterId:
      string(`The id of the Paxos cluster, once it is bootstrapped. It stays the same for as long as any of its volumes
      exists.`),
    leader: string("The current leader. Can be out of date; the ConfigMap NAME-leader is updated sooner."),
    ballot: string("The leader's ballot, such as 7.4821."),
    restoredAccess: list(
      "The access rules of the backup, or of the earlier PaxosCluster, whose data the cluster has. They apply while spec.security.access is not set.",
      accessRule,
      { maxItems: 1024 },
    ),
    origin,
    restoredFrom: string("The place and the point that spec.restoreFrom named at the last restore."),
    keyRotatedAt: string("The last value of spec.security.keyRotatedAt for which the key was rotated."),
    // Keyed by id, because two members have the same name while the controller replaces one.
    members: list("The members in the current Paxos configuration.", member, { key: "id" }),
    conditions: list(
      "Ready, Quorate, Reconciling or Stalled, Degraded, Secure and Spread. spec.backup adds BackedUp, and spec.restoreFrom adds Restored.",
      condition,
      { key: "type" },
    ),
  },
  { default: { conditions: [NO_CONTROLLER] } },
);
