import { expect, test } from "vitest";
import { keyFromText } from "../../../src/store/key.ts";
import { ALL_KEYS } from "../../../src/store/key-range.ts";
import { MAX_KEY_BYTES, MAX_VALUE_BYTES } from "../../../src/store/limits.ts";
import { readRange } from "../../../src/store/read-range.ts";
import { NO_LEASE } from "../../../src/store/records.ts";
import { finish } from "../../../src/store/steps.ts";
import { KeyStore } from "../../../src/store/mvcc/key-store.ts";
import { costOf } from "../../../src/store/transactions/cost.ts";
import { bytesOfSnapshot, del, listKeys, Machine, put, restore } from "../helpers.ts";

test("keys keep their length and their history in a snapshot, whichever bits the length has", () => {
  const lengths = [1, 2_047, 2_048, 2_049, 4_096, 6_145, 8_191, MAX_KEY_BYTES];
  const machine = new Machine();
  for (const key of lengths.map((length) => "k".repeat(length)))
    for (const command of [put(key, "old"), del(key), put(key, `${key.length}`)]) machine.apply(command);
  const largest = "z".repeat(MAX_KEY_BYTES);
  machine.apply(put(largest, "v".repeat(MAX_VALUE_BYTES)));
  for (const state of [machine.state, restore(bytesOfSnapshot(machine.state.snapshot()))]) {
    const found = listKeys(state, "k").items.map(({ key, value }) => [key.length, Number(Buffer.from(value))]);
    expect(found).toEqual(lengths.map((length) => [length, length]));
    const deletes = [...state.changes(2)].filter(({ record }) => record === null);
    expect(deletes.map(({ key, revision }) => [key.length, revision])).toEqual(lengths.map((n, at) => [n, 3 * at + 3]));
    expect(state.get(keyFromText(largest))?.value.length).toBe(MAX_VALUE_BYTES);
  }
});

test("a scan of long keys takes more steps, and long bounds cost a transaction more", () => {
  const store = new KeyStore();
  for (let at = 0; at < 256; at++) store.put(keyFromText(`${at}`.padStart(MAX_KEY_BYTES)), new Uint8Array(), NO_LEASE);
  const filter = { minModRevision: 9, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: 0 };
  const query = { type: "range", ...ALL_KEYS, revision: 0, limit: 0, filter } as const;
  expect([...readRange(store, query, store.commit())].length).toBeGreaterThanOrEqual(8);
  const costUpTo = (end: string): number =>
    costOf(store, { compares: [], success: [{ ...query, end: keyFromText(end) }], failure: [] }, "exact").scannedKeys;
  expect(costUpTo("z".repeat(MAX_KEY_BYTES))).toBe(9 * costUpTo("z"));
});

test.each([true, false])("a sort by key takes no more steps than its scan (descending: %s)", (descending) => {
  const store = new KeyStore();
  for (let at = 0; at < 600; at++) store.put(keyFromText(`${at}`.padStart(MAX_KEY_BYTES)), new Uint8Array(), NO_LEASE);
  const revision = store.commit();
  const query = { ...ALL_KEYS, revision, limit: 100, order: { by: "key", descending } } as const;
  expect([...readRange(store, query, revision)]).toHaveLength(Math.ceil(600 / store.keysPerStep));
  const found = finish(readRange(store, query, revision)).items.map(({ key }) => Number(Buffer.from(key)));
  expect(found).toEqual(Array.from({ length: 100 }, (_, at) => (descending ? 599 - at : at)));
});
