import { Histogram, Registry } from "prom-client";
import { expect, it } from "vitest";
import { BucketTally } from "../../../src/server/metrics/histogram.ts";

it("gives the same text as prom-client's own histogram", async () => {
  const [ours, theirs] = [new Registry(), new Registry()];
  const buckets = [0.0001, 0.5, 2];
  const tally = new BucketTally(ours, "wait_seconds", "A wait.", buckets).series();
  const histogram = new Histogram({ name: "wait_seconds", help: "A wait.", buckets, registers: [theirs] });
  expect(await ours.metrics()).toBe(await theirs.metrics());
  for (const value of [0, 0.0001, 0.3, 0.5, 0.6, 2, 7]) {
    tally.observe(value);
    histogram.observe(value);
  }
  expect(await ours.metrics()).toBe(await theirs.metrics());
});
