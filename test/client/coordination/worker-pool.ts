import { expect, onTestFinished, vi } from "vitest";
import { systemClock } from "../../../src/base/system/system-clock.ts";
import { untilAborted } from "../../../src/base/time/abort-signals.ts";
import type { Client, ElectionOptions, HeldPartition } from "../../../src/index.ts";

export const namesUpTo = (length: number): string[] => Array.from({ length }, (_, index) => `p${index}`);

const TTL_MS = 3_600_000;
const { schedule } = systemClock;

/** No lease of an hour ends during a test. This lets a worker with such a lease count as staying after a moment. */
export function shortenStay(): void {
  const spy = vi.spyOn(systemClock, "schedule");
  spy.mockImplementation((delayMs, callback) => schedule(delayMs === TTL_MS ? 50 : delayMs, callback));
  onTestFinished(() => spy.mockRestore());
}

/** Starts workers, and witnesses what their functions do. The test fails if two of them run one partition. */
export class WorkerPool {
  readonly running = new Map<string, { readonly worker: string; readonly held: HeldPartition }>();
  /** The partition of each function that has started. */
  readonly starts: string[] = [];
  readonly #overlaps: string[] = [];
  readonly #drains = new Map<string, Promise<void>>();

  constructor() {
    shortenStay();
    onTestFinished(() => expect(this.#overlaps).toEqual([]));
  }

  join(worker: string, client: Client, partitions: string[], options: ElectionOptions = {}): Promise<void> {
    const work = async (held: HeldPartition): Promise<void> => {
      const { partition, signal } = held;
      if (this.running.has(partition)) this.#overlaps.push(partition);
      this.running.set(partition, { worker, held });
      this.starts.push(partition);
      await untilAborted(signal);
      await this.#drains.get(partition);
      this.running.delete(partition);
    };
    return client.sharePartitions("mail", partitions, work, { ttlMs: TTL_MS, ...options });
  }

  /** Keeps a partition's function from returning, until the result is called. */
  delayDrain(partition: string): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#drains.set(partition, promise);
    return resolve;
  }

  held(partition: string): HeldPartition {
    return this.running.get(partition)?.held as HeldPartition;
  }

  /** How many functions each worker runs, without those that were asked to stop. */
  get counts(): Record<string, number> {
    const counts: Record<string, number> = {};
    for (const { worker, held } of this.running.values())
      if (!held.signal.aborted) counts[worker] = (counts[worker] ?? 0) + 1;
    return counts;
  }

  async reaches(counts: Record<string, number>): Promise<void> {
    await expect.poll(() => this.counts, { interval: 5, timeout: 25_000 }).toEqual(counts);
  }
}
