import * as fc from "fast-check";
import { beforeAll, describe, expect, it } from "vitest";
import { loggedAtOf } from "../../../../src/engine/state/commands.ts";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { encodeCommand } from "../../../../src/store/commands.ts";
import { del, put } from "../../../store/helpers.ts";
import { by } from "../../../store/authors/stamped.ts";
import { addNextVersion, asNextPut } from "../../../support/next-release/next-version.ts";
import { writesIn, WriteWorld } from "./write-world.ts";

const SIZE = put("a", "").length;
const NO_LEADER = new SynodError("SYNOD_ERR_NO_LEADER");

function leading(limits: ConstructorParameters<typeof WriteWorld>[0] = {}): WriteWorld {
  const world = new WriteWorld(limits);
  world.leads = true;
  return world;
}

function submitAll(world: WriteWorld, keys: string): void {
  for (const key of keys) world.submit(put(key, ""));
}

describe("a leader's writes", () => {
  it("are proposed in batches of limited length", () => {
    const world = leading({ batchCommands: 2 });
    submitAll(world, "abcde");
    world.router.route();
    expect(world.sentKeys).toEqual([["a", "b"], ["c", "d"], ["e"]]);
  });

  it("are proposed separately while the disk is full: those that grow the state, which are refused, and the others", () => {
    const world = leading();
    world.full = true;
    const answers = [put("a", ""), del("b"), put("c", ""), del("d")].map((command) => world.submit(command));
    world.router.route();
    expect(world.sentKeys).toEqual([
      ["a", "c"],
      ["b", "d"],
    ]);
    expect(world.sent.map(({ grows }) => grows)).toEqual([true, false]);
    world.router.failed(world.sent[0]?.id ?? 0, "diskFull");
    expect(answers).toEqual([["SYNOD_ERR_NO_SPACE"], [], ["SYNOD_ERR_NO_SPACE"], []]);
  });

  it("are refused before they are proposed while a member has no memory for them, unless they free some", () => {
    const world = leading();
    world.memoryFull = true;
    const answers = [put("a", ""), del("b"), put("c", "")].map((command) => world.submit(command));
    world.router.route();
    expect(answers).toEqual([["SYNOD_ERR_NO_SPACE"], [], ["SYNOD_ERR_NO_SPACE"]]);
    expect(world.sentKeys).toEqual([["b"]]);
    expect(world.ended).toEqual([{ outcome: "memoryFull", commands: 2, seconds: 0 }]);
    world.memoryFull = false;
    world.submit(put("a", ""));
    world.router.route();
    expect(world.sentKeys).toEqual([["b"], ["a"]]);
  });

  it("wait for the next snapshot while the log takes too much memory, unless they do not grow the state", () => {
    const world = leading();
    world.logFull = true;
    const answers = [put("a", ""), del("b"), put("c", "")].map((command) => world.submit(command));
    expect(world.router.route()).toBe(false);
    expect([answers, world.sentKeys]).toEqual([[[], [], []], [["b"]]]);
    world.logFull = false;
    world.router.route();
    expect(world.sentKeys).toEqual([["b"], ["a", "c"]]);
  });

  it("are proposed in batches of limited size, with a larger write alone", () => {
    const world = leading({ batchBytes: 2 * SIZE });
    submitAll(world, "abc");
    world.submit(put("d", "a value beyond the bound"));
    submitAll(world, "e");
    world.router.route();
    expect(world.sentKeys).toEqual([["a", "b"], ["c"], ["d"], ["e"]]);
  });

  it("are proposed up to a number of bytes per turn, and the rest in the next turn", () => {
    const world = leading({ turnBytes: 2 * SIZE });
    submitAll(world, "abc");
    expect(world.router.route()).toBe(true);
    expect(world.sentKeys).toEqual([["a", "b"]]);
    expect(world.router.route()).toBe(false);
    expect(world.sentKeys).toEqual([["a", "b"], ["c"]]);
  });

  it("are proposed one per turn if each exceeds the bytes of a turn", () => {
    const world = leading({ turnBytes: SIZE - 1 });
    submitAll(world, "ab");
    expect([world.router.route(), world.router.route()]).toEqual([true, false]);
    expect(world.sentKeys).toEqual([["a"], ["b"]]);
  });

  it("are all proposed, in order and within every limit, whatever their sizes", async () => {
    const limits = fc.record({
      batchCommands: fc.integer({ min: 1, max: 5 }),
      batchBytes: fc.integer({ min: 1, max: 200 }),
      turnBytes: fc.integer({ min: 1, max: 400 }),
    });
    await fc.assert(
      fc.property(limits, fc.array(fc.nat({ max: 120 }), { maxLength: 30, size: "max" }), (bounds, sizes) => {
        const world = leading(bounds);
        sizes.forEach((size, index) => world.submit(put(String(index), "v".repeat(size))));
        // Each turn sends at least one write, so there are no more turns than writes.
        for (let turns = 0, more = sizes.length > 0; more && turns < sizes.length; turns++) {
          const before = world.sent.length;
          more = world.router.route();
          const turn = world.sent.slice(before).flatMap(({ commands }) => writesIn(commands));
          expect(turn.length === 1 || bytesOf(turn) <= bounds.turnBytes).toBe(true);
          expect(more).toBe(world.admission.sizes.waiting > 0);
        }
        expect(world.sentKeys.flat()).toEqual(sizes.map((_, index) => String(index)));
        for (const batch of world.sent.map(({ commands }) => writesIn(commands))) {
          expect(batch.length).toBeLessThanOrEqual(bounds.batchCommands);
          expect(batch.length === 1 || bytesOf(batch) <= bounds.batchBytes).toBe(true);
        }
      }),
    );
  });

  it("wait while the core has no room for them, and are then proposed in order", () => {
    const world = leading();
    const LOG_TIME_ROOM = 72;
    const OVERHEAD = 64;
    submitAll(world, "abc");
    world.roomBytes = 0;
    expect(world.router.route()).toBe(false);
    expect(world.sentKeys).toEqual([]);
    world.roomBytes = 2 * (SIZE + OVERHEAD) + LOG_TIME_ROOM;
    expect(world.router.route()).toBe(true);
    world.roomBytes = Infinity;
    world.router.route();
    expect(world.sentKeys).toEqual([["a", "b"], ["c"]]);
  });

  it("carry the wall clock in every entry, as does an entry that only sets log time", () => {
    const world = leading({ batchCommands: 1 });
    for (const wallMs of [1_000, 1_005, 7]) {
      world.wallMs = wallMs;
      submitAll(world, "ab");
      world.router.route();
    }
    world.wallMs = 8;
    world.router.proposeTime();
    expect(world.sent.map(({ commands }) => loggedAtOf(commands))).toEqual([1_000, 1_000, 1_005, 1_005, 7, 7, 8]);
  });

  it("get their own results, with or without a log time command in front", () => {
    const world = leading({ batchCommands: 2 });
    const answers = ["a", "b", "c"].map((key) => world.submit(put(key, "")));
    world.router.route();
    const [first, second] = world.sent;
    world.applied(first?.id as number, [
      { type: "timeAdvanced" },
      { type: "written", revision: 1 },
      { type: "written", revision: 2 },
    ]);
    world.applied(second?.id as number, [{ type: "written", revision: 3 }]);
    expect(answers).toEqual([1, 2, 3].map((revision) => [{ type: "written", revision }]));
  });

  it("are measured from proposal to apply, without log time commands", () => {
    const world = leading();
    submitAll(world, "ab");
    world.router.route();
    world.nowMs = 250;
    world.applied(world.lastId, [
      { type: "timeAdvanced" },
      { type: "written", revision: 1 },
      { type: "written", revision: 2 },
    ]);
    expect(world.ended).toEqual([{ outcome: "chosen", commands: 2, seconds: 0.25 }]);
  });
});

