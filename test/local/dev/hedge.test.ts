import { expect, it, onTestFinished, vi } from "vitest";
import { hedge } from "../../../src/local/dev/live-page.ts";

it("a write that is stuck at a paused leader does not extend the gap", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let attempts = 0;
  const result = hedge(() => (++attempts < 3 ? new Promise<string>(() => {}) : Promise.resolve("done")), 100);
  await vi.advanceTimersByTimeAsync(1_000);
  expect([await result, attempts]).toEqual(["done", 3]);
});
