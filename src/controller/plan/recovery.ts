import { namesOf } from "../resource/names.ts";
import { recoveryOf } from "../resource/recovery.ts";
import type { Action } from "./actions.ts";
import type { Observed } from "./observed.ts";
import type { Reason } from "./step.ts";
import { repeatCommand } from "./disaster-commands.ts";

/** Why no member may run: a command replaces the state on the volumes. Null at any other time. */
export function recovering(observed: Observed): Reason | null {
  const recovery = recoveryOf(observed.cluster);
  if (recovery === null || (recovery.written && forgetOldCluster(observed).length === 0)) return null;
  return {
    reason: "Recovering",
    message:
      `The members stay stopped until ${repeatCommand(observed.cluster, recovery)} has replaced their state. ` +
      "If that command was interrupted, run it again.",
  };
}

/** Deletes the old bootstrap record once the volumes hold the new cluster. `restoreBootstrap` writes the next one. */
export function forgetOldCluster({ cluster, bootstrap }: Observed): readonly Action[] {
  const recovery = recoveryOf(cluster);
  if (recovery?.written !== true || bootstrap === null || bootstrap.cluster === recovery.cluster) return [];
  const name = namesOf(cluster.metadata.name).bootstrapConfigMap;
  return [{ type: "deleteObject", kind: "ConfigMap", apiVersion: "v1", name, uid: bootstrap.uid }];
}
