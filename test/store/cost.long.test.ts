import { describe, expect, it, onTestFinished, vi } from "vitest";
import { LIMITS } from "../../src/base/limits.ts";
import { FULL_WEIGHT, LIGHT_WEIGHT } from "../../src/engine/state/weight.ts";
import { encodeCommand, NO_RETRY, validateCommand } from "../../src/store/commands.ts";
import { keyFromText } from "../../src/store/key.ts";
import { keysWithPrefix, oneKey } from "../../src/store/key-range.ts";
import { NO_LEASE, type RangeQuery } from "../../src/store/records.ts";
import { KeyTree } from "../../src/store/mvcc/key-tree.ts";
import { Versions } from "../../src/store/mvcc/versions.ts";
import type { Compare, Operation, Transaction } from "../../src/store/transactions/transaction.ts";
import { bytesOfSnapshot, del, Machine, put, restore } from "./helpers.ts";

const KEYS = 5_000;
const SMALL = keysWithPrefix(keyFromText("small/"));
const LARGE = keysWithPrefix(keyFromText("large/"));
const LARGE_VALUE = "x".repeat(1024 * 1024);
const FILTER = { minModRevision: 1, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: 0 };
const MARK: Operation = {
  type: "put",
  key: keyFromText("mark"),
  value: keyFromText("1"),
  lease: NO_LEASE,
  returnPrevious: false,
};

function filled(): Machine {
  const machine = new Machine();
  for (let index = 0; index < KEYS; index++) machine.apply(put(`small/${index}`, "1"));
  for (let index = 0; index < 4; index++) machine.apply(put(`large/${index}`, LARGE_VALUE));
  return machine;
}

const times = <T>(count: number, item: T): T[] => Array.from({ length: count }, () => item);
const steps = (success: Operation[]): Transaction => ({ compares: [], success, failure: [] });
const compares = (all: Compare[]): Transaction => ({ compares: all, success: [], failure: [] });
const range = (query: Partial<RangeQuery>): Operation => ({ type: "range", ...SMALL, revision: 0, limit: 1, ...query });
const keep = (index: number): Operation => ({
  type: "put",
  key: keyFromText(`large/${index}`),
  value: null,
  lease: NO_LEASE,
  returnPrevious: false,
});
const EXISTS: Compare = { ...SMALL, target: "version", relation: "greater", operand: 0 };
const encode = (transaction: Transaction): Uint8Array =>
  encodeCommand({ type: "transaction", transaction, retry: NO_RETRY });

/** Every way in which a transaction can cost more than its size: once within the budget, and once above it. */
const EXPENSIVE: Record<string, readonly [Transaction, Transaction]> = {
  "conditions on a range": [compares(times(10, EXISTS)), compares(times(11, EXISTS))],
  "conditions on the values of a range": [
    compares([{ ...SMALL, target: "value", relation: "notEqual", operand: new Uint8Array(2_000) }]),
    compares([{ ...SMALL, target: "value", relation: "notEqual", operand: new Uint8Array(3_000) }]),
  ],
  "nested conditions": [
    steps(times(2, { type: "transaction", ...compares(times(5, EXISTS)) })),
    steps(times(3, { type: "transaction", ...compares(times(5, EXISTS)) })),
  ],
  "filtered reads": [steps(times(9, range({ filter: FILTER }))), steps(times(10, range({ filter: FILTER })))],
  "reads of leased keys, which pay for the others only in the past": [
    steps(times(100, range({ leasedOnly: true, filter: FILTER }))),
    steps(times(9, range({ leasedOnly: true, revision: 2 }))),
  ],
  "reads of the past": [steps(times(8, range({ revision: 2 }))), steps(times(9, range({ revision: 2 })))],
  "counts of the past": [
    steps(times(8, range({ revision: 2, only: "count" }))),
    steps(times(9, range({ revision: 2, only: "count" }))),
  ],
  ...Object.fromEntries(
    (["key", "version", "createRevision", "modRevision"] as const).map((by) => {
      const sorted = range({ order: { by, descending: true } });
      return [`reads sorted by ${by}`, [steps(times(9, sorted)), steps(times(10, sorted))]];
    }),
  ),
  "reads sorted by value": [
    steps([range({ order: { by: "value", descending: false } })]),
    steps([range({ ...LARGE, order: { by: "value", descending: false } })]),
  ],
  "puts that keep their values": [steps([keep(0)]), steps([keep(0), keep(1)])],
};

