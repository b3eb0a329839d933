import { DEFAULT_KEEP_HISTORY_MS } from "../../base/defaults.ts";
import { badRequest } from "../../base/input/checks.ts";
import { MAX_HISTORY_MINUTES } from "../../base/limits.ts";
import type { Retention } from "../../store/member/auto-compaction.ts";
import { STORE } from "../../store/store-state.ts";
import { StoreService } from "../service/store-service.ts";
import type { MemberOptions } from "./node-options.ts";
import type { Plugin } from "./plugin.ts";
import { type RunningMember, startMember } from "./start.ts";

export interface StoreOptions extends MemberOptions {
  /** How long the history of keys is kept, in minutes. Default: 60. */
  readonly historyMinutes?: number;
  /** How much history of keys to keep before compaction. If set, it overrides `historyMinutes`. */
  readonly retention?: Retention;
}

/** Starts a member whose state machine is the store; see `startMember`. */
export async function startStore(
  options: StoreOptions,
  plugin?: Plugin<StoreService>,
): Promise<RunningMember<StoreService>> {
  const { historyMinutes } = options;
  const ms = historyMinutes === undefined ? DEFAULT_KEEP_HISTORY_MS : checkHistory(historyMinutes);
  return startMember(options, STORE, (parts) => new StoreService(parts, options.retention ?? { ms }), plugin);
}

/** Validates `historyMinutes`, and converts it to milliseconds. */
function checkHistory(minutes: number): number {
  if (Number.isSafeInteger(minutes) && minutes >= 1 && minutes <= MAX_HISTORY_MINUTES) return minutes * 60_000;
  throw badRequest(`History can be kept for 1 to ${MAX_HISTORY_MINUTES} minutes (a week), not ${minutes}.`);
}
