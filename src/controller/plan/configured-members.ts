import { majorityOf } from "../../paxos/configuration.ts";
import { ordinalOf, podName } from "../resource/names.ts";
import type { ConfiguredMember, ObservedConfiguration } from "./observed.ts";

export function votersOf({ members }: ObservedConfiguration): readonly ConfiguredMember[] {
  return members.filter(({ role }) => role === "voter");
}

export function learnersOf({ members }: ObservedConfiguration): readonly ConfiguredMember[] {
  return members.filter(({ role }) => role === "learner");
}

/** Whether a member is the leader, or the leader reports it as live. An unknown state counts as dead. */
export function isLive({ live, leader }: ConfiguredMember): boolean {
  return live === true || leader;
}

/** Whether enough of these voters are alive to choose a value. */
export function hasLiveQuorum(voters: readonly ConfiguredMember[]): boolean {
  return voters.filter(isLive).length >= majorityOf(voters.length);
}

/** Whether a leader reports that a majority of the voters is alive. */
export function isQuorate(configuration: ObservedConfiguration | null): boolean {
  return configuration?.fromLeader === true && hasLiveQuorum(votersOf(configuration));
}

/** The ordinal of the pod that runs this member; null for a member that was added by hand under another name. */
export function podOrdinalOf(cluster: string, { name }: ConfiguredMember): number | null {
  const ordinal = ordinalOf(cluster, name);
  return ordinal !== null && podName(cluster, ordinal) === name ? ordinal : null;
}
