import { expect, it } from "vitest";
import { SnapshotTaker } from "../../../../src/engine/member/snapshots/snapshot-taker.ts";
import { fake } from "../fake.ts";

it("a snapshot is due once the log has grown by half the size of the last one, within bounds", () => {
  const dueAt = (snapshotBytes: number): number => {
    let bytesSinceSnapshot = 0;
    const storage = { stats: () => ({ snapshotBytes, bytesSinceSnapshot }) as never };
    const context = { parts: { storage }, state: { workSinceSnapshot: 0 }, plan: { logBytes: 200 } };
    const taker = new SnapshotTaker(
      fake(() => context),
      30,
    );
    while (!taker.busy) bytesSinceSnapshot += 1;
    return bytesSinceSnapshot;
  };
  expect([0, 20, 100, 300, 10_000].map(dueAt)).toEqual([30, 30, 50, 150, 200]);
});
