import { describe, expect, test } from "vitest";
import { collectGarbage } from "../../../src/server/process/process-memory.ts";
import { DecodeError } from "../../../src/base/codec/byte-reader.ts";
import { ALL_KEYS, compareKeys, keysWithPrefix, TO_THE_END } from "../../../src/store/key-range.ts";
import { keyFromText, keyToText } from "../../../src/store/key.ts";
import { type Change, NO_LEASE } from "../../../src/store/records.ts";
import { KeyStore } from "../../../src/store/mvcc/key-store.ts";
import { bytesOf, itemsOf, reclaimAll, restore, SMALL } from "./helpers.ts";

/** The size of what `writeCounters` writes. */
const COUNTER_BYTES = 24;

/** Puts a key in a revision of its own, and returns that. */
function put(store: KeyStore, key: string, value = ""): number {
  store.put(keyFromText(key), keyFromText(value), NO_LEASE);
  return store.commit();
}

function del(store: KeyStore, key: string): number {
  store.delete(keyFromText(key));
  return store.commit();
}

function compact(store: KeyStore, revision: number): void {
  store.compact(revision);
  reclaimAll(store);
}

/** A change as text: `old -> new`, with `-` for no record. */
function textOf({ key, revision, previous, record }: Change): string {
  const [before, after] = [previous, record].map((each) => (each === null ? "-" : keyToText(each.value)));
  return `${revision} ${keyToText(key)}: ${before} -> ${after}`;
}

function keysOf(store: KeyStore, revision = store.revision): (string | null)[] {
  return itemsOf(store, ALL_KEYS, revision).map(({ key }) => keyToText(key));
}

describe("revisions", () => {
  test("start at 1, and grow only when something changed", () => {
    const store = new KeyStore();
    expect(store.revision).toBe(1);
    expect(store.commit()).toBe(1);
    expect(del(store, "none")).toBe(1);
    expect(put(store, "a", "same")).toBe(2);
    expect(put(store, "a", "same")).toBe(3);
  });

  test("hide the changes of a write until it is complete", () => {
    const store = new KeyStore();
    put(store, "a", "old");
    store.put(keyFromText("a"), keyFromText("new"), NO_LEASE);
    store.put(keyFromText("b"), keyFromText(""), NO_LEASE);
    expect([keysOf(store), store.size, store.count(ALL_KEYS)]).toEqual([["a"], 1, 1]);
    expect([...store.changes(3)]).toEqual([]);
    expect([keysOf(store, 3), store.count(ALL_KEYS, 3)]).toEqual([["a", "b"], 2]);
    store.commit();
    expect([keysOf(store), store.size]).toEqual([["a", "b"], 2]);
    expect([...store.changes(3)].map(textOf)).toEqual(["3 a: old -> new", "3 b: - -> "]);
  });

  test("start over for a key that was deleted", () => {
    const store = new KeyStore();
    put(store, "a");
    put(store, "a");
    expect(store.get(keyFromText("a"))).toMatchObject({ createRevision: 2, modRevision: 3, version: 2 });
    del(store, "a");
    put(store, "a");
    expect(store.get(keyFromText("a"))).toMatchObject({ createRevision: 5, modRevision: 5, version: 1 });
  });

  test("can pass 32 bits", () => {
    const store = new KeyStore();
    store.restartAt(2 ** 40);
    put(store, "a", "first");
    put(store, "a", "second");
    const restored = restore(bytesOf(store.freeze()));
    for (const each of [store, restored]) {
      const record = { createRevision: 2 ** 40 + 1, modRevision: 2 ** 40 + 2, version: 2 };
      expect(each.get(keyFromText("a"))).toMatchObject(record);
      expect(each.get(keyFromText("a"), 2 ** 40 + 1)).toMatchObject({
        ...record,
        modRevision: 2 ** 40 + 1,
        version: 1,
      });
    }
  });
});

