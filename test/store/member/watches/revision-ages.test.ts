import { describe, expect, test } from "vitest";
import { RevisionAges } from "../../../../src/store/member/watches/revision-ages.ts";

describe("the ages of revisions", () => {
  test("are 0 for a revision that the store has only just reached, or not yet", () => {
    const ages = new RevisionAges();
    expect(ages.ageMs(5, 1_000)).toBe(0);
    ages.note(4, 1_000);
    expect(ages.ageMs(5, 9_000)).toBe(0);
  });

  test("count from the first time at which the store was seen at that revision or a later one", () => {
    const ages = new RevisionAges();
    ages.note(4, 1_000);
    ages.note(9, 3_000);
    ages.note(9, 8_000);
    expect([4, 5, 9].map((revision) => ages.ageMs(revision, 10_000))).toEqual([9_000, 7_000, 7_000]);
  });

  test("reach back ten minutes at least, however often the store changes", () => {
    const ages = new RevisionAges();
    for (let atMs = 0; atMs <= 3_600_000; atMs += 50) ages.note(atMs / 50, atMs);
    expect(ages.ageMs(1, 3_600_000)).toBeGreaterThanOrEqual(599_000);
    expect(ages.ageMs(3_300_000 / 50, 3_600_000)).toBe(300_000);
  });
});
