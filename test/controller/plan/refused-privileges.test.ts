import { describe, expect, it } from "vitest";
import { kubernetesType } from "../../../tools/k8s/crd/kubernetes-types.ts";
import type { PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import { privilegesOf } from "../../../src/controller/resource/privileges.ts";
import {
  blank,
  condition,
  configuration,
  voter,
  CREDENTIALS,
  observe,
  planned,
  replaced,
  UNSTARTED,
} from "./observation.ts";
import { installation, resource } from "./resource.ts";

type Case = [privilege: string, spec: Partial<PaxosClusterSpec>];

/** For each field of a security context: a harmless value, and then the harmful ones. */
const VALUES: Readonly<Record<string, readonly unknown[]>> = {
  runAsUser: [1000, 0],
  runAsGroup: [0],
  runAsNonRoot: [true, false],
  seccompProfile: [{ type: "RuntimeDefault" }, { type: "Unconfined" }],
  appArmorProfile: [{ type: "Localhost" }, { type: "Unconfined" }],
  seLinuxOptions: [{ level: "s0:c1" }, { type: "spc_t" }, { user: "system_u" }, { role: "system_r" }],
  fsGroup: [1000],
  fsGroupChangePolicy: ["Always"],
  supplementalGroups: [[2]],
  supplementalGroupsPolicy: ["Strict"],
  seLinuxChangePolicy: ["Recursive"],
  sysctls: [[{ name: "net.ipv4.tcp_keepalive_time" }], [{ name: "kernel.msgmax" }]],
  allowPrivilegeEscalation: [false, true],
  privileged: [false, true],
  readOnlyRootFilesystem: [false],
  procMount: ["Default", "Unmasked"],
  capabilities: [{ drop: ["ALL"], add: ["NET_BIND_SERVICE"] }, {}, { drop: ["ALL"], add: ["SYS_ADMIN"] }],
};
const FIELDS = Object.entries({ podSecurityContext: "PodSecurityContext", securityContext: "SecurityContext" }).flatMap(
  ([context, type]) =>
    Object.keys(kubernetesType(`V1${type}`).properties ?? {}).map((field) => [context, field] as const),
);
const UNCONFINED = { "container.apparmor.security.beta.kubernetes.io/backup": "unconfined" };
const HARMFUL: Case[] = [
  ...FIELDS.flatMap(([context, field]) =>
    (VALUES[field] ?? []).slice(1).map((value): Case => [`${context}.${field}`, { [context]: { [field]: value } }]),
  ),
  ...["hostPath", "nfs", "csi", "ephemeral", "gitRepo", "flexVolume", "ofTheFuture", "constructor"].map(
    (type): Case => [`extraVolumes.${type}`, { extraVolumes: [{ name: "a", emptyDir: {}, [type]: {} }] }],
  ),
  [
    "extraVolumeMounts.mountPropagation",
    { extraVolumeMounts: [{ name: "data", mountPath: "/a", mountPropagation: "Bidirectional" }] },
  ],
  ["securityContext.appArmorProfile", { podAnnotations: UNCONFINED }],
  ["securityContext.appArmorProfile", { commonAnnotations: UNCONFINED }],
  ["priorityClassName.system", { priorityClassName: "system-node-critical" }],
];
const BACKUP = { backup: { claimName: "backups" } };

describe("the permissions of a cluster's pods", () => {
  it.each(FIELDS)("include a harmless value of %s.%s", (context, field) => {
    expect(VALUES).toHaveProperty(field);
    expect(privilegesOf(resource({ [context]: { [field]: VALUES[field]?.[0] } }).spec)).toEqual([]);
  });

  it.each(HARMFUL)("include %s only if the installer allows it: %j", (privilege, spec) => {
    for (const [kind, more] of Object.entries({
      StatefulSet: {},
      Deployment: BACKUP,
      Job: { restoreFrom: { claimName: "a" } },
    })) {
      const allowing = (name: string) =>
        observe(
          {},
          { ...UNSTARTED, cluster: resource({ ...spec, ...more }), installation: installation({ allow: [name] }) },
        );
      expect(planned(allowing("extraVolumes.iscsi"))).toEqual([]);
      expect(condition(allowing("extraVolumes.iscsi"), "Degraded")).toBe("True Blocked");
      expect(planned(allowing(privilege)).join()).toContain(`apply ${kind}`);
    }
  });

  it.each([
    ["a privilege", { securityContext: { privileged: true } }, []],
    ["a foreign account", {}, [["ServiceAccount/demo-backup", { kind: "ServiceAccount" }]]],
  ] as const)("do not hold up the repairs of a running cluster with %s", (_what, spec, foreign) => {
    const healthy = observe({ spec: BACKUP });
    const broken = {
      ...healthy,
      members: replaced(healthy.members, blank(2)),
      configuration: configuration([voter(0), voter(1), voter(2, { live: false })]),
      credentials: { ...CREDENTIALS, outdated: ["Secret/demo-key"] },
    };
    const changed = { ...healthy.cluster.spec, ...spec, image: "other" };
    const refused = {
      ...broken,
      cluster: { ...healthy.cluster, spec: changed },
      objects: new Map<string, object>([...healthy.objects, ...foreign]),
    };
    expect(planned(broken)).toHaveLength(2);
    expect(planned(refused)).toEqual(planned(broken));
    expect(condition(refused, "Degraded")).toBe("True Blocked");
    expect(condition(refused, "Stalled")).toBe("True Blocked");
    expect(planned({ ...refused, cluster: { ...healthy.cluster, spec: { ...changed, replicas: 1 } } })).toEqual([]);
  });

  it.each(["demo-member", "demo-backup"])("never include those of somebody else's account %s", (name) => {
    const objects = new Map([[`ServiceAccount/${name}`, { kind: "ServiceAccount", metadata: { name } }]]);
    const observed = observe({}, { ...UNSTARTED, cluster: resource(BACKUP), objects });
    expect([planned(observed), condition(observed, "Degraded")]).toEqual([[], "True Blocked"]);
  });
});
