import { expect, onTestFinished } from "vitest";
import { untilAborted } from "../../src/base/time/abort-signals.ts";
import type { Client } from "../../src/index.ts";
import { shortenStay } from "../client/coordination/worker-pool.ts";

/** Holds two locks at once, a semaphore with a waiter, and partitions until the test ends. All lie under `work/`. */
export async function holdRecipes(client: Client, partitions: number, workers: number): Promise<void> {
  shortenStay();
  const stop = new AbortController();
  const options = { signal: stop.signal, ttlMs: 3_600_000 };
  const hold = ({ signal }: { readonly signal: AbortSignal }): Promise<void> => untilAborted(signal);
  const names = Array.from({ length: partitions }, (_, number) => String(number));
  const ended = Promise.allSettled([
    client.withLocks(["work/a", "work/b"], hold, options),
    ...[1, 2, 3].map(() => client.withSemaphore("work/pool", hold, { ...options, limit: 2 })),
    ...Array.from({ length: workers }, (_, number) =>
      client.sharePartitions("work/orders", names, hold, { ...options, value: `worker-${number}` }),
    ),
  ]);
  onTestFinished(async () => {
    stop.abort();
    await ended;
  });
  await expect.poll(async () => (await client.range("work/", { ownKeys: true })).count).toBe(5 + partitions + workers);
}
