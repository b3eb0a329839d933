import { afterEach, beforeEach, expect, it, vi, describe } from "vitest";
import { systemClock } from "../../../src/base/system/system-clock.ts";

// The clock ignores fake timers. These mocks lead it back to them.
vi.mock("node:perf_hooks", () => ({ performance: { now: () => performance.now() } }));
vi.mock("node:timers", () => import("../../support/global-timers.ts"));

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

describe("the machine's clock", () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  it("defers a task until everything that is already waiting has run", async () => {
    const order: string[] = [];
    systemClock.defer(() => void order.push("deferred"));
    void Promise.resolve().then(() => order.push("promised"));
    order.push("at once");
    await Promise.resolve();
    expect(order).toEqual(["at once", "promised"]);
    vi.runAllTimers();
    expect(order).toEqual(["at once", "promised", "deferred"]);
  });

  it("repeats a task until it is cancelled", () => {
    const task = vi.fn<() => void>();
    const stop = systemClock.every(10, task);
    vi.advanceTimersByTime(9);
    expect(task).toHaveBeenCalledTimes(0);
    vi.advanceTimersByTime(21);
    expect(task).toHaveBeenCalledTimes(3);
    stop();
    vi.advanceTimersByTime(100);
    expect(task).toHaveBeenCalledTimes(3);
  });

  it("is not affected by changes of the wall clock", () => {
    const nowMs = systemClock.nowMs();
    vi.setSystemTime(Date.now() - 3_600_000);
    expect(systemClock.nowMs()).toBe(nowMs);
    vi.advanceTimersByTime(5);
    expect(systemClock.nowMs()).toBe(nowMs + 5);
  });

  it("draws random numbers in [0, 1)", () => {
    const drawn = Array.from({ length: 1_000 }, () => systemClock.random());
    expect(drawn.every((chance) => chance >= 0 && chance < 1)).toBe(true);
    expect(new Set(drawn).size).toBeGreaterThan(990);
  });
});
