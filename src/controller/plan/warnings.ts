import type { Condition } from "../resource/paxos-cluster.ts";
import type { Notice } from "./actions.ts";
import type { Observed } from "./observed.ts";
import { isStarting } from "./cluster-state.ts";
import type { Problem } from "./step.ts";

/** A first start may take any time. Later, a delay is a fault, because the cluster lacks a member that it had. */
export function faultsAmong(observed: Observed, problems: readonly Problem[]): readonly Problem[] {
  return problems.filter(({ onlySlow }) => !(onlySlow && isStarting(observed)));
}

/** Leaves out what another problem explains: a delay after a graver problem, and a start that lacks an object. */
export function warnings(observed: Observed, problems: readonly Problem[]): readonly Notice[] {
  const lacking = isStarting(observed) && problems.some(({ reason }) => reason === "SpecUnmet");
  return faultsAmong(observed, problems)
    .filter(({ onlySlow }, index) => !onlySlow || index === 0)
    .filter(({ reason }) => !lacking || (reason !== "PodFailing" && reason !== "RestoreFailed"))
    .map(({ reason, message }) => ({ type: "Warning", reason, message }));
}

/** The log warns of the faults that have no Event. Ready only repeats other conditions. */
export function logLevelOf({ type, reason }: Condition): "warn" | "info" {
  const faults: readonly Condition["reason"][] = ["NoQuorum", "PoorlySpread", "BackupFailing", "Contested"];
  return type !== "Ready" && faults.includes(reason) ? "warn" : "info";
}
