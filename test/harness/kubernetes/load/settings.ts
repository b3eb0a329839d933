import type { Operation } from "../../../../src/simulation/linearizability/operation.ts";

/** The settings of the load's pod. It gets them as JSON in the variable LOAD. */
export interface LoadSettings {
  /** `host:port` of the members. */
  readonly endpoints: readonly string[];
  /** Of every key, so that each run starts with absent keys. */
  readonly prefix: string;
  readonly seed: number;
  readonly workers: number;
  /** The longest rest of a client between two requests. */
  readonly restMs?: number;
  /** Adds clients that compete for a lock, and a watch. The run must then pass all checks of `synod chaos`. */
  readonly audited?: boolean;
}

/** A part of the pod's history. */
export interface Page {
  readonly operations: readonly Operation[];
  /** The writes that await their answer. Null if more pages follow. */
  readonly underWay: readonly Operation[] | null;
}

/** The port of the pod's own HTTP server. */
export const CONTROL_PORT = 8080;
