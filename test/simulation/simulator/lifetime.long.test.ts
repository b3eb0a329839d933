import { afterAll, expect, it } from "vitest";
import { readFlags, replayCommand } from "../../../src/simulation/simulator/command/flags.ts";
import { SeedThread } from "../../../src/simulation/simulator/command/seed-thread.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { simulateLifetime } from "../../../src/simulation/simulator/lifetime/simulation.ts";

const SEEDS = 40;
const LIFETIMES = { lifetimes: true };
/** Seeds run faster in a thread, where Vitest does not wrap the modules. */
const thread = new SeedThread({ limitMs: 60_000 });
afterAll(() => thread.stop());

it(
  "whole lifetimes pass their checks, and reach every origin and every fence",
  { timeout: SEEDS * 6_000 },
  async () => {
    const reached = new Set<string>();
    for (let seed = 1; seed <= SEEDS; seed++) {
      const answer = await thread.run(seed, LIFETIMES);
      if (answer.type === "failed") throw new Error(`${answer.message}. Replay it: ${replayCommand(seed, LIFETIMES)}`);
      for (const what of answer.report.reached.keys()) reached.add(what);
    }
    const expected = Object.entries({
      offer: ["bootstrapped", "recovered", "restored"],
      fence: ["corrupt", "copied", "forked", "clusterIdMismatch"],
      outcome: ["fork", "inherited-lease"],
      effect: ["repaired"],
      intruder: ["live-old-self", "no-key", "other-address", "removed"],
    }).flatMap(([kind, names]) => names.map((name) => `${kind} ${name}`));
    expect(expected.filter((what) => !reached.has(what))).toEqual([]);
  },
);

it("the printed command replays a lifetime exactly, in another thread", async () => {
  for (const seed of [4, 8]) {
    const { overrides } = readFlags(replayCommand(seed, LIFETIMES).split(" ").slice(2));
    const report = await simulateLifetime({ seed, drainPromises });
    expect(await thread.run(seed, overrides)).toEqual({ type: "passed", seed, report });
  }
});
