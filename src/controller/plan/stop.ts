import { doomedPods } from "./doomed-volumes.ts";
import type { Situation } from "./situation.ts";
import { type Step, wait } from "./step.ts";

/**
 * The only step while `spec.replicas` is 0. The StatefulSet removes the pods, and no member leaves the configuration.
 * To Paxos, a stop is a crash of all members, so it is safe at any moment.
 */
export function awaitStop(situation: Situation): readonly Step[] {
  if (doomedPods(situation).length > 0)
    return [wait("The members keep running, because a stop would lose volumes. See Degraded.", null)];
  return situation.pods.size === 0 ? [] : [wait("Waiting for the members' pods to end.", null)];
}