describe.each(Object.entries(EXPENSIVE))("a transaction with %s", (_, [within, above]) => {
  const marked = (transaction: Transaction): Uint8Array =>
    encode(steps([MARK, { type: "transaction", ...transaction }]));

  it("runs within the budget, counts as heavy, and brings the next snapshot closer", () => {
    const machine = filled();
    expect(machine.state.weigh(marked(within))).toBeGreaterThan(LIGHT_WEIGHT);
    expect(machine.apply(marked(within)).type).toBe("transaction");
    expect(machine.state.workSinceSnapshot).toBeGreaterThan(KEYS);
  });

  it("is refused above the budget before it changes anything, also after a restart", () => {
    const machine = filled();
    const restored = restore(bytesOfSnapshot(machine.state.snapshot()), 1024 * 1024);
    const command = marked(above);
    validateCommand(command);
    const refusal = machine.apply(command);
    expect(refusal).toMatchObject({ type: "refused", code: "SYNOD_ERR_TOO_EXPENSIVE" });
    expect(machine.text("mark")).toBeNull();
    expect(restored.apply(machine.state.slot, command)).toEqual(refusal);
    expect(restored.checksum).toBe(machine.state.checksum);
  });

  it("has a weight while its keys do not exist yet", () => {
    expect(new Machine().state.weigh(marked(above))).toBeGreaterThanOrEqual(LIGHT_WEIGHT);
  });
});

