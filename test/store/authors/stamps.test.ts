import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { MAX_REPLY_BYTES } from "../../../src/api/client-protocol.ts";
import { DecodeError } from "../../../src/base/codec/byte-reader.ts";
import { revisionAt } from "../../../src/kv/revert/revision-at.ts";
import { isClientCommand, stateVersionOf } from "../../../src/store/command-table.ts";
import { encodeCommand, validateCommand } from "../../../src/store/commands.ts";
import { keyFromText, keyToText } from "../../../src/store/key.ts";
import { ALL_KEYS, keysWithPrefix } from "../../../src/store/key-range.ts";
import { encodeAuthor } from "../../../src/store/owners/author.ts";
import type { Query } from "../../../src/store/queries.ts";
import { encodeResult } from "../../../src/store/results.ts";
import type { StoreState } from "../../../src/store/store-state.ts";
import { bytesOfSnapshot, del, inSession, put, restore, transaction, withKey } from "../helpers.ts";
import { by, StampedMachine } from "./stamped.ts";

const stampOf = ({ state }: { state: StoreState }, key: string) => {
  const { timeMs, author } = state.get(keyFromText(key)) ?? {};
  return [timeMs, author];
};

/** The history as `key time author`, with a minus before a deletion. */
const logOf = (state: StoreState): string[] =>
  Array.from(state.changes(Math.max(1, state.compactRevision)), ({ key, record, deletion }) => {
    const { timeMs, author } = record ?? deletion ?? {};
    return `${record === null ? "-" : ""}${keyToText(key)} ${timeMs} ${author}`;
  });

it("every way to change a key records its time and its author", () => {
  const machine = new StampedMachine().upgrade();
  machine.grant(7n);
  machine.at(1).apply(by("a", put("k", "1")));
  machine.at(2).apply(by("b", del("k")));
  const then = [
    { put: "leased", value: "", lease: 7n },
    { put: "ttl", value: "", ttlMs: 1_000 },
    { put: "p/1", value: "" },
  ];
  machine.at(3).apply(by("c", transaction({ then })));
  machine.at(4).apply(by("d", transaction({ then: [{ delete: { prefix: "p/" } }] })));
  machine.at(5).apply(by("e", encodeCommand({ type: "revokeLease", id: 7n, retry: { kind: "none" } })));
  machine.at(6).advanceTo(2_000);
  machine.at(2 ** 47).apply(put("nobody", ""));
  expect(logOf(machine.state)).toEqual([
    ...["k 1 a", "-k 2 b", "leased 3 c", "ttl 3 c", "p/1 3 c", "-p/1 4 d", "-leased 5 e", "-ttl 6 expiry"],
    `nobody ${2 ** 47} undefined`,
  ]);
});

it("a state of version 1 records nothing, and refuses an author as release 0.1.0 does", () => {
  const machine = new StampedMachine().at(1);
  machine.apply(
    transaction({
      then: [
        { put: "old", value: "" },
        { put: "ttl", value: "", ttlMs: 1_000 },
      ],
    }),
  );
  machine.advanceTo(2_000);
  expect(machine.apply(by("a", put("k", "")))).toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
  machine
    .upgrade()
    .at(2)
    .apply(by("a", put("k", "")));
  expect(logOf(machine.state)).toEqual([...["old", "ttl", "-ttl"].map((key) => `${key} undefined undefined`), "k 2 a"]);
  expect([put("k", ""), by("a", put("k", ""))].map(stateVersionOf)).toEqual([1, 2]);
});

it("a client cannot name an author, and a malformed one changes nothing", () => {
  const forged = by("root", put("k", ""));
  expect(isClientCommand(forged)).toBe(false);
  expect(() => validateCommand(forged)).toThrow(expect.objectContaining({ code: "SYNOD_ERR_BAD_REQUEST" }));
  const machine = new StampedMachine().upgrade();
  const notText = Buffer.concat([Uint8Array.of(17, 2, 0, 0, 0, 0, 0xff), put("k", "")]);
  const cuts = Array.from({ length: encodeAuthor("root").length }, (_, length) => forged.subarray(0, length + 1));
  for (const command of [notText, by("", put("k", "")), by("a", forged), ...cuts])
    expect(machine.apply(command)).toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
  expect(machine.state.revision).toBe(1);
});

it("a retry across the upgrade is executed once", () => {
  const machine = new StampedMachine();
  const writes = [put("k", "", inSession(machine.openSession(), 1)), put("k", "", withKey("once"))];
  const first = writes.map((write) => machine.apply(write));
  machine.upgrade();
  expect(writes.map((write) => machine.apply(by("a", write)))).toEqual(first);
  expect(machine.state.revision).toBe(3);
});

it("a version takes 12 bytes more, and a name goes with the last version that has it", () => {
  const [old, machine] = [new StampedMachine(), new StampedMachine().upgrade()];
  for (let number = 0; number < 1_000; number++) {
    old.apply(put(`${number}`, ""));
    machine.at(5).apply(by(`token:${number}`, put(`${number}`, "")));
  }
  expect(machine.state.bytes.current - old.state.bytes.current).toBe(12 * 1_000);
  expect(machine.state.bytes.heap - old.state.bytes.heap).toBeGreaterThan(10_000);
  for (let number = 1; number < 1_000; number++) machine.apply(by("token:0", del(`${number}`)));
  machine.at(6).apply(by("token:0", put("last", "")));
  machine.compact();
  machine.reclaim();
  expect(machine.state.bytes.heap - old.state.bytes.heap).toBeLessThan(200);
  expect(stampOf(machine, "0")).toEqual([5, "token:0"]);
});

