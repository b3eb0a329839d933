import type { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import type { ClusterTool } from "../support/cluster-tool.ts";
import type { ControllerUnderTest } from "../support/controller-under-test.ts";
import type { LoadRun } from "../support/load-run.ts";
import type { PaxosUnderTest } from "../support/paxos-under-test.ts";

/** Something that a fault requires of the test cluster. Without it, the fault is reported as skipped. */
export type Need =
  /** Access to the node's machine: processes, packets, and parts of Kubernetes. */
  | "node"
  /** Access to the node's machine, and volumes of exactly the requested size. */
  | "sized volumes"
  /** A second image of the same program. */
  | "second image";

/** The cluster and tools that a fault works with. */
export interface Stage {
  readonly cluster: PaxosUnderTest;
  readonly controller: ControllerUnderTest;
  readonly load: LoadRun;
  readonly random: SeededRandom;
  /** Another image of the same program. Throws if there is none. */
  secondImage(): string;
  /** Throws if the node's machine is not accessible. */
  node(): ClusterTool;
  /** Registers a step that ends the fault. All steps run after `inject`, last one first, even if it failed. */
  heals(end: () => Promise<unknown>): void;
}

export interface Fault {
  readonly name: string;
  readonly needs?: Need;
  /** How long the cluster may take to return to full strength after the fault ended, in milliseconds. */
  readonly boundMs: number;
  /** The usual duration including recovery, in milliseconds. Used to choose faults for a given time. */
  readonly usualMs: number;
  /** The longest allowed pause of acknowledged writes, in milliseconds. Absent if the fault itself stops writes. */
  readonly maxGapMs?: number;
  /** Injects the fault. Resolves when it has lasted long enough to have an effect. */
  inject(stage: Stage): Promise<void>;
}
