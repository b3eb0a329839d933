import { expect, it } from "vitest";
import type { PeerMessage } from "../../../src/node/peers/peer-messages.ts";
import { MemberSnapshots } from "../../../src/node/snapshots/member-snapshots.ts";
import { type MemberId, slot } from "../../../src/paxos/ids.ts";
import { memberIdOf } from "../../../src/scenario/names.ts";
import { DEFAULT_STATE_LIMITS } from "../../../src/state/limits.ts";
import type { Storage } from "../../../src/storage/interface.ts";
import { snapshotHandle } from "../../paxos/lone-core.ts";

const [GONE, OTHER] = [memberIdOf(1), memberIdOf(2)];

it("a member fetches a snapshot from another peer once the first has not answered for six seconds", () => {
  let nowMs = 0;
  const asked: MemberId[] = [];
  const stats = { bytesSinceSnapshot: 0, snapshotBytes: 0 };
  const snapshots = new MemberSnapshots(
    {
      storage: { stats: () => stats } as Partial<Storage> as Storage,
      clock: { nowMs: () => nowMs, every: () => () => {} } as never,
      maxLogBytes: Infinity,
    },
    {
      send: (to: MemberId, { type }: PeerMessage) => void (type === "snapshotRequest" && asked.push(to)),
      limits: () => DEFAULT_STATE_LIMITS,
      busy: () => false,
      workSinceSnapshot: () => 0,
    } as never,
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

it.each([
  { hasEvicted: true, bytesSinceSnapshot: 150, waits: true },
  { hasEvicted: true, bytesSinceSnapshot: 200, waits: false },
  { hasEvicted: false, bytesSinceSnapshot: 150, waits: false },
])(
  "during a long transfer, a new snapshot waits while the log has room and is only on disk: %j",
  async ({ hasEvicted, bytesSinceSnapshot, waits }) => {
    let nowMs = 0;
    let attempts = 0;
    const reader = { handle: snapshotHandle(5), size: 9, read: async () => new Uint8Array(1) };
    const storage = { stats: () => ({ bytesSinceSnapshot, snapshotBytes: 9 }), openSnapshot: async () => reader };
    const snapshots = new MemberSnapshots(
      { storage: storage as never, clock: { nowMs: () => nowMs } as never, snapshotBytes: 100, maxLogBytes: 200 },
      {
        send: () => {},
        wanted: () => {},
        busy: () => false,
        workSinceSnapshot: () => 0,
        hasEvicted: () => hasEvicted,
        freeze: () => {
          attempts += 1;
          return null;
        },
      } as never,
    );
    snapshots.take(OTHER, { type: "snapshotRequest", minSlot: slot(5), slot: slot(0), offset: 0 });
    await new Promise((resolve) => setImmediate(resolve));
    nowMs = 60_000;
    snapshots.tick();
    expect(attempts).toBe(waits ? 0 : 1);
  },
);
