import { describe, expect, it } from "vitest";
import { search } from "../../../src/simulation/simulator/command/search.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { simulateStore, type SimulationReport } from "../../../src/simulation/simulator/simulation.ts";

async function trace(seed: number): Promise<{ report: SimulationReport; lines: string[] }> {
  const lines: string[] = [];
  const report = await simulateStore({ seed, drainPromises, log: (line) => lines.push(line) });
  return { report, lines };
}

describe("a simulated cluster", () => {
  it.each([11, 4])("repeats the same run from the same seed (%i)", async (seed) => {
    const [first, again] = [await trace(seed), await trace(seed)];
    expect(again.lines).toEqual(first.lines);
    expect(again.report).toEqual(first.report);
  });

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
