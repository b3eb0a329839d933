import { describe, expect, test } from "vitest";
import type { Condition, RawRequest } from "../../../src/api/transaction-request.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import { keyFromText, keyToText } from "../../../src/store/key.ts";
import { getQuery } from "../../../src/store/queries.ts";
import type { OperationResult } from "../../../src/store/transactions/transaction.ts";
import { inSession, listKeys, Machine, put, transaction, withKey } from "../helpers.ts";

/** `a` was written twice, at revisions 2 and 3; `b` once, at 4, with lease 7. There is no `c`. */
function filled(): Machine {
  const machine = new Machine();
  machine.grant(7n);
  machine.apply(put("a", "1"));
  machine.apply(put("a", "2"));
  machine.run({ then: [{ put: "b", value: "5", lease: 7n }] });
  return machine;
}

const ALL = { prefix: "" };

describe("a condition", () => {
  test.each<[boolean, Condition<string, bigint>]>([
    [true, { key: "a", exists: true }],
    [false, { key: "a", exists: false }],
    [false, { key: "c", exists: true }],
    [true, { key: "c", exists: false }],
    [true, { key: "a", value: "2" }],
    [false, { key: "a", value: "1" }],
    [true, { key: "a", value: { greater: "1" } }],
    [false, { key: "a", value: { greater: "2" } }],
    [true, { key: "a", value: { less: "20" } }],
    [true, { key: "a", value: { not: "1" } }],
    [true, { key: "a", version: 2 }],
    [false, { key: "a", version: { less: 2 } }],
    [true, { key: "a", createRevision: 2 }],
    [true, { key: "a", modRevision: 3 }],
    [false, { key: "a", modRevision: { not: 3 } }],
    [true, { key: "b", lease: 7n }],
    [false, { key: "a", lease: 7n }],
    [true, { key: "a", lease: 0n }],
  ])("holds: %s, for %o", (holds, condition) => {
    expect(filled().run({ if: [condition] }).succeeded).toBe(holds);
  });

  test.each<[boolean, Condition<string, bigint>]>([
    [true, { key: "c", version: 0 }],
    [true, { key: "c", modRevision: 0 }],
    [true, { key: "c", createRevision: { less: 1 } }],
    [true, { key: "c", lease: 0n }],
    [false, { key: "c", value: "" }],
    [false, { key: "c", value: { not: "x" } }],
    [false, { key: "c", value: { less: "x" } }],
  ])("on a key that does not exist holds: %s, for %o", (holds, condition) => {
    expect(filled().run({ if: [condition] }).succeeded).toBe(holds);
  });

  test.each<[boolean, Condition<string, bigint>]>([
    [true, { ...ALL, modRevision: { greater: 2 } }],
    [false, { ...ALL, modRevision: { greater: 3 } }],
    [true, { ...ALL, value: { not: "7" } }],
    [true, { start: "b", value: "5" }],
    [false, { start: "a", end: "c", value: "5" }],
    [true, { start: "a", end: "b", lease: 0n }],
    [false, { prefix: "nothing", exists: true }],
    [true, { prefix: "nothing", exists: false }],
    [false, { prefix: "nothing", value: { not: "x" } }],
  ])(
    "must hold for every key of a range, or for a key that does not exist if it has none: %s, for %o",
    (holds, condition) => {
      expect(filled().run({ if: [condition] }).succeeded).toBe(holds);
    },
  );

  test("on a large range looks at every key", () => {
    const machine = new Machine();
    for (let index = 0; index < 600; index++) machine.apply(put(`k${index}`, "1"));
    const ones: RawRequest = { if: [{ prefix: "k", value: "1" }] };
    expect(machine.run(ones).succeeded).toBe(true);
    machine.apply(put("k99", "2"));
    expect(machine.run(ones).succeeded).toBe(false);
  });

  test("is one of several, which must all hold", () => {
    const conditions = [
      { key: "a", exists: true },
      { key: "b", exists: false },
    ];
    expect(filled().run({ if: conditions }).succeeded).toBe(false);
    expect(filled().run({ if: conditions.slice(0, 1) }).succeeded).toBe(true);
    expect(filled().run({}).succeeded).toBe(true);
  });
});

