import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { systemClock } from "../../src/clock/clock.ts";

const DAY_MS = 24 * 3_600_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it("waits longer than a Node.js timer can", async () => {
  const ended = vi.fn<() => void>();
  const cancelled = vi.fn<() => void>();
  systemClock.schedule(60 * DAY_MS, ended);
  const cancel = systemClock.schedule(60 * DAY_MS, cancelled);
  await vi.advanceTimersByTimeAsync(60 * DAY_MS - 1);
  expect(ended).not.toHaveBeenCalled();
  cancel();
  await vi.advanceTimersByTimeAsync(1);
  expect(ended).toHaveBeenCalledOnce();
  expect(cancelled).not.toHaveBeenCalled();
});
