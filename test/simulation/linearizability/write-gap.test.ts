import { describe, expect, test } from "vitest";
import { longestGap } from "../../../src/simulation/linearizability/write-gap.ts";

const ms = (...times: readonly number[]): number[] => times.map((time) => time * 1e6);
const gap = (acknowledged: readonly number[], from: number, to: number): number =>
  longestGap(acknowledged, from * 1e6, to * 1e6).lengthMs;

describe("the longest pause of acknowledged writes", () => {
  test("is the longest time between two acknowledgements, in any order", () => {
    expect(gap(ms(10, 60, 20, 30), 5, 65)).toBe(30);
  });

  test("starts at the last acknowledgement before the fault", () => {
    expect(gap(ms(10, 50), 40, 55)).toBe(40);
  });

  test("lasts until the end if writes never resume", () => {
    expect(gap(ms(10, 20), 15, 100)).toBe(80);
  });

  test("is the whole time if there was no acknowledgement", () => {
    expect(gap([], 15, 100)).toBe(85);
  });

  test("ignores pauses that ended before", () => {
    expect(gap(ms(0, 500, 505, 510), 502, 512)).toBe(5);
  });

  test("reports when writes resumed", () => {
    expect(longestGap(ms(10, 60, 20), 5 * 1e6, 65 * 1e6)).toEqual({ lengthMs: 40, endNs: 60e6 });
  });

  test("ignores later acknowledgements", () => {
    expect(gap(ms(10, 20, 30, 900), 15, 35)).toBe(10);
  });
});
