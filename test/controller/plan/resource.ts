import { type Recovery, RECOVERY_ANNOTATION } from "../../../src/controller/resource/recovery.ts";
import type { KubernetesObject } from "@kubernetes/client-node";
import type { PaxosCluster, PaxosClusterSpec } from "../../../src/controller/resource/paxos-cluster.ts";
import type { Installation } from "../../../src/controller/resource/installation.ts";

/** A resource as the API server returns it, with the schema's defaults. */
export function resource(
  spec: Partial<PaxosClusterSpec> = {},
  metadata: Partial<PaxosCluster["metadata"]> = {},
): PaxosCluster {
  return {
    apiVersion: "synod.dev/v1alpha1",
    kind: "PaxosCluster",
    metadata: { name: "demo", namespace: "prod", uid: "cluster-uid", generation: 1, ...metadata },
    spec: { replicas: 3, image: "synod:1", storage: { size: "1Gi" }, ...spec },
  };
}

/** A controller in the namespace synod. */
export function installation(grants: Partial<Installation> = {}): Installation {
  return { namespace: "synod", leaseNamespace: "synod", allow: [], metricsNamespaces: [], ...grants };
}

/** An object as the API server returns it after an apply, with the fields that it and other controllers add. */
export function applied(object: KubernetesObject, uid: string): KubernetesObject {
  const copy = structuredClone(object) as KubernetesObject & { spec?: Record<string, unknown> };
  copy.metadata = { ...copy.metadata, uid, resourceVersion: "1", creationTimestamp: "2026-01-01T00:00:00Z" as never };
  if (object.kind === "Service" && copy.spec !== undefined) {
    const { clusterIP = "10.0.0.7" } = copy.spec as { clusterIP?: string };
    copy.spec = {
      ...copy.spec,
      clusterIP,
      clusterIPs: [clusterIP],
      ipFamilies: ["IPv4"],
      ipFamilyPolicy: "SingleStack",
      sessionAffinity: "None",
      internalTrafficPolicy: "Cluster",
    };
  }
  if (object.kind === "StatefulSet") defaultStatefulSet(copy.spec as never);
  return copy;
}

interface Template {
  readonly template: { spec: Record<string, unknown> & { containers: Record<string, unknown>[] } };
  readonly volumeClaimTemplates: { spec: Record<string, unknown>; status?: object }[];
}

function defaultStatefulSet({ template, volumeClaimTemplates }: Template): void {
  Object.assign(template.spec, {
    dnsPolicy: "ClusterFirst",
    restartPolicy: "Always",
    schedulerName: "default-scheduler",
    serviceAccount: template.spec["serviceAccountName"],
  });
  for (const container of template.spec.containers) {
    Object.assign(container, {
      terminationMessagePath: "/dev/termination-log",
      terminationMessagePolicy: container["terminationMessagePolicy"] ?? "File",
      resources: container["resources"] ?? {},
    });
  }
  for (const claim of volumeClaimTemplates) {
    Object.assign(claim.spec, { volumeMode: "Filesystem" });
    claim.status = { phase: "Pending" };
  }
}

export const NEW_CLUSTER = "e".repeat(32);

/** The resource after somebody has confirmed `synod recover --kubernetes`. */
export function withRecovery(cluster: PaxosCluster, changes: Partial<Recovery>): PaxosCluster {
  const { uid } = cluster.metadata;
  const plan = { first: 0, nodesOff: [], lostClaims: [], kept: "replaced-20260101000000" };
  const recovery: Recovery = { uid, command: "recover", cluster: NEW_CLUSTER, ...plan, written: false, ...changes };
  return {
    ...cluster,
    metadata: { ...cluster.metadata, annotations: { [RECOVERY_ANNOTATION]: JSON.stringify(recovery) } },
  };
}
