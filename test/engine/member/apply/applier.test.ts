import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { InvariantError } from "../../../../src/base/codec/assert.ts";
import { Applier } from "../../../../src/engine/member/apply/applier.ts";
import { type Ballot, ZERO_BALLOT } from "../../../../src/paxos/ballot.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import type { ChosenEntry } from "../../../../src/paxos/interface.ts";
import type { SnapshotHandle } from "../../../../src/paxos/records.ts";
import { encodeValue, type Value } from "../../../../src/paxos/value.ts";
import { memberIdOf, scenarioConfiguration } from "../../../../src/simulation/scenario/names.ts";
import { encodeCommand } from "../../../../src/store/commands.ts";
import type { Result } from "../../../../src/engine/state-machine.ts";
import { StoreState } from "../../../../src/store/store-state.ts";
import type { BootstrapRecord } from "../../../../src/engine/storage/interface.ts";
import { bytesOfSnapshot, put, restore, transaction, TIME_BALLOT } from "../../../store/helpers.ts";
import { bootstrappedAt } from "../../../../src/engine/storage/directory/origin.ts";

/** More runs than any test here needs, even if each stops after one entry. */
const MAX_STRETCHES = 100;
const BOOTSTRAPPED = scenarioConfiguration(3);
const BOOTSTRAP: BootstrapRecord = {
  cluster: "c",
  origin: bootstrappedAt(0),
  configuration: BOOTSTRAPPED,
  configurationSlot: slot(0),
};
const ballot = (round: number): Ballot => ({ round, memberId: memberIdOf(1) });

/** An applier with an empty state or a snapshot. Each reading of the clock takes `lookMs`. */
class ApplierWorld {
  readonly applier: Applier;
  #nowMs = 0;
  lookMs = 0;
  readonly answers: { readonly proposalId: number; readonly results: readonly Result[] }[] = [];
  readonly checkpoints: { readonly slot: number; readonly checksum: number }[] = [];

