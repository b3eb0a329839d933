import { expect, it } from "vitest";
import { VERSION } from "../../src/server/process/version.ts";
import { fixturesDigest, versionsWithFixtures } from "../../tools/release/fixtures.ts";
import { RELEASES } from "../../tools/release/table.ts";

it.each(RELEASES)("the fixtures of release $version are unchanged", ({ version, commit, fixtures }) => {
  const advice = `Users have such data. Take test/releases/${version} from commit ${commit}, and keep the digest`;
  expect(fixturesDigest(version), advice).toBe(fixtures);
});

it("each earlier version with fixtures is in the table of releases, unless it is a pre-release", () => {
  const known = new Set([VERSION, ...RELEASES.map(({ version }) => version)]);
  const missing = versionsWithFixtures().filter((version) => !known.has(version) && !version.includes("-"));
  expect(
    missing.map((version) => ({ version, fixtures: fixturesDigest(version) })),
    "Add each with its commit to tools/release/table.ts, or delete its fixtures if it was never released",
  ).toEqual([]);
});
