// A tick that is due runs, or a warning says why not, whatever happens to the schedule and the clocks.
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { start } from "../start.ts";

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const YEAR = 365 * DAY;
const MIDNIGHT = Date.UTC(2026, 5, 1);
const KEY = "job.last-tick~synod";

type Result = "runs" | "warns" | "is done";
/** A call that is made `time` after MIDNIGHT. With "at", it passes that time as `at`. */
type Call = readonly [time: number, everyMs: number, style: "at" | "now"];

async function startJob() {
  const { client, warnings } = await start();
  onTestFinished(() => void vi.useRealTimers());
  const call = async ([time, everyMs, style]: Call): Promise<Result> => {
    vi.setSystemTime(MIDNIGHT + time);
    const before = warnings.length;
    const options = { everyMs, ttlMs: HOUR, ...(style === "at" && { at: new Date() }) };
    if (await client.oncePerTick("job", () => {}, options)) return "runs";
    return warnings.slice(before).some(({ code }) => code === "SYNOD_ERR_TICK_SKIPPED") ? "warns" : "is done";
  };
  /** Makes each call twice, as two replicas do. The second one must never run. */
  const play = async (calls: readonly Call[]): Promise<Result[]> => {
    const results: Result[] = [];
    for (const each of calls) {
      results.push(await call(each));
      expect(await call(each)).not.toBe("runs");
    }
    return results;
  };
  return { client, play };
}

describe("after a change of the schedule", () => {
  const PERIODS = [MINUTE, 15 * MINUTE, HOUR, DAY, 7 * DAY];
  const STYLES = ["at", "now"] as const;

  it.for(STYLES.flatMap((from) => STYLES.map((to) => [from, to] as const)))(
    "to another period, from %s to %s, each tick runs",
    async ([from, to]) => {
      const { client, play } = await startJob();
      for (const old of PERIODS)
        for (const next of PERIODS.filter((each) => each !== old)) {
          await client.delete(KEY);
          const first = Math.min(old, next);
          const results = await play([
            [-old, old, from],
            [0, old, from],
            [first, next, to],
            [first + next, next, to],
          ]);
          expect(results, `${old} to ${next}`).toEqual(["runs", "runs", "runs", "runs"]);
        }
    },
  );

  it.for<[string, Call, Call, Result]>([
    ["hourly to daily", [17 * HOUR, HOUR, "at"], [27 * HOUR, DAY, "at"], "runs"],
    ["hourly to daily, ten minutes later", [0, HOUR, "at"], [10 * MINUTE, DAY, "at"], "runs"],
    ["every ten seconds to daily, ten seconds later", [0, 10_000, "at"], [10_000, DAY, "at"], "runs"],
    ["daily to hourly, ten minutes later", [0, DAY, "at"], [10 * MINUTE, HOUR, "at"], "runs"],
    ["daily, six hours later", [0, DAY, "at"], [6 * HOUR, DAY, "at"], "runs"],
    ["daily, six hours later, and now with at", [0, DAY, "now"], [6 * HOUR, DAY, "at"], "runs"],
    ["daily, six hours earlier", [0, DAY, "now"], [18 * HOUR, DAY, "now"], "runs"],
    ["weekly, a day later", [0, 7 * DAY, "at"], [DAY, 7 * DAY, "at"], "runs"],
    ["hourly, half an hour later", [0, HOUR, "now"], [30 * MINUTE, HOUR, "now"], "runs"],
    // These look like a replica that is late.
    ["daily, six hours later, without at", [0, DAY, "at"], [6 * HOUR, DAY, "now"], "warns"],
    ["hourly, a minute later", [0, HOUR, "at"], [MINUTE, HOUR, "at"], "warns"],
    ["hourly to daily, ten minutes later, without at", [0, HOUR, "now"], [10 * MINUTE, DAY, "now"], "warns"],
    ["hourly to daily, at the same time", [0, HOUR, "at"], [0, DAY, "at"], "is done"],
    ["each minute to daily, from a replica that is late", [0, MINUTE, "now"], [40_000, DAY, "now"], "is done"],
    ["daily to hourly, a few seconds apart", [0, DAY, "now"], [9_000, HOUR, "at"], "is done"],
  ])("%s", async ([, old, [time, everyMs, style], result]) => {
    const { play } = await startJob();
    const results = await play([old, [time, everyMs, style], [time + everyMs, everyMs, style]]);
    expect(results).toEqual(["runs", result, "runs"]);
  });

  it.for(STYLES)("old and new replicas run each of their times once, with %s", async (style) => {
    const { play } = await startJob();
    const hourly = Array.from({ length: 50 }, (_, hour): Call => [hour * HOUR, HOUR, style]);
    const daily = [3, 27].map((hour): Call => [hour * HOUR + 40, DAY, style]);
    const calls = [...hourly, ...daily].sort(([a], [b]) => a - b);
    expect(await play(calls)).toEqual(calls.map((each) => (daily.includes(each) ? "is done" : "runs")));
  });

  it("warns of a late tick that lies between two ticks of the old schedule", async () => {
    const { play } = await startJob();
    const results = await play([0, DAY, 6 * HOUR, 0].map((time) => [time, DAY, "at"]));
    expect(results).toEqual(["runs", "runs", "warns", "is done"]);
  });
});

