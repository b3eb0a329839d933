import { mock } from "node:test";
import { expect, it, onTestFinished, vi } from "vitest";
import { copy } from "../../../src/replica/state/plain-data.ts";

it.for<[string, () => unknown]>([
  ["Vitest's fake timers", () => vi.useFakeTimers({ now: 7 })],
  ["Vitest's system time", () => vi.setSystemTime(7)],
  ["the mock timers of node:test", () => mock.timers.enable({ apis: ["Date"], now: 7 })],
])("a Date is plain data under %s", ([, fake]) => {
  onTestFinished(() => void (vi.useRealTimers(), mock.timers.reset()));
  fake();
  expect(copy(new Date(), []).getTime()).toBe(7);
});
