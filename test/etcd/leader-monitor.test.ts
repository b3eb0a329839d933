import { expect, it, onTestFinished, vi } from "vitest";
import { LeaderMonitor } from "../../src/etcd/leader-monitor.ts";

it("a member has the time of a whole election after its replay, however long that took", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let replaying = true;
  const member = { hasLeader: false, host: { replaying: () => replaying }, health: () => ({ ready: false }) };
  const monitor = new LeaderMonitor(member, () => 1_000);
  vi.advanceTimersByTime(60_000);
  replaying = false;
  vi.advanceTimersByTime(1_000);
  expect(monitor.isStarting).toBe(true);
  vi.advanceTimersByTime(100);
  expect(monitor.isCutOff).toBe(true);
});
