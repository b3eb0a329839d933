import type { Condition } from "../resource/paxos-cluster.ts";
import type { Notice } from "./actions.ts";
import type { Observed } from "./observed.ts";
import { isStarting } from "./cluster-state.ts";
import type { Problem } from "./step.ts";

/** The problems that count as faults: all of them, except mere slowness during the cluster's first start. */
export function faultsAmong(observed: Observed, problems: readonly Problem[]): readonly Problem[] {
  return problems.filter(({ onlySlow }) => !(onlySlow && isStarting(observed)));
}

/**
 * The Warning Events for these problems. Leaves out symptoms: slowness after a graver problem, and a failing first
 * start while an object named in the spec is missing.
 */
export function warnings(observed: Observed, problems: readonly Problem[]): readonly Notice[] {
  const lacking = isStarting(observed) && problems.some(({ reason }) => reason === "SpecUnmet");
  return faultsAmong(observed, problems)
    .filter(({ onlySlow }, index) => !onlySlow || index === 0)
    .filter(({ reason }) => !lacking || (reason !== "PodFailing" && reason !== "RestoreFailed"))
    .map(({ reason, message }) => ({ type: "Warning", reason, message }));
}

/**
 * The log level for a changed condition: `warn` for faults that no Event reports. The Ready condition stays at `info`,
 * because it only repeats the others.
 */
export function logLevelOf({ type, reason }: Condition): "warn" | "info" {
  const faults: readonly Condition["reason"][] = ["NoQuorum", "PoorlySpread", "BackupFailing", "Contested"];
  const unreachable = type === "Quorate" && reason === "CannotTell";
  return unreachable || (type !== "Ready" && faults.includes(reason)) ? "warn" : "info";
}