it("members that free memory at their own pace keep every stamp, also through snapshots", async () => {
  const author = fc.constantFrom("a", "bb", "ccc", "dddd", "é😀", "x".repeat(300));
  const step = fc.tuple(fc.constantFrom("put", "put", "del", "compact", "restart"), fc.constantFrom(..."klmn"), author);
  const property = fc.property(fc.array(step, { maxLength: 60, size: "max" }), (steps) => {
    const [eager, lazy] = [new StampedMachine().upgrade(), new StampedMachine().upgrade()];
    const expected = new Map<string, unknown[]>();
    steps.forEach(([kind, key, name], time) => {
      for (const machine of [eager, lazy]) {
        if (kind === "compact") machine.compact();
        else if (kind !== "restart") machine.at(time).apply(by(name, kind === "put" ? put(key, "v") : del(key)));
      }
      if (kind === "put" || kind === "del") expected.set(key, kind === "put" ? [time, name] : [undefined, undefined]);
      if (kind === "restart") eager.state = restore(bytesOfSnapshot(eager.state.snapshot()), 7);
      eager.reclaim();
    });
    for (const [key, stamp] of expected) expect(stampOf(eager, key)).toEqual(stamp);
    expect(logOf(eager.state)).toEqual(logOf(lazy.state));
    expect(logOf(restore(bytesOfSnapshot(lazy.state.snapshot())))).toEqual(logOf(lazy.state));
  });
  await fc.assert(property, { seed: 1, numRuns: 150 });
});

it("long authors count toward the size of a reply", () => {
  const machine = new StampedMachine().upgrade();
  for (let number = 0; number < 15_000; number++) machine.apply(by("x".repeat(330), put(`${number}`, "")));
  const result = machine.run({ then: [{ delete: { allKeys: true }, returnPrevious: true }] });
  expect(encodeResult(result).length).toBeLessThan(MAX_REPLY_BYTES / 2);
});

it("a snapshot of many records names each author once", () => {
  const machine = new StampedMachine().upgrade();
  for (let number = 0; number < 300; number++)
    machine.apply(by(`token:${number % 2}`, put(`${number}`, "v".repeat(10_000))));
  const bytes = bytesOfSnapshot(machine.state.snapshot());
  expect(bytes.toString("latin1").match(/token:/g)).toHaveLength(2);
  expect(logOf(restore(bytes))).toEqual(logOf(machine.state));
});

it.each([
  ["time", -12, 0x10000],
  ["author", -8, 2],
  ["name", -4, 1_000],
])("a snapshot with an impossible %s is refused", (_, offset, word) => {
  const machine = new StampedMachine().upgrade();
  machine.apply(by("name", put("k", "")));
  const bytes = bytesOfSnapshot(machine.state.snapshot());
  bytes.writeUInt32LE(word, bytes.indexOf("name") + offset);
  expect(() => restore(bytes)).toThrow(DecodeError);
});

describe("the history", () => {
  /** Revision 2 has no time, and the following ones have these. */
  function written(...times: number[]): StampedMachine {
    const machine = new StampedMachine();
    machine.apply(put("k", ""));
    machine.upgrade();
    for (const time of times) machine.at(time).apply(by("a", put("k", "")));
    return machine;
  }
  const find = ({ state }: StampedMachine, ms: number) =>
    revisionAt({ read: async (query: Query) => state.answer(query) as never }, ALL_KEYS, new Date(ms).toISOString());

  it("finds the revision of a time", async () => {
    const machine = written(10, 20, 20, 30);
    expect(await Promise.all([10, 19, 20, 29, 30, 99].map((ms) => find(machine, ms)))).toEqual([3, 3, 5, 5, 6, 6]);
  });

  it("refuses a time that it does not reach, that is ambiguous, or that has not come", async () => {
    const machine = written(10, 40, 20, 50);
    for (const ms of [9, -1]) await expect(find(machine, ms)).rejects.toMatchObject({ code: "SYNOD_ERR_COMPACTED" });
    await expect(find(machine, 30)).rejects.toThrow("may mean revision 3 or 5");
    expect([await find(machine, 15), await find(machine, 45)]).toEqual([3, 5]);
    await expect(find(machine, Date.now() + 60_000)).rejects.toThrow("in the future");
    machine.compact(6);
    await expect(find(machine, 45)).rejects.toThrow(
      "begins at revision 6, and its first time is 1970-01-01T00:00:00.050Z",
    );
  });

  it("tells who fills it within a range, and who deleted a key", () => {
    const machine = new StampedMachine().upgrade();
    for (let round = 0; round < 300; round++)
      for (const [name, bytes] of [
        ["a", 1],
        ["b", 1_000],
      ] as const)
        machine.apply(by(name, put(`${name}/k`, "v".repeat(bytes))));
    const survey = (prefix: string) =>
      machine.state.answer({ type: "history", ...keysWithPrefix(keyFromText(prefix)), timeMs: 0 });
    const { authors } = survey("") as { authors: readonly { author?: string; bytes: number }[] };
    expect(authors.map(({ author }) => author)).toEqual(["b", "a"]);
    expect(authors.reduce((sum, { bytes }) => sum + bytes, 0)).toBe(machine.state.bytes.history);
    expect(survey("a/")).toMatchObject({ authors: [authors[1]] });

    machine.at(9).apply(by("c", del("a/k")));
    const deletion = (key: string, revision = 0) =>
      machine.state.answer({ type: "deletion", key: keyFromText(key), revision });
    expect(deletion("a/k")).toMatchObject({ deletion: { revision: 602, timeMs: 9, author: "c" } });
    for (const none of [deletion("a/k", 601), deletion("b/k"), deletion("never")])
      expect(none).toMatchObject({ deletion: null });
  });
});
