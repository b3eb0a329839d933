import { expect, it } from "vitest";
import { answerInSlices } from "../../../src/server/service/answer-in-slices.ts";
import { Job } from "../../../src/net/scheduler/job.ts";
import { TaskQueue } from "../../../src/net/scheduler/task-queue.ts";
import { getQuery } from "../../../src/store/queries.ts";
import { encodeCommand, NO_RETRY } from "../../../src/store/commands.ts";
import { StoreState } from "../../../src/store/store-state.ts";

it("many reads that arrive together yield the event loop, and are answered in order", async () => {
  const taskQueue = new TaskQueue("client");
  const state = new StoreState();
  const answered: number[] = [];
  const done = Promise.withResolvers<void>();
  for (let read = 0; read < 100; read++) {
    answerInSlices(new Job(taskQueue), { state, logTimeMs: 0 }, getQuery(Buffer.from("a")), () => {
      for (const untilMs = performance.now() + 1; performance.now() < untilMs;);
      if (answered.push(read) === 100) done.resolve();
    });
  }
  expect(answered.length).toBeLessThan(20);
  let turns = 0;
  const others = setInterval(() => (turns += 1), 0);
  await done.promise;
  clearInterval(others);
  expect(turns).toBeGreaterThan(3);
  expect(answered).toEqual(Array.from({ length: 100 }, (_, read) => read));
});

it.each([
  [{ type: "lease", id: 7n, keys: false }, { lease: { remainingMs: 40_000 } }],
  [{ type: "leases" }, { leases: [{ remainingMs: 40_000 }] }],
] as const)("a lease's remaining time follows the member's log time, not the state's: %o", async (query, expected) => {
  const state = new StoreState();
  state.apply(1, encodeCommand({ type: "grantLease", id: 7n, ttlMs: 60_000, nonce: 1, retry: NO_RETRY }));
  const job = new Job(new TaskQueue("client"));
  const answer = await new Promise((done) => answerInSlices(job, { state, logTimeMs: 20_000 }, query, done));
  expect(answer).toMatchObject(expected);
});
