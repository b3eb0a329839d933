import { beforeEach, describe, expect, it } from "vitest";
import { WorkQueue } from "../../../src/controller/kube/work-queue.ts";
import { ManualClock } from "../../support/manual-clock.ts";

interface Job {
  readonly key: string;
  readonly end: (againMs?: number | null) => void;
  readonly fail: () => void;
}

describe("the work queue", () => {
  let clock: ManualClock;
  let jobs: Job[];
  let errors: string[];
  let queue: WorkQueue;

  beforeEach(() => {
    clock = new ManualClock();
    [jobs, errors] = [[], []];
    queue = new WorkQueue({
      clock,
      concurrency: 2,
      perNamespace: 2,
      onError: (key) => errors.push(key),
      work: (key) =>
        new Promise((resolve, reject) => {
          jobs.push({ key, end: (againMs = null) => resolve(againMs), fail: () => reject(new Error("failed")) });
        }),
    });
    queue.start();
  });

  const keys = (): string[] => jobs.map(({ key }) => key);
  const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

  it("processes a key once, however often it is added, and at most two keys at a time", () => {
    for (const key of ["a", "b", "c", "d", "c", "d"]) queue.add(key);
    expect(keys()).toEqual(["a", "b"]);
    expect(queue.depth).toBe(2);
  });

  it("continues with waiting keys", async () => {
    for (const key of ["a", "b", "c"]) queue.add(key);
    jobs[0]?.end();
    await settled();
    expect(keys()).toEqual(["a", "b", "c"]);
  });

  it("repeats a key that was added while it was being processed, but never processes it twice at a time", async () => {
    queue.add("a");
    queue.add("a");
    queue.add("a");
    expect(keys()).toEqual(["a"]);
    jobs[0]?.end();
    await settled();
    expect(keys()).toEqual(["a", "a"]);
    jobs[1]?.end();
    await settled();
    expect(keys()).toEqual(["a", "a"]);
  });

  it("repeats a key after the requested delay, or at once if it is added earlier", async () => {
    queue.add("a");
    jobs[0]?.end(5_000);
    await settled();
    clock.advance(4_999);
    expect(keys()).toEqual(["a"]);
    clock.advance(1);
    expect(keys()).toEqual(["a", "a"]);
    jobs[1]?.end(5_000);
    await settled();
    queue.add("a");
    expect(keys()).toEqual(["a", "a", "a"]);
    jobs[2]?.end();
    await settled();
    clock.advance(60_000);
    expect(keys()).toEqual(["a", "a", "a"]);
  });

  it("retries failures with increasing pauses, which start over after a success", async () => {
    queue.add("a");
    const pauses: (number | null)[] = [];
    for (let attempt = 0; attempt < 10; attempt++) {
      jobs[attempt]?.fail();
      await settled();
      pauses.push(clock.nextMs);
      clock.advance(30_000);
    }
    expect(pauses).toEqual([250, 500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000, 30_000]);
    jobs[10]?.end(1_000);
    await settled();
    clock.advance(1_000);
    jobs[11]?.fail();
    await settled();
    expect(clock.nextMs).toBe(250);
  });

  it("waits for the back-off after a failure even if the key was added in the meantime", async () => {
    queue.add("a");
    queue.add("a");
    jobs[0]?.fail();
    await settled();
    expect(keys()).toEqual(["a"]);
    expect(errors).toEqual(["a"]);
    clock.advance(250);
    expect(keys()).toEqual(["a", "a"]);
  });

  it("delays a key that was added during a failed attempt by at most a second, however often it has failed", async () => {
    queue.add("a");
    for (let attempt = 0; attempt < 10; attempt++) {
      queue.add("a");
      jobs[attempt]?.fail();
      await settled();
      clock.advance(1_000);
      expect(jobs).toHaveLength(attempt + 2);
    }
  });

  it("stops once the keys in progress are done, and forgets the waiting ones", async () => {
    for (const key of ["a", "b", "c"]) queue.add(key);
    let stopped = false;
    const stopping = queue.stop().then(() => {
      stopped = true;
    });
    jobs[0]?.end();
    await settled();
    expect(stopped).toBe(false);
    jobs[1]?.fail();
    await stopping;
    queue.add("d");
    clock.advance(60_000);
    expect(keys()).toEqual(["a", "b"]);
    queue.start();
    queue.add("d");
    expect(keys()).toEqual(["a", "b", "d"]);
  });

  it("keeps workers for other namespaces while the keys of one hang", () => {
    const started: string[] = [];
    const work = (key: string) => new Promise<null>(() => started.push(key));
    queue = new WorkQueue({ clock, concurrency: 3, perNamespace: 2, work, onError() {} });
    queue.start();
    for (const key of ["evil/a", "evil/b", "evil/c", "prod/a", "shop/a"]) queue.add(key);
    expect(started).toEqual(["evil/a", "evil/b", "prod/a"]);
  });
});
