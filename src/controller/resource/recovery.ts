import { anyObject, boolean, type Check, integer, listOf, object, text, textLike } from "../../base/input/checks.ts";
import { readId, readSeenArchive, type SeenArchive } from "../../engine/storage/directory/origin.ts";
import type { AccessRuleSpec, PaxosCluster, RestoreSpec } from "./paxos-cluster.ts";

/**
 * On a PaxosCluster: its unfinished `Recovery`, as JSON. It is an annotation because Helm and Argo CD would undo a
 * change of the spec.
 */
export const RECOVERY_ANNOTATION = "synod.dev/recovery";

/**
 * A confirmed plan to replace the state of a PaxosCluster. The command carries it out; see `src/kubernetes/recovery`.
 */
export interface Recovery {
  /** The PaxosCluster's uid, so that a copied annotation has no effect. */
  readonly uid: string;
  /** The command with the options that choose the state, such as "backup restore --revision 7". */
  readonly command: string;
  /** The id of the new cluster. */
  readonly cluster: string;
  /** The ordinal of the volume that gets the state. */
  readonly first: number;
  /** The archive to restore. If absent, the state comes from the volume `first`. */
  readonly archive?: RestoreSpec;
  /** The id of the cluster being replaced. The new cluster's archiver may prune that cluster's backups. */
  readonly replaces?: string;
  /** The archive's timelines as they were when the user compared the archive with the volume to recover from. */
  readonly compared?: SeenArchive;
  /** What `spec.restoreFrom` named when the restore was planned. Afterwards, the status reports it as restored. */
  readonly restoreFrom?: string;
  /** The archive's access rules, if the PaxosCluster needs them. */
  readonly rules?: readonly AccessRuleSpec[];
  readonly nodesOff: readonly string[];
  /** The uids of the volume claims that the recovery gives up and replaces with new ones. */
  readonly lostClaims: readonly string[];
  /** The name under which old data directories and claims are set aside: "replaced-" and a timestamp. */
  readonly kept: string;
  /** Whether all volumes are ready for the new cluster. Until then, no member may run. */
  readonly written: boolean;
}

const checkRecovery = object<Recovery>(
  {
    uid: text,
    command: textLike(/^[\w .:+-]{1,200}$/, "a command"),
    cluster: readId,
    first: integer,
    archive: anyObject,
    replaces: readId,
    compared: readSeenArchive,
    restoreFrom: text,
    rules: listOf(anyObject as Check<AccessRuleSpec>),
    nodesOff: listOf(text),
    lostClaims: listOf(text),
    kept: textLike(/^replaced-\d{14}$/, "the name of a directory"),
    written: boolean,
  },
  ["uid", "command", "cluster", "first", "nodesOff", "lostClaims", "kept", "written"],
);

/** Parses the recovery annotation. Null if it is missing, invalid, or copied from another PaxosCluster. */
export function recoveryOf({ metadata }: PaxosCluster): Recovery | null {
  const json = metadata.annotations?.[RECOVERY_ANNOTATION];
  try {
    const recovery = json === undefined ? null : checkRecovery(JSON.parse(json), "");
    return recovery?.uid === metadata.uid ? recovery : null;
  } catch {
    return null;
  }
}

/**
 * The recovery in the PaxosCluster's annotation, once all volumes are ready for the new cluster. Null before that, and
 * after the command has removed the annotation.
 */
export function writtenRecovery(cluster: PaxosCluster): Recovery | null {
  const recovery = recoveryOf(cluster);
  return recovery?.written === true ? recovery : null;
}
