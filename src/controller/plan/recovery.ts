import { namesOf } from "../resource/names.ts";
import { RECOVERY_ANNOTATION, recoveryOf } from "../resource/recovery.ts";
import type { Action } from "./actions.ts";
import type { Observed } from "./observed.ts";
import type { Reason } from "./step.ts";
import { recoverCommand, repeatCommand, restoreCommand } from "./disaster-commands.ts";

/**
 * The reason to keep all members stopped while `synod recover` or `synod backup restore` replaces the state on their
 * volumes. Null at any other time.
 */
export function recovering(observed: Observed): Reason | null {
  const recovery = recoveryOf(observed.cluster);
  if (recovery === null) return lostRecord(observed);
  if (recovery.written && forgetOldCluster(observed).length === 0) return null;
  return {
    reason: "Recovering",
    message:
      `The members stay stopped until ${repeatCommand(observed.cluster, recovery)} has replaced their state. ` +
      "If that command was interrupted, run it again.",
  };
}

/**
 * Keeps the members stopped if an unfinished recovery has lost its annotation, as after `helm upgrade --force`. They
 * would otherwise start on half-replaced volumes.
 */
function lostRecord({ cluster }: Observed): Reason | null {
  const wasHeld = cluster.status?.conditions?.some(({ reason }) => reason === "Recovering") === true;
  if (!wasHeld || cluster.metadata.annotations?.[RECOVERY_ANNOTATION] === "cancelled") return null;
  return {
    reason: "Recovering",
    message:
      `The members stay stopped, because an unfinished recovery has lost its annotation ${RECOVERY_ANNOTATION}. ` +
      `Run ${recoverCommand(cluster)} or ${restoreCommand(cluster)} again, with the same options.`,
  };
}

/** Deletes the old bootstrap record once the volumes hold the new cluster. `restoreBootstrap` writes the next one. */
export function forgetOldCluster({ cluster, bootstrap }: Observed): readonly Action[] {
  const recovery = recoveryOf(cluster);
  if (recovery?.written !== true || bootstrap === null || bootstrap.cluster === recovery.cluster) return [];
  const name = namesOf(cluster.metadata.name).bootstrapConfigMap;
  return [{ type: "deleteObject", kind: "ConfigMap", apiVersion: "v1", name, uid: bootstrap.uid }];
}
