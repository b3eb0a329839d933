import { describe, expect, test } from "vitest";
import { hashKeys } from "../../src/etcd/snapshot/hash.ts";
import { encodeCommand, NO_RETRY } from "../../src/store/commands.ts";
import { ALL_KEYS, oneKey } from "../../src/store/key-range.ts";
import { keyFromText } from "../../src/store/key.ts";
import type { RangeQuery } from "../../src/store/records.ts";
import { finish } from "../../src/store/steps.ts";
import type { StoreState } from "../../src/store/store-state.ts";
import type { Operation } from "../../src/store/transactions/transaction.ts";
import { bytesOfSnapshot, del, Machine, put, restore } from "./helpers.ts";

// Each member frees compacted history when it likes. Members fork if anything that they compute depends on that.

const COMPACTED_AT = 8;
const NEWEST = 10;
const REVISIONS = Array.from({ length: NEWEST + 2 }, (_, revision) => revision);
/** A sort of two such values is too expensive. */
const LARGE = "x".repeat(1024 * 1024);

function compacted(reclaimSteps: number, heldFrom = Infinity): StoreState {
  const machine = new Machine();
  machine.state.history.holdFrom(heldFrom);
  machine.grant(7n);
  machine.run({ then: [{ put: "leased", value: "1", lease: 7n }] });
  for (const command of [
    ...[put("a", LARGE), put("b", LARGE), del("a"), del("leased"), put("b", "2"), put("b", "3".repeat(500))],
    ...[put("c", "4"), del("b"), encodeCommand({ type: "compact", revision: COMPACTED_AT, retry: NO_RETRY })],
  ])
    machine.apply(command);
  machine.state.reclaim(reclaimSteps);
  return machine.state;
}

const FILTER = { minModRevision: 2, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: 0 };
const SHAPES: readonly Partial<RangeQuery>[] = [
  {},
  oneKey(keyFromText("a")),
  { only: "keys" },
  { only: "count" },
  { leasedOnly: true },
  { dataOnly: true },
  { filter: FILTER },
  ...(["key", "version", "createRevision", "modRevision", "value"] as const).map((by) => ({
    order: { by, descending: true },
  })),
];
const READS = REVISIONS.flatMap((revision) =>
  SHAPES.map((shape) => ({ type: "range" as const, ...ALL_KEYS, limit: 0, ...shape, revision })),
);
const WRITE: Operation = {
  type: "put",
  key: keyFromText("d"),
  value: Uint8Array.of(1),
  lease: 0n,
  returnPrevious: false,
};

const encode = (success: Operation[], failure: Operation[] = []): Uint8Array =>
  encodeCommand({ type: "transaction", transaction: { compares: [], success, failure }, retry: NO_RETRY });

function applied(state: StoreState, command: Uint8Array): unknown {
  state.workSinceSnapshot = 0;
  return [state.apply(state.slot + 1, command), state.workSinceSnapshot, state.checksum];
}

function answered(state: StoreState, read: (typeof READS)[number]): unknown {
  try {
    return state.answer(read);
  } catch (error) {
    return (error as { code: string }).code;
  }
}

const READERS: Record<string, (state: StoreState) => unknown> = {
  queries: (state) => READS.map((read) => answered(state, read)),
  "reads in a transaction": (state) => READS.map((read) => applied(state, encode([read]))),
  "nested reads": (state) =>
    READS.map((read) => applied(state, encode([{ type: "transaction", compares: [], success: [read], failure: [] }]))),
  "writes beside a branch that would read": (state) => READS.map((read) => applied(state, encode([WRITE], [read]))),
  weights: (state) => READS.map((read) => state.weigh(encode([read]))),
  compactions: (state) =>
    REVISIONS.map((revision) => [
      applied(state, encodeCommand({ type: "compact", revision, retry: NO_RETRY })),
      state.bytes.uncompacted,
    ]),
  changes: (state) => [...state.changes(COMPACTED_AT)],
  snapshots: (state) => bytesOfSnapshot(state.snapshot()).toString("base64"),
  "exported versions": (state) => [...finish(state.freezeKeyspace().store.inRevisionOrder())],
  "etcd's hashes": (state) => [COMPACTED_AT, NEWEST].map((at) => finish(hashKeys(state.freezeKeyspace().store, at))),
};

describe.each<[string, () => StoreState]>([
  ["has freed nothing", () => compacted(0)],
  ["has freed a part", () => compacted(4)],
  ["holds history for a watch", () => compacted(Infinity, 3)],
  ["began from a snapshot", () => restore(bytesOfSnapshot(compacted(0).snapshot()))],
])("a member that %s", (_, member) => {
  test.each(Object.entries(READERS))("agrees on %s with one that has freed everything", (_name, read) => {
    expect(read(member())).toEqual(read(compacted(Infinity)));
  });

  test("refuses every read below the compaction", () => {
    const state = member();
    for (const read of READS.filter(({ revision }) => revision > 0 && revision < COMPACTED_AT)) {
      expect(answered(state, read)).toBe("SYNOD_ERR_COMPACTED");
      expect(state.apply(state.slot + 1, encode([read]))).toMatchObject({ code: "SYNOD_ERR_COMPACTED" });
    }
  });
});

test("a read of held history gets the revisions that are whole, and no others", () => {
  const read = (revision: number) =>
    answered(compacted(Infinity, 6), {
      type: "range",
      ...ALL_KEYS,
      limit: 0,
      revision,
      readsHeld: true,
      skipsCount: true,
    });
  expect([5, 6, NEWEST + 1].map(read)).toMatchObject([
    "SYNOD_ERR_COMPACTED",
    { items: [{ modRevision: 4 }] },
    "SYNOD_ERR_FUTURE_REVISION",
  ]);
});

test("a read fails if its revision is compacted between its steps", () => {
  const state = compacted(0);
  const steps = state.answerInSteps({ type: "range", ...ALL_KEYS, limit: 0, revision: COMPACTED_AT });
  steps.next();
  state.apply(state.slot + 1, encodeCommand({ type: "compact", revision: NEWEST, retry: NO_RETRY }));
  expect(() => finish(steps)).toThrow(expect.objectContaining({ code: "SYNOD_ERR_COMPACTED" }));
});

test("a read of the future fails, although the store would reach that revision between its steps", () => {
  const steps = compacted(0).answerInSteps({ type: "range", ...ALL_KEYS, limit: 0, revision: NEWEST + 1 });
  expect(() => steps.next()).toThrow(expect.objectContaining({ code: "SYNOD_ERR_FUTURE_REVISION" }));
});
