import { ByteReader } from "../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../src/base/codec/byte-writer.ts";
import { ALL_KEYS, TO_THE_END } from "../src/store/key-range.ts";
import { keyFromText } from "../src/store/key.ts";
import { NO_LEASE } from "../src/store/records.ts";
import { KeyStore } from "../src/store/mvcc/key-store.ts";

/**
 * Measures the key store alone, with keys of 40 bytes and values of 100: `node bench/store.ts [KEYS]`. Times are CPU
 * time of the main thread, so that other processes barely affect them.
 */
const keys = Number(process.argv[2] ?? 1_000_000);
const value = new Uint8Array(100).fill(1);

/** The keys come in no order that a tree could benefit from. */
function key(index: number): Uint8Array {
  return keyFromText(`/registry/pods/default/${String(Math.imul(index, 0x9e3779b1) >>> 0).padStart(17, "0")}`);
}

function measure(name: string, times: number, work: (index: number) => void): void {
  const start = process.threadCpuUsage();
  for (let index = 0; index < times; index++) work(index);
  const { user, system } = process.threadCpuUsage(start);
  console.log(`${name.padEnd(32)} ${((user + system) / times).toFixed(2).padStart(10)} µs`);
}

const store = new KeyStore();
const put = (index: number): void => {
  store.put(key(index), value, NO_LEASE);
  store.commit();
};
measure("make a key (part of the next 3)", keys, (index) => void key(index));
measure("put a new key", keys, put);
const { current, allocated } = store.bytes;
console.log(`memory of the store: ${(allocated / 2 ** 20).toFixed(0)} MiB, in use ${(current / 2 ** 20).toFixed(0)}`);
measure("put an existing key", keys / 10, put);
measure("get a key", keys / 10, (index) => void store.get(key(index)));
measure("page of 1,000 keys with count", 100, (index) => {
  const range = { start: key(index), end: TO_THE_END };
  store.page({ ...range, revision: 0, limit: 1000 });
  store.count(range);
});

store.compact(store.revision);
measure("reclaim the history", 1, () => {
  while (store.reclaim(1000));
});

const writer = new ByteWriter();
measure("write a snapshot", 1, () => {
  const frozen = store.freeze();
  frozen.writeCounters(writer);
  for (const _ of frozen.writeRecords(writer));
  frozen.release();
});
const reader = new ByteReader(writer.take());
measure("restore it", 1, () => {
  const restored = new KeyStore();
  restored.readCounters(reader);
  while (reader.remaining > 0) {
    const record = new ByteReader(reader.bytes());
    record.u8();
    restored.readRecord(record);
  }
  restored.finishRestore();
  console.log(`restored ${restored.count(ALL_KEYS)} keys`);
});
