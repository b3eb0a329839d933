import { SynodError } from "../../base/errors/synod-error.ts";
import { type Clock, pause } from "../../base/time/clock.ts";
import type { KubeClient } from "../kube/client.ts";
import { isOutcome } from "../kube/kube-error.ts";

/** The pause after each poll, so a slow answer only makes the polls rarer. */
const POLL_MS = 500;
const NEVER = new AbortController().signal;

export interface Job {
  readonly client: Pick<KubeClient, "get" | "list" | "apply" | "patch">;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly log: (line: string) => void;
}

/**
 * Repeats `attempt` until it returns null instead of an obstacle. Logs each new obstacle at once, because Helm may give
 * up first and print the log.
 */
export async function poll({ clock, timeoutMs, log }: Job, attempt: () => Promise<string | null>): Promise<void> {
  const deadlineMs = clock.nowMs() + timeoutMs;
  let previous: string | null = null;
  for (;;) {
    const obstacle = await attempt().catch(asObstacle);
    if (obstacle === null) return;
    if (clock.nowMs() >= deadlineMs)
      throw new SynodError("SYNOD_ERR_NOT_ROLLED_OUT", `The job gave up after ${timeoutMs / 1000} s. ${obstacle}`);
    if (obstacle !== previous) log(obstacle);
    previous = obstacle;
    await pause(clock, POLL_MS, NEVER);
  }
}

/** A denial can pass too: new RBAC rules take a moment to reach every API server. */
function asObstacle(error: unknown): string {
  if (isOutcome(error, "invalid")) throw new SynodError("SYNOD_ERR_BAD_REQUEST", (error as Error).message);
  if (!isOutcome(error, "unavailable", "conflict", "forbidden")) throw error;
  return (error as Error).message;
}
