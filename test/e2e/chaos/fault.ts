import type { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import type { Ability } from "../../harness/kubernetes/cluster/kubernetes-cluster.ts";
import type { ControllerUnderTest } from "../../harness/kubernetes/controller-under-test.ts";
import type { LoadRun } from "../../harness/kubernetes/load-run.ts";
import type { PaxosUnderTest } from "../../harness/kubernetes/paxos-under-test.ts";

/** The cluster and tools that a fault works with. */
export interface Stage {
  readonly cluster: PaxosUnderTest;
  readonly controller: ControllerUnderTest;
  readonly load: LoadRun;
  readonly random: SeededRandom;
  /** Registers a step that ends the fault. All steps run after `inject`, last one first, even if it failed. */
  heals(end: () => Promise<unknown>): void;
}

export interface Fault {
  readonly name: string;
  /** On a cluster that lacks this, the fault is reported as skipped. */
  readonly needs?: Ability;
  /** How long the cluster may take to return to full strength after the fault ended, in milliseconds. */
  readonly boundMs: number;
  /** The longest allowed pause of acknowledged writes, in milliseconds. Absent if the fault itself stops writes. */
  readonly maxGapMs?: number;
  /** Injects the fault. Resolves when it has lasted long enough to have an effect. */
  inject(stage: Stage): Promise<void>;
}