describe("the limits on unanswered writes", () => {
  it("refuse further writes as busy, until one is answered", () => {
    const world = leading({ maxWrites: 2 });
    submitAll(world, "ab");
    expect(world.submit(put("c", ""))).toEqual(["SYNOD_ERR_BUSY"]);
    world.router.route();
    expect(world.submit(put("d", ""))).toEqual(["SYNOD_ERR_BUSY"]);
    world.applied(world.lastId, [
      { type: "timeAdvanced" },
      { type: "written", revision: 1 },
      { type: "written", revision: 2 },
    ]);
    expect(world.submit(put("e", ""))).toEqual([]);
    world.router.route();
    expect(world.sentKeys).toEqual([["a", "b"], ["e"]]);
  });

  it("refuse a write with too many bytes as busy, but accept a smaller one", () => {
    const world = leading({ maxBytes: 3 * SIZE });
    submitAll(world, "ab");
    expect(world.submit(put("c", "x"))).toEqual(["SYNOD_ERR_BUSY"]);
    expect(world.submit(put("d", ""))).toEqual([]);
    expect(world.admission.sizes).toEqual({ held: 3, waiting: 3 });
    world.router.route();
    expect(world.sentKeys).toEqual([["a", "b", "d"]]);
  });

  it("accept as many bytes again once the earlier writes are answered", () => {
    const world = leading({ maxBytes: SIZE });
    submitAll(world, "a");
    world.router.route();
    world.applied(world.lastId, [{ type: "timeAdvanced" }, { type: "written", revision: 1 }]);
    expect(world.submit(put("b", ""))).toEqual([]);
  });
});

