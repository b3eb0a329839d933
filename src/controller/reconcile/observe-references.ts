import type { V1ConfigMap } from "@kubernetes/client-node";
import type { KubeClient } from "../kube/client.ts";
import { isOutcome } from "../kube/kube-error.ts";
import type { Place } from "../kube/resources.ts";
import type { MissingObject, Observed } from "../plan/observed.ts";
import { clientNamespacesOf } from "../resource/access.ts";
import { sharedConnectName } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { type Reference, referencesOf } from "../resource/references.ts";

type Reader = Pick<KubeClient, "get">;

/** The valid names of Kubernetes objects. Others are not looked up: in a URL, ".." would mean another path. */
const OBJECT_NAME = /^[a-z0-9][-a-z0-9.]{0,252}$/;
const MAX_SHOWN_CHARS = 253;
/** The most referenced objects to read, because each can have 1 MiB and all clusters share the controller's memory. */
const MAX_CHECKED = 32;
const UNCHECKED = { field: null, message: `The controller checks only ${MAX_CHECKED} of the names in the spec.` };

/** The objects that the spec names and the cluster lacks. Those that the controller may not read are left out. */
export async function observeReferences(
  reader: Reader,
  cluster: PaxosCluster,
  observed: Pick<Observed, "statefulSet" | "claims">,
): Promise<readonly MissingObject[]> {
  const { name: own, namespace } = cluster.metadata;
  const check = async (field: string, what: string, place: Place, keys: readonly string[] = []) => {
    const fault = await faultOf(reader, place, keys);
    return fault === null ? [] : [{ field, message: `The ${what} in spec.${field} ${fault}.` }];
  };
  const needed = referencesOf(cluster.spec, namespace).filter((reference) => isNeeded(reference, cluster, observed));
  const named = needed.slice(0, MAX_CHECKED).map(({ field, kind, name, keys }) => {
    const place = { kind, name, namespace: kind.endsWith("Class") ? undefined : namespace };
    return check(field, `${kind} ${name.slice(0, MAX_SHOWN_CHARS)}`, place, keys);
  });
  // Check each client namespace through its copy of the connect ConfigMap, because the controller may not read
  // namespaces. A copy without the entry `audience` is one that the controller could not fill.
  const connect = { kind: "ConfigMap", name: sharedConnectName(own, namespace) } as const;
  const shared = clientNamespacesOf(cluster)
    .filter((other) => other !== namespace)
    .map((other) =>
      check(
        "security.access",
        `ConfigMap ${connect.name} for the namespace ${other}`,
        { ...connect, namespace: other },
        ["audience"],
      ),
    );
  const missing = (await Promise.all([...named, ...shared])).flat();
  return needed.length > MAX_CHECKED ? [...missing, UNCHECKED] : missing;
}

function isNeeded(
  { field, kind }: Reference,
  { status }: PaxosCluster,
  { statefulSet, claims }: Pick<Observed, "statefulSet" | "claims">,
): boolean {
  // A StorageClass is needed only while a claim is unbound. Hand-made volumes can name one that does not exist.
  if (kind === "StorageClass") return claims.some(({ bound }) => !bound);
  return !field.startsWith("restoreFrom") || (statefulSet === null && status?.clusterId === undefined);
}

/** What is wrong with an object that the spec names, such as "does not exist". Null if no fault is known. */
async function faultOf(reader: Reader, place: Place, keys: readonly string[]): Promise<string | null> {
  try {
    const live = OBJECT_NAME.test(place.name ?? "") ? await reader.get<V1ConfigMap>(place) : null;
    if (live === null) return "does not exist";
    if (live.metadata?.deletionTimestamp !== undefined) return "is being deleted";
    const lacking = keys.filter((key) => !Object.hasOwn({ ...live.data, ...live.binaryData }, key));
    return lacking.length === 0 ? null : `has no key ${lacking.join(" or ").slice(0, MAX_SHOWN_CHARS)}`;
  } catch (error) {
    if (isOutcome(error, "forbidden")) return null;
    throw error;
  }
}