describe("a compaction", () => {
  test("keeps the newest version of each key, unless that is a deletion", () => {
    const store = new KeyStore();
    put(store, "changed", "1");
    put(store, "changed", "2");
    put(store, "deleted");
    put(store, "old");
    const revision = del(store, "deleted");
    put(store, "changed", "3");
    compact(store, revision + 1);
    expect(keysOf(store)).toEqual(["changed", "old"]);
    expect([...store.changes(revision + 1)].map(textOf)).toEqual([`${revision + 1} changed: 2 -> 3`]);
    compact(store, put(store, "last"));
    expect(store.bytes.history).toBe(0);
  });

  test("at a deletion leaves it to a watch from there, with the record before it", () => {
    const store = new KeyStore();
    put(store, "a", "value");
    const revision = del(store, "a");
    put(store, "b");
    compact(store, revision);
    for (const each of [store, restore(bytesOf(store.freeze()))]) {
      expect([...each.changes(revision)].map(textOf)[0]).toBe(`${revision} a: value -> -`);
      expect(keysOf(each, revision)).toEqual([]);
    }
  });

  test("takes the history up to its revision out of the count at once, and so does a restored store", () => {
    const store = new KeyStore();
    const counts = new Map([[1, 0]]);
    for (let index = 0; index < 3_000; index++) {
      const revision = index % 11 === 10 ? del(store, `key ${index % 7}`) : put(store, `key ${index % 7}`, `${index}`);
      counts.set(revision, store.bytes.history);
    }
    const total = store.bytes.history;
    for (const revision of [1, 500, 1_024, 1_025, 1_026, 2_900, store.revision]) {
      store.compact(revision);
      const uncompacted = total - (counts.get(revision) as number);
      expect(store.bytes.uncompacted).toBe(uncompacted);
      expect(restore(bytesOf(store.freeze())).bytes.uncompacted).toBe(uncompacted);
    }
  });

  test("frees the memory of deleted keys", () => {
    const store = new KeyStore(SMALL);
    const empty = store.bytes;
    for (let index = 0; index < 500; index++) put(store, `key ${index}`, "value");
    for (let index = 0; index < 500; index++) del(store, `key ${index}`);
    expect(store.bytes.history).toBeGreaterThan(500 * 40);
    compact(store, put(store, "last"));
    compact(store, del(store, "last"));
    compact(store, put(store, "other"));
    expect(store.bytes.history).toBe(0);
    expect(store.bytes.allocated).toBeLessThan(empty.allocated + 64 * 1024);
  });
});

test("a key that changes all the time can be read at each revision that is left", () => {
  const store = new KeyStore({ ...SMALL, skipEvery: 3 });
  for (let round = 0; round < 300; round++) {
    const revision = put(store, "a", `${round}`);
    compact(store, Math.max(2, revision - 20));
    const revisions = Array.from({ length: revision - store.compactRevision + 1 }, (_, index) => revision - index);
    const read = revisions.map((each) => store.get(keyFromText("a"), each)?.modRevision);
    expect(read).toEqual(revisions);
  }
});

describe("changes", () => {
  test("of one revision come in the order of their execution, also from a restored store", () => {
    const store = new KeyStore(SMALL);
    put(store, "c", "old");
    for (const key of ["z", "b", "c", "a"]) store.put(keyFromText(key), keyFromText("new"), NO_LEASE);
    store.delete(keyFromText("b"));
    store.commit();
    for (const each of [store, restore(bytesOf(store.freeze()))])
      expect([...each.changes(3)].map(textOf)).toEqual([
        "3 z: - -> new",
        "3 b: - -> new",
        "3 c: old -> new",
        "3 a: - -> new",
        "3 b: new -> -",
      ]);
  });
});

