import { describe, expect, it } from "vitest";
import { HealthChecker, type Observation } from "../../../src/simulation/simulator/liveness/health-checker.ts";
import type { Probe } from "../../../src/simulation/simulator/liveness/probes.ts";
import { mustServe, ProgressChecker } from "../../../src/simulation/simulator/liveness/progress-checker.ts";
import type { StoreComputer } from "../../../src/simulation/simulator/store-program.ts";

const computer = (number: number): StoreComputer => ({ number, isCorrupt: false }) as StoreComputer;

describe("the voters that must serve", () => {
  it.each([
    ["all of a whole cluster", [], [], [1, 2, 3]],
    ["not one that is not live", [3], [], [1, 2]],
    ["nobody without a quorum", [3], ["12"], []],
    ["only the one that reaches every possible leader", [], ["13"], [2]],
  ])("are %s", (_, broken: number[], cut: string[], expected) => {
    const serving = mustServe({
      voters: [1, 2, 3].map(computer),
      isLive: ({ number }) => !broken.includes(number),
      connects: (a, b) => !cut.includes([a.number, b.number].sort().join("")),
    });
    expect(serving.map(({ number }) => number)).toEqual(expected);
  });
});

describe("the checker of progress", () => {
  function checkAt(nowMs: number, outcome: Probe["outcome"]): void {
    const checker = new ProgressChecker(1_000);
    checker.expect([{ computer: computer(2), kind: "read", begunMs: 0, outcome }]);
    checker.check(nowMs);
  }

  it("accepts a request that has succeeded or still has time", () => {
    expect(() => [checkAt(5_000, "ok"), checkAt(1_000, null)]).not.toThrow();
  });

  it("rejects a request that is late or has failed", () => {
    expect(() => checkAt(1_001, null)).toThrow("a read at member 2 got no answer within 1000 ms");
    expect(() => checkAt(0, "SYNOD_ERR_BUSY")).toThrow("failed with SYNOD_ERR_BUSY");
  });
});

describe("the checker of health", () => {
  const READY: Observation = { problem: null, hungMs: 0, unservedMs: 0, servingMs: 0 };

  it.each([
    [{ hungMs: 10_000 }, "is ready although its disk has hung"],
    [{ problem: "no leader is known", servingMs: 10_000 }, "is not ready: no leader is known"],
  ])("rejects %j", (seen, message) => {
    expect(() => new HealthChecker(1_000).check(1, 0, { ...READY, ...seen })).toThrow(message);
  });

  it("gives a member that has just become ready the time of one request to prove it", () => {
    const checker = new HealthChecker(1_000);
    for (const member of [1, 2]) checker.check(member, 0, { ...READY, unservedMs: 10_000 });
    checker.check(1, 1_500, READY);
    expect(() => checker.check(2, 1_500, { ...READY, unservedMs: 11_500 })).toThrow("member 2 was ready although");
  });
});