describe("the steps of a transaction", () => {
  test("are those of one branch", () => {
    const machine = filled();
    const request = (exists: boolean): RawRequest => ({
      if: [{ key: "a", exists }],
      then: [{ put: "then", value: "1" }],
      else: [{ put: "else", value: "1" }],
    });
    machine.run(request(true));
    expect([machine.text("then"), machine.text("else")]).toEqual(["1", null]);
    machine.run(request(false));
    expect([machine.text("then"), machine.text("else")]).toEqual(["1", "1"]);
  });

  test("take one revision, and each sees the changes of those before it", () => {
    const machine = filled();
    const { revision, results } = machine.run({
      then: [
        { get: "a" },
        { put: "a", value: "3", returnPrevious: true },
        { get: "a" },
        { put: "c", value: "1" },
        { delete: { prefix: "b" }, returnPrevious: true },
        { range: ALL, only: "keys" },
        { range: ALL, revision: 4, only: "count" },
      ],
    });
    expect(revision).toBe(5);
    expect(results.map((result) => result.revision)).toEqual([4, 5, 5, 5, 5, 5, 5]);
    const value = (text: string): object => ({ value: keyFromText(text) });
    expect(results).toMatchObject([
      { type: "range", items: [{ ...value("2"), modRevision: 3 }] },
      { type: "put", previous: { ...value("2"), version: 2 } },
      { type: "range", items: [{ ...value("3"), createRevision: 2, modRevision: 5, version: 3 }] },
      { type: "put", previous: null },
      { type: "delete", deleted: 1, previous: [{ key: keyFromText("b"), lease: 7n }] },
      { type: "range", items: [{ key: keyFromText("a") }, { key: keyFromText("c") }], count: 2 },
      { type: "range", items: [], count: 2 },
    ]);
    expect([...machine.state.changes(5)].map(({ key, record }) => [keyToText(key), record !== null])).toEqual([
      ["a", true],
      ["c", true],
      ["b", false],
    ]);
  });

  test("take no revision if they change nothing", () => {
    const machine = filled();
    const { revision, results } = machine.run({ then: [{ delete: "c" }, { get: "a" }] });
    expect([revision, machine.state.revision]).toEqual([4, 4]);
    expect(results).toMatchObject([{ deleted: 0, revision: 4 }, { revision: 4 }]);
  });

  test("can keep the value or the lease of a key", () => {
    const machine = filled();
    const key = keyFromText("b");
    const keep = (value: string | null, lease: bigint | null): unknown => {
      const step = { type: "put", key, value: value === null ? null : keyFromText(value), lease } as const;
      const body = { compares: [], success: [{ ...step, returnPrevious: false }], failure: [] };
      machine.apply(encodeCommand({ type: "transaction", transaction: body, retry: { kind: "none" } }));
      const record = machine.state.get(key);
      return [machine.text("b"), record?.lease];
    };
    expect(keep("6", null)).toEqual(["6", 7n]);
    expect(keep(null, 0n)).toEqual(["6", 0n]);
    expect(keep(null, null)).toEqual(["6", 0n]);
  });
});

describe("a nested transaction", () => {
  test("evaluates its conditions before the first step of any runs", () => {
    const machine = filled();
    const inner: RawRequest = { if: [{ key: "c", exists: false }], then: [{ get: "c" }], else: [{ get: "a" }] };
    const { results } = machine.run({ then: [{ put: "c", value: "1" }, { transaction: inner }] });
    expect(results[1]).toMatchObject({ type: "transaction", succeeded: true, revision: 5, results: [{ count: 1 }] });
  });

  test("shares the revision of the outer one", () => {
    const machine = filled();
    const inner: RawRequest = {
      then: [{ put: "d", value: "1" }, { transaction: { then: [{ delete: "a" }] } }],
    };
    expect(machine.run({ then: [{ put: "c", value: "1" }, { transaction: inner }] }).revision).toBe(5);
    expect(machine.state.get(keyFromText("d"))?.modRevision).toBe(5);
    expect(listKeys(machine.state).items.map(({ key }) => keyToText(key))).toEqual(["b", "c", "d"]);
  });
});

describe("an error", () => {
  const FIRST = { put: "first", value: "1" };

  test.each<[string, RawRequest]>([
    ["SYNOD_ERR_NO_SUCH_LEASE", { then: [FIRST, { put: "x", value: "1", lease: 8n }] }],
    ["SYNOD_ERR_FUTURE_REVISION", { then: [FIRST, { get: "a", revision: 5 }] }],
    ["SYNOD_ERR_NO_SUCH_LEASE", { then: [FIRST, { transaction: { then: [{ put: "x", value: "1", lease: 8n }] } }] }],
  ])("is found before the first write: %s", (code, request) => {
    const machine = filled();
    expect(machine.apply(transaction(request))).toEqual({ type: "refused", code, revision: 0 });
    expect([machine.state.revision, machine.text("first")]).toEqual([4, null]);
  });

  test("of a compacted revision says which one is left", () => {
    const machine = filled();
    machine.apply(encodeCommand({ type: "compact", revision: 3, retry: { kind: "none" } }));
    const read = (revision: number): Uint8Array => transaction({ then: [FIRST, { get: "a", revision }] });
    expect(machine.apply(read(2))).toEqual({ type: "refused", code: "SYNOD_ERR_COMPACTED", revision: 3 });
    expect(machine.text("first")).toBeNull();
    expect(machine.apply(read(3))).toMatchObject({ type: "transaction" });
  });

  test("in the branch that does not run does no harm", () => {
    const request = { if: [{ key: "a", exists: true }], else: [{ put: "x", value: "1", lease: 8n }] };
    expect(filled().run(request).succeeded).toBe(true);
  });
});

