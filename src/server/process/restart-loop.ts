import { addAbortListener } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { systemClock } from "../../base/system/system-clock.ts";
import { backOffMs } from "../../base/time/back-off.ts";
import { atMost } from "../../base/time/clock.ts";
import type { MemberService } from "../service/member-service.ts";
import type { MemberOptions } from "./node-options.ts";
import { RESTART_BACK_OFF, type RestartCause } from "./run.ts";
import type { RunningMember } from "./start.ts";

/** The back-off between restarts is reset once a member has run for this long. */
const FORGET_MS = 60_000;

export type Reopening = Pick<MemberOptions, "reopens">;

export interface Host {
  /** Aborts when the member must stop for good. */
  readonly closing: AbortSignal;
  start(again: Reopening): Promise<RunningMember<MemberService>>;
  stopped?(cause: RestartCause | "close"): void;
  /** A stop or a start has failed, and another start follows. */
  warn(error: unknown): void;
}

/**
 * Restarts an embedded member after a reset or a disk failure, as a process manager would restart `synod node`.
 * Resolves once the member has stopped for good.
 */
export async function keepRunning(first: RunningMember<MemberService>, host: Host): Promise<void> {
  const signal = host.closing;
  let attempts = 0;
  for (let running: typeof first | void = first; ;) {
    const sinceMs = systemClock.nowMs();
    const cause = await nextCause(running, signal);
    const reopens: MemberOptions["reopens"] = cause === "reset" ? "anyMember" : running.service.identity();
    await atMost(systemClock, running.stopTimeoutMs(), running.stop()).catch(host.warn);
    host.stopped?.(cause);
    if (systemClock.nowMs() - sinceMs >= FORGET_MS) attempts = 0;
    do {
      await pause(backOffMs(RESTART_BACK_OFF, ++attempts, systemClock.random()), null, { signal }).catch(() => {});
      if (signal.aborted) return;
      running = await host.start({ reopens }).catch(host.warn);
    } while (running === undefined);
  }
}

function nextCause(running: RunningMember<unknown>, closing: AbortSignal): Promise<RestartCause | "close"> {
  const closed = Promise.withResolvers<"close">();
  const listener = addAbortListener(closing, () => closed.resolve("close"));
  return Promise.race([closed.promise, running.restart]).finally(() => listener[Symbol.dispose]());
}
