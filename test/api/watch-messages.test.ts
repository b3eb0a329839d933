import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readRequest, type Request, writeUnwatchRequest, writeWatchRequest } from "../../src/api/client-protocol.ts";
import {
  readReply,
  type Reply,
  writeChangesHead,
  writeUnwatchedReply,
  writeWatchingReply,
} from "../../src/api/replies.ts";
import { writeChanges } from "../../src/api/watch-messages.ts";
import { ByteReader, DecodeError } from "../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../src/base/codec/byte-writer.ts";

const bytes = fc.uint8Array({ maxLength: 40 });
const id = fc.integer({ min: 1, max: 0xffffffff });
const revision = fc.maxSafeNat();
const position = fc.record({ revision, skip: fc.integer({ min: 0, max: 0xffffffff }) });
const lease = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const record = fc.record({ value: bytes, createRevision: revision, modRevision: revision, version: revision, lease });

const request = fc.oneof(
  fc.record({
    op: fc.constant("watch"),
    id,
    watch: fc.record(
      {
        start: bytes,
        end: bytes,
        from: fc.option(position),
        previous: fc.boolean(),
        only: fc.constantFrom("puts", "deletes"),
      },
      { requiredKeys: ["start", "end", "from", "previous"] },
    ),
  }),
  fc.record({ op: fc.constant("unwatch"), id }),
) as fc.Arbitrary<Request>;

const change = fc.record({ key: bytes, revision, record: fc.option(record), previous: fc.option(record) });
const reply = fc.oneof(
  fc.record({ type: fc.constant("watching"), id, from: position }),
  fc.record({ type: fc.constant("unwatched"), id }),
  fc.record({
    type: fc.constant("changes"),
    id,
    ids: fc.array(id, { maxLength: 3 }),
    batch: fc.record({ next: position, changes: fc.array(change, { maxLength: 4 }) }),
  }),
) as fc.Arbitrary<Reply>;

function encodeRequest(item: Request): Uint8Array {
  const writer = new ByteWriter();
  if (item.op === "watch") writeWatchRequest(writer, item.id, item.watch);
  else writeUnwatchRequest(writer, item.id);
  return writer.finish();
}

function encodeReply(item: Reply): Uint8Array {
  const writer = new ByteWriter();
  if (item.type === "watching") writeWatchingReply(writer, item.id, item.from);
  if (item.type === "unwatched") writeUnwatchedReply(writer, item.id);
  if (item.type === "changes") {
    writeChangesHead(writer, [item.id, ...item.ids]);
    writeChanges(writer, item.batch, true);
  }
  return writer.finish();
}

function decode<T>(message: Uint8Array, read: (reader: ByteReader) => T): T {
  const reader = new ByteReader(message);
  const item = read(reader);
  reader.end();
  return item;
}

test("requests for watches survive encoding and decoding", async () => {
  await fc.assert(fc.property(request, (item) => void expect(decode(encodeRequest(item), readRequest)).toEqual(item)));
});

test("replies to watches survive encoding and decoding", async () => {
  await fc.assert(fc.property(reply, (item) => void expect(decode(encodeReply(item), readReply)).toEqual(item)));
});

test("changes can be sent without the previous records", () => {
  const previous = { value: Uint8Array.of(1), createRevision: 2, modRevision: 2, version: 1, lease: 0n };
  const writer = new ByteWriter();
  writeChangesHead(writer, [7]);
  const changes = [{ key: Uint8Array.of(97), revision: 3, record: null, previous }];
  writeChanges(writer, { next: { revision: 4, skip: 0 }, changes }, false);
  expect(decode(writer.finish(), readReply)).toMatchObject({ batch: { changes: [{ revision: 3, previous: null }] } });
});

test("a corrupt message is decoded or refused with a clear error", async () => {
  const messages = fc.oneof(
    request.map((item) => ({ message: encodeRequest(item), read: readRequest })),
    reply.map((item) => ({ message: encodeReply(item), read: readReply })),
  );
  await fc.assert(
    fc.property(messages, fc.nat(), fc.nat(255), fc.nat(), ({ message, read }, at, byte, length) => {
      message[at % message.length] = byte;
      try {
        decode<unknown>(message.subarray(0, length % (message.length + 1)), read);
      } catch (error) {
        expect(error).toBeInstanceOf(DecodeError);
      }
    }),
  );
});
