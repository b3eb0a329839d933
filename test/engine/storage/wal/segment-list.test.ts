import { expect, it } from "vitest";
import { SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";
import { segmentName } from "../../../../src/engine/storage/directory/directory-layout.ts";
import { SegmentIndex } from "../../../../src/engine/storage/wal/segment-index.ts";
import { SegmentList } from "../../../../src/engine/storage/wal/segment-list.ts";
import { accepted, DIRECTORY, text } from "../fixtures.ts";

const pathOf = (segment: number): string => `${DIRECTORY}/${segmentName(segment)}`;

it("keeps every segment above the highest of several truncations that overlap", async () => {
  const disk = new SimulatedDisk();
  const segments = [1, 2, 3].map((segment) => {
    const index = new SegmentIndex(segment);
    index.add({ records: [accepted(segment, 1, "value")], offset: 0, end: 1 });
    disk.plant(pathOf(segment), text("value"));
    return { segment, sizeBytes: 1, index };
  });
  const list = new SegmentList(disk.fileSystem(), DIRECTORY, segments);
  await Promise.all([1, 1, 0].map((slot) => list.truncate(slot, 3)));
  expect(disk.paths()).toEqual([2, 3].map(pathOf));
  expect(list.find(2, 2)).toMatchObject({ segment: 2 });
  expect(list.truncatedThrough).toBe(1);
});
