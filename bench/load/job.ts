import type { Credentials } from "synod";
import type { Operation } from "../workloads.ts";

/** The target of a job. */
export interface Cluster {
  /** Base URLs of the members. The connections are distributed over them. */
  readonly urls: readonly string[];
  /** For a secure cluster. */
  readonly credentials?: Credentials | undefined;
}

/** A load for the load generator to run. */
export interface LoadJob extends Cluster {
  readonly type: "load";
  readonly op: Operation;
  /** Each connection is one `SynodClient`. */
  readonly connections: number;
  /** The callers, which share the connections. */
  readonly clients: number;
  /** The load ends after `ops` operations or `durationMs` milliseconds, whichever comes first. */
  readonly ops: number;
  readonly durationMs: number | null;
}

/** Puts keys under watched prefixes in turn, at a fixed rate. */
export interface WatchLoad {
  readonly prefixes: number;
  readonly watchersOfEach: number;
  readonly putsPerSecond: number;
  readonly puts: number;
}

/** Each contender takes and releases its lock again and again. The contenders are distributed over the locks. */
export interface LockLoad {
  readonly locks: number;
  readonly contenders: number;
  /** The length of the warm-up, and then of the measurement. */
  readonly durationMs: number;
}

export interface WatchJob extends WatchLoad, Cluster {
  readonly type: "watch";
}

export interface LockJob extends LockLoad, Cluster {
  readonly type: "lock";
}

/** Puts the keys of a large store, see `LARGE_STORE_KEYS`. */
export interface FillJob extends Cluster {
  readonly type: "fill";
  readonly keys: number;
}

export interface WatchResult {
  /** From the time at which a put was due until its last watcher has heard of it. */
  readonly p99Ms: number;
  readonly maxMs: number;
}

/** Asks for the acknowledged writes. */
export interface RecordedWritesJob {
  readonly type: "recordedWrites";
}

export interface LoadResult {
  readonly ops: number;
  readonly failures: number;
  /** The message of the last failure. */
  readonly failure: string | null;
  readonly seconds: number;
  /** The longest time in which no caller got an answer. */
  readonly pauseMs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

/** The last acknowledged write of a key. */
export interface RecordedWrite {
  readonly key: string;
  readonly revision: number;
  /** The number at the beginning of the value. */
  readonly serial: number;
}

export interface RecordedWritesResult {
  readonly entries: readonly RecordedWrite[];
  readonly acknowledged: number;
  /** Number of writes with an unknown outcome. */
  readonly unknown: number;
}

export type Job = LoadJob | RecordedWritesJob | WatchJob | LockJob | FillJob;
