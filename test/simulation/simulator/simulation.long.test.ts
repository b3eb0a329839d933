import { describe, expect, it } from "vitest";
import { search } from "../../../src/simulation/simulator/command/search.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { simulateStore, type SimulationReport } from "../../../src/simulation/simulator/simulation.ts";

async function trace(seed: number, skipIdleTicks = true): Promise<{ report: SimulationReport; lines: string[] }> {
  const lines: string[] = [];
  const report = await simulateStore({ seed, drainPromises, skipIdleTicks, log: (line) => lines.push(line) });
  return { report, lines };
}

describe("a simulated cluster", () => {
  it.each([11, 4])("repeats the same run from the same seed (%i)", async (seed) => {
    const [first, again] = [await trace(seed), await trace(seed)];
    expect(again.lines).toEqual(first.lines);
    expect(again.report).toEqual(first.report);
  });

  // None of these seeds has `ownTimers`, with which a member skips its ticks itself.
  it.each([11, 107, 108, 109, 112, 113, 114])(
    "gives the same run in fewer events if it skips ticks without effect (%i)",
    async (seed) => {
      const [all, fewer] = [await trace(seed, false), await trace(seed)];
      expect(fewer.lines).toEqual(all.lines);
      expect(fewer.report.fingerprint).toBe(all.report.fingerprint);
      expect(fewer.report.messages).toBe(all.report.messages);
      expect(fewer.report.events).toBeLessThan(all.report.events * 0.9);
    },
  );

  it("gives the same run in a worker thread", async () => {
    const { tally, failure } = await search({
      from: 11,
      seeds: 1,
      untilMs: Infinity,
      jobs: 1,
      overrides: {},
      nowMs: () => 0,
    });
    expect(failure).toBeNull();
    expect(tally.fingerprint).toBe((await trace(11)).report.fingerprint);
  });

  it("gives another run from another seed", async () => {
    expect((await trace(11)).report.fingerprint).not.toBe((await trace(12)).report.fingerprint);
  });
});
