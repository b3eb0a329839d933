import { expect, it } from "vitest";
import { answerInTurns } from "../../../src/server/service/answer-in-turns.ts";
import { Job } from "../../../src/net/scheduler/job.ts";
import { Lane } from "../../../src/net/scheduler/lane.ts";
import { getQuery } from "../../../src/store/queries.ts";
import { StoreState } from "../../../src/store/store-state.ts";

it("many reads that arrive together yield the event loop, and are answered in order", async () => {
  const lane = new Lane("client");
  const state = new StoreState();
  const answered: number[] = [];
  const done = Promise.withResolvers<void>();
  for (let read = 0; read < 100; read++) {
    answerInTurns(
      new Job(lane),
      () => state,
      getQuery(Buffer.from("a")),
      () => {
        for (const untilMs = performance.now() + 1; performance.now() < untilMs;);
        if (answered.push(read) === 100) done.resolve();
      },
    );
  }
  expect(answered.length).toBeLessThan(20);
  let turns = 0;
  const others = setInterval(() => (turns += 1), 0);
  await done.promise;
  clearInterval(others);
  expect(turns).toBeGreaterThan(3);
  expect(answered).toEqual(Array.from({ length: 100 }, (_, read) => read));
});
