// Situations of a roll-out, shared by the tests of the conditions and of Argo CD's health check.
import type { Observed, ObservedPod } from "../../../src/controller/plan/observed.ts";
import { blank, claim, configuration, liveObjects, member, observe, pod, UNSTARTED, voter } from "./observation.ts";
import { resource } from "./resource.ts";

/** A roll-out has replaced the last pod, and that one does not start. */
function stuckAt(changes: Partial<ObservedPod>): Observed {
  const pods = [
    pod(0, { revision: "r0" }),
    pod(1, { revision: "r0" }),
    pod(2, { running: false, ready: false, ...changes }),
  ];
  return observe({}, { pods, members: [member(0), member(1)] });
}

const CRASHES = { waiting: "CrashLoopBackOff", restarts: 3, explanation: "SYNOD_ERR_VERSION: too old" };
const OLD_OBJECTS = { objects: liveObjects(resource({ image: "synod:0" }), 3) };
const OLD_PODS = { pods: [0, 1, 2].map((ordinal) => pod(ordinal, { revision: "r0" })) };
const LEADERLESS = {
  configuration: configuration(
    [0, 1, 2].map((ordinal) => voter(ordinal)),
    { fromLeader: false },
  ),
};
const UNREADY = { pods: [0, 1, 2].map((ordinal) => pod(ordinal, { ready: false })) };
const SILENT = { members: [], configuration: null };
const PRIVILEGED = { extraVolumes: [{ name: "host", hostPath: { path: "/" } }] };
const FOREIGN_SERVICE = new Map([
  ...observe({}).objects,
  ["Service/demo", { kind: "Service", metadata: { name: "demo" } }],
]);
const rejected = (permanent: boolean) => observe({}, { ...OLD_OBJECTS, rejection: { message: "no way", permanent } });

/** The name, the observation, the one condition of kstatus, the health in Argo CD, and a part of both messages. */
export const ROLL_OUTS: readonly (readonly [string, Observed, string, string, string])[] = [
  ["all is well", observe({}), "Reconciling=False", "Healthy", ""],
  ["the first start", observe({}, UNSTARTED), "Reconciling=True", "Progressing", "objects"],
  ["the spec has changed", observe({}, OLD_OBJECTS), "Reconciling=True", "Progressing", "objects"],
  ["ready pods run the old spec", observe({}, OLD_PODS), "Reconciling=True", "Progressing", "outdated pod"],
  ["the cluster grows", observe({ spec: { replicas: 5 }, replicas: 3 }), "Reconciling=True", "Progressing", "demo-3"],
  [
    "no quorum",
    observe({}, { ...LEADERLESS, ...UNREADY, members: [member(1)] }),
    "Reconciling=True",
    "Degraded",
    "leader",
  ],
  ["no member answers", observe({}, { ...SILENT, ...UNREADY }), "Reconciling=True", "Degraded", "member"],
  ["the controller is cut off", observe({}, SILENT), "Reconciling=True", "Progressing", "answer the controller"],
  [
    "the backup fails",
    observe(
      { spec: { backup: { claimName: "b" } } },
      { missing: [{ field: "backup.claimName", message: "No claim." }] },
    ),
    "Reconciling=False",
    "Degraded",
    "",
  ],
  ["a pod has no image", stuckAt({ waiting: "ErrImagePull" }), "Reconciling=True", "Degraded", "kind load"],
  [
    "a pod has no node",
    stuckAt({ node: null, waiting: "Unschedulable", explanation: "Insufficient memory" }),
    "Reconciling=True",
    "Degraded",
    "Insufficient memory",
  ],
  [
    "a pod has no volume",
    { ...stuckAt({}), reports: new Map([["PersistentVolumeClaim/data-demo-2", { note: "No disk", failed: true }]]) },
    "Reconciling=True",
    "Degraded",
    "No disk",
  ],
  [
    "a pod has no Secret",
    stuckAt({ waiting: "CreateContainerConfigError" }),
    "Reconciling=True",
    "Degraded",
    "ConfigError",
  ],
  ["a member has crashed once", stuckAt({ ...CRASHES, restarts: 1 }), "Reconciling=True", "Degraded", "too old"],
  ["a member keeps crashing", stuckAt(CRASHES), "Stalled=True", "Degraded", "too old"],
  ["the crash was just corrected", { ...stuckAt(CRASHES), ...OLD_OBJECTS }, "Reconciling=True", "Degraded", "too old"],
  ["an outdated pod crashes", stuckAt({ ...CRASHES, revision: "r0" }), "Reconciling=True", "Degraded", "too old"],
  [
    "a remount may cure a crash",
    stuckAt({ ...CRASHES, explanation: "SYNOD_ERR_DISK: EROFS" }),
    "Reconciling=True",
    "Degraded",
    "EROFS",
  ],
  [
    "the image's name is invalid",
    stuckAt({ waiting: "InvalidImageName" }),
    "Stalled=True",
    "Degraded",
    "InvalidImageName",
  ],
  ["Kubernetes rejects the spec", rejected(true), "Stalled=True", "Degraded", "no way"],
  [
    "Kubernetes rejects the spec while a member crashes",
    { ...stuckAt(CRASHES), rejection: rejected(true).rejection },
    "Stalled=True",
    "Degraded",
    "no way",
  ],
  ["an admission webhook is down", rejected(false), "Reconciling=True", "Degraded", "no way"],
  ["a privilege is refused", observe({ spec: PRIVILEGED }), "Stalled=True", "Degraded", "controller.allow"],
  ["a name is taken", observe({}, { objects: FOREIGN_SERVICE }), "Stalled=True", "Degraded", "Service/demo"],
  ["the key is malformed", observe({}, { unusable: ["No valid key."] }), "Stalled=True", "Degraded", "No valid key"],
  [
    "a deleted claim holds up the roll-out",
    observe({}, { ...OLD_PODS, claims: [claim(0), claim(1), claim(2, { terminating: true })] }),
    "Stalled=True",
    "Degraded",
    "deleted the claims",
  ],
  [
    "a majority is lost",
    observe({}, { ...LEADERLESS, members: [member(0), blank(1), blank(2)] }),
    "Stalled=True",
    "Degraded",
    "synod recover",
  ],
  [
    "all data is lost",
    observe({}, { configuration: null, members: [blank(0), blank(1), blank(2)] }),
    "Stalled=True",
    "Degraded",
    "data is gone",
  ],
  ["the cluster is paused", observe({ spec: { paused: true } }, OLD_OBJECTS), "", "Suspended", ""],
  [
    "a stop is refused",
    observe({ spec: { ...PRIVILEGED, replicas: 0 }, replicas: 3 }),
    "Stalled=True",
    "Degraded",
    "controller.allow",
  ],
  ["the cluster stops", observe({ spec: { replicas: 0 }, replicas: 3 }), "", "Suspended", ""],
  [
    "the cluster is stopped",
    observe({ spec: { replicas: 0 } }, { configuration: null, claims: [claim(0)] }),
    "",
    "Suspended",
    "",
  ],
];
