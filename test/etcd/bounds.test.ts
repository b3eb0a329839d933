import { expect, test } from "vitest";
import { fromJson } from "../../src/etcd/port/json.ts";
import { encode, messageType } from "../../src/etcd/proto/schema.ts";
import { checkProtobufFields } from "../../src/etcd/request-size.ts";
import { finish } from "../../src/store/steps.ts";

const TXN = messageType("TxnRequest");
const nested = (length: number, operation: object): object => ({
  success: [{ request_txn: { failure: Array.from({ length }, () => operation) } }],
});

test("a request with too many fields is refused before it is decoded", () => {
  const flood = nested(40_000, {});
  expect(String(finish(fromJson(TXN, JSON.stringify(flood))))).toContain("too many operations");
  expect(() => checkProtobufFields(TXN, encode(TXN, flood))).toThrow("too many operations");
  const large = nested(1_024, { request_put: { key: "YQ==", value: btoa("x".repeat(100)), lease: 1, prev_kv: true } });
  const converted = finish(fromJson(TXN, JSON.stringify(large))) as Buffer;
  expect(converted).toBeInstanceOf(Buffer);
  expect(() => checkProtobufFields(TXN, converted)).not.toThrow();
});

test("each number of a packed list counts as a field", () => {
  const watch = messageType("WatchRequest");
  const withFilters = (length: number): Uint8Array =>
    encode(watch, { create_request: { key: Buffer.alloc(40_000), filters: Array.from({ length }, () => 1) } });
  expect(() => checkProtobufFields(watch, withFilters(40_000))).toThrow("too large");
  expect(() => checkProtobufFields(watch, withFilters(2))).not.toThrow();
});
