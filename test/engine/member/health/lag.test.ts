import { expect, it } from "vitest";
import { Lag } from "../../../../src/engine/member/health/lag.ts";

it("the lag is unknown until the first target is reached, also after a reset", () => {
  const lag = new Lag();
  lag.update(0, 2, 0);
  lag.update(1, 2, 10);
  expect(lag.ms(10)).toBe(Infinity);
  lag.update(2, 2, 20);
  expect(lag.ms(99_000)).toBe(0);
  lag.reset();
  expect(lag.ms(99_000)).toBe(Infinity);
});

it("a member that is always thousands of slots behind, but only for a moment, has a short lag", () => {
  const lag = new Lag();
  for (let step = 0; step <= 100; step++) lag.update(step * 5_000, (step + 1) * 5_000, step * 100);
  expect(lag.ms(10_000)).toBe(100);
});

it("a member that lacks one slot for long has a long lag, until it reaches a target quickly", () => {
  const lag = new Lag();
  lag.update(1, 1, 0);
  lag.update(1, 2, 1_000);
  expect(lag.ms(9_000)).toBe(8_000);
  lag.update(2, 3, 9_000);
  expect(lag.ms(9_000)).toBe(8_000);
  lag.update(3, 4, 9_050);
  expect(lag.ms(9_050)).toBe(50);
});
