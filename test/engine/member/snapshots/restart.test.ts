import { expect, it, vi } from "vitest";
import { encodeValue } from "../../../../src/paxos/value.ts";
import { ZERO_BALLOT } from "../../../../src/paxos/ballot.ts";
import { type Slot, slot } from "../../../../src/paxos/ids.ts";
import { ALL_KEYS } from "../../../../src/store/key-range.ts";
import { put } from "../../../store/helpers.ts";
import { LEADER, LoneMember } from "../lone-member.ts";

const ballot = { round: 1, memberId: LEADER };
const ENTRIES = 100;

it("a restarted member applies the log that it found on disk before it takes a snapshot, and does not keep it twice", async () => {
  const slots: Slot[] = [];
  const forgetEntries = vi.fn<() => void>();
  const value = encodeValue({ kind: "commands", origin: ballot, commands: [put("k", "v")] });
  const entries = Array.from({ length: ENTRIES }, (_, index) => {
    return { slot: slot(index + 1), ballot, value, learned: false };
  });
  const lone = new LoneMember({
    recovered: { promised: ZERO_BALLOT, ownRound: 0, snapshot: null, entries, chosenThrough: slot(ENTRIES) },
    forgetEntries,
    writeSnapshot: async (handle) => void slots.push(handle.slot),
  });
  expect(forgetEntries).toHaveBeenCalledOnce();
  lone.stats = { ...lone.stats, bytesSinceSnapshot: 2 ** 30 };
  // Each clock read advances the time, so the member applies only a few entries in each turn.
  let looks = 0;
  Object.defineProperty(lone, "nowMs", { get: () => (looks += 1), set: () => {} });
  lone.defer = setImmediate;
  await lone.passes(100);
  expect(lone.member.appliedSlot).toBeGreaterThan(0);
  expect(lone.member.appliedSlot).toBeLessThan(ENTRIES / 2);
  while (slots.length === 0) await lone.passes(100);
  expect(slots[0]).toBe(ENTRIES);
});

it("a restarted member answers no local read and no watch until it has replayed its log, and needs no leader for that", async () => {
  const value = encodeValue({ kind: "commands", origin: ballot, commands: [put("k", "v")] });
  const entries = Array.from({ length: ENTRIES }, (_, index) => {
    return { slot: slot(index + 1), ballot, value, learned: false };
  });
  const lone = new LoneMember({
    recovered: { promised: ZERO_BALLOT, ownRound: 0, snapshot: null, entries, chosenThrough: slot(ENTRIES) },
  });
  const { member } = lone;
  const read = new Promise((resolve) => member.readLocally((error) => resolve(error ?? member.appliedSlot)));
  const request = { ...ALL_KEYS, from: { revision: 1, skip: 0 } };
  expect(() => member.watch(request, { take: () => true, ended: () => {} })).toThrow(/still loading/);
  expect(member.health()).toEqual({ works: true, ready: false, reason: "it is loading its state" });
  expect(await read).toBe(ENTRIES);
  expect(lone.records).toEqual([]);
});
