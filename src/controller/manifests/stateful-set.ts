import type { V1PersistentVolumeClaim, V1PodSpec, V1StatefulSet, V1Volume } from "@kubernetes/client-node";
import { MEMBER_PORT } from "../../base/defaults.ts";
import { DATA_CLAIM, namesOf, ZONE_LABEL } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { memberLabels } from "./labels.ts";
import { memberContainer, ROOT_PASSWORD_FILE } from "./member-container.ts";
import { ownedMetadata } from "./owner.ts";
import { KEY_VOLUME, podTemplate, type Role } from "./pod-template.ts";
import type { Installation } from "../resource/installation.ts";
import { claimMetadata } from "./claim-metadata.ts";

/** Holds `spec.restartedAt`. A new value changes the pod template and therefore triggers a rolling restart. */
const RESTARTED_ANNOTATION = "synod.dev/restarted-at";
/** Time for a member to hand over leadership and sync its data before it exits. */
const GRACE_SECONDS = 30;
/** The mode of the mounted key files. The member reads them through its group. */
const KEY_MODE = 0o440;
/**
 * Anti-affinity weights. Spreading over zones matters more than over nodes, because a zone fails with all its nodes.
 */
const WEIGHTS = { [ZONE_LABEL]: 100, "kubernetes.io/hostname": 30 };

/** Inputs other than the spec that the objects depend on. */
export interface Given {
  /** Whether the archiver has members to read from. By default, true. */
  readonly archives?: boolean;
  /** Overrides the volume claim templates. */
  readonly claims?: V1PersistentVolumeClaim[] | undefined;
  /** Whether the platform assigns the pods' user and group ids, as OpenShift does. */
  readonly assignsUsers?: boolean;
  readonly installation?: Installation | undefined;
}

/**
 * The members' StatefulSet. All pods start at once, since none can be ready before a majority is running. Only the
 * controller replaces pods, because it knows which member is the leader. No volume is deleted together with the
 * StatefulSet or a pod.
 */
export function statefulSet(
  cluster: PaxosCluster,
  replicas: number,
  { claims = [dataClaim(cluster)], assignsUsers = false }: Given = {},
): V1StatefulSet {
  const { metadata } = cluster;
  const names = namesOf(metadata.name);
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: ownedMetadata(cluster, names.statefulSet),
    spec: {
      replicas,
      serviceName: names.members,
      podManagementPolicy: "Parallel",
      updateStrategy: { type: "OnDelete" },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain", whenScaled: "Retain" },
      revisionHistoryLimit: 10,
      selector: { matchLabels: memberLabels(metadata.name) },
      template: podTemplate(cluster, memberRole(cluster), assignsUsers),
      volumeClaimTemplates: claims,
    },
  };
}

function memberRole(cluster: PaxosCluster): Role {
  const { metadata, spec } = cluster;
  const scrape = {
    "prometheus.io/scrape": "true",
    "prometheus.io/port": String(MEMBER_PORT),
    "prometheus.io/path": "/metrics",
  };
  const restarted = spec.restartedAt === undefined ? {} : { [RESTARTED_ANNOTATION]: spec.restartedAt };
  return {
    labels: { ...spec.podLabels, ...memberLabels(metadata.name) },
    annotations: { ...scrape, ...spec.commonAnnotations, ...spec.podAnnotations, ...restarted },
    serviceAccountName: namesOf(metadata.name).serviceAccount,
    terminationGracePeriodSeconds: GRACE_SECONDS,
    containers: [memberContainer(cluster)],
    volumes: [keyVolume(cluster)],
    ...spreading(cluster),
  };
}

/**
 * Spreads members over zones and nodes, by default with a preferred anti-affinity. A topology spread constraint for
 * zones would not work: on nodes without a zone, it makes the scheduler ignore the constraint for nodes too.
 */
function spreading({ metadata, spec: { affinity, topologySpreadConstraints } }: PaxosCluster): Partial<V1PodSpec> {
  // Default each spread constraint's selector to the member pods. Without a selector, it would match no pods.
  const members = { labelSelector: { matchLabels: memberLabels(metadata.name) } };
  const spread = topologySpreadConstraints?.map((constraint) => ({ ...members, ...constraint }));
  if (spread !== undefined) return { ...(affinity && { affinity }), topologySpreadConstraints: spread };
  const terms = Object.entries(WEIGHTS).map(([topologyKey, weight]) => ({
    weight,
    podAffinityTerm: { ...members, topologyKey },
  }));
  return { affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: terms }, ...affinity } };
}

function keyVolume({ metadata, spec }: PaxosCluster): V1Volume {
  const secretName = namesOf(metadata.name).keySecret;
  const password = spec.etcd?.rootPasswordSecret;
  if (password === undefined) return { name: KEY_VOLUME, secret: { secretName, defaultMode: KEY_MODE } };
  const items = [{ key: password.key ?? "password", path: ROOT_PASSWORD_FILE }];
  // Mount the root password as optional, so that the member still starts without it. Only its etcd port stays closed.
  const sources = [{ secret: { name: secretName } }, { secret: { name: password.name, items, optional: true } }];
  return { name: KEY_VOLUME, projected: { sources, defaultMode: KEY_MODE } };
}

/** The claim template for a member's data volume. It is immutable, so a change recreates the StatefulSet. */
export function dataClaim(cluster: PaxosCluster): V1PersistentVolumeClaim {
  const { metadata, spec } = cluster;
  const given = claimMetadata(cluster);
  const { size, storageClassName } = spec.storage;
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: DATA_CLAIM, ...given, labels: { ...given.labels, ...memberLabels(metadata.name) } },
    spec: {
      accessModes: ["ReadWriteOnce"],
      ...(storageClassName === undefined ? {} : { storageClassName }),
      resources: { requests: { storage: size } },
    },
  };
}
