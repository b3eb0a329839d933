import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { AwakeTime } from "../../../../src/engine/member/time/awake-time.ts";

const MAX_STEP_MS = 30;

describe("awake time", () => {
  it("equals the elapsed time while the steps are short", () => {
    const awake = new AwakeTime(1_000, MAX_STEP_MS);
    expect([1_010, 1_010, 1_025, 1_055].map((nowMs) => awake.advance(nowMs))).toEqual([10, 10, 25, 55]);
  });

  it("counts a pause of any length as one maximum step", () => {
    const awake = new AwakeTime(0, MAX_STEP_MS);
    awake.advance(10);
    expect(awake.advance(60_000)).toBe(10 + MAX_STEP_MS);
    expect(awake.advance(60_010)).toBe(10 + MAX_STEP_MS + 10);
  });

  it("never decreases, and grows by one maximum step at most, whatever the clock says", async () => {
    await fc.assert(
      fc.property(fc.array(fc.double({ min: -1e9, max: 1e9, noNaN: true })), (times) => {
        const awake = new AwakeTime(0, MAX_STEP_MS);
        let last = 0;
        for (const nowMs of times) {
          const next = awake.advance(nowMs);
          expect(next).toBeGreaterThanOrEqual(last);
          expect(next).toBeLessThanOrEqual(last + MAX_STEP_MS);
          last = next;
        }
      }),
    );
  });
});
