import type { LoadResult } from "./load/job.ts";
import type { LoadProcess } from "./load/process.ts";
import type { SynodSystem } from "./systems/synod.ts";

// Measures how a background task slows down writes: in windows of a fixed length, before and during the task.

const CLIENTS = 8;
const WINDOW_MS = 2_000;
const QUIET_WINDOWS = 8;

/** Writes this many values of 1 MiB. */
export async function fill(url: string, mib: number): Promise<void> {
  for (let index = 0; index < mib; index++) {
    const body = crypto.getRandomValues(new Uint8Array(65_536));
    const value = Buffer.concat(Array.from({ length: 16 }, () => body));
    const { status } = await fetch(`${url}/v1/kv/state-${index}`, { method: "PUT", body: value });
    if (status !== 200) throw new Error(`a put to fill the state failed with status ${status}`);
  }
}

/** Measures the baseline. */
export async function quietWindows(system: SynodSystem, load: LoadProcess): Promise<LoadResult[]> {
  const windows: LoadResult[] = [];
  while (windows.length < QUIET_WINDOWS) windows.push(await oneWindow(system, load));
  return windows;
}

export function oneWindow(system: SynodSystem, load: LoadProcess): Promise<LoadResult> {
  return load.load({
    op: "put",
    urls: system.urls(),
    connections: CLIENTS,
    clients: CLIENTS,
    ops: Number.MAX_SAFE_INTEGER,
    durationMs: WINDOW_MS,
  });
}

export function compareWindows(what: string, before: readonly LoadResult[], during: readonly LoadResult[]): string {
  const quiet = describe(before);
  const busy = describe(during);
  return [
    `${what}, while ${CLIENTS} clients wrote.`,
    "",
    `Before: ${quiet.text}`,
    `During: ${busy.text}`,
    "",
    `p99 during / before: ${(busy.p99Ms / quiet.p99Ms).toFixed(2)} (worst window ${(busy.worstMs / quiet.p99Ms).toFixed(2)}).`,
    `Each p99 is the median over windows of ${WINDOW_MS / 1_000} s.`,
  ].join("\n");
}

function describe(windows: readonly LoadResult[]): {
  readonly p99Ms: number;
  readonly worstMs: number;
  readonly text: string;
} {
  const p99s = windows.map((window) => window.p99Ms).sort((a, b) => a - b);
  const p99Ms = p99s[Math.floor(p99s.length / 2)] as number;
  const worstMs = p99s.at(-1) as number;
  const perSecond = windows.reduce((sum, window) => sum + window.ops / window.seconds, 0) / windows.length;
  const failures = windows.reduce((sum, window) => sum + window.failures, 0);
  const longestMs = Math.max(...windows.map((window) => window.maxMs));
  const text = `${perSecond.toFixed(0)} writes/s, p99 ${p99Ms.toFixed(1)} ms (worst window ${worstMs.toFixed(1)} ms), max ${longestMs.toFixed(0)} ms, ${failures} failed`;
  return { p99Ms, worstMs, text };
}
