import { expect, test } from "vitest";
import { fromJson } from "../../src/etcd/port/json.ts";
import { encode, messageType } from "../../src/etcd/proto/schema.ts";
import { checkProtobufFields } from "../../src/etcd/request-size.ts";
import { HeldEvents, type Holder } from "../../src/etcd/watch/held-events.ts";

const TXN = messageType("TxnRequest");
const nested = (length: number, operation: object): object => ({
  success: [{ request_txn: { failure: Array.from({ length }, () => operation) } }],
});

test("a request with too many fields is refused before it is decoded", () => {
  const flood = nested(40_000, {});
  expect(() => fromJson(TXN, JSON.stringify(flood))).toThrow("too many operations");
  expect(() => checkProtobufFields(TXN, encode(TXN, flood))).toThrow("too many operations");
  const large = nested(1_024, { request_put: { key: "YQ==", value: btoa("x".repeat(100)), lease: 1, prev_kv: true } });
  expect(() => checkProtobufFields(TXN, fromJson(TXN, JSON.stringify(large)))).not.toThrow();
});

test("watches that hold too much are evicted: the congested, then the newest, and never the last", () => {
  const evicted: string[] = [];
  const holder = (name: string): Holder => ({ congested: name === "slow", evict: () => void evicted.push(name) });
  const [slow, old, young] = [holder("slow"), holder("old"), holder("young")];
  const held = new HeldEvents(100);
  const shared = new Uint8Array(60);
  for (const each of [slow, old, young]) held.add(each, shared);
  held.add(slow, new Uint8Array(40));
  expect(evicted).toEqual([]);
  held.add(young, new Uint8Array(40));
  expect(evicted).toEqual(["slow"]);
  held.add(old, new Uint8Array(200));
  expect(evicted).toEqual(["slow", "young"]);
  held.release(old);
  for (const name of ["a", "b"]) held.add(holder(name), new Uint8Array(50));
  expect(evicted).toHaveLength(2);
});