  constructor(
    state = new StoreState(),
    snapshot: SnapshotHandle | null = null,
    bootstrap: BootstrapRecord = BOOTSTRAP,
  ) {
    this.applier = new Applier({ nowMs: () => (this.#nowMs += this.lookMs) }, { state, snapshot, bootstrap });
  }

  push(from: number, values: readonly Value[], proposalId: number | null = null): void {
    this.applier.push(values.map((value, index) => entry(from + index, value, proposalId)));
  }

  run(): boolean {
    return this.applier.run({
      applied: ({ slot, proposalId }, results) => {
        if (proposalId !== null) this.answers.push({ proposalId, results });
        this.checkpoints.push({ slot, checksum: this.applier.state.checksum });
      },
    });
  }

  /** Runs until nothing is left. Returns the number of runs. */
  runToEnd(): number {
    for (let stretches = 1; stretches <= MAX_STRETCHES; stretches++) if (!this.run()) return stretches;
    throw new Error("it applies and comes to no end");
  }
}

function entry(at: number, value: Value, proposalId: number | null = null): ChosenEntry {
  return { slot: slot(at), value: encodeValue(value), proposalId };
}

/** A value for a slot with this many different writes. */
function writes(label: string, count = 1): Value {
  return {
    kind: "commands",
    origin: ballot(1),
    commands: Array.from({ length: count }, (_, index) => put(`${label}${index}`, label)),
  };
}

/** Creates a snapshot of the state after these slots. */
function snapshotAfter(values: readonly Value[]): { handle: SnapshotHandle; state: StoreState } {
  const world = new ApplierWorld();
  world.push(1, values);
  world.runToEnd();
  return {
    handle: { ...world.applier.handle(), promised: ZERO_BALLOT },
    state: restore(bytesOfSnapshot(world.applier.state.snapshot())),
  };
}

const revisions = (results: readonly Result[] | undefined): unknown[] | undefined =>
  results?.map((result) => ("revision" in result ? result.revision : null));

describe("chosen entries", () => {
  it("are applied in slot order, and their results go to the member's own proposals", () => {
    const world = new ApplierWorld();
    world.push(1, [writes("a", 2)], 7);
    world.push(2, [writes("b")]);
    world.push(3, [writes("c")], 8);
    expect(world.run()).toBe(false);
    expect(world.answers.map(({ proposalId, results }) => [proposalId, revisions(results)])).toEqual([
      [7, [2, 3]],
      [8, [5]],
    ]);
    expect(world.applier.slot).toBe(3);
    expect(world.applier.waiting).toBe(0);
  });

  it("stop the member if one is missing", () => {
    const world = new ApplierWorld();
    world.push(1, [writes("a")]);
    world.push(3, [writes("c")]);
    expect(() => world.runToEnd()).toThrow(InvariantError);
  });

  it("are reported with the checksum of the state right after them", () => {
    const world = new ApplierWorld();
    const values = [writes("a"), { kind: "noop" } as const, writes("b", 3)];
    world.push(1, values);
    world.runToEnd();
    expect(world.checkpoints).toEqual(
      [1, 2, 3].map((at) => ({ slot: at, checksum: snapshotAfter(values.slice(0, at)).handle.checksum })),
    );
  });
});

describe("the header of the applied state", () => {
  it("has the bootstrap configuration before anything is applied", () => {
    const expected = {
      slot: 0,
      configuration: BOOTSTRAPPED,
      configurationSlot: 0,
      leaderBallot: ZERO_BALLOT,
      leaderChanges: 0,
      epochs: [],
      cluster: "c",
      checksum: 0,
    };
    expect(new ApplierWorld().applier.handle()).toEqual(expected);
  });

  it("follows the configuration and the highest barrier (rule 10, leadership from the log)", () => {
    const world = new ApplierWorld();
    const four = scenarioConfiguration(4);
    world.push(1, [
      { kind: "barrier", ballot: ballot(5) },
      { kind: "configuration", origin: ballot(5), configuration: four },
      { kind: "barrier", ballot: ballot(4) },
      { kind: "noop" },
    ]);
    world.runToEnd();
    expect(world.applier.handle()).toMatchObject({
      slot: 4,
      configuration: four,
      configurationSlot: 2,
      leaderBallot: ballot(5),
      leaderChanges: 1,
    });
    expect(world.applier.leaderBallot).toEqual(ballot(5));
  });

  it("counts the same leader changes from the log, after a restart, and after it installs a snapshot", () => {
    const barriers = [1, 5, 4, 9].map((round): Value => ({ kind: "barrier", ballot: ballot(round) }));
    const { handle, state } = snapshotAfter(barriers.slice(0, 2));
    const [replayed, restarted, installed] = [new ApplierWorld(), new ApplierWorld(state, handle), new ApplierWorld()];
    replayed.push(1, barriers.slice(0, 2));
    installed.applier.install(handle, state);
    for (const world of [replayed, restarted, installed]) {
      world.push(3, barriers.slice(2));
      world.runToEnd();
      expect(world.applier.leaderChanges).toBe(3);
    }
  });

  it("starts as the one of the snapshot", () => {
    const { handle, state } = snapshotAfter([{ kind: "barrier", ballot: ballot(5) }, writes("a")]);
    const world = new ApplierWorld(state, handle);
    expect({ ...world.applier.handle(), promised: ZERO_BALLOT }).toEqual(handle);
    world.push(3, [writes("b")]);
    world.runToEnd();
    expect({ ...world.applier.handle(), promised: ZERO_BALLOT }).toEqual(
      snapshotAfter([{ kind: "barrier", ballot: ballot(5) }, writes("a"), writes("b")]).handle,
    );
  });
});

describe("a member that joined", () => {
  it("takes no snapshot before it has applied the log up to the configuration that it was given (rule 16, configuration in the log)", () => {
    const joined = scenarioConfiguration(5);
    const values: Value[] = [
      writes("a"),
      { kind: "configuration", origin: ballot(1), configuration: scenarioConfiguration(4) },
      writes("b"),
      { kind: "configuration", origin: ballot(1), configuration: joined },
    ];
    const world = new ApplierWorld(new StoreState(), null, {
      ...BOOTSTRAP,
      configuration: joined,
      configurationSlot: slot(4),
    });
    const possible = [world.applier.canSnapshot];
    values.forEach((value, index) => {
      world.push(index + 1, [value]);
      world.runToEnd();
      possible.push(world.applier.canSnapshot);
    });
    expect(possible).toEqual([false, false, false, false, true]);
    expect({ ...world.applier.handle(), promised: ZERO_BALLOT }).toEqual(snapshotAfter(values).handle);
  });
});

describe("one run of the applier", () => {
  it("stops when its time is up, and the next run continues (rule 26, bounded work)", () => {
    const world = new ApplierWorld();
    world.lookMs = 2;
    world.push(1, [writes("a"), writes("b"), writes("c"), writes("d")]);
    expect(world.run()).toBe(true);
    expect(world.applier.slot).toBeLessThan(4);
    expect(world.applier.waiting).toBe(4 - world.applier.slot);
    world.runToEnd();
    expect(world.applier.slot).toBe(4);
  });

  it("applies at least one entry, even without any time", () => {
    const world = new ApplierWorld();
    world.lookMs = 1_000;
    world.push(1, [writes("a"), writes("b")]);
    expect(world.runToEnd()).toBe(2);
  });

  it("can stop in the middle of a large entry, which counts as applied only when it is complete", () => {
    const world = new ApplierWorld();
    world.push(1, [writes("a")]);
    world.runToEnd();
    world.lookMs = 1_000;
    world.push(2, [writes("b", 100)], 7);
    expect(world.run()).toBe(true);
    expect((world.applier.state as StoreState).counts.keys).toBeGreaterThan(1);
    expect((world.applier.state as StoreState).counts.keys).toBeLessThan(101);
    expect(world.applier.slot).toBe(1);
    expect(world.applier.canSnapshot).toBe(false);
    expect(() => world.applier.handle()).toThrow(InvariantError);
    expect(world.answers).toEqual([]);
    world.runToEnd();
    expect(world.applier.canSnapshot).toBe(true);
    expect(world.answers.map(({ results }) => revisions(results))).toEqual([
      Array.from({ length: 100 }, (_, index) => index + 3),
    ]);
    expect({ ...world.applier.handle(), promised: ZERO_BALLOT }).toEqual(
      snapshotAfter([writes("a"), writes("b", 100)]).handle,
    );
  });

  it("can stop while a thousand leases end at the same moment", () => {
    const world = new ApplierWorld();
    const ids = Array.from({ length: 1_000 }, (_, index) => BigInt(index + 1));
    const retry = { kind: "none" } as const;
    const commands = [
      ...ids.map((id) => encodeCommand({ type: "grantLease", id, ttlMs: 10_000, nonce: 1, retry })),
      ...ids.map((id) => transaction({ then: [{ put: `key ${id}`, value: "v", lease: id }] })),
    ];
    world.push(1, [{ kind: "commands", origin: ballot(1), commands }]);
    world.runToEnd();
    world.lookMs = 1_000;
    const later = encodeCommand({ type: "advanceTime", timeMs: 10_001, ballot: TIME_BALLOT });
    world.push(2, [{ kind: "commands", origin: ballot(1), commands: [later] }]);
    expect(world.run()).toBe(true);
    expect((world.applier.state as StoreState).counts.keys).toBeGreaterThan(500);
    world.lookMs = 0;
    world.runToEnd();
    expect((world.applier.state as StoreState).counts.keys).toBe(0);
  });

  it("leads to the same state and results wherever it stops", async () => {
    const someEntries = fc.array(fc.integer({ min: 0, max: 200 }), { maxLength: 6 });
    await fc.assert(
      fc.property(someEntries, fc.array(fc.nat({ max: 6 }), { minLength: 1, maxLength: 5 }), (counts, lookMs) => {
        const values = counts.map((count, index) => writes(`k${index}.`, count));
        const [inOne, inMany] = [new ApplierWorld(), new ApplierWorld()];
        values.forEach((value, index) => {
          inOne.push(index + 1, [value], index);
          inMany.push(index + 1, [value], index);
        });
        inOne.runToEnd();
        for (let stretch = 0; inMany.applier.waiting > 0 && stretch < MAX_STRETCHES; stretch++) {
          inMany.lookMs = lookMs[stretch % lookMs.length] as number;
          inMany.run();
        }
        expect(inMany.applier.handle()).toEqual(inOne.applier.handle());
        expect(inMany.answers).toEqual(inOne.answers);
        expect(inMany.checkpoints).toEqual(inOne.checkpoints);
      }),
      { numRuns: 50 },
    );
  });
});

describe("installing a snapshot", () => {
  const values = [writes("a"), writes("b"), writes("c"), writes("d")];

  it("drops the queued entries up to its slot and applies the later ones", () => {
    const world = new ApplierWorld();
    world.push(1, values, 7);
    const { handle, state } = snapshotAfter(values.slice(0, 3));
    world.applier.install(handle, state);
    expect(world.applier.state).toBe(state);
    expect({ ...world.applier.handle(), promised: ZERO_BALLOT }).toEqual(handle);
    world.runToEnd();
    expect(world.answers.map(({ results }) => revisions(results))).toEqual([[5]]);
    expect({ ...world.applier.handle(), promised: ZERO_BALLOT }).toEqual(snapshotAfter(values).handle);
  });

  it("discards a partly applied entry, which is then applied from its start", () => {
    const large = [writes("a"), writes("b", 100)];
    const world = new ApplierWorld();
    world.lookMs = 1_000;
    world.push(1, large, 7);
    world.run();
    world.run();
    expect(world.applier.canSnapshot).toBe(false);
    const { handle, state } = snapshotAfter(large.slice(0, 1));
    world.applier.install(handle, state);
    world.runToEnd();
    expect({ ...world.applier.handle(), promised: ZERO_BALLOT }).toEqual(snapshotAfter(large).handle);
    expect(world.answers.map(({ results }) => results.length)).toEqual([1, 100]);
  });

  it("requires a slot that is not older, and a state with the checksum in the header", () => {
    const world = new ApplierWorld();
    world.push(1, values);
    world.runToEnd();
    const before = snapshotAfter(values.slice(0, 3));
    expect(() => world.applier.install(before.handle, before.state)).toThrow(InvariantError);
    const after = snapshotAfter([...values, writes("e")]);
    expect(() => world.applier.install(after.handle, before.state)).toThrow(InvariantError);
  });
});
