import { describe, expect, it } from "vitest";
import { MemoryQuota } from "../../../../src/engine/member/quota/memory-quota.ts";
import type { PeerMessage } from "../../../../src/engine/member/peers/peer-messages.ts";
import type { MemberInfo } from "../../../../src/paxos/configuration.ts";
import type { MemberId } from "../../../../src/paxos/ids.ts";
import { memberIdOf, memberInfo, scenarioConfiguration } from "../../../../src/simulation/scenario/names.ts";
import { encodeCommand } from "../../../../src/store/commands.ts";
import { bytesOfSnapshot, Machine, put, restore } from "../../../store/helpers.ts";
import { fake } from "../fake.ts";

const [SECOND, THIRD] = [2, 3].map(memberIdOf) as [MemberId, MemberId];

/** The leader of three members, with a quota of 100 bytes. */
class World {
  store = 10;
  expendable = 0;
  heap = 0;
  leads = true;
  members = 3;
  learners: MemberInfo[] = [];
  readonly sent: (readonly [MemberId, PeerMessage])[] = [];
  readonly changes: boolean[] = [];
  readonly guard = new MemoryQuota(
    fake(() => ({
      plan: { quotaBytes: 100 },
      core: { configuration: { ...scenarioConfiguration(this.members), learners: this.learners }, leads: this.leads },
      state: {
        memory: { deletions: 0, expendable: this.expendable, leftOver: 0, buffers: this.store, heap: this.heap },
      },
      peers: { all: () => [SECOND, THIRD], send: (...sent) => this.sent.push(sent) > 0 },
      parts: { observer: { memorySpace: (full) => this.changes.push(full) } },
    })),
  );
}

describe("the leader refuses growth", () => {
  it("while its own state takes as much as its quota, and accepts it again once there is room", () => {
    const world = new World();
    world.store = 99;
    expect([world.guard.full, world.guard.exhausted]).toEqual([false, false]);
    world.store = 100;
    expect([world.guard.full, world.guard.exhausted]).toEqual([true, true]);
    world.expendable = 20;
    expect([world.guard.full, world.guard.exhausted]).toEqual([true, false]);
    world.store = 80;
    expect([world.guard.full, world.guard.exhausted]).toEqual([false, false]);
  });

  it("and counts objects on the JavaScript heap twice", () => {
    const world = new World();
    world.heap = 44;
    expect(world.guard.full).toBe(false);
    world.heap = 45;
    expect(world.guard.full).toBe(true);
  });

  it("by the smallest quota that any member reports, until that member has left the cluster", () => {
    const world = new World();
    world.guard.peerReported(SECOND, 50);
    world.guard.peerReported(THIRD, 40);
    world.store = 39;
    expect(world.guard.full).toBe(false);
    world.store = 40;
    expect(world.guard.full).toBe(true);
    world.members = 2;
    world.guard.tick();
    expect(world.guard.full).toBe(false);
    world.guard.peerReported(THIRD, 40);
    expect(world.guard.full, "the removed member still runs").toBe(false);
  });

  it("by the quota of a learner too", () => {
    const world = new World();
    [world.members, world.learners] = [2, [memberInfo(3)]];
    world.guard.peerReported(THIRD, 10);
    expect(world.guard.full).toBe(true);
  });
});

it("a member reports its quota every second, and the leader says when growth is refused", () => {
  const world = new World();
  world.guard.tick();
  const message = { type: "memory", quotaBytes: 100 };
  expect(world.sent).toEqual([
    [SECOND, message],
    [THIRD, message],
  ]);
  expect(world.changes).toEqual([]);
  world.store = 100;
  world.guard.tick();
  world.guard.tick();
  world.leads = false;
  world.guard.tick();
  expect(world.changes).toEqual([true, false]);
});

it.each([8, 1_000])("a full state with keys of %i bytes can delete all of them at once, and then grow", (keyBytes) => {
  const quotaBytes = 16 * 1024 * 1024;
  const machine = new Machine();
  const guard = new MemoryQuota(fake(() => ({ plan: { quotaBytes }, state: machine.state })));
  for (let index = 0; !guard.full; index++) machine.apply(put(`k${index}`.padEnd(keyBytes, "."), ""));
  machine.run({ then: [{ delete: { prefix: "k" } }] });
  // The store allocates a slab at a time.
  expect(machine.state.bytes.store / quotaBytes).toBeLessThan(1.5);
  machine.apply(encodeCommand({ type: "compact", revision: machine.state.revision, retry: { kind: "none" } }));
  expect(guard.full).toBe(true);
  while (machine.state.reclaim(1_000));
  expect(guard.full).toBe(false);
});

it.each<[string, (machine: Machine) => void]>([
  ["a transaction", (machine) => machine.run({ then: [{ delete: { prefix: "k" } }, { put: "a", value: "" }] })],
  ["a revoked lease", (machine) => machine.revoke(1n)],
  ["an expired lease", (machine) => machine.advanceTo(60_000)],
])("a full state that %s has emptied takes more than one write, also after a restore", (_, empty) => {
  const machine = new Machine();
  const guard = new MemoryQuota(fake(() => ({ plan: { quotaBytes: 2_000_000 }, state: machine.state })));
  const value = "v".repeat(100_000);
  machine.advanceTo(1);
  machine.grant(1n);
  for (let index = 0; !guard.full; index++) machine.run({ then: [{ put: `k${index}`, value, lease: 1n }] });
  empty(machine);
  expect(guard.full).toBe(true);
  machine.apply(encodeCommand({ type: "compact", revision: machine.state.revision, retry: { kind: "none" } }));
  while (machine.state.reclaim(1_000));
  for (const state of [machine.state, restore(bytesOfSnapshot(machine.state.snapshot()))]) {
    machine.state = state;
    expect(guard.full).toBe(false);
    machine.apply(put("next", value));
    expect(guard.full).toBe(false);
  }
});
