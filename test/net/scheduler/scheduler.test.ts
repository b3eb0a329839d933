import { expect, test } from "vitest";
import { type ScheduledQueue, Scheduler, UNAUTHENTICATED } from "../../../src/net/scheduler/scheduler.ts";

const STEP_MS = 0.1;

/** A scheduler on a clock that only its tasks advance. */
class Loop {
  nowMs = 0;
  longestTurnMs = 0;
  restMs = 0;
  readonly #deferred: (() => void)[] = [];
  #timer: { readonly atMs: number; readonly task: () => void } | null = null;
  readonly scheduler = new Scheduler({
    nowMs: () => this.nowMs,
    defer: (task) => void this.#deferred.push(task),
    schedule: (ms, task) => void (this.#timer = { atMs: this.nowMs + ms, task }),
    restMs: () => this.restMs,
  });

  /** A connection that always has work. */
  busy(flow: string, isHeavy = false): { usedMs: number } {
    const [queue, meter] = [queueOf(flow), { usedMs: 0 }];
    const step = (): void => {
      this.nowMs += STEP_MS;
      meter.usedMs += STEP_MS;
      if (isHeavy) this.scheduler.markAsHeavy(queue);
      this.scheduler.defer(queue, step);
    };
    this.scheduler.defer(queue, step);
    return meter;
  }

  turn(): void {
    const timer = this.#timer;
    if (timer !== null && (this.#deferred.length === 0 || timer.atMs <= this.nowMs)) {
      [this.nowMs, this.#timer] = [Math.max(this.nowMs, timer.atMs), null];
      timer.task();
    }
    const startMs = this.nowMs;
    for (const task of this.#deferred.splice(0)) task();
    this.longestTurnMs = Math.max(this.longestTurnMs, this.nowMs - startMs);
  }

  runUntil(ms: number): void {
    while (this.nowMs < ms) this.turn();
  }
}

const queueOf = (flow: string): ScheduledQueue => ({ flow, tasks: [], usedMs: 0, queuedIn: null, heavySlices: 0 });
const times = <T>(length: number, make: () => T): T[] => Array.from({ length }, make);

test("a single client gets all the time, in short turns", () => {
  const loop = new Loop();
  const client = loop.busy("a");
  loop.runUntil(1_000);
  expect(client.usedMs).toBe(loop.nowMs);
  expect(loop.longestTurnMs).toBeLessThan(4);
});

test("more connections give a flow no more time, and make no turn longer", () => {
  const loop = new Loop();
  const crowd = times(100, () => loop.busy("a"));
  const single = loop.busy("b");
  loop.runUntil(2_000);
  expect(single.usedMs / loop.nowMs).toBeCloseTo(0.5, 2);
  for (const { usedMs } of crowd) expect(Math.abs(usedMs - 10)).toBeLessThan(1);
  expect(loop.longestTurnMs).toBeLessThan(4);
});

test("unauthenticated clients share a small part", () => {
  const loop = new Loop();
  times(100, () => loop.busy(UNAUTHENTICATED));
  const known = loop.busy("a");
  loop.runUntil(1_000);
  expect(known.usedMs / loop.nowMs).toBeCloseTo(8 / 9, 1);
});

test.each(["a", "b"])("a quiet connection of flow %s is served at once beside 1,000 busy ones of flow a", (flow) => {
  const loop = new Loop();
  times(1_000, () => loop.busy("a"));
  loop.runUntil(1_000);
  const quiet = queueOf(flow);
  for (let request = 0; request < 20; request++) {
    let isServed = false;
    loop.scheduler.defer(quiet, () => (isServed = true));
    loop.turn();
    expect(isServed).toBe(true);
    loop.runUntil(loop.nowMs + 50);
  }
});

test("an endless row of new connections does not starve an old one", () => {
  const loop = new Loop();
  const old = loop.busy("a");
  const arrive = (): void =>
    loop.scheduler.defer(queueOf("a"), () => {
      loop.nowMs += 0.5;
      arrive();
    });
  times(3, arrive);
  loop.runUntil(1_000);
  expect(old.usedMs).toBeGreaterThan(100);
});

test("work runs directly only while nothing is queued and the turn has time left", () => {
  const { scheduler } = new Loop();
  expect(scheduler.hasTime()).toBe(true);
  scheduler.anticipate(10);
  expect(scheduler.hasTime()).toBe(false);
  const other = new Loop();
  other.busy("a");
  expect(other.scheduler.hasTime()).toBe(false);
});

test("heavy queues rest as long as the throttle says, and still share their time fairly", () => {
  const loop = new Loop();
  loop.restMs = 24;
  const crowd = times(10, () => loop.busy("a", true));
  const singles = [..."bcdefghij"].map((flow) => loop.busy(flow, true));
  loop.runUntil(9_000);
  const totalMs = [...crowd, ...singles].reduce((sum, { usedMs }) => sum + usedMs, 0);
  expect(totalMs / loop.nowMs).toBeCloseTo(1 / 9, 1);
  for (const { usedMs } of singles) expect((usedMs / totalMs) * 10).toBeCloseTo(1, 1);
  for (const { usedMs } of crowd) expect(Math.abs((usedMs / totalMs) * 100 - 1)).toBeLessThan(0.2);
});

test("other queues get the time while heavy ones rest", () => {
  const loop = new Loop();
  loop.restMs = 24;
  const [heavy, light] = [loop.busy("a", true), loop.busy("a")];
  loop.runUntil(1_000);
  expect(heavy.usedMs + light.usedMs).toBeCloseTo(loop.nowMs);
  expect(heavy.usedMs).toBeGreaterThan(30);
  expect(heavy.usedMs).toBeLessThan(120);
});