describe("a follower's writes", () => {
  it("are forwarded in batches within the same limits, and get the leader's results", () => {
    const world = new WriteWorld({ batchCommands: 2, turnBytes: 3 * SIZE });
    const answers = ["a", "b", "c", "d"].map((key) => world.submit(put(key, "")));
    expect([world.router.route(), world.router.route()]).toEqual([true, false]);
    expect(world.sentKeys).toEqual([["a", "b"], ["c"], ["d"]]);
    world.sent.forEach(({ to, id, commands }) => {
      world.forwarded(
        to as NonNullable<typeof to>,
        id,
        commands.map((_, at) => ({ type: "written", revision: 10 * id + at })),
      );
    });
    expect(answers).toEqual([10, 11, 20, 30].map((revision) => [{ type: "written", revision }]));
  });

  it("wait while no leader is known", () => {
    const world = new WriteWorld();
    world.leader = null;
    const answers = world.submit(put("a", ""));
    expect(world.router.route()).toBe(false);
    expect(world.sent).toEqual([]);
    world.leader = memberIdOf(2);
    world.router.route();
    expect(world.sent.map(({ to }) => to)).toEqual([memberIdOf(2)]);
    expect(answers).toEqual([]);
  });

  it("wait for another turn if the link accepts no more", () => {
    const world = new WriteWorld({ turnBytes: SIZE });
    submitAll(world, "ab");
    world.linkTakesMore = false;
    expect(world.router.route()).toBe(false);
    expect(world.admission.sizes).toEqual({ held: 2, waiting: 2 });
    world.linkTakesMore = true;
    world.router.route();
    expect(world.sentKeys).toEqual([["a"]]);
  });

  it("are not immediately sent again to a leader that has stepped down", () => {
    const world = new WriteWorld();
    submitAll(world, "a");
    world.router.route();
    world.forwarded(memberIdOf(1), world.lastId, [NO_LEADER]);
    world.router.route();
    expect(world.sent).toHaveLength(1);
    world.nowMs = 10;
    world.router.route();
    expect(world.sent).toHaveLength(2);
  });

  it("are sent again if the leader gave up their answers, but only those that the log recognizes", () => {
    const world = new WriteWorld();
    world.submit(put("a", "", { retry: { kind: "session", session: 1, sequence: 1, acknowledged: 0 } }));
    const answers = world.submit(put("b", ""));
    world.router.route();
    const unknown = new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN");
    world.forwarded(memberIdOf(1), world.lastId, [unknown, unknown]);
    world.router.route();
    expect([world.sentKeys, answers]).toEqual([[["a", "b"], ["a"]], [unknown.code]]);
  });

  it("go to the new leader as soon as it is known", () => {
    const world = new WriteWorld();
    submitAll(world, "a");
    world.router.route();
    world.forwarded(memberIdOf(1), world.lastId, [NO_LEADER]);
    world.leader = memberIdOf(2);
    world.router.route();
    expect(world.sent.map(({ to }) => to)).toEqual([memberIdOf(1), memberIdOf(2)]);
  });

  it("are proposed here if this member has become the leader", () => {
    const world = new WriteWorld();
    submitAll(world, "a");
    world.router.route();
    world.forwarded(memberIdOf(1), world.lastId, [NO_LEADER]);
    world.leads = true;
    world.router.route();
    expect(world.sent.map(({ to }) => to)).toEqual([memberIdOf(1), null]);
  });
});

