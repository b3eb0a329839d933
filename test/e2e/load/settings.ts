/** Settings of the load program, passed in its environment. */
export interface LoadSettings {
  /** `host:port` of members, or of a Service in front of them. */
  readonly endpoints: readonly string[];
  readonly workers: number;
  /** Number of keys in an epoch. */
  readonly keys: number;
  readonly seed: number;
  /** The longest pause of a worker between two operations. Each pause is random, from 0 to this. */
  readonly thinkMs: number;
  /** Whether each worker stays with its first member, instead of failing over to the others. */
  readonly pinned: boolean;
  /** Prefix of every key and value, so that each run starts with absent keys. */
  readonly prefix: string;
}

export function settingsFrom(environment: Readonly<Record<string, string | undefined>>): LoadSettings {
  const text = environment["LOAD"];
  if (text === undefined) throw new Error("LOAD must hold the settings as JSON");
  return JSON.parse(text) as LoadSettings;
}

/** Timeout of a call, in milliseconds. */
export const CALL_TIMEOUT_MS = 5_000;

/** The port of the program's own HTTP server. */
export const CONTROL_PORT = 8080;
