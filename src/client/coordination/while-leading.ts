import { pause } from "../../base/time/clock.ts";
import type { WithLeaseId } from "../option-checks.ts";
import type { Scope } from "../scope.ts";
import { EitherSignal } from "../../base/time/abort-signals.ts";
import { type LockedTaskOptions, type Work } from "./locked-task.ts";
import { newLockedTask } from "./with-lock.ts";

/** The pause before a deposed leader campaigns again. */
const AGAIN_MS = 100;

/**
 * Runs `work` under a lock. Runs it again after each loss, and after it has failed while the cluster was in trouble.
 * Resolves with undefined when it is told to stop.
 */
export async function whileLeading<V, T>(
  scope: Scope<V>,
  name: string,
  work: Work<V, T>,
  options: WithLeaseId<LockedTaskOptions>,
): Promise<T | undefined> {
  using stop = new EitherSignal(scope.ended, options.signal);
  while (!stop.signal.aborted) {
    const task = newLockedTask(scope, name, { ...options, signal: stop.signal });
    try {
      return await task.run(work);
    } catch (cause) {
      if (task.interruption === null) throw cause;
      if (task.interruption === "trouble") {
        const message = `The function of ${JSON.stringify(task.name)} has failed, and may run again.`;
        const detail = cause instanceof Error ? ` ${cause.message}` : "";
        task.warn("SYNOD_ERR_UNREACHABLE", message + detail, { cause });
      }
    }
    await pause(scope.raw.calls.clock, AGAIN_MS, stop.signal);
  }
  return undefined;
}
