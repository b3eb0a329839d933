import { explainOldCopies } from "../../engine/cluster/old-copies.ts";
import { votersOf } from "./configured-members.ts";
import { recoverCommand } from "./disaster-commands.ts";
import { podName } from "../resource/names.ts";
import { isForeign, type Situation } from "./situation.ts";
import type { Problem } from "./step.ts";

/** The members that any alarm about a fork names. The others remember it, so it also covers a pod that is down. */
function forkedNames(situation: Situation): readonly string[] {
  const own = [...situation.members.values()].filter((member) => !isForeign(situation, member));
  return [...new Set(own.flatMap(({ forks = [] }) => forks.map(({ name }) => name)))].sort();
}

/** Whether this pod's volume may hold the last copy of acknowledged writes. Only a person may then delete its data. */
export function keepsFork(situation: Situation, ordinal: number): boolean {
  return forkedNames(situation).includes(podName(situation.name, ordinal));
}

export function forkedLog(situation: Situation): Problem | null {
  const names = forkedNames(situation);
  if (names.length === 0) return null;
  return {
    reason: "LogForked",
    stalls: [...situation.members.values()].some(({ name, health }) => names.includes(name) && !health.live),
    message:
      `The log has forked. The volumes of these members may hold the last copy of acknowledged writes: ${names.join(", ")}. ` +
      'The controller keeps them. "synod fork --help" says how to export their keys and clear this alarm.',
  };
}

/** So many volumes went back in time that no quorum is left. In a fork, no side is the newest. */
export function restoredVolumes(situation: Situation): Problem | null {
  const { configuration, members } = situation;
  if (configuration === null || forkedNames(situation).length > 0) return null;
  const copies = explainOldCopies(votersOf(configuration), [...members.values()]);
  if (copies === null) return null;
  return {
    reason: "MajorityLost",
    stalls: true,
    message: `${copies.message} Run ${recoverCommand(situation.observed.cluster)}.`,
  };
}
