import { expect, it } from "vitest";
import { SnapshotTaker, type SnapshotTakerDeps } from "../../../src/member/snapshots/snapshot-taker.ts";

const PACE = { everyBytes: 30, maxLogBytes: 200 };

it("a snapshot is due once the log has grown by half the size of the last one, within bounds", () => {
  const dueAt = (snapshotBytes: number): number => {
    let bytesSinceSnapshot = 0;
    const deps: Partial<SnapshotTakerDeps> = {
      snapshotBytes: () => snapshotBytes,
      bytesSinceSnapshot: () => bytesSinceSnapshot,
    };
    const taker = new SnapshotTaker(deps as SnapshotTakerDeps, PACE);
    while (!taker.busy) bytesSinceSnapshot += 1;
    return bytesSinceSnapshot;
  };
  expect([0, 20, 100, 300, 10_000].map(dueAt)).toEqual([30, 30, 50, 150, 200]);
});
