import type { Point } from "../archive/choose-point.ts";

/** A point as people write it, on the command line or in a PaxosCluster. */
export interface PointFlags {
  readonly revision?: number | undefined;
  /** The time to restore to, in RFC 3339. */
  readonly time?: string | undefined;
  readonly cluster?: string | undefined;
}

export function pointOf({ revision, time, cluster }: PointFlags): Point {
  return { revision, cluster, timeMs: time === undefined ? undefined : Date.parse(time) };
}
