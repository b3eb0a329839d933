import type { KubernetesListObject, KubernetesObject, V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { apply, kubectl } from "../../harness/kubernetes/kubectl.ts";
import type { PaxosUnderTest } from "../../harness/kubernetes/paxos-under-test.ts";
import type { Place } from "../../harness/kubernetes/place.ts";

/** Moves the volumes, the bootstrap record and the key of a deleted cluster into another namespace, like a restore. */
export async function moveVolumes(from: PaxosUnderTest, to: Place): Promise<void> {
  const { namespace } = to;
  const read = async <T>(...what: readonly string[]): Promise<T> =>
    JSON.parse(await from.kubectl("get", ...what, "-o", "json")) as T;
  const ofCluster = ["-l", `synod.dev/cluster=${from.name}`];
  const { items: claims } = await read<KubernetesListObject<V1PersistentVolumeClaim>>("pvc", ...ofCluster);
  if (claims.length === 0) throw new Error(`${from.name} has no volume claims`);
  // A volume that always has a claim is never released, and so never deleted.
  const claimRef = { namespace, uid: null, resourceVersion: null };
  for (const { spec } of claims)
    await kubectl([
      "patch",
      "pv",
      spec?.volumeName ?? "",
      "--type=merge",
      "-p",
      JSON.stringify({ spec: { claimRef } }),
    ]);
  const others = await Promise.all([
    read<KubernetesObject>("configmap", from.names.bootstrapConfigMap),
    read<KubernetesObject>("secret", from.names.keySecret),
  ]);
  await apply(
    ...[...claims, ...others].map(({ metadata, ...object }) => ({
      ...object,
      metadata: { name: metadata?.name, namespace, labels: metadata?.labels },
    })),
  );
  await from.kubectl("delete", "pvc", ...ofCluster);
}
