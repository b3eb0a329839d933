import type { SynodClient } from "synod";
import type { LockLoad } from "./job.ts";
import { runCallers } from "./run.ts";

const TTL_MS = 60_000;

/** Returns the locks taken per second. Each client is a contender, with one lease for all its locks. */
export async function runLockLoad(clients: readonly SynodClient[], { locks, ops }: LockLoad): Promise<number> {
  const contenders = clients.map(async (client, index) => {
    const { id: lease } = await client.keepLease({ ttlMs: TTL_MS });
    return () => client.withLock(`lock-${index % locks}`, () => {}, { lease });
  });
  const { failure, seconds } = await runCallers(await Promise.all(contenders), { ops, durationMs: null });
  if (failure !== null) throw new Error(failure);
  return ops / seconds;
}
