import { explainOldCopies } from "../../engine/cluster/copied-directory-advice.ts";
import { votersOf } from "./configured-members.ts";
import { recoverCommand } from "./disaster-commands.ts";
import { podName } from "../resource/names.ts";
import { isForeign, type ClusterState } from "./cluster-state.ts";
import type { Problem } from "./step.ts";

/** The members named in any fork alarm. Their peers report the alarm, so it also covers a pod that is down. */
function forkedNames(clusterState: ClusterState): readonly string[] {
  const own = [...clusterState.members.values()].filter((member) => !isForeign(clusterState, member));
  return [...new Set(own.flatMap(({ forks = [] }) => forks.map(({ name }) => name)))].sort();
}

/** Whether this pod's volume may hold the last copy of acknowledged writes. Only a person may then delete its data. */
export function keepsFork(clusterState: ClusterState, ordinal: number): boolean {
  return forkedNames(clusterState).includes(podName(clusterState.name, ordinal));
}

export function forkedLog(clusterState: ClusterState): Problem | null {
  const names = forkedNames(clusterState);
  if (names.length === 0) return null;
  return {
    reason: "LogForked",
    stalls: [...clusterState.members.values()].some(({ name, health }) => names.includes(name) && !health.live),
    message:
      `The log has forked. The volumes of these members may hold the last copy of acknowledged writes: ${names.join(", ")}. ` +
      'The controller keeps them. "synod fork --help" says how to export their keys and clear this alarm.',
  };
}

/**
 * Reports that so many volumes were restored from old snapshots that no quorum is left. Skipped after a fork, where no
 * volume can be called the newest.
 */
export function restoredVolumes(clusterState: ClusterState): Problem | null {
  const { configuration, members } = clusterState;
  if (configuration === null || forkedNames(clusterState).length > 0) return null;
  const copies = explainOldCopies(votersOf(configuration), [...members.values()]);
  if (copies === null) return null;
  return {
    reason: "MajorityLost",
    stalls: true,
    message: `${copies.message} Run ${recoverCommand(clusterState.observed.cluster)}.`,
  };
}
