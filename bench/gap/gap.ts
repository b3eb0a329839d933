import { setTimeout as pause } from "node:timers/promises";
import type { System } from "../systems/system.ts";
import { WriteLoop } from "./write-loop.ts";

const WARM_UP_MS = 500;
/** Measure for at least this long after the signal, and until writes have continued for `STABLE_MS`. */
const MIN_MEASURE_MS = 2_500;
const STABLE_MS = 500;
/** A shorter time between two acknowledgements is no interruption. */
const INTERRUPTION_MS = 100;
const TIMEOUT_MS = 15_000;

/**
 * Measures how long writes are interrupted when the leader gets a signal. Writes continuously to all other members, and
 * returns the longest time between two acknowledgements after the signal, in milliseconds. Restores the old leader.
 * `delayMs` is what a slow network or disk adds to one step of the protocol. All waits grow with it.
 */
export async function measureGap(
  system: System,
  signal: "SIGKILL" | "SIGTERM" | "SIGSTOP",
  delayMs = 0,
): Promise<number> {
  const leader = await system.leader();
  const others = system.members.filter((member) => member !== leader);
  const acks: number[] = [];
  const writers = await Promise.all(others.map((member) => system.writer(member)));
  const loops = writers.map((writer) => new WriteLoop(writer, () => acks.push(performance.now())));
  await pause(WARM_UP_MS + 5 * delayMs);
  const signalledMs = performance.now();
  const signalled = system.signal(leader, signal);
  await untilStable(signalledMs, acks, delayMs).finally(() => loops.forEach((loop) => loop.stop()));
  await signalled;
  await system.revive(leader);
  return longestGap(signalledMs, acks);
}

/** Waits until writes have been acknowledged without interruption for `STABLE_MS`. */
async function untilStable(signalledMs: number, acks: readonly number[], delayMs: number): Promise<void> {
  const timeoutMs = TIMEOUT_MS + 45 * delayMs;
  for (;;) {
    await pause(50);
    const nowMs = performance.now();
    if (nowMs - signalledMs > timeoutMs) throw new Error(`writes did not resume within ${timeoutMs} ms`);
    if (nowMs - signalledMs < MIN_MEASURE_MS + 8 * delayMs) continue;
    const gapEndMs = endOfLastGap(acks, nowMs, INTERRUPTION_MS + 3 * delayMs);
    if (nowMs - gapEndMs >= STABLE_MS + 3 * delayMs) return;
  }
}

/** When the last interruption of more than `minMs` ended; `nowMs` if it still lasts. */
function endOfLastGap(acks: readonly number[], nowMs: number, minMs: number): number {
  const times = [...acks, nowMs];
  for (let at = times.length - 1; at > 0; at--) {
    if ((times[at] as number) - (times[at - 1] as number) > minMs) return times[at] as number;
  }
  return 0;
}

function longestGap(signalledMs: number, acks: readonly number[]): number {
  const from = acks.findLast((time) => time <= signalledMs) ?? signalledMs;
  const times = [from, ...acks.filter((time) => time > signalledMs)];
  return Math.max(...times.slice(1).map((time, index) => time - (times[index] as number)));
}
