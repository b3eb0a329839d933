import type {
  V1Container,
  V1PodSecurityContext,
  V1PodSpec,
  V1ResourceRequirements,
  V1SecurityContext,
  V1Volume,
  V1VolumeMount,
} from "@kubernetes/client-node";
import { namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";

// The parts that all pods of a cluster share. They comply with the restricted Pod Security Standard.

/** The group that owns the volumes. The image's user belongs to it. */
const GROUP = 65_532;
/** Readable by the owner and the group. The pod's user belongs to that group. */
const KEY_MODE = 0o440;
const KEY_VOLUME = "key";

export const KEY_MOUNT: Readonly<V1VolumeMount> = { name: KEY_VOLUME, mountPath: "/etc/synod/key", readOnly: true };

/** A file in the key folder. */
export const ROOT_PASSWORD_FILE = "etcd-root-password";

export function keyVolume({ metadata, spec }: PaxosCluster): V1Volume {
  const secretName = namesOf(metadata.name).keySecret;
  const password = spec.etcd?.rootPasswordSecret;
  if (password === undefined) return { name: KEY_VOLUME, secret: { secretName, defaultMode: KEY_MODE } };
  const items = [{ key: password.key ?? "password", path: ROOT_PASSWORD_FILE }];
  // Optional, so that a missing password closes only the etcd port, and the member can say why.
  const sources = [{ secret: { name: secretName } }, { secret: { name: password.name, items, optional: true } }];
  return { name: KEY_VOLUME, projected: { sources, defaultMode: KEY_MODE } };
}

/**
 * Sets no user, so the image's user applies, unless the platform or an admission policy chooses another one. Any user
 * can write to the volumes through the volumes' group. Kubernetes sets the group on all files at each start, because an
 * earlier pod may have had a different user. There are few files, so this is cheap.
 */
export function podSecurity({ spec }: PaxosCluster, assignsUsers: boolean): V1PodSecurityContext {
  return {
    runAsNonRoot: true,
    ...(assignsUsers ? {} : { fsGroup: GROUP }),
    seccompProfile: { type: "RuntimeDefault" },
    ...spec.podSecurityContext,
  };
}

export function containerSecurity({ spec }: PaxosCluster): V1SecurityContext {
  return {
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    runAsNonRoot: true,
    capabilities: { drop: ["ALL"] },
    ...spec.securityContext,
  };
}

/** On a busy node, a pod without requests gets so little CPU that it fails its probes. It is also evicted first. */
const REQUESTS = { cpu: "100m", memory: "256Mi" };

/** A resource with a limit needs no default, because Kubernetes then requests the limit. */
export function resourcesOf({ spec: { resources } }: PaxosCluster): V1ResourceRequirements {
  const defaults = Object.entries(REQUESTS).filter(([name]) => resources?.limits?.[name] === undefined);
  return { ...resources, requests: { ...Object.fromEntries(defaults), ...resources?.requests } };
}

export function imageOf({ spec }: PaxosCluster): Pick<V1Container, "image" | "imagePullPolicy"> {
  const { image, imagePullPolicy } = spec;
  return { image, ...(imagePullPolicy === undefined ? {} : { imagePullPolicy }) };
}

/** The nodes on which the image can run, and the credentials to pull it. */
export function whereImageRuns({ spec }: PaxosCluster): Partial<V1PodSpec> {
  const { tolerations, nodeSelector, imagePullSecrets } = spec;
  return {
    ...(tolerations === undefined ? {} : { tolerations: [...tolerations] }),
    nodeSelector: { "kubernetes.io/os": "linux", ...nodeSelector },
    ...(imagePullSecrets === undefined ? {} : { imagePullSecrets: [...imagePullSecrets] }),
  };
}
