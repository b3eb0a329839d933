import { expect, it } from "vitest";
import type { Context } from "../../../../src/engine/member/context.ts";
import { Repair } from "../../../../src/engine/member/disk/repair.ts";
import { SnapshotTaker } from "../../../../src/engine/member/snapshots/snapshot-taker.ts";
import { MemberStatus } from "../../../../src/engine/member/status.ts";
import { corrupt } from "../../../../src/engine/storage/errors.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import { counterMachine } from "../../counter.ts";
import { snapshotHandle } from "../../storage/fixtures.ts";
import { fake } from "../fake.ts";

// A snapshot replaces the log. So a snapshot of a wrong, partial or discarded state loses writes for good.

interface Moment {
  readonly canSnapshot?: boolean;
  readonly enter?: (status: MemberStatus) => void;
}

function memberWith({ canSnapshot = true, enter }: Moment) {
  const status = new MemberStatus();
  enter?.(status);
  const written: string[] = [];
  const storage = {
    stats: () => ({ full: false, snapshotBytes: 0 }),
    progress: { save: async () => {} },
    beginRepair: async () => {},
    rewriteWal: async () => void written.push("log"),
    writeSnapshot: async () => void written.push("snapshot"),
  };
  const context = {
    status,
    machine: { runsUserCode: true },
    state: counterMachine().create(),
    applier: { canSnapshot, slot: slot(5), handle: () => snapshotHandle(5) },
    core: { status: () => ({ snapshotSlot: 0 }), recordsAbove: () => [] },
    clock: { nowMs: () => 0 },
    parts: { storage, observer: {} },
    step: () => {},
  } as unknown as Context;
  return { context, written, taker: new SnapshotTaker(context, 1) };
}

const OCCASIONS: Record<string, (member: ReturnType<typeof memberWith>) => unknown> = {
  request: ({ taker }) => {
    taker.request();
    taker.tick();
  },
  stop: ({ taker }) => taker.stop(),
  repair: ({ context, taker }) => {
    const repair = new Repair(
      context,
      fake(() => ({ rewrite: () => taker.take() })),
      fake(() => ({})),
      fake(() => ({})),
    );
    repair.found(corrupt("1.wal", 0, "wrong"));
    return repair.stop();
  },
};

it.each<[string, string[], Moment]>([
  ["is sound", ["request", "stop", "repair"], {}],
  ["is discarded, or in the middle of an entry", [], { canSnapshot: false }],
  ["differs from that of the peers", [], { enter: (status) => status.setHashVerdict("diverged") }],
  ["may differ from that of the peers", [], { enter: (status) => status.setHashVerdict("maybeDiverged") }],
  ["is one side of a fork", ["repair"], { enter: (status) => status.enterFork() }],
  ["comes from an unchecked replay", ["repair"], { enter: (status) => status.setHashVerdict("hashUnchecked") }],
])("a state that %s is written on %j", async (_, expected, moment) => {
  for (const [name, occasion] of Object.entries(OCCASIONS)) {
    const member = memberWith(moment);
    await occasion(member);
    expect(member.written.length > 0, name).toBe(expected.includes(name));
  }
});

it.each(["stop", "repair"])("a fenced member writes no state on a %s", async (name) => {
  const member = memberWith({
    enter: (status) => status.enterFence({ kind: "forked", reason: "its log differs" }),
  });
  await OCCASIONS[name]?.(member);
  expect(member.written).toEqual([]);
});
