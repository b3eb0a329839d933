import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { collectUnderPressure } from "../../../src/server/process/gc-under-pressure.ts";

const MIB = 1024 * 1024;
const LIMIT_MIB = 512;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Runs a process for ten seconds. It needs `liveMib`, and only a collection frees its garbage. */
function run(liveMib: number, garbageMibPerSecond: number): { peakMib: number; collections: number } {
  let [mib, peakMib, collections] = [liveMib, liveMib, 0];
  const collect = (): void => void ([mib, collections] = [liveMib, collections + 1]);
  const stop = collectUnderPressure(LIMIT_MIB * MIB, () => mib * MIB, collect);
  for (let ms = 0; ms < 10_000; ms += 10) {
    mib += garbageMibPerSecond / 100;
    peakMib = Math.max(peakMib, mib);
    vi.advanceTimersByTime(10);
  }
  stop();
  return { peakMib, collections };
}

describe("collections under pressure", () => {
  it.each([200, 420, 460])("keep a process that needs %i MiB within its limit during a burst", (liveMib) => {
    expect(run(liveMib, 300).peakMib).toBeLessThan(LIMIT_MIB);
  });

  it("keep a small process within its limit if it grows by 80 MiB in 50 ms", () => {
    for (const liveMib of [30, 110, 190, 270]) expect(run(liveMib, 1_600).peakMib).toBeLessThan(LIMIT_MIB * 0.7 + 80);
  });

  it("cost a process with much room only one check a second", () => {
    const residentBytes = vi.fn(() => 100 * MIB);
    const stop = collectUnderPressure(4_096 * MIB, residentBytes);
    vi.advanceTimersByTime(10_000);
    stop();
    expect(residentBytes).toHaveBeenCalledTimes(10);
  });

  it("do not happen while there is room", () => {
    expect(run(200, 10).collections).toBe(0);
  });

  it("do not happen while a nearly full process does not grow", () => {
    expect(run(480, 0).collections).toBe(0);
  });
});