describe("the record of release 0.1.0, which has no period,", () => {
  it.for<[Call, Result]>([
    [[17 * HOUR, HOUR, "at"], "is done"],
    [[16 * HOUR + 2_000, HOUR, "now"], "is done"],
    [[18 * HOUR, HOUR, "now"], "runs"],
    [[27 * HOUR, DAY, "at"], "runs"],
    [[27 * HOUR, DAY, "now"], "warns"],
  ])("decides the call %j: %s", async ([call, result]) => {
    const { client, play } = await startJob();
    const at = MIDNIGHT + 17 * HOUR;
    const record = { at, attempt: 1, outcome: "success", savedAt: at, by: "old[1]", begun: [[MIDNIGHT, at]] };
    await client.put(KEY, JSON.stringify(record), { ownKeys: true });
    expect(await play([call])).toEqual([result]);
    // That release accepts only arrays of numbers, and reads the first two of each.
    const { begun } = JSON.parse((await client.get(KEY))?.value ?? "") as { begun: number[][] };
    expect(begun.flat().every(Number.isFinite)).toBe(true);
    expect([begun[0]?.[0], begun.at(-1)?.[1]]).toEqual([MIDNIGHT, result === "runs" ? MIDNIGHT + call[0] : at]);
  });
});

describe.for(["at", "now"] as const)("with %s", (style) => {
  it.for<[string, number, number[], Result]>([
    ["a day has 23 hours", DAY, [0, 23, 47], "runs"],
    ["a day has 25 hours", DAY, [0, 25, 49], "runs"],
    ["two hours shrink to one", 2 * HOUR, [0, 1, 3], "runs"],
    ["two hours shrink to one, after a call that was late", 2 * HOUR, [0.001, 1, 3], "runs"],
    ["two hours grow to three", 2 * HOUR, [0, 3, 5], "runs"],
    ["the time of a daily job comes twice", DAY, [0, 1, 25], "warns"],
  ])("on the day on which %s", async ([, everyMs, hours, result]) => {
    const { play } = await startJob();
    expect(await play(hours.map((hour) => [hour * HOUR, everyMs, style]))).toEqual(["runs", result, "runs"]);
  });

  it("the ticks before one that has run ahead of its time are not stale", async () => {
    const { play } = await startJob();
    const results = await play([0, 3, 1, 2].map((day) => [day * DAY, DAY, style]));
    expect(results).toEqual(["runs", "runs", "runs", "runs"]);
  });

  it.for([YEAR, DAY, -DAY, -YEAR])("later ticks run after a clock was off by %i ms for one run", async (error) => {
    const { play } = await startJob();
    const results = await play([error, HOUR, 2 * HOUR, 3 * HOUR + error, 4 * HOUR].map((time) => [time, HOUR, style]));
    expect(results).toEqual(["runs", "runs", "runs", "runs", "runs"]);
  });
});
