import { expect, it } from "vitest";
import { segmentName, segmentNumbers } from "../../../../src/engine/storage/directory/directory-layout.ts";

it("orders the segments by number, in whatever order the file system lists them", () => {
  expect(segmentNumbers([10, 2, 9].map(segmentName))).toEqual([2, 9, 10]);
});
