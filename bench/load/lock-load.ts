import type { SynodClient } from "synod";
import type { LockLoad } from "./job.ts";
import { runCallers } from "./run.ts";

/** Returns the locks taken per second. Each client is a contender, and calls `withLock` without options. */
export async function runLockLoad(clients: readonly SynodClient[], { locks, durationMs }: LockLoad): Promise<number> {
  const contenders = clients.map((client, index) => () => client.withLock(`lock-${index % locks}`, () => {}));
  const measure = async (): Promise<number> => {
    const { failure, ops, seconds } = await runCallers(contenders, { ops: Infinity, durationMs });
    if (failure !== null) throw new Error(failure);
    return ops / seconds;
  };
  // The first run is the warm-up.
  await measure();
  return measure();
}
