import type { System } from "../systems/system.ts";
import type { SlowNetwork } from "../../test/harness/process/slow-network.ts";

/** A new cluster with an empty store. Its network has no delay until the measurement sets one. */
export interface Setup {
  readonly system: System;
  readonly network: SlowNetwork;
  /** Factor for durations and sizes. */
  readonly scale: number;
  /** How often to take the leader away. */
  readonly gapRounds: number | null;
}

/** A bound for synod's value. With `ofEtcd`, it is a factor for etcd's value. */
export type Goal = ({ readonly atMost: number } | { readonly atLeast: number }) & { readonly ofEtcd?: true };

/** One line of the report. */
export interface Figure {
  /** The name of the figure, with its unit. */
  readonly title: string;
  readonly value: number;
  readonly goal?: Goal;
}

export type Measure = (setup: Setup) => Promise<Figure[]>;

export interface Row {
  readonly id: string;
  /** The members talk without proxies. */
  readonly direct?: true;
  /** The delay of every sync. */
  readonly syncMs?: number;
  readonly measure: Measure;
}
