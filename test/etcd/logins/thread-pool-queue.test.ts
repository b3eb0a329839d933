import { expect, test } from "vitest";
import { Job } from "../../../src/net/scheduler/job.ts";
import { TaskQueue } from "../../../src/net/scheduler/task-queue.ts";
import { ThreadPoolQueue } from "../../../src/etcd/users/thread-pool-queue.ts";

test("a cancelled login gives up its place at once, but running work keeps its seat", async () => {
  const queue = new ThreadPoolQueue(1, "waitingPasswords");
  const job = new Job(new TaskQueue("a"));
  const call = new AbortController();
  const slow = Promise.withResolvers<void>();
  const ran: unknown[] = [];
  const first = queue.run({ job, signal: call.signal }, () => slow.promise.then(() => ran.push("first")));
  const cancelled = queue.run({ job, signal: call.signal }, async () => ran.push("cancelled"));
  await job.taskQueue.call(() => call.abort(new Error("gone")));
  await expect(cancelled).rejects.toThrow("gone");
  const next = queue.run({ job, signal: new AbortController().signal }, async () => ran.push("next"));
  await job.taskQueue.call(() => slow.resolve());
  await Promise.all([first, next]);
  expect(ran).toEqual(["first", "next"]);
});
