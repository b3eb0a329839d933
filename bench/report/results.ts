import type { Measurement } from "../systems/system.ts";
import type { Setting } from "./setting.ts";

export interface Round extends Measurement {
  /** The leader's part of `cpuMicros`. */
  readonly leaderCpuMicros: number;
}

/** All rounds of a workload on one system. */
export interface Series {
  readonly workload: string;
  readonly column: "synod" | "etcd";
  readonly rounds: readonly Round[];
}

/** The interruptions of writes in all rounds of a leader failure on one system. */
export interface GapSeries {
  readonly failure: string;
  readonly column: "synod" | "etcd";
  readonly gapsMs: readonly number[];
}

/** The results of a trial on one system, in the trial's unit. */
export interface TrialSeries {
  readonly trial: string;
  readonly column: "synod" | "etcd";
  readonly results: readonly number[];
}

export interface Results extends Setting {
  readonly series: readonly Series[];
  readonly trials: readonly TrialSeries[];
  readonly gaps: readonly GapSeries[];
  readonly memoryMib: Readonly<Record<string, readonly number[]>>;
  /** synod's rate divided by etcd's, for each row of etcd's API. */
  readonly etcdApi: Readonly<Record<string, number>>;
  readonly verified: Readonly<Record<string, string>>;
}
