import type { SynodClient } from "synod";
import type { Caller } from "./callers.ts";
import type { LockLoad } from "./job.ts";
import { runCallers } from "./run.ts";

/** Returns the locks taken per second. Each client is a contender, and calls `withLock` without options. */
export function runLockLoad(clients: readonly SynodClient[], { locks, durationMs }: LockLoad): Promise<number> {
  const contenders = clients.map((client, index) => () => client.withLock(`lock-${index % locks}`, () => {}));
  return repeatedRate(contenders, durationMs);
}

/** Returns the calls per second, after a warm-up of the same length. */
export async function repeatedRate(callers: readonly Caller[], durationMs: number): Promise<number> {
  const measure = async (): Promise<number> => {
    const { failure, ops, seconds } = await runCallers(callers, { ops: Infinity, durationMs });
    if (failure !== null) throw new Error(failure);
    return ops / seconds;
  };
  await measure();
  return measure();
}
