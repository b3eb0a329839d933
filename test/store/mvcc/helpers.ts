import { ByteReader } from "../../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../../src/base/codec/byte-writer.ts";
import type { KeyRange } from "../../../src/store/key-range.ts";
import type { RangeItem } from "../../../src/store/records.ts";
import type { FrozenStore } from "../../../src/store/mvcc/frozen-store.ts";
import { KeyStore, type StoreOptions } from "../../../src/store/mvcc/key-store.ts";
import type { ModelStore } from "./model-store.ts";

/** Nodes and slabs so small that they split, merge and move all the time. */
export const SMALL: Partial<StoreOptions> = { leafKeys: 4, branchChildren: 4, slabWords: 128, skipEvery: 3 };

/** The bytes of a frozen store. `pause` runs after each record. */
export function bytesOf(frozen: FrozenStore, pause: () => void = () => {}): Buffer {
  const writer = new ByteWriter();
  frozen.writeCounters(writer);
  for (const _ of frozen.writeRecords(writer)) pause();
  return Buffer.from(writer.finish());
}

export function restore(bytes: Uint8Array, options: Partial<StoreOptions> = SMALL): KeyStore {
  const store = new KeyStore(options);
  const reader = new ByteReader(bytes);
  store.readCounters(reader);
  while (reader.remaining > 0) {
    const record = new ByteReader(reader.bytes());
    if (record.u8() !== store.recordKind) throw new Error("not a record of the store");
    store.readRecord(record);
  }
  store.finishRestore();
  return store;
}

/** Frees all that can be freed. */
export function reclaimAll(store: KeyStore): void {
  while (store.reclaim(1000));
}

/** The records of a range. */
export function itemsOf(store: KeyStore, range: KeyRange, revision = store.revision): readonly RangeItem[] {
  return store.page({ ...range, revision, limit: 0 }).items;
}

/** Everything that can be read, as plain data. `items` reads the records of all keys at a revision. */
export function contents(store: KeyStore | ModelStore, items: (revision: number) => readonly RangeItem[]): unknown {
  const first = Math.max(store.compactRevision, 1);
  const revisions = Array.from({ length: store.revision + 2 - first }, (_, index) => first + index);
  const { revision, size } = store;
  return plain({ revision, size, items: revisions.map(items), changes: [...store.changes(first)] });
}

/** Data that can be compared, with bytes as hexadecimal digits. */
export function plain(data: unknown): unknown {
  const text = JSON.stringify(data, (_, each: unknown) => {
    if (typeof each === "bigint") return String(each);
    return each instanceof Uint8Array ? Buffer.from(each).toString("hex") : each;
  });
  return JSON.parse(text);
}
