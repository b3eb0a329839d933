import { objectKey } from "../manifests/desired-objects.ts";
import { namesOf, POD_RETRY_ANNOTATION } from "../resource/names.ts";
import type { Action } from "./actions.ts";
import { ordinalsBelow, type Situation, unreadyMs } from "./situation.ts";
import { parseRfc3339, rfc3339 } from "../../base/text/rfc3339.ts";

/** Retry when members have been unready for this long. */
const UNREADY_MS = 5_000;
/** The delay between retries, and between the StatefulSet's creation and the first retry. */
const RETRY_MS = 10_000;

/**
 * Makes Kubernetes retry the creation of a missing pod at once. Creating a pod fails while a pod of the same name from
 * an earlier StatefulSet is still terminating. Kubernetes then retries with a back-off of up to several minutes, and
 * does not notice when the old pod is gone. Any change to the StatefulSet triggers a retry, so this sets an annotation.
 * Kubernetes does not notice either when the claim of a pending pod is deleted.
 */
export function retryPodCreation({ observed, pods, name }: Situation): readonly Action[] {
  const { nowMs, statefulSet, objects, claims } = observed;
  if (
    statefulSet === null ||
    !statefulSet.specObserved ||
    ordinalsBelow(statefulSet.replicas).every(
      (ordinal) => pods.has(ordinal) && claims.some((claim) => claim.ordinal === ordinal),
    )
  )
    return [];
  const live = objects.get(objectKey({ kind: "StatefulSet", metadata: { name: namesOf(name).statefulSet } }));
  const retried =
    live?.metadata?.annotations?.[POD_RETRY_ANNOTATION] ?? (live?.metadata?.creationTimestamp as string | undefined);
  const retriedMs = retried === undefined ? null : parseRfc3339(retried);
  if (unreadyMs(observed) < UNREADY_MS || retriedMs === null || nowMs - retriedMs < RETRY_MS) return [];
  return [{ type: "touchStatefulSet", at: rfc3339(nowMs) }];
}
