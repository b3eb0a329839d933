import { boolean, matching, object, oneOf, optional } from "../base/input/checks.ts";

/** The options of every call. */
export interface WaitOptions {
  /** How long the call may wait and retry. Default: 30,000, but `Infinity` for `ready`. */
  readonly timeoutMs?: number;
  /** Ends the wait. The call throws the signal's reason, or `SYNOD_ERR_OUTCOME_UNKNOWN` if its command was sent. */
  readonly signal?: AbortSignal;
}

/** The options of `execute`. */
export interface ExecuteOptions extends WaitOptions {
  /** Promises that the command does not grow the state. It then passes while memory or disks are full. */
  readonly shrinks?: boolean;
}

/** The options of `queryWith`. */
export interface QueryOptions extends WaitOptions {
  /** A `local` query needs no other member, but can miss recent commands. Default: `linearizable`. */
  readonly consistency?: "linearizable" | "local";
}

const CALL = {
  timeoutMs: optional(matching<number>("a number above 0", (value) => typeof value === "number" && value > 0)),
  signal: optional(matching<AbortSignal>("an AbortSignal", (value) => value instanceof AbortSignal)),
};
export const checkCall = object<WaitOptions>(CALL);
export const checkExecute = object<ExecuteOptions>({ ...CALL, shrinks: optional(boolean) });
export const checkQuery = object<QueryOptions>({ ...CALL, consistency: optional(oneOf("linearizable", "local")) });
