import type { V1Volume } from "@kubernetes/client-node";
import type { BackupPlace, PaxosClusterSpec } from "./paxos-cluster.ts";

/** The most projected sources or items of one volume that are checked for missing Secrets, ConfigMaps and keys. */
const MAX_ITEMS = 16;

/** An object that the spec names, and that somebody else must create. */
export interface Reference {
  /** The path of the field below `spec`. */
  readonly field: string;
  readonly kind: "Secret" | "ConfigMap" | "PersistentVolumeClaim" | "ServiceAccount" | "StorageClass" | "PriorityClass";
  readonly name: string;
  /** The entries that a Secret or ConfigMap needs. */
  readonly keys: readonly string[];
}

/** The ways in which Kubernetes names an object and its entries. */
interface Selector {
  readonly name?: string | undefined;
  readonly optional?: boolean;
  readonly key?: string;
  readonly items?: readonly { readonly key: string }[];
}

/** The objects that the spec of a cluster in this namespace names, except for optional ones. */
export function referencesOf(spec: PaxosClusterSpec, namespace: string): readonly Reference[] {
  const localRules = (spec.security?.access ?? []).filter((rule) => (rule.namespace ?? namespace) === namespace);
  return [
    ...to("Secret", "etcd.rootPasswordSecret", { key: "password", ...spec.etcd?.rootPasswordSecret }),
    ...to("Secret", "security.tlsSecret", { name: spec.security?.tlsSecret }),
    ...inPlace("backup", spec.backup),
    ...inPlace("restoreFrom", spec.restoreFrom),
    ...to("StorageClass", "storage.storageClassName", { name: spec.storage.storageClassName }),
    ...to("PriorityClass", "priorityClassName", { name: spec.priorityClassName }),
    ...(spec.imagePullSecrets ?? []).flatMap((secret) => to("Secret", "imagePullSecrets", secret)),
    ...(spec.extraEnv ?? []).flatMap(({ valueFrom }) => [
      ...to("Secret", "extraEnv", valueFrom?.secretKeyRef),
      ...to("ConfigMap", "extraEnv", valueFrom?.configMapKeyRef),
    ]),
    ...(spec.extraEnvFrom ?? []).flatMap(({ secretRef, configMapRef }) => [
      ...to("Secret", "extraEnvFrom", secretRef),
      ...to("ConfigMap", "extraEnvFrom", configMapRef),
    ]),
    ...(spec.extraVolumes ?? []).flatMap(inVolume),
    ...localRules.flatMap((rule) => to("ServiceAccount", "security.access", { name: rule.serviceAccount })),
  ];
}

function inVolume({ secret, configMap, persistentVolumeClaim, projected }: V1Volume): readonly Reference[] {
  const sources = [{ secret: { ...secret, name: secret?.secretName }, configMap }, ...listed(projected?.sources)];
  return [
    ...to("PersistentVolumeClaim", "extraVolumes", { name: persistentVolumeClaim?.claimName }),
    ...sources.flatMap((source) => [
      ...to("Secret", "extraVolumes", source.secret),
      ...to("ConfigMap", "extraVolumes", source.configMap),
    ]),
  ];
}

function inPlace(field: string, { claimName, s3 }: BackupPlace = {}): readonly Reference[] {
  const items = [{ key: "AWS_ACCESS_KEY_ID" }, { key: "AWS_SECRET_ACCESS_KEY" }];
  return [
    ...to("PersistentVolumeClaim", `${field}.claimName`, { name: claimName }),
    ...to("Secret", `${field}.s3.credentialsSecret`, { name: s3?.credentialsSecret, items }),
    ...to("ConfigMap", `${field}.s3.caConfigMap`, { name: s3?.caConfigMap, key: "ca.crt" }),
  ];
}

function to(kind: Reference["kind"], field: string, selector: Selector | undefined): readonly Reference[] {
  const { name, optional, key, items } = selector ?? {};
  if (typeof name !== "string" || name === "" || optional === true) return [];
  const keys = [key, ...listed(items).map((item) => item.key)].filter((each) => typeof each === "string");
  return [{ field, kind, name, keys }];
}

/** The first `MAX_ITEMS` of a list inside a volume. Accepts any value, because the CRD does not validate volumes. */
function listed<T>(items: readonly T[] | undefined): readonly T[] {
  return Array.isArray(items) ? items.filter((item) => item !== null).slice(0, MAX_ITEMS) : [];
}
