import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { reloadFiles } from "../../../src/base/system/file-reloader.ts";

vi.mock("node:timers", () => import("../../support/global-timers.ts"));

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it("reports a problem once while it lasts, and keeps reloading", async () => {
  const outcomes = ["gone", "gone", "corrupt", "corrupt", "good", "corrupt"];
  const problems: string[] = [];
  const reload = async (): Promise<void> => {
    const outcome = outcomes.shift();
    if (outcome !== "good") throw new Error(outcome);
  };
  reloadFiles(reload, ({ message }) => problems.push(message));
  await vi.advanceTimersByTimeAsync(6_000);
  expect(problems).toEqual(["gone", "corrupt", "corrupt"]);
});

it("never reloads twice at once, and stops", async () => {
  const reading = Promise.withResolvers<void>();
  const reload = vi.fn(() => reading.promise);
  const stop = reloadFiles(reload, () => {});
  await vi.advanceTimersByTimeAsync(3_000);
  expect(reload).toHaveBeenCalledTimes(1);
  reading.resolve();
  await vi.advanceTimersByTimeAsync(1_000);
  stop();
  await vi.advanceTimersByTimeAsync(3_000);
  expect(reload).toHaveBeenCalledTimes(2);
});
