import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";
import { isMainThread } from "node:worker_threads";
import { forceCollection, trimMalloc } from "../../net/node-internals.ts";
import { type MemoryPlan, planMemory } from "../../engine/member/memory/memory-plan.ts";

/**
 * Plans how this process uses its memory. The total is `givenBytes` if set, otherwise the container's limit, or else
 * all of the machine's memory.
 */
export function planProcessMemory(givenBytes: number | undefined): MemoryPlan {
  return planMemory(givenBytes ?? availableBytes(), getHeapStatistics().heap_size_limit);
}

/** The limit of this process's container, or else all of the machine's memory. */
export function availableBytes(): number {
  return allowedBytes(process.constrainedMemory(), totalmem());
}

/** `constrained` is 0 or a huge number if there is no limit. */
export function allowedBytes(constrained: number, total: number): number {
  return constrained > 0 ? Math.min(constrained, total) : total;
}

/** Collects garbage now, and returns its memory to the system. That blocks the process for about 50 ms. */
export function collectGarbage(): void {
  // A member in a worker thread is a guest. V8's flags and the memory of the process belong to its application.
  if (!isMainThread) return;
  forceCollection();
  trimMalloc();
}
