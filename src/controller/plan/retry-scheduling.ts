import type { Action } from "./actions.ts";
import type { Situation } from "./situation.ts";
import { rfc3339 } from "../../base/text/rfc3339.ts";

/** The delay between retries, and between the pod's creation and the first retry. */
const RETRY_MS = 10_000;

/**
 * Makes Kubernetes schedule a pod that is still waiting for a volume that is already bound. This works around a race in
 * the scheduler: when a volume is bound, one handler retries the pod and another updates the cache that the retry
 * reads. If the retry runs first, it fails, and the next one is five minutes later. Any change to the claim triggers an
 * immediate retry, so this sets an annotation.
 */
export function retryScheduling({ observed: { nowMs, claims }, pods }: Situation): readonly Action[] {
  return claims
    .filter(({ ordinal, bound, schedulingRetriedMs }) => {
      const pod = pods.get(ordinal);
      return (
        bound &&
        pod?.unscheduledForVolume === true &&
        !pod.terminating &&
        nowMs - Math.max(pod.createdMs, schedulingRetriedMs ?? 0) >= RETRY_MS
      );
    })
    .map(({ name }) => ({ type: "touchClaim", name, at: rfc3339(nowMs) }));
}
