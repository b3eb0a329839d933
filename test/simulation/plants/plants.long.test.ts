import { describe, expect, it } from "vitest";
import { likelySeeds } from "../../../tools/plants/likely-seeds.ts";
import { MAX_SEEDS } from "../../../tools/plants/plant.ts";
import { HARMLESS, PLANTS } from "../../../tools/plants/plants.ts";
import { failingScenarios, failingTests, findSeed, readFindings } from "../../../tools/plants/search.ts";

const findings = readFindings();
const bySeed = PLANTS.filter(({ name }) => typeof findings[name]?.seed === "number");
const byScenario = PLANTS.filter(({ name }) => findings[name]?.checker === "scenario");
const byTest = PLANTS.filter(({ name }) => findings[name]?.checker === "test");
/**
 * A recorded seed stops finding its bug when the simulator draws differently. Then the test searches again, which takes
 * this long.
 */
const SEARCH_MS = 15 * 60_000;
const HARMLESS_SEEDS = 10;

describe("a planted bug", () => {
  it.each(bySeed)("$name (rule $rule) is found by the simulator", { timeout: SEARCH_MS }, async ({ name }) => {
    const known = findings[name]?.seed as number;
    const finding = await findSeed(name, likelySeeds(known, MAX_SEEDS));
    process.stdout.write(`${name}: seed ${finding?.seed}, ${finding?.checker}: ${finding?.violation}\n`);
    expect(finding).not.toBeNull();
    // docs/contributing/plants.md names this checker.
    expect(finding?.checker).toBe(findings[name]?.checker);
  });

  it.each(byScenario)("$name (rule $rule) is found by a scenario", async ({ name }) => {
    const failing = await failingScenarios(name);
    process.stdout.write(`${name}: ${failing.join(", ")}\n`);
    expect(failing).toEqual(expect.arrayContaining([...(findings[name]?.scenarios.slice(0, 1) ?? [])]));
    expect(failing).not.toEqual([]);
  });

  it.each(byTest)(
    "$name (rule $rule) is found by a test of the code that it breaks",
    { timeout: SEARCH_MS },
    async ({ name, test = "" }) => {
      const failing = await failingTests(name, test);
      process.stdout.write(`${name}: ${test}: ${failing.join(", ")}\n`);
      expect(failing).toEqual(expect.arrayContaining([...(findings[name]?.tests?.slice(0, 1) ?? [])]));
      expect(failing).not.toEqual([]);
    },
  );

  it.each(HARMLESS)(
    "$name, which only prepares the ground for others, does no harm",
    { timeout: SEARCH_MS },
    async ({ name }) => {
      expect(await findSeed(name, likelySeeds(null, HARMLESS_SEEDS))).toBeNull();
    },
  );
});
