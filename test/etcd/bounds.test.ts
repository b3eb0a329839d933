import { expect, test } from "vitest";
import { fromJson } from "../../src/etcd/port/json.ts";
import { encode, messageType } from "../../src/etcd/proto/schema.ts";
import { checkProtobufFields } from "../../src/etcd/request-size.ts";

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
