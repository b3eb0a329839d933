import { expect, test } from "vitest";
import { JsonPieces, PIECE_BYTES, toJson } from "../../../src/etcd/port/json-pieces.ts";
import { asField } from "../../../src/etcd/kv/responses.ts";
import { encode, messageType } from "../../../src/etcd/proto/schema.ts";

const header = { revision: 7 };
const record = (index: number, bytes = 5): object => ({
  key: Buffer.from(`k${index}`),
  value: Buffer.alloc(bytes, "v"),
  version: index % 2,
});
const many = Array.from({ length: 10_000 }, (_, index) => record(index));
const large = record(1, 3 * PIECE_BYTES);
const nested = { response_txn: { responses: [{ response_range: { header, kvs: many } }, { response_put: {} }] } };

/** Each response is the concatenation of these messages, as the methods send it. */
test.each<[string, object[]]>([
  ["RangeResponse", [{}, { header: {} }, {}]],
  ["RangeResponse", [{ header }, { kvs: many }, { kvs: [large, large, record(2)] }, { more: false, count: 3 }]],
  ["TxnResponse", [{ header, succeeded: true, responses: [nested, { response_put: { prev_kv: large } }] }]],
  ["LeaseTimeToLiveResponse", [{ header }, { keys: many.map(() => Buffer.from("key")) }, { keys: [Buffer.from("z")] }]],
  ["WatchResponse", [{ header }, { watch_id: 0 }, { events: many.map((kv) => ({ type: 1, kv })) }]],
  ["SnapshotResponse", [{ remaining_bytes: 1, blob: Buffer.alloc(2 * PIECE_BYTES, 255), version: "3" }]],
])("the pieces of a %s are short, and together they are its JSON", (name, messages) => {
  const type = messageType(name);
  const parts = messages.map((message) => encode(type, message));
  const bytes = Buffer.concat(parts);
  const json = new JsonPieces(type, bytes.length);
  const pieces = parts.flatMap((part) => [...json.convert(part)]);
  expect(pieces.join("") === toJson(type, bytes)).toBe(true);
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(5 * PIECE_BYTES);
});

test("a nested message can span several parts", () => {
  const [type, range] = [messageType("TxnResponse"), messageType("RangeResponse")];
  const records = [encode(range, { header }), encode(range, { kvs: [record(1)] }), encode(range, { kvs: [record(2)] })];
  const step = asField(type, "responses", asField(messageType("ResponseOp"), "response_range", records));
  const parts = [encode(type, { header }), ...step, ...step];
  const json = new JsonPieces(type, Buffer.concat(parts).length);
  expect(parts.flatMap((part) => [...json.convert(part)]).join("")).toBe(toJson(type, Buffer.concat(parts)));
});
