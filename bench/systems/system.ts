import type { LoadResult, LockLoad, WatchLoad, WatchResult } from "../load/job.ts";
import type { SlowNetwork } from "../../test/harness/process/slow-network.ts";
import type { Workload } from "../workloads.ts";

/** The measurements of a load generator in one round of a workload. */
export interface LoadMeasurement {
  readonly opsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly failures: number;
}

/** The result of one round of a workload. */
export interface Measurement extends LoadMeasurement {
  /** fdatasync calls per second, per member. */
  readonly syncsPerSecond: number;
  /**
   * CPU time of all members together for one operation, in microseconds. Other work on the machine changes it little.
   */
  readonly cpuMicros: number;
}

export type FloodResult = Pick<LoadResult, "ops" | "seconds" | "pauseMs">;

/** Writes to one member. */
export interface Writer {
  /** Resolves with true if the write was acknowledged. Never rejects. The default key is one for each member. */
  write(value: string, key?: string): Promise<boolean>;
  close(): void;
}

/** The delays of a cluster. */
export interface Slowness {
  /** The network between the members; null to connect them directly. */
  readonly network: SlowNetwork | null;
  /** The delay of every sync. */
  readonly syncMs: number;
}

export const FULL_SPEED: Slowness = { network: null, syncMs: 0 };

/** A cluster of three members to measure. */
export interface System {
  readonly name: "synod" | "etcd";
  readonly members: readonly string[];
  start(): Promise<void>;
  /** Stops all processes. */
  stop(): Promise<void>;
  /** The URLs of etcd's API, one for each member that serves it. */
  etcdUrls(): string[];
  measure(workload: Workload, ops: number): Promise<Measurement>;
  /** Sends `FLOOD` to the leader. Throws if a put fails. */
  flood(durationMs: number): Promise<FloodResult>;
  watch(load: WatchLoad): Promise<WatchResult>;
  /** Returns the locks taken per second. */
  lock(load: LockLoad): Promise<number>;
  lockOverHttp(load: LockLoad): Promise<number>;
  /** Puts the keys of a large store, see `LARGE_STORE_KEYS`. */
  fill(keys: number): Promise<void>;
  /** Waits until all members agree on a leader, and returns its name. */
  leader(): Promise<string>;
  writer(member: string): Promise<Writer>;
  signal(member: string, signal: "SIGKILL" | "SIGTERM" | "SIGSTOP"): Promise<void>;
  /** Restarts or resumes a member after `signal`, and waits until it has caught up. */
  revive(member: string): Promise<void>;
  /** Starts a member again after it was killed, and waits only until it listens. */
  restart(member: string): Promise<void>;
  /** Starts a new member, and returns its name when it is a voter. */
  add(): Promise<string>;
  /** A count that grows with every election, at each member that takes part. */
  elections(): Promise<number>;
  pidOf(member: string): number;
  /** CPU time that the members have used so far, in seconds. */
  cpuSeconds(): number;
  /** Resident memory of each member, in MiB. */
  memoryMib(): number[];
  /**
   * Checks that all members have the same data and no acknowledged write is lost. Returns a summary; throws otherwise.
   */
  verify(): Promise<string>;
}