describe("writes that a peer forwarded", () => {
  it("are proposed by a leader like its own", () => {
    const world = leading();
    world.submit(put("a", ""), true);
    submitAll(world, "b");
    world.router.route();
    expect(world.sentKeys).toEqual([["a", "b"]]);
  });

  it("are returned to the peer if this member does not lead, and never forwarded again", () => {
    const world = new WriteWorld();
    const answers = world.submit(put("a", ""), true);
    submitAll(world, "b");
    world.router.route();
    expect(answers).toEqual(["SYNOD_ERR_NO_LEADER"]);
    expect(world.sentKeys).toEqual([["b"]]);
  });

  it("are returned to the peer if this member lost leadership before proposing them", () => {
    const world = leading();
    const answers = world.submit(put("a", ""), true);
    world.router.route();
    world.leads = false;
    world.router.failed(world.lastId, "notLeader");
    world.router.route();
    expect(answers).toEqual(["SYNOD_ERR_NO_LEADER"]);
    expect(world.sent).toHaveLength(1);
  });
});

function bytesOf(commands: readonly Uint8Array[]): number {
  return commands.reduce((sum, command) => sum + command.length, 0);
}

describe("a command that is too new for the state", () => {
  beforeAll(() => addNextVersion());
  const tooNew = asNextPut(put("b", ""));

  it("is refused by the leader, and the others are proposed", () => {
    const world = new WriteWorld();
    Object.assign(world, { leads: true, stateVersion: 1 });
    const answers = [tooNew, put("a", ""), tooNew].map((command, index) => world.submit(command, index === 2));
    world.router.route();
    expect(answers).toEqual([["SYNOD_ERR_UPDATING"], [], ["SYNOD_ERR_UPDATING"]]);
    expect(world.sentKeys).toEqual([["a"]]);
  });

  it("is not forwarded to a leader that does not understand it", () => {
    const world = new WriteWorld();
    world.understood = 1;
    const answers = [tooNew, put("a", "")].map((command) => world.submit(command));
    world.router.route();
    expect([answers, world.sentKeys]).toEqual([[["SYNOD_ERR_UPDATING"], []], [["a"]]]);
  });

  it.each([
    [true, 1, false],
    [true, 2, true],
    [false, 1, false],
    [false, 2, true],
  ])("loses only its author (leads: %s, version: %i)", (leads, version, isKept) => {
    const world = Object.assign(new WriteWorld(), { leads, stateVersion: leads ? version : 1, understood: version });
    const [plain, authored] = [put("a", ""), by("name", put("a", ""))];
    expect(world.submit(authored)).toEqual([]);
    world.router.route();
    expect(Array.from(world.sent[0]?.commands.at(-1) ?? [])).toEqual([...(isKept ? authored : plain)]);
  });

  it("does not hold up the command that raises the state", () => {
    const world = new WriteWorld();
    Object.assign(world, { leads: true, stateVersion: 1 });
    expect(world.submit(encodeCommand({ type: "upgradeStateVersion", version: 2 }), true)).toEqual([]);
    world.router.route();
    expect(world.sent).toHaveLength(1);
  });
});
