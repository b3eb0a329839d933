import { expect, it } from "vitest";
import { shareScrapes } from "../../../src/server/metrics/shared-scrapes.ts";

it("requests that wait together share a scrape, and a later one gets a new scrape", async () => {
  let scrapes = 0;
  const scrape = shareScrapes(async () => ++scrapes);
  expect(await Promise.all([scrape(), scrape(), scrape()])).toEqual([1, 1, 1]);
  expect(await scrape()).toBe(2);
});

it("a failed scrape does not fail the next one", async () => {
  const outcomes = [() => Promise.reject(new Error("broken")), () => Promise.resolve("fine")];
  const scrape = shareScrapes(async () => outcomes.shift()?.());
  await expect(scrape()).rejects.toThrow("broken");
  expect(await scrape()).toBe("fine");
});
