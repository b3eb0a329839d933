import { expect, test } from "vitest";
import { LIMITS } from "../../../src/base/limits.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { Job } from "../../../src/net/scheduler/job.ts";
import { TaskQueue } from "../../../src/net/scheduler/task-queue.ts";
import { scheduler, UNAUTHENTICATED } from "../../../src/net/scheduler/scheduler.ts";
import type { Steps } from "../../../src/store/steps.ts";

const MAX_RUNNING_READS = LIMITS.runningReads.value;
const MAX_WAITING_READS = LIMITS.waitingReads.value;
const EXPENSIVE = 40;

/** Reads that take a tenth of a millisecond for each step. */
class Reads {
  /** The flows of the reads, in the order of their ends. */
  readonly ended: string[] = [];
  steps = 0;
  mostRunning = 0;
  #running = 0;

  run(taskQueue: TaskQueue | Job, steps = EXPENSIVE): Promise<string> {
    const job = taskQueue instanceof Job ? taskQueue : new Job(taskQueue);
    return new Promise((resolve) =>
      job.read(
        () => this.#work(steps),
        (outcome) => {
          this.ended.push(job.taskQueue.flow);
          resolve(outcome instanceof SynodError ? outcome.code : outcome);
        },
      ),
    );
  }

  *#work(steps: number): Steps<string> {
    for (let step = 1; step < steps; step++) {
      if (step === 5) this.mostRunning = Math.max(this.mostRunning, ++this.#running);
      this.steps += 1;
      scheduler.anticipate(0.1);
      yield;
    }
    if (steps > 5) this.#running -= 1;
    return "done";
  }
}

const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));

test.each([
  ["many flows", (index: number) => `flow ${index}`, MAX_RUNNING_READS],
  ["one flow", () => "a", MAX_RUNNING_READS - 1],
  ["unauthenticated clients", () => UNAUTHENTICATED, 1],
])("few expensive reads of %s run at once, and all are answered", async (_, flowOf, most) => {
  const reads = new Reads();
  const outcomes = await Promise.all(times(200, (index) => reads.run(new TaskQueue(flowOf(index)))));
  expect(new Set(outcomes)).toEqual(new Set(["done"]));
  expect(reads.mostRunning).toBe(most);
});

test("a read does not wait for the queue of another connection, and a cheap one not for its own", async () => {
  const reads = new Reads();
  const taskQueues = times(3, () => new TaskQueue("a"));
  const flood = taskQueues.flatMap((taskQueue) => times(100, () => reads.run(taskQueue)));
  await flood[0];
  await reads.run(new TaskQueue("a"));
  await reads.run(taskQueues[0] as TaskQueue, 2);
  expect(reads.ended.length).toBeLessThan(30);
  await Promise.all(flood);
});

test("the queue is bounded, but has room for other connections; the reads of a closed one are dropped", async () => {
  const reads = new Reads();
  const connection = { destroyed: false };
  const taskQueue = new TaskQueue("a", connection);
  const holders = times(2, () => new Job(taskQueue));
  for (const job of holders) job.keepSeat();
  await Promise.all(holders.map((job) => reads.run(job)));
  const waiting = times(MAX_WAITING_READS, () => reads.run(taskQueue));
  expect(await reads.run(taskQueue)).toBe("SYNOD_ERR_BUSY");
  expect(await reads.run(new TaskQueue("a"))).toBe("done");
  const { steps } = reads;
  connection.destroyed = true;
  for (const job of holders) job.end();
  expect(new Set(await Promise.all(waiting))).toEqual(new Set(["SYNOD_ERR_BUSY"]));
  expect(reads.steps).toBe(steps);
});

test("a job that ends leaves the queue without waiting for a seat", async () => {
  const reads = new Reads();
  const taskQueue = new TaskQueue(UNAUTHENTICATED);
  const [seated, cancelled] = [new Job(taskQueue), new Job(taskQueue)];
  await seated.takeSeat();
  const [dropped, next] = [reads.run(cancelled), reads.run(taskQueue)];
  await taskQueue.call(() => cancelled.end());
  expect(await dropped).toBe("SYNOD_ERR_BUSY");
  seated.end();
  expect(await next).toBe("done");
});
