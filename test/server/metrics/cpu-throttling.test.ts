import { describe, expect, it } from "vitest";
import { type CpuPeriods, CpuThrottling, periodsIn } from "../../../src/server/metrics/cpu-throttling.ts";

const VERSION_2 = `usage_usec 4870511
nr_periods 812
nr_throttled 203
throttled_usec 19233671
nr_bursts 0
`;

async function shareAfter(samples: readonly (CpuPeriods | null)[]): Promise<number> {
  const waiting = [...samples];
  const throttling = new CpuThrottling(async () => waiting.shift() ?? null);
  for (const _ of samples) await throttling.sample();
  return throttling.share;
}

describe("CPU throttling", () => {
  it("is read from the statistics of the control group", () => {
    expect(periodsIn(VERSION_2)).toEqual({ all: 812, stopped: 203 });
    expect(periodsIn("usage_usec 4870511\nnr_periods 0\nnr_throttled 0\n")).toBeNull();
    expect(periodsIn("usage_usec 4870511\n")).toBeNull();
  });

  it("is the share of the last minute's periods, and unknown in the first minute", async () => {
    // 100 periods in each of eight samples; all of them are throttled at first, then 40 in each.
    const samples = Array.from({ length: 8 }, (_, index) => ({
      all: 100 * index,
      stopped: index === 0 ? 0 : 60 + 40 * index,
    }));
    expect(await shareAfter(samples.slice(0, 6))).toBe(0);
    expect(await shareAfter(samples)).toBeCloseTo(0.4);
  });

  it("is 0 without a CPU limit, and while the process does nothing", async () => {
    expect(await shareAfter(Array.from({ length: 9 }, () => null))).toBe(0);
    expect(await shareAfter(Array.from({ length: 9 }, () => ({ all: 5, stopped: 5 })))).toBe(0);
  });
});