describe("the budget", () => {
  it("counts each of synod's own keys that a step must skip", () => {
    const written = new Machine();
    for (let index = 0; index < KEYS + 1_000; index++) written.apply(put(`small/${index}~synod`, "1"));
    for (let index = 0; index < 1_000; index++) written.apply(del(`small/${index}~synod`));
    const restored = new Machine();
    restored.state = restore(bytesOfSnapshot(written.state.snapshot()), 1024 * 1024);
    const skipping = (count: number): Transaction[] => [
      steps(times(count, range({ dataOnly: true }))),
      steps(times(count, { type: "delete", ...SMALL, dataOnly: true, returnPrevious: false })),
      compares(times(count, { ...EXISTS, dataOnly: true })),
    ];
    for (const machine of [written, restored]) {
      const outcomes = [...skipping(10), ...skipping(11)].map((each) => machine.apply(encode(each)).type);
      expect(outcomes).toEqual([...times(3, "transaction"), ...times(3, "refused")]);
    }
  });

  it("counts the own keys that earlier steps have put", () => {
    const outcome = (ending: string): string => {
      const puts = times(500, MARK).map((step, index) => ({ ...step, key: keyFromText(`small/${index}${ending}`) }));
      return new Machine().apply(encode(steps([...puts, ...times(500, range({ dataOnly: true }))]))).type;
    };
    expect(["", "~synod"].map(outcome)).toEqual(["transaction", "refused"]);
  });

  it("holds for a short read that skips one own key, because that reads few others", () => {
    const machine = filled();
    machine.apply(put("small/0/1~synod", "1"));
    const reads = vi.spyOn(Versions.prototype, "item");
    onTestFinished(() => reads.mockRestore());
    expect(machine.apply(encode(steps([range({ dataOnly: true })])))).toMatchObject({ results: [{ more: true }] });
    expect(reads.mock.calls.length).toBeLessThan(10);
  });

  it("does not depend on how much compacted history a member has freed", () => {
    const [lazy, eager] = [filled(), filled()];
    for (const machine of [lazy, eager]) {
      for (let index = 0; index < KEYS / 2; index++) machine.apply(del(`small/${index}`));
      machine.apply(encodeCommand({ type: "compact", revision: machine.state.revision - 1, retry: NO_RETRY }));
    }
    while (eager.state.reclaim(1_000));
    const reads = (count: number): Uint8Array =>
      encode(steps(times(count, range({ revision: lazy.state.revision - 1 }))));
    for (const machine of [lazy, eager])
      expect([19, 20].map((count) => machine.apply(reads(count)).type)).toEqual(["transaction", "refused"]);
  });

  it("charges a read of the past for later changes and kept deletions, but not for older puts", () => {
    const machine = filled();
    const rewrite = encode(steps([MARK]));
    const weight = (state = machine.state, revision = state.revision): number =>
      state.weigh(
        encode(steps([range({ ...keysWithPrefix(keyFromText("none/")), revision }), range({ filter: FILTER })])),
      );
    const [base, first] = [weight(), machine.state.revision];
    for (let index = 0; index < 4_000; index++) machine.apply(rewrite);
    expect([weight(), weight(machine.state, first)]).toEqual([base, base + 500]);
    for (let index = 0; index < 4_000; index++) for (const command of [del("mark"), rewrite]) machine.apply(command);
    expect(weight()).toBe(base + 500);
    machine.apply(encodeCommand({ type: "compact", revision: machine.state.revision - 1_599, retry: NO_RETRY }));
    expect([weight(), weight(restore(bytesOfSnapshot(machine.state.snapshot()), 1024 * 1024))]).toEqual([
      base + 100,
      base + 100,
    ]);
  });

  it("allows counting and deleting any range", () => {
    const machine = new Machine();
    const keys = LIMITS.scannedKeys.value + 1;
    for (let index = 0; index < keys; index++) machine.apply(put(`small/${index}`, ""));
    const command = encode(steps([range({ only: "count" }), { type: "delete", ...SMALL, returnPrevious: true }]));
    expect(machine.apply(command)).toMatchObject({ results: [{ count: keys }, { deleted: keys }] });
  });

  it("refuses tens of thousands of nested conditions before they reach the log", () => {
    const nested = (count: number, inner: Transaction): Transaction =>
      steps(times(count, { type: "transaction", ...inner }));
    expect(() => validateCommand(encode(nested(32, nested(30, compares(times(45, EXISTS))))))).toThrow(
      /1024 conditions/,
    );
  });

  it("weighs steps and answers, and leaves small transactions on single keys alone", () => {
    const { state } = filled();
    const read = (key: string): Uint8Array => encode(steps([MARK, range(oneKey(keyFromText(key)))]));
    expect(state.weigh(read("small/1"))).toBe(0);
    expect(state.weigh(encode(steps(times(128, MARK))))).toBeGreaterThan(0);
    expect(state.weigh(read("large/1"))).toBeGreaterThan(FULL_WEIGHT / 4);
    expect(state.weigh(encode(steps([range({ ...LARGE, limit: 0 })])))).toBeGreaterThan(FULL_WEIGHT / 4);
  });

  it("weighs a large value, in a put and in a transaction", () => {
    const { state } = new Machine();
    const step = { ...MARK, value: keyFromText(LARGE_VALUE) };
    expect(state.weigh(put("key", "x".repeat(10_000)))).toBe(0);
    expect(state.weigh(put("key", LARGE_VALUE))).toBeGreaterThan(FULL_WEIGHT / 4);
    expect(state.weigh(encode(steps([step])))).toBeGreaterThan(FULL_WEIGHT / 4);
  });

  it.each([
    ["an empty key", { key: new Uint8Array(0) }, "SYNOD_ERR_KEY_LENGTH"],
    ["a long key", { key: new Uint8Array(LIMITS.keyBytes.value + 1) }, "SYNOD_ERR_KEY_LENGTH"],
    ["a large value", { value: new Uint8Array(LIMITS.valueBytes.value + 1) }, "SYNOD_ERR_VALUE_TOO_LARGE"],
  ])("refuses a put with %s that got into the log", (_, fields, code) => {
    expect(new Machine().apply(encode(steps([{ ...MARK, ...fields } as Operation])))).toMatchObject({ code });
  });
});

describe("a range", () => {
  it("says that there is more after a large first record, however many keys it must pass", () => {
    const machine = new Machine();
    machine.apply(put("k/a", `${LARGE_VALUE}x`));
    const { revision } = machine.run({ then: [{ put: "k/z", value: "" }] });
    for (let index = 0; index < KEYS; index++) machine.apply(put(`k/m${index}`, ""));
    const all = { type: "range", ...keysWithPrefix(keyFromText("k/")), limit: 0 } as const;
    for (const query of [{ revision }, { revision: 0, filter: { ...FILTER, maxModRevision: revision } }])
      expect(machine.state.answer({ ...all, ...query })).toMatchObject({ items: [{ modRevision: 2 }], more: true });
  });

  it("jumps over deleted keys", () => {
    const machine = filled();
    machine.apply(put("tail", ""));
    machine.run({ then: [{ delete: { prefix: "small/" } }] });
    const seek = vi.spyOn(KeyTree.prototype, "seek");
    onTestFinished(() => seek.mockRestore());
    const answer = machine.state.answer({ type: "range", ...SMALL, end: keyFromText("u"), revision: 0, limit: 0 });
    expect(answer).toMatchObject({ items: [{ key: keyFromText("tail") }] });
    expect(seek.mock.calls.length).toBeLessThanOrEqual(3);
  });
});
