import * as fc from "fast-check";
import { expect, it } from "vitest";
import { partName } from "../../../src/store/locks/recipe-names.ts";
import type { ListedContender, LocksPage } from "../../../src/store/queries.ts";
import { del, put, transaction } from "../helpers.ts";
import { by, StampedMachine } from "./stamped.ts";

const ALL = { type: "locks", prefix: new Uint8Array(), revision: 0, limit: 1_000, brief: false } as const;

function contendersOf({ state }: StampedMachine, brief = false): readonly ListedContender[] {
  return (state.answer({ ...ALL, brief }) as LocksPage).contenders;
}

function join(machine: StampedMachine, name: string, id: number): void {
  machine.grant(BigInt(id), 1_000_000);
  machine.apply(
    by(`token:${id}`, transaction({ then: [{ put: `${name}/${id.toString(16)}`, value: "", lease: BigInt(id) }] })),
  );
}

it.each([1, 3])(
  "the times of a lock with %i places are those that its contenders saw, or a true bound",
  async (limit) => {
    const name = limit === 1 ? "job" : partName("job", "limit", limit);
    const step = fc.tuple(
      fc.constantFrom("join", "join", "join", "leave", "unlease", "other", "compact"),
      fc.integer({ min: 1, max: 7 }),
    );
    const kinds = new Set<boolean>();
    const property = fc.property(fc.array(step, { maxLength: 40, size: "max" }), (steps) => {
      const machine = new StampedMachine().upgrade();
      let queue: { id: number; joined: number; turn?: number }[] = [];
      let [time, oldest] = [0, 0];
      for (const [kind, id] of steps) {
        const [key, isQueued] = [`${name}/${id}`, queue.some((each) => each.id === id)];
        machine.at((time += 1));
        if (kind === "join") join(machine, name, id);
        if (kind === "join" && !isQueued) queue.push({ id, joined: time });
        if (kind === "unlease") machine.apply(put(key, ""));
        if (kind === "leave" || kind === "unlease") {
          machine.apply(del(key));
          queue = queue.filter((each) => each.id !== id);
        }
        // A lock in a directory of this one's name comes and goes.
        if (kind === "other") join(machine, `${name}/a`, id + 100);
        if (kind === "other") machine.revoke(BigInt(id + 100));
        if (kind === "compact") machine.apply(put("data", ""));
        if (kind === "compact") [oldest] = [time, machine.compact()];
        for (const holder of queue.slice(0, limit)) holder.turn ??= time;
      }
      const listed = contendersOf(machine);
      expect(listed.map(({ author }) => author)).toEqual(queue.map(({ id }) => `token:${id}`));
      queue.forEach(({ joined, turn }, place) => {
        const { joinedMs, heldSinceMs, orEarlier } = listed[place] as ListedContender;
        expect(joined > oldest ? [joined] : [joined, undefined]).toContain(joinedMs);
        const isCompacted = turn !== undefined && turn < oldest;
        expect([heldSinceMs, orEarlier]).toEqual(isCompacted ? [oldest, true] : [turn, undefined]);
        kinds.add(isCompacted);
      });
    });
    await fc.assert(property, { seed: 1, numRuns: 400 });
    expect(kinds.size).toBe(2);
  },
);

it("a turn is found behind thousands of earlier holders", () => {
  const machine = new StampedMachine().upgrade();
  for (let id = 1; id <= 3_001; id++) join(machine.at(id), "job", id);
  for (let id = 1; id <= 3_000; id++) machine.at(10_000 + id).revoke(BigInt(id));
  expect(contendersOf(machine)).toMatchObject([{ joinedMs: 3_001, heldSinceMs: 13_000 }]);
});

it("a key that has come and gone many times is searched in steps", () => {
  const [machine, name] = [new StampedMachine().upgrade(), partName("pool", "limit", 2)];
  for (const id of [1, 2, 3]) join(machine.at(id), name, id);
  for (let turn = 0; turn < 20_000; turn++) {
    machine.at(10 + turn).apply(del(`${name}/2`));
    machine.run({ then: [{ put: `${name}/2`, value: "", lease: 2n }] });
  }
  expect([...machine.state.answerInSteps(ALL)].length).toBeGreaterThan(20);
  expect(contendersOf(machine).map(({ heldSinceMs }) => heldSinceMs)).toEqual([1, 10, undefined]);
});

it("neither a lock in its directory nor a compaction at its own join changes a holder's turn", () => {
  const machine = new StampedMachine().upgrade();
  join(machine.at(1), "job/a", 1);
  join(machine.at(2), "job", 2);
  machine.compact();
  machine.at(3).revoke(1n);
  expect(contendersOf(machine).map(({ heldSinceMs, orEarlier }) => [heldSinceMs, orEarlier])).toEqual([[2, undefined]]);
});

it("a lock from before the upgrade has no guessed times, and its next turn has one", () => {
  const machine = new StampedMachine().at(1);
  for (const id of [1n, 2n]) {
    machine.grant(id);
    machine.run({ then: [{ put: `job/${id}`, value: "", lease: id }] });
  }
  machine.upgrade().at(2).apply(put("data", ""));
  const times = () => contendersOf(machine).map(({ joinedMs, heldSinceMs }) => [joinedMs, heldSinceMs]);
  expect(times()).toEqual([
    [undefined, undefined],
    [undefined, undefined],
  ]);
  machine.at(3).revoke(1n);
  expect(times()).toEqual([[undefined, 3]]);
});

it.each([-20, 4_000])("a name with the impossible limit %i is listed as a plain lock", (limit) => {
  const machine = new StampedMachine().upgrade();
  for (let id = 1; id <= 30; id++) join(machine, partName("pool", "limit", limit), id);
  expect(contendersOf(machine, true)).toHaveLength(10);
});

it("a brief list has all holders of a semaphore, and its first waiters", () => {
  const machine = new StampedMachine().upgrade();
  for (let id = 1; id <= 30; id++) join(machine, partName("pool", "limit", 12), id);
  expect(contendersOf(machine, true)).toHaveLength(21);
});
