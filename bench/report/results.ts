import type { Measurement } from "../systems/system.ts";

/** All rounds of a workload on one system. */
export interface Series {
  readonly workload: string;
  readonly column: "synod" | "etcd";
  readonly rounds: readonly Measurement[];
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

/** A later run may have only some measurements. The others stay as they were. */
export function mergeResults(earlier: Results, later: Results): Results {
  const merge = <T>(old: readonly T[], fresh: readonly T[], id: keyof T): T[] => [
    ...old.filter((row) => !fresh.some((each) => each[id] === row[id])),
    ...fresh,
  ];
  return {
    ...later,
    series: merge(earlier.series, later.series, "workload"),
    trials: merge(earlier.trials, later.trials, "trial"),
    gaps: merge(earlier.gaps, later.gaps, "failure"),
    memoryMib: { ...earlier.memoryMib, ...later.memoryMib },
    etcdApi: { ...earlier.etcdApi, ...later.etcdApi },
    verified: { ...earlier.verified, ...later.verified },
  };
}

export interface Results {
  readonly startedAt: string;
  readonly node: string;
  readonly cores: number;
  readonly series: readonly Series[];
  readonly trials: readonly TrialSeries[];
  readonly gaps: readonly GapSeries[];
  readonly memoryMib: Readonly<Record<string, readonly number[]>>;
  /** synod's rate divided by etcd's, for each row of `--etcd-api`. */
  readonly etcdApi: Readonly<Record<string, number>>;
  readonly verified: Readonly<Record<string, string>>;
}
