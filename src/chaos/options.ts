import type { KubernetesFlags } from "../kubernetes/connect-to-pods.ts";

/** The whole history of a run is checked in memory. An hour has about a million requests. */
export const MAX_SECONDS = 3_600;

export interface ChaosFlags extends Partial<KubernetesFlags> {
  readonly watch?: true;
  readonly outage?: true;
  readonly deleteVolumes?: true;
  readonly drain?: true;
  readonly faults?: number;
  /** How long the chaos run lasts, in seconds. */
  readonly duration?: number;
  readonly timeout: number;
  readonly keyPrefix: string;
  readonly report?: string;
  readonly json?: true;
  readonly yes?: true;
}
