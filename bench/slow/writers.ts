import { setTimeout as pause } from "node:timers/promises";
import type { System } from "../systems/system.ts";

const CLIENTS = 8;
/** A write on a closed connection fails at once. Without a pause, its client would block the event loop. */
const RETRY_MS = 10;

/** The largest value that synod takes. */
export const MIB_VALUE = "v".repeat(1024 * 1024);

/**
 * Eight clients write `value` to `member` until `end` settles. Returns the time of each write in milliseconds, and
 * infinity for each that failed. `inTime` counts the writes that succeeded before the end.
 */
export async function writeUntil(
  system: System,
  member: string,
  value: string,
  end: Promise<unknown>,
): Promise<{ readonly timesMs: number[]; readonly inTime: number }> {
  const ended = new AbortController();
  void Promise.allSettled([end]).then(() => ended.abort());
  const timesMs: number[] = [];
  let inTime = 0;
  const client = async (): Promise<void> => {
    const writer = await system.writer(member);
    while (!ended.signal.aborted) {
      const sentMs = performance.now();
      const written = await writer.write(value);
      timesMs.push(written ? performance.now() - sentMs : Infinity);
      if (!written) await pause(RETRY_MS);
      else if (!ended.signal.aborted) inTime += 1;
    }
    writer.close();
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  return { timesMs, inTime };
}
