import type { V1ObjectMeta } from "@kubernetes/client-node";
import type { Infer } from "./schema.ts";
import type { accessRule, spec } from "./spec.ts";
import type { condition, member, status } from "./status.ts";

export const GROUP = "synod.dev";
export const VERSION = "v1alpha1";
export const KIND = "PaxosCluster";
export const PLURAL = "paxosclusters";

export interface PaxosCluster {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: V1ObjectMeta & {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly generation: number;
  };
  readonly spec: PaxosClusterSpec;
  readonly status?: PaxosClusterStatus;
}

export type PaxosClusterSpec = Infer<typeof spec>;
export type AccessRuleSpec = Infer<typeof accessRule>;
export type RestoreSpec = NonNullable<PaxosClusterSpec["restoreFrom"]>;
/** Where backups are stored. Exactly one of the two fields is set. */
export type BackupPlace = Pick<RestoreSpec, "claimName" | "s3">;
export type BucketSpec = NonNullable<BackupPlace["s3"]>;

export type PaxosClusterStatus = Infer<typeof status>;
export type MemberStatusEntry = Infer<typeof member>;
export type Condition = Infer<typeof condition>;
export type ConditionType = Condition["type"];

/** Whether the spec names a place with backups: one to write to, or one to restore from. */
export function namesArchive({ backup, restoreFrom }: PaxosClusterSpec): boolean {
  return (backup ?? restoreFrom) !== undefined;
}
