import { globSync, readFileSync } from "node:fs";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { describeEvent } from "../../src/local/dev/dev-view.ts";
import { ballotText, compareBallots } from "../../src/paxos/ballot.ts";

const ballots = fc.record({ round: fc.integer({ min: 9, max: 10 }), memberId: fc.stringMatching(/^[0-9a-f]{32}$/) });

it("a higher ballot never reads as a lower number", async () => {
  await fc.assert(
    fc.property(fc.array(ballots, { minLength: 9 }), (some) => {
      const texts = some.toSorted(compareBallots).map(ballotText);
      for (const text of texts) expect(text).toMatch(/^\d+\.[1-9]\d{3}$/);
      expect(texts).toEqual(texts.toSorted((a, b) => Number(a) - Number(b)));
    }),
    { seed: 1 },
  );
});

it("the log shows why n5 loses to n4 in the same round", () => {
  const told = (type: string, memberName: string, digit: string) => {
    const ballot = { round: 1, memberName, memberId: digit.repeat(32) };
    return describeEvent({ id: 1, timeMs: 0, type, memberName, ballot, reason: "higherBallot" })?.[1];
  };
  expect([told("electionLost", "n5", "3"), told("electionWon", "n4", "f")]).toEqual([
    "loses the election with ballot 1.2799 (another member has a higher ballot)",
    "wins the election with ballot 1.9999",
  ]);
});

it("no file writes a ballot by itself, but for scenarios, whose ids sort like their members' numbers", () => {
  const writers = globSync("src/**/*.{ts,tsx}").filter((file) => /round\}\.\$?\{/i.test(readFileSync(file, "utf8")));
  expect(writers.filter((file) => !file.startsWith("src/simulation/scenario/"))).toEqual(["src/paxos/ballot.ts"]);
});
