import { describe, expect, test } from "vitest";
import { ALL_KEYS } from "../../../src/store/key-range.ts";
import { keyFromText, keyToText } from "../../../src/store/key.ts";
import { KeyStore } from "../../../src/store/mvcc/key-store.ts";
import { readRange } from "../../../src/store/read-range.ts";
import type { RangeQuery } from "../../../src/store/records.ts";
import { finish } from "../../../src/store/steps.ts";
import { bytesOf, reclaimAll, restore } from "./helpers.ts";

// The store works in pages, steps and groups of about a thousand. The random histories are too short to fill one.

const KEYS = 3_001;
const ENDINGS = ["", "/1~synod", "/data~synod"];

/** Each change has its own revision. A key's later changes delete it, or give it a lease, or take that away. */
const CHANGES = Array.from({ length: 3 * KEYS }, (_, index) => {
  const number = (index * 7_919) % KEYS;
  const value = index >= KEYS && index % 4 === 0 ? null : String(index % 10);
  return { revision: index + 2, key: `${number}${ENDINGS[number % 3]}`, value, lease: index % 5 === 0 ? 7n : 0n };
});
const NEWEST = CHANGES.length + 1;

function filled(): KeyStore {
  const store = new KeyStore();
  for (const { key, value, lease } of CHANGES) {
    if (value === null) store.delete(keyFromText(key));
    else store.put(keyFromText(key), keyFromText(value), lease);
    store.commit();
  }
  return store;
}

type Row = (typeof CHANGES)[number];

function rowsAt(revision: number): Row[] {
  const last = new Map(CHANGES.slice(0, revision - 1).map((change) => [change.key, change]));
  return [...last.values()].filter(({ value }) => value !== null).sort((a, b) => (a.key < b.key ? -1 : 1));
}

const byValue = (rows: Row[]): Row[] => rows.toSorted((a, b) => Number(b.value) - Number(a.value));

test.each<[string, Partial<RangeQuery>, (rows: Row[]) => Row[]]>([
  ["all keys", {}, (rows) => rows],
  ["data", { dataOnly: true }, (rows) => rows.filter(({ key }) => !key.endsWith("/1~synod"))],
  ["leased keys", { leasedOnly: true }, (rows) => rows.filter(({ lease }) => lease !== 0n)],
  ["a range that ends before its start", { start: keyFromText("5"), end: keyFromText("2") }, () => []],
  ["the last keys", { order: { by: "key", descending: true } }, (rows) => rows.toReversed()],
  ["the largest values", { order: { by: "value", descending: true } }, byValue],
])("a read of %s is right at early and late revisions", (_, shape, select) => {
  const store = filled();
  for (const revision of [100, KEYS, NEWEST - 2_049, NEWEST - 2_050, NEWEST - 2_051, NEWEST - 7, NEWEST]) {
    const rows = select(rowsAt(revision));
    const read = (more: Partial<RangeQuery>) =>
      finish(readRange(store, { ...ALL_KEYS, revision, limit: 3, ...shape, ...more }, revision));
    for (const limit of [3, 1_500])
      expect(read({ limit }).items.map(({ key, value }) => `${keyToText(key)}=${keyToText(value)}`)).toEqual(
        rows.slice(0, limit).map(({ key, value }) => `${key}=${value}`),
      );
    expect([read({}).count, read({ only: "count" }).count]).toEqual([rows.length, rows.length]);
  }
});

test("a read of the past costs the same on a member that has compacted and on one that has loaded a snapshot", () => {
  const store = filled();
  for (const compacted of [2_600, 3_074, 4_200, 6_500]) {
    store.compact(compacted);
    reclaimAll(store);
    const deletions = CHANGES.filter(({ revision, value }) => revision >= compacted && value === null).length;
    for (const { history } of [store, restore(bytesOf(store.freeze()), {})])
      expect(history.changesToPass(NEWEST - 10)).toBe(10 + deletions);
  }
});

describe("for etcd's formats", () => {
  test.each([0, 4_000])("a store that is compacted at %i exports its versions in order", (compacted) => {
    const store = filled();
    store.compact(compacted);
    const older = compacted === 0 ? [] : rowsAt(compacted - 1).sort((a, b) => a.revision - b.revision);
    const expected = [...older, ...CHANGES.filter(({ revision }) => revision >= compacted)];
    const versions = [...finish(store.freeze().inRevisionOrder())];
    expect(versions.map(({ key, revision, replacedAt }) => `${keyToText(key)} ${revision} ${replacedAt}`)).toEqual(
      expected.map(
        ({ key, revision }) => `${key} ${revision} ${revision + KEYS > NEWEST ? Infinity : revision + KEYS}`,
      ),
    );
  });

  test("a store that replays the changes of another equals it", () => {
    const [source, copy] = [filled(), new KeyStore()];
    for (const change of source.changes(1)) copy.replay(change);
    expect([copy.revision, copy.size]).toEqual([NEWEST, source.size]);
    expect(bytesOf(copy.freeze()).equals(bytesOf(source.freeze()))).toBe(true);
  });
});

test("a page has its first key, even if that alone exceeds the bytes of a page", () => {
  const page = finish(readRange(filled(), { ...ALL_KEYS, revision: 0, limit: 0 }, NEWEST, 1));
  expect([page.items.length, page.more]).toEqual([1, true]);
});
