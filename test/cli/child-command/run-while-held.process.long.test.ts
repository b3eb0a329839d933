import { setImmediate, setTimeout } from "node:timers/promises";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { Job } from "../../../src/cli/child-command/job.ts";
import { type HeldLock, runWhileHeld } from "../../../src/cli/child-command/run-while-held.ts";
import { isAlive, Scratch } from "../../harness/program.ts";
import { eventually } from "../../server/http/fixture.ts";

const scratch = new Scratch();
afterEach(() => scratch.clean());

/** A lock that is lost when the test says so. */
class FakeLock implements HeldLock {
  readonly key = "backup/ab";
  readonly token = 7;
  graceMs = 600_000;
  renew = (): void => {};
  readonly #lost = new AbortController();

  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  async confirm(): Promise<void> {
    this.lost.throwIfAborted();
  }

  onRenewed(listener: () => void): () => void {
    this.renew = listener;
    return () => {};
  }

  lose(graceMs: number): void {
    this.graceMs = graceMs;
    this.#lost.abort();
  }
}

/** Runs a shell script that can write process ids to the file $PIDS. */
function runScript(
  lock: FakeLock,
  script: string,
  failsIfStopped = false,
): { outcome: Promise<number | null>; pids: () => number[] } {
  const file = join(scratch.directory(), "pids");
  const outcome = runWhileHeld(lock, ["/bin/sh", "-c", `PIDS=${file}; ${script}`], {
    waitsForJob: true,
    failsIfStopped,
  });
  return { outcome, pids: () => (existsSync(file) ? readFileSync(file, "utf8").trim().split("\n").map(Number) : []) };
}

describe("a command under a lock", () => {
  it("gets the key and the fencing token, and its exit code is passed on", async () => {
    const script = '[ "$SYNOD_LOCK_KEY $SYNOD_FENCING_TOKEN" = "backup/ab 7" ] && exit 42';
    expect(await runScript(new FakeLock(), script).outcome).toBe(42);
    expect(await runScript(new FakeLock(), "kill -s KILL $$").outcome).toBe(137);
    expect(await runWhileHeld(new FakeLock(), ["/nowhere"])).toBe(127);
  });

  it.runIf(process.platform === "linux")("exits with 128 + N for each signal N that ends it", async () => {
    // The signals 17 to 23 and 28 end no process, and the C library reserves 32 and 33.
    const all = Array.from({ length: 64 }, (_, index) => index + 1);
    const deadly = all.filter((signal) => (signal < 17 || signal > 23) && ![28, 32, 33].includes(signal));
    const codes: number[] = [];
    for (const signal of deadly)
      codes.push(await new Job(["sh", "-c", `ulimit -c 0; kill -${signal} $$`], null).exitCode);
    expect(codes).toEqual(deadly.map((signal) => 128 + signal));
  });

  it("has ended only when its children have, too", async () => {
    const { outcome, pids } = runScript(new FakeLock(), "sleep 60 & echo $! > $PIDS; exit 3");
    expect(await outcome).toBe(3);
    expect(pids().map(isAlive)).toEqual([false]);
  });

  it("exits with 124 if its children still run five minutes after its success", async () => {
    const lock = Object.assign(new FakeLock(), { graceMs: 86_400_000 });
    const { outcome, pids } = runScript(lock, "sleep 600 & echo $! > $PIDS");
    await eventually(() => pids().length > 0, "the command runs");
    vi.useFakeTimers({ toFake: ["performance"] });
    const timer = setInterval(() => vi.advanceTimersByTime(10_000), 20);
    onTestFinished(() => {
      clearInterval(timer);
      vi.useRealTimers();
    });
    const startMs = performance.now();
    expect([await outcome, performance.now() - startMs >= 290_000, pids().map(isAlive)]).toEqual([124, true, [false]]);
  });

  it("is no success if the watchdog has killed its children, although a late renewal has saved the lock", async () => {
    const lock = new FakeLock();
    const { outcome, pids } = runScript(lock, "sleep 600 & echo $$ > $PIDS");
    await eventually(() => pids().length > 0 && !pids().some(isAlive), "the command has exited");
    lock.graceMs = 0;
    lock.renew();
    expect(await outcome).toBeNull();
  });

  it("gets the signals that would end synod", async () => {
    const { outcome, pids } = runScript(
      new FakeLock(),
      "trap 'exit 5' TERM; echo $$ > $PIDS; while :; do sleep 0.05; done",
    );
    await eventually(() => pids().length > 0, "the command runs");
    process.emit("SIGTERM", "SIGTERM");
    expect(await outcome).toBe(5);
  });

  it("counts as stopped if the signal reaches synod a moment after the command has exited of it", async () => {
    const { outcome, pids } = runScript(new FakeLock(), "echo $$ > $PIDS", true);
    await eventually(() => (pids()[0] ?? 0) > 0 && !pids().some(isAlive), "the command has exited");
    await setTimeout(20);
    process.emit("SIGTERM", "SIGTERM");
    expect(await outcome).toBe(143);
  });

  it("is killed with its children before somebody else can take the lock", async () => {
    const lock = new FakeLock();
    const stubborn = "trap '' TERM; while :; do sleep 0.05; done";
    const { outcome, pids } = runScript(lock, `(${stubborn}) & echo $! > $PIDS; echo $$ >> $PIDS; ${stubborn}`);
    await eventually(() => pids().length === 2, "both processes run");
    // The clock stops just before the grace ends. The watchdog waits for minutes, so it cannot step in.
    vi.useFakeTimers({ toFake: ["performance"] });
    onTestFinished(() => void vi.useRealTimers());
    lock.lose(1_500);
    await setImmediate();
    vi.advanceTimersByTime(1_400);
    expect(await outcome).toBeNull();
    expect(pids().map(isAlive)).toEqual([false, false]);
  });

  it("is killed at once if somebody else may hold the lock already", async () => {
    const lock = new FakeLock();
    const { outcome, pids } = runScript(lock, "trap 'sleep 60' TERM; echo $$ > $PIDS; while :; do sleep 0.05; done");
    await eventually(() => pids().length > 0, "the command runs");
    lock.lose(0);
    expect(await outcome).toBeNull();
    expect(pids().map(isAlive)).toEqual([false]);
  });
});
