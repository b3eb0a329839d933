// Kubernetes creates the pods with the controller's permissions, and not with those of the spec's author. So a spec may use
// only what is known to be harmless. The lists follow the restricted Pod Security Standard.
import type { V1PodSecurityContext, V1SecurityContext, V1Volume, V1VolumeMount } from "@kubernetes/client-node";
import type { PaxosClusterSpec } from "./paxos-cluster.ts";

/** Says for each field which of its values are harmless. A field that is not listed has none. */
type Harmless<T> = { readonly [Field in keyof T]?: (value: NonNullable<T[Field]>) => boolean };

const always = (): boolean => true;
const isConfined = ({ type }: { readonly type: string }): boolean => ["RuntimeDefault", "Localhost"].includes(type);

/**
 * The harmless volume types. The restricted Pod Security Standard also allows `csi` and `ephemeral`. But some drivers
 * mount whatever the volume's attributes name, and an ephemeral claim can name any free PersistentVolume.
 */
const VOLUME: Harmless<V1Volume> = {
  name: always,
  configMap: always,
  downwardAPI: always,
  emptyDir: always,
  image: always,
  persistentVolumeClaim: always,
  projected: always,
  secret: always,
};

const MOUNT: Harmless<V1VolumeMount> = {
  name: always,
  mountPath: always,
  subPath: always,
  subPathExpr: always,
  readOnly: always,
  recursiveReadOnly: always,
  mountPropagation: (mode) => mode === "None",
};

const SELINUX_TYPES = ["", "container_t", "container_init_t", "container_kvm_t", "container_engine_t"];
const SYSCTLS = [
  "kernel.shm_rmid_forced",
  "net.ipv4.ip_local_port_range",
  "net.ipv4.ip_local_reserved_ports",
  "net.ipv4.ip_unprivileged_port_start",
  "net.ipv4.ping_group_range",
  "net.ipv4.tcp_fin_timeout",
  "net.ipv4.tcp_keepalive_intvl",
  "net.ipv4.tcp_keepalive_probes",
  "net.ipv4.tcp_keepalive_time",
  "net.ipv4.tcp_syncookies",
];

const SECURITY: Harmless<V1PodSecurityContext & V1SecurityContext> = {
  runAsUser: (id) => id !== 0,
  runAsNonRoot: (on) => on,
  runAsGroup: always,
  fsGroup: always,
  fsGroupChangePolicy: always,
  supplementalGroups: always,
  supplementalGroupsPolicy: always,
  readOnlyRootFilesystem: always,
  seLinuxChangePolicy: always,
  seLinuxOptions: ({ user = "", role = "", type = "" }) => user === "" && role === "" && SELINUX_TYPES.includes(type),
  seccompProfile: isConfined,
  appArmorProfile: isConfined,
  sysctls: (all) => all.every(({ name }) => SYSCTLS.includes(name)),
  privileged: (on) => !on,
  allowPrivilegeEscalation: (on) => !on,
  procMount: (mode) => mode === "Default",
  capabilities: ({ add = [], drop = [] }) => drop.includes("ALL") && add.every((name) => name === "NET_BIND_SERVICE"),
};

/** The names of the privileges that the spec asks for, such as "extraVolumes.hostPath". */
export function privilegesOf(spec: PaxosClusterSpec): readonly string[] {
  const all = [
    ...(spec.extraVolumes ?? []).flatMap((volume) => beyond(VOLUME, "extraVolumes", volume)),
    ...(spec.extraVolumeMounts ?? []).flatMap((mount) => beyond(MOUNT, "extraVolumeMounts", mount)),
    ...beyond(SECURITY, "podSecurityContext", spec.podSecurityContext ?? {}),
    ...beyond(SECURITY, "securityContext", spec.securityContext ?? {}),
    ...([spec.podAnnotations, spec.commonAnnotations].some(liftsAppArmor) ? ["securityContext.appArmorProfile"] : []),
    // The system-* priority classes count as a privilege, because their pods can evict those of any namespace.
    ...(spec.priorityClassName?.startsWith("system-") === true ? ["priorityClassName.system"] : []),
  ];
  return [...new Set(all)];
}

function beyond<T extends object>(harmless: Harmless<T>, path: string, fields: T): string[] {
  return Object.entries(fields)
    .filter(([name, value]) => !Object.hasOwn(harmless, name) || harmless[name as keyof T]?.(value) !== true)
    .map(([name]) => `${path}.${name}`);
}

/** Whether annotations turn AppArmor off. Kubernetes still obeys the annotation that preceded `appArmorProfile`. */
function liftsAppArmor(annotations: Readonly<Record<string, string>> = {}): boolean {
  return Object.entries(annotations).some(
    ([key, profile]) =>
      key.startsWith("container.apparmor.security.beta.kubernetes.io/") &&
      !/^(runtime\/default$|localhost\/)/.test(profile),
  );
}
