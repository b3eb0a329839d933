import type { V1PersistentVolumeClaim, V1PodSpec, V1PodTemplateSpec, V1StatefulSet } from "@kubernetes/client-node";
import { MEMBER_PORT } from "../../base/defaults.ts";
import { DATA_CLAIM, namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { memberLabels } from "./labels.ts";
import { memberContainer } from "./member-container.ts";
import { OUTSIDE_MESHES } from "./outside-meshes.ts";
import { ownedMetadata } from "./owner.ts";
import { placement } from "./placement.ts";
import { keyVolume, podSecurity } from "./pod-parts.ts";
import type { Installation } from "../resource/installation.ts";
import { claimMetadata } from "./claim-metadata.ts";

/** Holds `spec.restartedAt`. A new value changes the pod template and therefore triggers a rolling restart. */
const RESTARTED_ANNOTATION = "synod.dev/restarted-at";
/** Time for a member to hand over leadership and sync its data before it exits. */
const GRACE_SECONDS = 30;

/** Inputs other than the spec that the objects depend on. */
export interface Given {
  /** Whether the archiver has members to read from. By default, true. */
  readonly archives?: boolean;
  /** Overrides the volume claim templates. */
  readonly claims?: V1PersistentVolumeClaim[] | undefined;
  /** The platform chooses the user and the group of the pods. */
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
      template: podTemplate(cluster, assignsUsers),
      volumeClaimTemplates: claims,
    },
  };
}

function podTemplate(cluster: PaxosCluster, assignsUsers: boolean): V1PodTemplateSpec {
  const { metadata, spec } = cluster;
  const scrape = {
    "prometheus.io/scrape": "true",
    "prometheus.io/port": String(MEMBER_PORT),
    "prometheus.io/path": "/metrics",
  };
  const restarted = spec.restartedAt === undefined ? {} : { [RESTARTED_ANNOTATION]: spec.restartedAt };
  return {
    metadata: {
      labels: {
        ...OUTSIDE_MESHES.labels,
        ...spec.commonLabels,
        ...spec.podLabels,
        ...memberLabels(metadata.name),
      },
      annotations: {
        ...OUTSIDE_MESHES.annotations,
        ...scrape,
        ...spec.commonAnnotations,
        ...spec.podAnnotations,
        ...restarted,
      },
    },
    spec: podSpec(cluster, assignsUsers),
  };
}

function podSpec(cluster: PaxosCluster, assignsUsers: boolean): V1PodSpec {
  const { metadata, spec } = cluster;
  const { serviceAccount } = namesOf(metadata.name);
  return {
    serviceAccountName: serviceAccount,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    terminationGracePeriodSeconds: GRACE_SECONDS,
    securityContext: podSecurity(cluster, assignsUsers),
    containers: [memberContainer(cluster)],
    volumes: [keyVolume(cluster), ...(spec.extraVolumes ?? [])],
    ...placement(cluster),
  };
}

/** The claim template is immutable, so the controller recreates the StatefulSet when it changes. */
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
