import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";
import { isMainThread } from "node:worker_threads";
import { type MemoryPlan, planMemory } from "../../engine/member/memory-plan.ts";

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

/**
 * The smaller of the container's memory limit and the machine's memory. Without a limit, `constrained` is 0 or huge.
 */
export function allowedBytes(constrained: number, total: number): number {
  return constrained > 0 ? Math.min(constrained, total) : total;
}

/**
 * Frees all unreachable objects and their buffers now, which blocks the process for about 50 ms. It does nothing unless
 * Node.js runs with `--expose-gc`, which `restartWith` adds.
 */
export function collectGarbage(): void {
  // A member in a worker thread forces no collection, because the process's memory belongs to the application.
  if (!isMainThread) return;
  globalThis.gc?.();
  // V8 frees the buffers in a background thread, which may be slow. A second collection waits for that thread.
  globalThis.gc?.({ type: "minor" });
}
