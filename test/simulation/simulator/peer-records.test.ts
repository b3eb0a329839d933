import { expect, it } from "vitest";
import { PeerRecords } from "../../../src/simulation/simulator/peer-records.ts";

it("rejects a peer with fewer durable records than it had reported before (rule 13, lost disk, new member)", () => {
  const records = new PeerRecords();
  expect(records.admits(2, 10)).toBe(true);
  records.heard(2, 25);
  expect(records.admits(2, 24)).toBe(false);
  expect(records.admits(2, 25)).toBe(true);
  expect(records.known(2)).toBe(25);
});

it("forgets everything when the process ends, and keeps peers apart", () => {
  const records = new PeerRecords();
  records.heard(2, 25);
  expect(records.admits(3, 1)).toBe(true);
  records.clear();
  expect(records.admits(2, 1)).toBe(true);
});
