import { expect, test } from "vitest";
import { MAX_REST_MS, Throttle } from "../../../src/net/scheduler/throttle.ts";

const QUEUED_MS = 3;

/** A member that always has heavy work. */
class BusyMember {
  nowMs = 0;
  #waitedMs = 0;
  readonly throttle = new Throttle({ nowMs: () => this.nowMs, waitedMs: () => this.#waitedMs });

  constructor(hasWrites: boolean) {
    this.throttle.protect(() => (hasWrites ? Math.floor(this.nowMs / 50) : 7));
    // An idle store in the same thread must not hide those writes.
    this.throttle.protect(() => 3);
  }

  /** Returns the share of the time that it did not rest. It waits for a CPU during `waiting` of each slice. */
  work(ms: number, waiting: number): number {
    const startMs = this.nowMs;
    let workedMs = 0;
    while (this.nowMs < startMs + ms) {
      workedMs += QUEUED_MS;
      this.nowMs += QUEUED_MS;
      this.#waitedMs += QUEUED_MS * waiting;
      this.nowMs += this.throttle.restMs();
    }
    return workedMs / (this.nowMs - startMs);
  }
}

test("a member that gets the CPU that it wants never rests", () => {
  expect(new BusyMember(true).work(10_000, 0.04)).toBe(1);
});

test("a member never rests while nobody writes", () => {
  expect(new BusyMember(false).work(10_000, 0.8)).toBe(1);
});

test("the longer a member waits for a CPU, the more it rests, but it never stops", () => {
  expect(new BusyMember(true).work(10_000, 0.1)).toBeCloseTo(0.5, 1);
  expect(new BusyMember(true).work(10_000, 0.9)).toBeCloseTo(QUEUED_MS / (QUEUED_MS + MAX_REST_MS), 1);
});

test("a member has its full speed again within a second after a shortage", () => {
  const member = new BusyMember(true);
  member.work(60_000, 0.9);
  member.work(1_000, 0);
  expect(member.work(1_000, 0)).toBe(1);
});

test("a short read after a break does not rest, whatever happened during the break", () => {
  const member = new BusyMember(true);
  member.work(1_000, 0.9);
  member.nowMs += 5_000;
  expect(member.work(30, 0.5)).toBe(1);
});