describe("a repeated transaction", () => {
  const REQUEST: RawRequest = {
    if: [{ key: "c", exists: false }],
    then: [{ put: "c", value: "1", returnPrevious: true }, { range: ALL }, { delete: "a", returnPrevious: true }],
  };

  test.each([
    ["with an idempotency key", withKey("k")],
    ["in a session", inSession(1, 1)],
  ])(
    "%s runs once: branch, revisions and counts are those of the first time, and records are left out",
    (_name, options) => {
      const machine = filled();
      machine.openSession();
      const first = machine.run(REQUEST, options);
      expect(first).toMatchObject({ repeated: false, succeeded: true, revision: 5 });
      machine.apply(put("c", "2"));
      const again = machine.run(REQUEST, options);
      expect(again).toMatchObject({ repeated: true, succeeded: true, revision: 5 });
      expect(again.results).toEqual([
        { type: "put", revision: 5, previous: null },
        { type: "range", revision: 5, items: [], count: 3, more: false },
        { type: "delete", revision: 5, deleted: 1, previous: [] },
      ]);
      expect([machine.state.revision, machine.text("c")]).toEqual([6, "2"]);
    },
  );

  test("with other steps is refused", () => {
    const machine = filled();
    machine.run(REQUEST, withKey("k"));
    expect(machine.apply(transaction({ then: [{ get: "a" }] }, withKey("k")))).toMatchObject({
      code: "SYNOD_ERR_IDEMPOTENCY_MISMATCH",
    });
  });
});

describe("a transaction that touches many keys", () => {
  const KEYS = 2_000;

  function large(): Machine {
    const machine = new Machine();
    machine.grant(7n);
    for (let index = 0; index < KEYS; index++)
      machine.run({ then: [{ put: `k${index}`, value: `${index}`, lease: index % 2 === 0 ? 7n : 0n }] });
    return machine;
  }

  test.each<[string, Uint8Array, number]>([
    ["a delete", transaction({ then: [{ put: "a", value: "1", lease: 7n }, { delete: { prefix: "k" } }] }), 1],
    ["the end of a lease", encodeCommand({ type: "revokeLease", id: 7n, retry: { kind: "none" } }), KEYS / 2],
  ])("runs in steps, between which readers see all of it or nothing: %s", (_name, command, left) => {
    const { state } = large();
    const { revision } = state;
    const look = (): unknown => [
      listKeys(state).items.length,
      state.answer(getQuery(keyFromText("a"))),
      state.answer({ type: "lease", id: 7n, keys: true }),
      [...state.changes(revision + 1)].length,
    ];
    const before = look();
    let steps = 0;
    for (let result = state.begin(state.slot + 1, command); result === null; result = state.resume()) {
      steps += 1;
      expect(state.isBusy).toBe(true);
      expect(look()).toEqual(before);
    }
    expect(steps).toBeGreaterThan(2);
    expect([state.isBusy, state.revision, listKeys(state).items.length]).toEqual([false, revision + 1, left]);
  });

  test("returns about 1 MiB of records, without a gap", () => {
    const machine = new Machine();
    for (let index = 0; index < 600; index++)
      machine.apply(put(`k${String(index).padStart(3, "0")}`, "x".repeat(index === 200 ? 1_000_000 : 1_000)));
    const keysOf = (result: OperationResult | undefined): unknown[] => {
      const items = result?.type === "range" ? result.items : result?.type === "delete" ? result.previous : [];
      return items.map(({ key }) => keyToText(key));
    };
    const first = Array.from({ length: 200 }, (_, index) => `k${String(index).padStart(3, "0")}`);
    const read = machine.run({ then: [{ range: { prefix: "k" } }] }).results[0];
    expect(keysOf(read)).toEqual(first);
    expect(read).toMatchObject({ more: true, count: 600 });
    const deleted = machine.run({ then: [{ delete: { prefix: "k" }, returnPrevious: true }] }).results[0];
    expect(keysOf(deleted)).toEqual(first);
    expect(deleted).toMatchObject({ deleted: 600 });
  });
});