describe("memory", () => {
  test("does not change under a reader, whatever happens to the key", () => {
    const store = new KeyStore(SMALL);
    for (let index = 0; index < 100; index++) put(store, `key ${index}`, `value ${index}`);
    const items = itemsOf(store, keysWithPrefix(keyFromText("key")));
    const before = items.map(({ key, value }) => [keyToText(key), keyToText(value)]);
    for (let index = 0; index < 100; index++) if (index % 7 !== 0) del(store, `key ${index}`);
    compact(store, put(store, "last"));
    for (let index = 0; index < 100; index++) put(store, `other ${index}`, "other");
    expect(items.map(({ key, value }) => [keyToText(key), keyToText(value)])).toEqual(before);
  });

  test("is bounded while a frozen store is in use and all keys change many times", () => {
    const store = new KeyStore(SMALL);
    const writeAll = (): void => {
      for (let index = 0; index < 100; index++) put(store, `key ${index}`, "value");
      compact(store, store.revision);
    };
    writeAll();
    writeAll();
    const { current } = store.bytes;
    const frozen = store.freeze();
    const bytes = bytesOf(frozen);
    for (let round = 0; round < 20; round++) writeAll();
    // The versions of the frozen store, and the last change with the record before it.
    expect(store.bytes.history).toBeLessThan(current * 1.1);
    expect(bytesOf(frozen).equals(bytes)).toBe(true);
    frozen.release();
    reclaimAll(store);
    expect(store.bytes.history).toBeLessThan(current * 0.1);
  });

  test("of a frozen store that was dropped without release is free after a garbage collection", async () => {
    const store = new KeyStore(SMALL);
    for (let index = 0; index < 100; index++) put(store, `key ${index}`);
    store.freeze();
    for (let index = 0; index < 100; index++) del(store, `key ${index}`);
    compact(store, put(store, "last"));
    expect(store.bytes.history).toBeGreaterThan(100 * 40);
    collectGarbage();
    // V8 calls finalizers in a later task of its own choice.
    await expect.poll(() => (reclaimAll(store), store.bytes.history)).toBe(0);
  });
});

test("each of many keys is found, and no other", () => {
  const store = new KeyStore();
  const numbers = Array.from({ length: 20_000 }, (_, index) => index);
  for (const number of numbers) store.put(keyFromText(`key ${number}`), keyFromText(`${number}`), NO_LEASE);
  store.commit();
  const restored = restore(bytesOf(store.freeze()), {});
  for (const each of [store, restored]) {
    const value = (key: string): string | null => keyToText(each.get(keyFromText(key))?.value ?? keyFromText("none"));
    expect(numbers.filter((number) => value(`key ${number}`) !== `${number}`)).toEqual([]);
    expect(numbers.filter((number) => value(`kex ${number}`) !== "none")).toEqual([]);
    // "key 1", and those with one to four more digits.
    expect(each.count(keysWithPrefix(keyFromText("key 1")))).toBe(1 + 10 + 100 + 1000 + 10_000);
  }
});

test("counts stay right while most keys are deleted", () => {
  // With nodes of this size, the tree also shrinks in height.
  const store = new KeyStore({ leafKeys: 8, branchChildren: 8 });
  const left = Array.from({ length: 600 }, (_, index) => keyFromText(String((index * 37) % 600).padStart(3, "0")));
  for (const key of left) store.put(key, key, NO_LEASE);
  store.commit();
  const start = keyFromText("300");
  while (left.length > 0) {
    store.delete(left.pop() as Uint8Array);
    compact(store, store.commit());
    expect(store.count({ start, end: TO_THE_END })).toBe(left.filter((key) => compareKeys(key, start) >= 0).length);
  }
});

describe("a corrupt snapshot", () => {
  test("is refused if changes are missing", () => {
    const store = new KeyStore();
    put(store, "a");
    const records = bytesOf(store.freeze()).subarray(COUNTER_BYTES);
    put(store, "b");
    const counters = bytesOf(store.freeze()).subarray(0, COUNTER_BYTES);
    expect(() => restore(Buffer.concat([counters, records]))).toThrow("changes are missing");
  });

  test("is refused if its keys are not sorted", () => {
    const store = new KeyStore();
    put(store, "a");
    put(store, "b");
    const bytes = bytesOf(store.freeze());
    const [a, b] = [bytes.lastIndexOf("a"), bytes.lastIndexOf("b")];
    bytes.write("b", a);
    bytes.write("a", b);
    expect(() => restore(bytes)).toThrow(DecodeError);
  });
});
