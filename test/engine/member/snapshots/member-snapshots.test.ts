import { expect, it } from "vitest";
import { MemberSnapshots } from "../../../../src/engine/member/snapshots/member-snapshots.ts";
import { type MemberId, slot } from "../../../../src/paxos/ids.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { snapshotHandle } from "../../../paxos/lone-core.ts";
import { fake } from "../fake.ts";

const [GONE, OTHER] = [memberIdOf(1), memberIdOf(2)];

it("a member fetches a snapshot from another peer once the first has not answered for six seconds", () => {
  let nowMs = 0;
  const asked: MemberId[] = [];
  const stats = { bytesSinceSnapshot: 0, recordsSinceSnapshot: 0, snapshotBytes: 0 };
  const clock = { nowMs: () => nowMs };
  const snapshots = new MemberSnapshots(
    fake(() => ({
      clock,
      parts: { clock, storage: { stats: () => fake(() => stats) } },
      peers: { send: (to, { type }) => type === "snapshotRequest" && asked.push(to) > 0 },
      state: { workSinceSnapshot: 0 },
      core: { laggingThrough: null },
    })),
    fake(() => ({})),
  );
  snapshots.fetch(GONE, slot(5));
  for (let second = 1; second <= 6; second++) {
    snapshots.fetch(OTHER, slot(5));
    expect(asked).not.toContain(OTHER);
    nowMs += 1_000;
    snapshots.tick();
  }
  snapshots.fetch(GONE, slot(5));
  expect(asked).toEqual(Array.from({ length: 7 }, () => GONE));
  snapshots.fetch(OTHER, slot(5));
  expect(asked.at(-1)).toBe(OTHER);
});

const GIB = 1024 ** 3;

it.each([
  { walBytes: 1_000, snapshotBytes: 9, full: false, kept: [5, 3] },
  { walBytes: GIB, snapshotBytes: GIB, full: false, kept: [5, 3] },
  { walBytes: GIB, snapshotBytes: 9, full: false, kept: [5, null] },
  { walBytes: 1_000, snapshotBytes: 9, full: true, kept: [5, null] },
])(
  "a snapshot never waits for peers, and the disk keeps their log while it has room: %j",
  async ({ kept, ...later }) => {
    let attempts = 0;
    let lagging: number | null = null;
    const told: unknown[] = [];
    const stats = { bytesSinceSnapshot: GIB, recordsSinceSnapshot: 0, walBytes: 0, snapshotBytes: 9, full: false };
    const reader = { handle: snapshotHandle(5), size: 9, read: async () => new Uint8Array() };
    const storage = {
      stats: () => stats,
      openSnapshot: async () => reader,
      keepLog: (above: unknown) => told.push(above),
    };
    const clock = { nowMs: () => 0 };
    // Each attempt at a snapshot asks whether the state is between two entries.
    const applier = {
      slot: slot(6),
      get canSnapshot() {
        attempts += 1;
        return false;
      },
    };
    const snapshots = new MemberSnapshots(
      fake(() => ({
        clock,
        applier,
        status: { isDiverged: false, has: () => false },
        parts: { clock, storage: storage as never, snapshotBytes: 100 },
        peers: { send: () => true },
        state: { workSinceSnapshot: 0 },
        core: {
          laggingThrough: lagging === null ? null : slot(lagging),
          step: () => {},
          status: () => ({ snapshotSlot: 5 }) as never,
        },
      })),
      fake(() => ({ busy: () => false })),
    );
    snapshots.take(OTHER, { type: "snapshotRequest", minSlot: slot(5), slot: slot(0), offset: 0, length: 0 });
    await new Promise((resolve) => setImmediate(resolve));
    snapshots.tick();
    lagging = 3;
    Object.assign(stats, later);
    snapshots.tick();
    expect([attempts, told]).toEqual([2, kept]);
  },
);
